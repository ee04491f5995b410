package org.hatask.internal.execute;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link Drain}s of one executor, and decides which attempts may start while they are in progress. A drain
 * lets running attempts finish before this node stops or hands a mastership over to another node. Each {@link
 * Partition} has its own mastership.
 *
 * <p>There is one drain for each partition that is being handed over, and one for the shutdown of the node. A {@code
 * MASTER} attempt belongs to the drain of its partition; all other attempts belong to the drain of the node.
 *
 * <p>A <em>stored</em> task is a durable task or a scheduled run from the task store. Such a task can wait in the
 * store, so a drain usually refuses it. A <em>direct call</em> has a waiting caller, so a drain serves it if possible.
 * A <em>successor</em> is another node that can take over as master.
 *
 * <p>Thread-safe.
 */
public final class Drains {

    private static final Logger log = LoggerFactory.getLogger(Drains.class);

    /**
     * The time limits of a drain.
     *
     * @param timeout how long running attempts may take before they are interrupted
     * @param electionWait how long a refused caller keeps trying before its call fails
     */
    public record DrainLimits(Duration timeout, Duration electionWait) {

        /** Returns the time after which a drain is over, even if attempts ignore the interrupt. */
        public Duration total() {
            return timeout.plus(Drain.STOP_WAIT);
        }

        /** Returns how long new calls may be refused for a hand-over that only spreads the partitions more evenly. */
        public Duration rebalancingHold() {
            return Durations.min(Duration.ofSeconds(3), electionWait.dividedBy(3));
        }

