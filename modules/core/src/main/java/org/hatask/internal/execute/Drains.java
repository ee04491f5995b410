package org.hatask.internal.execute;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.RunningAttempt.StopCause;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Drain}s of one executor: one for each partition that is being handed over, and one for the shutdown of the
 * node. Decides which attempts may start meanwhile. {@code MASTER} attempts belong to the drain of their partition, all
 * others to the node's. Thread-safe.
 */
public final class Drains {

    /**
     * The time limits of a drain.
     *
     * @param timeout how long running attempts may take before they are interrupted
     * @param electionWait how long a held call waits before it fails
     */
    public record DrainLimits(Duration timeout, Duration electionWait) {

        /** Returns the time after which a drain is over, even if attempts ignore the interrupt. */
        public Duration total() {
            return timeout.plus(Drain.STOP_WAIT);
        }

        /** Returns how long calls may be held only to spread partitions evenly. */
        public Duration rebalancingHold() {
            return Durations.min(Duration.ofSeconds(3), electionWait.dividedBy(3));
        }

        private Duration longestHold() {
            return Durations.min(Duration.ofSeconds(12), electionWait.dividedBy(2));
        }
    }

    /** Reports which work the other nodes can take over from a stopping node. The methods must not block. */
    public interface DrainPeers {

        /** Returns whether a node that is not draining can execute the task, which is not a {@code MASTER} task. */
        boolean canExecute(TaskDefinition task);

        /** Returns whether another node will become master. */
        boolean hasSuccessor();

        /** Returns whether another node is stopping too, so that its tasks may still call the master. */
        boolean areStopping();

        /** Returns whether another node is stopping too, and has reported running tasks in its last heartbeat. */
        boolean areStoppingWithTasks();
    }

    private record HandOver(long epoch, Drain drain) {}

    /** @param initial the attempts that were running when the shutdown started */
    private record Shutdown(DrainPeers peers, long deadline, Set<RunningAttempt> initial) {}

    private final Set<RunningAttempt> running;
    private final Function<String, @Nullable RecentDurations> durations;
    private final LongSupplier nanoTime;
    private final Set<Drain> active = ConcurrentHashMap.newKeySet();
    private final Map<Partition, HandOver> handOvers = new ConcurrentHashMap<>();
    private volatile @Nullable Shutdown shutdown;
    private volatile @Nullable Drain nodeDrain;
    private volatile Set<String> awaitedTasks = Set.of();
    private volatile boolean closed;

    Drains(Set<RunningAttempt> running, Function<String, @Nullable RecentDurations> durations, LongSupplier nanoTime) {
        this.running = running;
        this.durations = durations;
        this.nanoTime = nanoTime;
    }

    /**
     * Starts the shutdown of the node. Hand-overs that start later share its deadline.
     *
     * @return completes when the attempts that are not {@code MASTER} attempts have finished, with false if some ignore
     *     the interrupt
     */
    public CompletableFuture<Boolean> shutDown(String nodeId, DrainLimits limits, DrainPeers peers) {
        Set<RunningAttempt> initial = Set.copyOf(running);
        Shutdown started =
                new Shutdown(peers, nanoTime.getAsLong() + limits.timeout().toNanos(), initial);
        shutdown = started;
        // This node's own later calls are never refused, so waiting for them could last until the deadline.
        Predicate<RunningAttempt> scope = entry -> !entry.isForMaster()
                && (entry.isDurable()
                        || initial.contains(entry)
                        || !entry.details().callerNode().equals(nodeId));
        Drain drain = create(new Drain.DrainRules(
                "shutdown of node " + nodeId,
                scope,
                entry -> false,
                () -> hasWork(started),
                StopCause.SHUTDOWN,
                limits.timeout(),
                limits.longestHold()));
        nodeDrain = drain;
        return activate(drain);
    }

    /** Returns whether a stored attempt is running, or an attempt from before the shutdown. */
    private boolean hasWork(Shutdown current) {
        return running.stream()
                .anyMatch(entry -> (entry.isDurable() || current.initial().contains(entry))
                        && !entry.ignoresStop(Drain.STOP_WAIT));
    }

    /**
     * Drains the attempts of a partition before its hand-over. No attempt starts in this epoch afterwards.
     *
     * @return completes when the attempts have finished, with false if some ignore the interrupt
     */
    public CompletableFuture<Boolean> handOver(Partition partition, long epoch, DrainLimits limits) {
        Shutdown current = shutdown;
        Duration limit =
                current == null ? limits.timeout() : Duration.ofNanos(current.deadline() - nanoTime.getAsLong());
        return handOver(partition, epoch, StopCause.MASTERSHIP_LOST, limit, limits);
    }

    /**
     * Tries to drain the attempts of a partition within a short hold, without interrupting any.
     *
     * @return completes with true if the attempts have finished; after false, the partition admits attempts again
     */
    public CompletableFuture<Boolean> rebalance(Partition partition, long epoch, DrainLimits limits) {
        return handOver(partition, epoch, null, limits.rebalancingHold(), limits)
                .thenApply(idle -> {
                    if (!idle) {
                        removeHandOver(partition, epoch);
                    }
                    return idle;
                });
    }

    private CompletableFuture<Boolean> handOver(
            Partition partition, long epoch, @Nullable StopCause stop, Duration limit, DrainLimits limits) {
        Drain drain = create(new Drain.DrainRules(
                "hand-over of " + partition,
                entry -> entry.isForMasterOf(partition),
                entry -> entry.isDurable() && isRestartable(entry.details().task()),
                () -> isLastMasterNeeded(partition),
                stop,
                limit,
                limits.longestHold()));
        handOvers.put(partition, new HandOver(epoch, drain));
        return activate(drain);
    }

