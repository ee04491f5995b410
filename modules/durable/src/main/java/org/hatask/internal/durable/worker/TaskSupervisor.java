package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.value.Events;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the claimed tasks of lost nodes. Every node runs a supervisor. If two supervisors recover the same task, the row lock
 * of the store rejects the second write.
 *
 * <p>Each node registers in the task store as a <em>worker</em> with a lease; see {@link WorkerLease}. The supervisor removes the
 * registration of a lost node. It then records the attempts of that worker as lost. Scheduled, ordered and limited tasks first wait
 * while the store shows that their node {@linkplain EndedWorker#mayStillRun may still run} them.
 *
 * <p>A node is lost when its lease has expired. A node that dies or leaves the cluster without draining is lost immediately. After a
 * store outage, only a death counts until every node has had time to renew its lease and to join again.
 *
 * <p>The writer of a client {@linkplain LeftToWorkerException refuses} a recovery that fails or parks a task. Such a task stays RUNNING
 * until the supervisor of a node that executes tasks recovers it.
 *
 * <p>This object's lock lets one thread supervise at a time. Other threads report departed and dead nodes through concurrent
 * collections.
 */
public final class TaskSupervisor implements ClusterListener {

    private static final Logger log = LoggerFactory.getLogger(TaskSupervisor.class);

    /**
     * The parking limit: a task is parked after this many nodes have died while executing the task. The task may be the cause, so it
     * runs again only if an operator retries it. After the first death, all tasks restart in parallel. After the second death,
     * {@link ClaimedTasks} keeps them apart, so that the third death parks only its cause. The loss of an attempt that had
     * advanced {@linkplain Transitions#markLostAdvancing starts the count again}.
     */
    public static final int DEATHS_TO_PARK = 3;

    private static final int CHUNK_SIZE = 200;
    private static final Duration MAX_CLOCK_JUMP = Duration.ofSeconds(1);

    private final TaskStore store;
    private final TaskChanges writer;
    private final WorkerLease lease;
    private final LongSupplier nanoTime;
    private final Consumer<TaskReassignedEvent> onReassigned;
    private final Runnable wakePoller;
    private final Predicate<String> holdsLimit;
    private final Set<String> departedIncarnations = ConcurrentHashMap.newKeySet();

    /** The incarnations whose process has died. Unlike those in {@link #departedIncarnations}, they may still be members. */
    private final Set<String> deadIncarnations = ConcurrentHashMap.newKeySet();

    /** The summaries of the tasks that the writer has refused to recover, by id. No round locks them again while they are unchanged. */
    private final Map<String, TaskRecord> leftToWorker = new HashMap<>();

    /** The previous reading of the store's clock. The next field holds the {@code nanoTime} of that reading. */
    private @Nullable Instant lastStoreTime;

    private long lastTimeNanos;
    private long expiryPausedUntilNanos;

    /**
     * @param onReassigned receives an event for each task that was recovered from a lost node
     * @param wakePoller called when recovered tasks may be ready to claim
     * @param holdsLimit whether a running task of this name keeps other tasks from starting
     */
    public TaskSupervisor(
            TaskStore store,
            TaskChanges writer,
            WorkerLease lease,
            LongSupplier nanoTime,
            Consumer<TaskReassignedEvent> onReassigned,
            Runnable wakePoller,
            Predicate<String> holdsLimit) {
        this.holdsLimit = holdsLimit;
        this.store = store;
        this.writer = writer;
        this.lease = lease;
        this.nanoTime = nanoTime;
        this.onReassigned = onReassigned;
        this.wakePoller = wakePoller;
        this.expiryPausedUntilNanos = nanoTime.getAsLong();
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        for (Node node : before.members()) {
            // A draining node releases its tasks itself. This node never treats itself as departed.
            if (node.state() != NodeState.DRAINING && after.membersAndSelf().noneMatch(node::isSameProcessAs)) {
                departedIncarnations.add(node.incarnation());
            }
        }
        after.members().forEach(node -> departedIncarnations.remove(node.incarnation()));
    }

    /** Makes the next round recover the tasks of this incarnation. Does not block. */
    public void onProcessDied(String incarnation) {
        deadIncarnations.add(incarnation);
    }

    /** Runs one round: removes the workers of lost nodes, and recovers their tasks. */
    public synchronized void supervise() {
        if (!lease.isHeld()) {
            return;
        }
        IndependentActions actions = new IndependentActions();
        boolean anyDied = !deadIncarnations.isEmpty();
        actions.run(() -> releaseWorkers(deadIncarnations, /* haveDied= */ true));
        if (!departedIncarnations.isEmpty() && holdsAfterRenewal(lease::isSettled)) {
            actions.run(() -> releaseWorkers(departedIncarnations, /* haveDied= */ false));
        }
        actions.run(this::expireLeases);
        actions.run(() -> {
            // After a death, another node may have been first to release tasks that only this node can run.
            if (recoverAbandoned() || anyDied) {
                wakePoller.run();
            }
        });
        actions.throwIfFailed();
    }

    /** Checks a condition of this node's lease. The store may have stood still or gone back in time since the last regular renewal. */
    private boolean holdsAfterRenewal(BooleanSupplier condition) {
        return condition.getAsBoolean() && lease.renew() && condition.getAsBoolean();
    }

    private void expireLeases() {
        Instant time = store.now();
        if (isClockStable(time) && store.workers().hasExpiredLeases() && holdsAfterRenewal(lease::isStable)) {
            // The store expires nothing if its clock has passed this time, which covers a jump after the check above.
            store.workers().expire(time.plus(MAX_CLOCK_JUMP));
        }
    }

    /**
     * Returns whether the store's clock has not jumped forward during the last lease length. After such a jump all leases appear expired,
     * so the workers first need time to renew them.
     */
    private boolean isClockStable(Instant time) {
        long nanos = nanoTime.getAsLong();
        Instant before = lastStoreTime;
        if (before != null) {
            Duration jump = Duration.between(before, time).minusNanos(nanos - lastTimeNanos);
            if (jump.compareTo(MAX_CLOCK_JUMP) > 0) {
                log.warn(
                        "The clock of the task store jumped forward by {}. The recovery of tasks from lost nodes by lease expiry is delayed for {}, so that all "
                                + "nodes can renew their leases",
                        Durations.format(jump),
                        Durations.format(lease.length()));
                expiryPausedUntilNanos = nanos + lease.length().toNanos();
            }
        }
        lastStoreTime = time;
        lastTimeNanos = nanos;
        return nanos - expiryPausedUntilNanos >= 0;
    }

    @SuppressWarnings("ModifyCollectionInEnhancedForLoop") // The set is concurrent.
    private void releaseWorkers(Set<String> incarnations, boolean haveDied) {
        for (String incarnation : incarnations) {
            if (store.workers().releaseNode(incarnation, haveDied)) {
                String event = haveDied ? "has died" : "has left the cluster";
                log.info(
                        "The node with incarnation {} {}; its durable tasks are reassigned",
                        OneLine.of(incarnation),
                        event);
            }
            // A node that is alive after all registers as a new worker, which must keep its tasks.
            incarnations.remove(incarnation);
        }
    }

    /** Recovers the tasks whose worker is no longer registered. Returns whether any task was changed. */
    private boolean recoverAbandoned() {
        boolean anyRecovered = false;
        forgetChangedTasks();
        // A task that is not changed waits for a later round, and must not hide the tasks behind it.
        Set<String> skipped = new HashSet<>(leftToWorker.keySet());
        // A chunk may be short because of large payloads.
        List<TaskRecord> found = store.abandoned(CHUNK_SIZE, skipped);
        while (!found.isEmpty()) {
            List<TaskChange> changes = recoverChunk(found);
            reportReassignments(changes);
            anyRecovered |= !changes.isEmpty();
            found.forEach(task -> skipped.add(task.id()));
            changes.forEach(change -> skipped.remove(change.before().id()));
            found = store.abandoned(CHUNK_SIZE, skipped);
        }
        return anyRecovered;
    }

    /** Keeps only the tasks whose recovery would still be refused. A task that was cancelled meanwhile does not fail. */
    private void forgetChangedTasks() {
        if (!leftToWorker.isEmpty()) {
            Set<String> unchanged = store.summaries(List.copyOf(leftToWorker.keySet())).stream()
                    .filter(task -> task.equals(leftToWorker.get(task.id())))
                    .map(TaskRecord::id)
                    .collect(Collectors.toSet());
            leftToWorker.keySet().retainAll(unchanged);
        }
    }

    private List<TaskChange> recoverChunk(List<TaskRecord> found) {
        List<EndedWorker> workers = store.workers().endedWorkers();
        List<TaskRecord> abandoned =
                found.stream().filter(task -> !wouldOverlap(task, workers)).toList();
        Map<String, TaskRecord> byId = abandoned.stream().collect(Collectors.toMap(TaskRecord::id, task -> task));
        Map<String, Long> advancingClaims =
                byId.isEmpty() ? Map.of() : store.journal().advancingClaims(List.copyOf(byId.keySet()));
        // Another node may have recovered a task meanwhile, and a third may have claimed it.
        UnaryOperator<TaskRecord> rule = stored -> stored.hasClaimOf(Objects.requireNonNull(byId.get(stored.id())))
                ? recover(stored, workers, advancingClaims, store.now())
                : stored;
        try {
            return writer.change(byId.keySet(), rule);
        } catch (LeftToWorkerException _) {
            return recoverOneByOne(abandoned, rule);
        }
    }

    /** Gives each task its own transaction, because only the write shows whether a recovery fails the task. */
    private List<TaskChange> recoverOneByOne(List<TaskRecord> tasks, UnaryOperator<TaskRecord> rule) {
        List<TaskChange> changes = new ArrayList<>();
        int leftBefore = leftToWorker.size();
        for (TaskRecord task : tasks) {
            try {
                changes.addAll(writer.change(List.of(task.id()), rule));
            } catch (LeftToWorkerException _) {
                leftToWorker.put(task.id(), task.summary());
            }
        }
        if (leftToWorker.size() > leftBefore) {
            log.info(
                    "The recovery of {} durable tasks of lost nodes would fail or park them, and this node is a client. "
                            + "They stay RUNNING until a worker recovers them",
                    leftToWorker.size() - leftBefore);
        }
        return changes;
    }

    /**
     * Returns whether the task or the next task of its limit would start while the task's node may still be executing the task. This
     * matters only for exclusive and limited tasks.
     */
    private boolean wouldOverlap(TaskRecord task, List<EndedWorker> workers) {
        return (task.isExclusive() || task.flow().ordered() || holdsLimit.test(task.task()))
                && workers.stream().anyMatch(worker -> worker.mayStillRun() && task.isHeldBy(worker.id()));
    }

    /**
     * Records the attempt as lost.
     */
    private TaskRecord recover(
            TaskRecord task, List<EndedWorker> workers, Map<String, Long> advancingClaims, Instant now) {
        String reason = "Node " + task.lastNode()
                + " died or was disconnected while executing the task. The outcome of the attempt is unknown.";
        boolean excused = workers.stream().anyMatch(worker -> worker.wasStopping() && task.isHeldBy(worker.id()));
        TaskRecord running = excused ? Transitions.excuseAttempt(task, task.attempt()) : task;
        return advancingClaims.getOrDefault(task.id(), 0L) == task.claimNo()
                ? Transitions.markLostAdvancing(running, now, reason, DEATHS_TO_PARK)
                : Transitions.markLost(running, now, reason, DEATHS_TO_PARK);
    }

    private void reportReassignments(List<TaskChange> changes) {
        List<TaskReassignedEvent> events = new ArrayList<>();
        for (TaskChange change : changes) {
            TaskRecord task = change.before();
            events.add(new Events.TaskReassigned(
                    task.task(),
                    task.id(),
                    String.valueOf(task.lastNode()),
                    change.after().state()));
            FailureLog.logIfFailed(task, change.after());
        }
        Map<String, Map<TaskState, Long>> byNode = events.stream()
                .collect(Collectors.groupingBy(
                        TaskReassignedEvent::node,
                        Collectors.groupingBy(TaskReassignedEvent::state, Collectors.counting())));
        byNode.forEach((node, states) -> log.info(
                "Recovered the durable tasks of lost node {}; number of tasks by new state: {}", node, states));
        events.forEach(onReassigned);
    }
}