        private Duration longestHold() {
            return electionWait.dividedBy(2);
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

    /** @param stoppedEarly the names of the tasks that have stopped between steps, and would only stop again if they started here */
    private record HandOver(long epoch, Drain drain, Set<String> stoppedEarly) {}

    /** @param initialAttempts the attempts that were running when the shutdown started */
    private record Shutdown(DrainPeers peers, long deadline, Set<RunningAttempt> initialAttempts) {}

    private final Set<RunningAttempt> runningAttempts;
    private final LongSupplier nanoTime;
    private final IdleSleep idleSleep;
    private final Set<Drain> activeDrains = ConcurrentHashMap.newKeySet();
    private final Map<Partition, HandOver> handOvers = new ConcurrentHashMap<>();
    private volatile @Nullable Shutdown shutdown;
    private volatile @Nullable Drain nodeDrain;
    /** See {@link #setAwaitedTasks}. */
    private volatile Set<String> awaitedTasks = Set.of();

    /** See {@link #setHangingTasks}. */
    private volatile Set<String> hangingTasks = Set.of();

    private volatile Predicate<Attempt> isAwaitedNow = attempt -> false;

    private volatile boolean closed;

    Drains(Set<RunningAttempt> runningAttempts, LongSupplier nanoTime, IdleSleep idleSleep) {
        this.runningAttempts = runningAttempts;
        this.nanoTime = nanoTime;
        this.idleSleep = idleSleep;
    }

    /**
     * Starts the shutdown of the node. Hand-overs that start later share its deadline.
     *
     * @return completes when the attempts that are not {@code MASTER} attempts have finished, with false if some ignore
     *     the interrupt
     */
    public CompletableFuture<Boolean> shutDown(String nodeId, DrainLimits limits, DrainPeers peers) {
        Set<RunningAttempt> initialAttempts = Set.copyOf(runningAttempts);
        Shutdown newShutdown =
                new Shutdown(peers, nanoTime.getAsLong() + limits.timeout().toNanos(), initialAttempts);
        shutdown = newShutdown;
        // Direct calls that this node makes from now on, and new ALL calls, are outside the scope. They are never
        // refused (see refusal), so waiting for them could last until the deadline.
        Predicate<RunningAttempt> scope = runningAttempt -> !runningAttempt.isForMaster()
                && (runningAttempt.isDurable()
                        || initialAttempts.contains(runningAttempt)
                        || (runningAttempt.details().task().placement().role() != Role.ALL
                                && !runningAttempt.details().callerNode().equals(nodeId)));
        Drain drain = create(new Drain.DrainRules(
                "shutdown of node " + nodeId,
                scope,
                () -> hasStoredOrInitialAttempts(newShutdown),
                StopCause.SHUTDOWN,
                limits.timeout(),
                limits.longestHold()));
        nodeDrain = drain;
        return activate(drain);
    }

    /** Returns whether a stored task, or an attempt from before the shutdown, is still running. */
    private boolean hasStoredOrInitialAttempts(Shutdown currentShutdown) {
        return runningAttempts.stream()
                .anyMatch(runningAttempt -> (runningAttempt.isDurable()
                                || currentShutdown.initialAttempts().contains(runningAttempt))
                        && !runningAttempt.stopState().ignoresStop(Drain.STOP_WAIT));
    }

    /**
     * Drains the attempts of a partition before its hand-over. No attempt starts in this epoch afterwards.
     *
     * @return completes when the attempts have finished, with false if some ignore the interrupt
     */
    public CompletableFuture<Boolean> handOver(Partition partition, long epoch, DrainLimits limits) {
        Shutdown currentShutdown = shutdown;
        Duration limit = currentShutdown == null
                ? limits.timeout()
                : Duration.ofNanos(currentShutdown.deadline() - nanoTime.getAsLong());
        CompletableFuture<Boolean> done =
                handOver(partition, epoch, StopCause.MASTERSHIP_LOST, limit, limits.longestHold());
        stopHangingTasks(partition);
        return done;
    }

    /**
     * Sets the names of the {@code MASTER} tasks that keep timing out on this node. A hand-over leaves their calls to the next master at
     * once, because serving them would only use up their time.
     */
    public void setHangingTasks(Set<String> names) {
        hangingTasks = names;
    }

    private boolean isLeftToSuccessor(String task) {
        return hangingTasks.contains(task) && hasSuccessor();
    }

    /** Only a shutdown hands over without a successor. */
    private boolean hasSuccessor() {
        Shutdown currentShutdown = shutdown;
        return currentShutdown == null || currentShutdown.peers().hasSuccessor();
    }

    /**
     * A running call that an interrupt would end for good keeps its timeout, after which it may be retried. So does a running stored
     * task, because it may be inside a healthy step, which would run twice.
     */
    private void stopHangingTasks(Partition partition) {
        runningAttempts.stream()
                .filter(attempt -> attempt.isForMasterOf(partition) && isLeftToSuccessor(attempt.task()))
                .filter(attempt -> !attempt.stopState().hasStarted()
                        || (!attempt.isDurable()
                                && Drain.isRestartable(attempt.details().task())))
                .forEach(attempt -> attempt.stopState().stop(StopCause.MASTERSHIP_LOST));
    }

    /**
     * Tries to drain the attempts of a partition without interrupting any. The drain serves and holds for at most
     * {@link DrainLimits#rebalancingHold} each. Used for a hand-over that is optional.
     *
     * @return completes with true if the attempts have finished; after false, the partition admits attempts again
     */
    public CompletableFuture<Boolean> rebalance(Partition partition, long epoch, DrainLimits limits) {
        StopCause neverInterrupt = null;
        Duration hold = limits.rebalancingHold();
        return handOver(partition, epoch, neverInterrupt, hold.multipliedBy(2), hold)
                .thenApply(allFinished -> {
                    if (!allFinished) {
                        removeHandOver(partition, epoch);
                    }
                    return allFinished;
                });
    }

    private CompletableFuture<Boolean> handOver(
            Partition partition, long epoch, @Nullable StopCause interruptCause, Duration limit, Duration longestHold) {
        Drain drain = create(new Drain.DrainRules(
                "hand-over of " + partition,
                runningAttempt -> runningAttempt.isForMasterOf(partition),
                () -> isNeededAsLastMaster(partition),
                interruptCause,
                limit,
                longestHold));
        handOvers.put(partition, new HandOver(epoch, drain, ConcurrentHashMap.newKeySet()));
        return activate(drain);
    }

    /**
     * Returns whether this stopping node must keep serving as master. That is the case if there is no successor and
     * tasks are still running in the cluster, because those tasks may call {@code MASTER} tasks.
     */
    private boolean isNeededAsLastMaster(Partition partition) {
        Shutdown currentShutdown = shutdown;
        if (currentShutdown == null || currentShutdown.peers().hasSuccessor()) {
            return false;
        }
        // The master of the cluster waits until the other stopping nodes have left. The master of a group waits only
        // for their tasks, because two masters of groups would otherwise wait for each other to leave.
        return hasStoredOrInitialAttempts(currentShutdown)
                || (partition.isCluster()
                        ? currentShutdown.peers().areStopping()
                        : currentShutdown.peers().areStoppingWithTasks());
    }

    private Drain create(Drain.DrainRules rules) {
        Drain drain = new Drain(rules, runningAttempts, nanoTime.getAsLong());
        // Ends the drain even if the executor's watchdog thread, which advances the drain, has failed.
        Duration atMost = rules.limit().plus(Drain.STOP_WAIT).plusSeconds(1);
        Timeouts.completeAfter(drain.done(), false, atMost.toNanos());
        return drain;
    }

    /**
     * Lets the drain advance. The caller must first store the drain where {@link #refusal} finds it. Otherwise an
     * attempt could start after the drain has finished.
     */
    private CompletableFuture<Boolean> activate(Drain drain) {
        activeDrains.add(drain);
        idleSleep.wake();
        drain.done().thenRun(() -> activeDrains.remove(drain));
        drain.advance(nanoTime.getAsLong());
        if (closed) {
            drain.done().complete(false);
        }
        return drain.done();
    }

    /** Drops the hand-over of a mastership that has ended, or that this node keeps. */
    void removeHandOver(Partition partition, long epoch) {
        HandOver handOver = handOvers.get(partition);
        if (handOver != null && handOver.epoch() == epoch && handOvers.remove(partition, handOver)) {
            handOver.drain().done().complete(false);
        }
    }

    /** Returns whether a drain is under way. */
    public boolean isActive() {
        return !activeDrains.isEmpty();
    }

    boolean isShuttingDown() {
        return shutdown != null || closed;
    }

    /**
     * Sets the names of the stored tasks whose results running attempts wait for, and that no other node can execute.
     * These tasks may start during a drain, because the waiting attempts could not finish otherwise.
     */
    public void setAwaitedTasks(Set<String> names) {
        awaitedTasks = names;
    }

    /**
     * Sets the check for a running attempt that is {@linkplain #setAwaitedTasks awaited}. The names are set only some time
     * after a drain has started. A cycle prevents a constructor parameter: the check belongs to the durable module, and
     * needs the executor that owns this object.
     */
    public void setAwaitedCheck(Predicate<Attempt> check) {
        isAwaitedNow = check;
    }

    /**
     * Stops an attempt that is between two steps, if a drain could later interrupt the attempt inside a step. That step would run twice.
     * An attempt continues if an interruption would fail its task, or if another attempt cannot finish without it.
     */
    void stopEarlyIfDraining(RunningAttempt runningAttempt) {
        Attempt attempt = runningAttempt.details();
        HandOver handOver = runningAttempt.isForMaster() ? handOvers.get(attempt.partition()) : null;
        boolean handsOver = handOver != null
                && handOver.epoch() == attempt.epoch()
                && handOver.drain().interrupts();
        if ((shutdown == null && !handsOver)
                || runningAttempt.isCancelled()
                || attempt.task().retry().onNodeLoss() == NodeLoss.FAIL
                || awaitedTasks.contains(attempt.task().name())
                || isAwaitedNow.test(attempt)) {
            return;
        }
        if (handOver != null) {
            handOver.stoppedEarly().add(attempt.task().name());
        }
        log.info(
                "Task {} stops before its next step, because this node {}. A new attempt continues with that step",
                attempt,
                shutdown != null ? "is shutting down" : "hands over its mastership");
        runningAttempt.stopState().stopEarly(shutdown != null ? StopCause.SHUTDOWN : StopCause.MASTERSHIP_LOST);
    }

    void advance(long now) {
        activeDrains.forEach(drain -> drain.advance(now));
    }

    /** Ends all drains, because the executor closes. */
    void close() {
        closed = true;
        activeDrains.forEach(drain -> drain.done().complete(false));
    }

    /** Returns why the attempt must not start, or null if the attempt may start. */
    Outcome.@Nullable Refused refusal(Node self, RunningAttempt runningAttempt, long now) {
        Attempt attempt = runningAttempt.details();
        if (runningAttempt.isDurable()
                ? admitsStored(self, attempt.task(), attempt.partition(), attempt.epoch())
                : admitsCall(self, runningAttempt, now)) {
            return null;
        }
        if (runningAttempt.isForMaster() && !closed) {
            return new Outcome.Refused(Refusal.NOT_MASTER, "node " + self.id() + " is handing over its mastership");
        }
        String reason = closed ? "has stopped" : shutdown != null ? "is stopping" : "was drained by an operator";
        return new Outcome.Refused(Refusal.DRAINING, "node " + self.id() + " " + reason);
    }

    /** Returns whether a durable task or a scheduled run may start. */
    boolean admitsStored(Node self, TaskDefinition task, Partition partition, long epoch) {
        Role role = task.placement().role();
        if (closed || role == Role.ALL) {
            return !closed;
        }
        boolean isAwaited = awaitedTasks.contains(task.name());
        if (role != Role.MASTER) {
            return (self.state() != NodeState.DRAINED || isAwaited)
                    && (shutdown == null || servesAsLastNode(task, drain -> isAwaited && drain.isOpen()));
        }
        HandOver handOver = handOvers.get(partition);
        if (handOver == null || handOver.epoch() != epoch) {
            // Without a hand-over, only a shutdown restricts a stored task.
            return shutdown == null || isAwaited;
        }
        Drain drain = handOver.drain();
        boolean mayRestart =
                Drain.isRestartable(task) && !handOver.stoppedEarly().contains(task.name());
        return !isLeftToSuccessor(task.name())
                && ((isAwaited && drain.isOpen()) || (mayRestart && hasSuccessor() && drain.isServing()));
    }

    private boolean admitsCall(Node self, RunningAttempt call, long now) {
        Attempt attempt = call.details();
        // A drained or stopping node may still serve requests from the state that an ALL task maintains.
        if (closed || attempt.task().placement().role() == Role.ALL) {
            return !closed;
        }
        if (!call.isForMaster()) {
            // Web requests that a stopping node still serves may have no other node for their calls.
            return (self.state() != NodeState.DRAINED || mayBeNestedHere(attempt))
                    && (shutdown == null
                            || attempt.callerNode().equals(self.id())
                            || servesAsLastNode(attempt.task(), drain -> drain.admits(call, now)));
        }
        HandOver handOver = handOvers.get(attempt.partition());
        if (handOver == null || handOver.epoch() != attempt.epoch()) {
            return true;
        }
        Drain drain = handOver.drain();
        // Without a successor, a refused call could only fail.
        return !isLeftToSuccessor(attempt.task().name())
                && (drain.admits(call, now) || (drain.isOpen() && isNeededAsLastMaster(attempt.partition())));
    }

    /** Returns whether no other node can execute the task, and the drain of this stopping node still allows it. */
    private boolean servesAsLastNode(TaskDefinition task, Predicate<Drain> allows) {
        Drain drain = nodeDrain;
        return drain != null && !Objects.requireNonNull(shutdown).peers().canExecute(task) && allows.test(drain);
    }

    /**
     * Returns whether a task that runs on this node may have made the call. The real caller is unknown, but has a lower
     * {@linkplain Nesting depth} than the call.
     */
    private boolean mayBeNestedHere(Attempt call) {
        return runningAttempts.stream()
                .anyMatch(runningAttempt -> runningAttempt.stopState().hasStarted()
                        && runningAttempt.details().depth() < call.depth());
    }
}