    /** Without a successor, the tasks that still run in the cluster have no other master for their nested calls. */
    private boolean isLastMasterNeeded(Partition partition) {
        Shutdown current = shutdown;
        if (current == null || current.peers().hasSuccessor()) {
            return false;
        }
        // Only the master of the cluster waits until the others have left. Masters of groups would wait for each other.
        return hasWork(current)
                || (partition.isCluster()
                        ? current.peers().areStopping()
                        : current.peers().areStoppingWithTasks());
    }

    private static boolean isRestartable(TaskDefinition task) {
        return task.onNodeLoss() == NodeLoss.RERUN;
    }

    private Drain create(Drain.DrainRules rules) {
        Drain drain = new Drain(rules, running, durations, nanoTime.getAsLong());
        // In case the watchdog has failed.
        Duration atMost = rules.limit().plus(Drain.STOP_WAIT).plusSeconds(1);
        drain.done().completeOnTimeout(false, atMost.toMillis(), TimeUnit.MILLISECONDS);
        return drain;
    }

    /**
     * Lets the drain advance. Admission must already see the drain, or an attempt could start after the drain has
     * finished.
     */
    private CompletableFuture<Boolean> activate(Drain drain) {
        active.add(drain);
        drain.done().thenRun(() -> active.remove(drain));
        drain.advance(nanoTime.getAsLong());
        if (closed) {
            drain.done().complete(false);
        }
        return drain.done();
    }

    /** Drops the hand-over of a mastership that has ended, or that this node keeps. */
    void removeHandOver(Partition partition, long epoch) {
        HandOver known = handOvers.get(partition);
        if (known != null && known.epoch() == epoch && handOvers.remove(partition, known)) {
            known.drain().done().complete(false);
        }
    }

    /** Returns whether a drain is under way. */
    public boolean isActive() {
        return !active.isEmpty();
    }

    boolean isShuttingDown() {
        return shutdown != null || closed;
    }

    /**
     * Sets the names of the stored tasks that running attempts wait for and no other node can execute. They may start
     * during a drain.
     */
    public void setAwaitedTasks(Set<String> names) {
        awaitedTasks = names;
    }

    void recordSuccess(RunningAttempt attempt, long nanos) {
        if (isActive()) {
            active.forEach(drain -> drain.recordSuccess(attempt, Duration.ofNanos(nanos)));
        }
    }

    void advance(long now) {
        active.forEach(drain -> drain.advance(now));
    }

    /** Ends all drains, because the executor closes. */
    void close() {
        closed = true;
        active.forEach(drain -> drain.done().complete(false));
    }

    /**
     * Returns why the attempt must not start, or null if the attempt may start.
     *
     * @param stored whether the attempt belongs to a durable task or a scheduled run
     */
    Outcome.@Nullable Refused refusal(Node self, RunningAttempt entry, boolean stored, long now) {
        Attempt attempt = entry.details();
        if (closed) {
            return new Outcome.Refused(Refusal.DRAINING, "node " + self.id() + " has stopped");
        }
        if (attempt.task().role() == Role.MASTER) {
            return masterAdmits(entry, stored, now)
                    ? null
                    : new Outcome.Refused(Refusal.NOT_MASTER, "node " + self.id() + " is handing over its mastership");
        }
        if (self.state() == NodeState.DRAINED
                && !(stored ? awaitedTasks.contains(attempt.task().name()) : mayBeNestedHere(attempt))) {
            return new Outcome.Refused(Refusal.DRAINING, "node " + self.id() + " was drained by an operator");
        }
        return nodeAdmits(self, entry, stored, now)
                ? null
                : new Outcome.Refused(Refusal.DRAINING, "node " + self.id() + " is stopping");
    }

    private boolean mayBeNestedHere(Attempt call) {
        return running.stream()
                .anyMatch(entry -> entry.hasStarted() && entry.details().depth() < call.depth());
    }

    private boolean masterAdmits(RunningAttempt entry, boolean stored, long now) {
        Attempt attempt = entry.details();
        HandOver handOver = handOvers.get(attempt.partition());
        if (handOver == null || handOver.epoch() != attempt.epoch()) {
            return !stored
                    || shutdown == null
                    || awaitedTasks.contains(attempt.task().name());
        }
        Drain drain = handOver.drain();
        Shutdown current = shutdown;
        boolean hasSuccessor = current == null || current.peers().hasSuccessor();
        if (!stored) {
            return drain.admits(entry, hasSuccessor, now);
        }
        return isAwaited(attempt.task(), drain)
                || isRestartable(attempt.task()) && hasSuccessor && drain.isServing(now);
    }

    private boolean nodeAdmits(Node self, RunningAttempt entry, boolean stored, long now) {
        Attempt attempt = entry.details();
        Shutdown current = shutdown;
        Drain drain = nodeDrain;
        // Web requests that this node still serves may have no other node for their calls.
        if (current == null || !stored && attempt.callerNode().equals(self.id())) {
            return true;
        }
        return drain != null
                && !current.peers().canExecute(attempt.task())
                && (stored ? isAwaited(attempt.task(), drain) : drain.admits(entry, false, now));
    }

    private boolean isAwaited(TaskDefinition task, Drain drain) {
        return !drain.isClosed() && awaitedTasks.contains(task.name());
    }
}
