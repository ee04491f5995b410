package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.text.OneLine;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes tasks from nodes that are gone and decides what becomes of them. Every node has one and all of them are at work: of two
 * that decide about the same task one is too late.
 *
 * <p>A node is gone when its lease has run out, or when its process has left the cluster without having said before that it
 * was about to stop: then its tasks go on at once. After a time in which the store did not answer no lease is ended before
 * every node has had the time to renew its own.
 *
 * <p>Its monitor lets one thread supervise at a time; the departed are put in by the cluster's.
 */
final class TaskSupervisor implements ClusterListener {

    private static final Logger log = LoggerFactory.getLogger(TaskSupervisor.class);

    /** With how many dead nodes a task is laid aside. */
    static final int DEATHS_TO_PARK = 2;

    private static final int BATCH_SIZE = 200;
    private static final Duration MAX_CLOCK_JUMP = Duration.ofSeconds(1);

    private final TaskStore store;
    private final WorkerLease lease;
    private final LongSupplier nanoTime;
    private final Consumer<TaskReassignedEvent> onReassigned;
    private final Runnable wakePoller;
    private final Set<String> departed = ConcurrentHashMap.newKeySet();

    /** Incarnations whose process has died. Unlike the departed, they may still be members. */
    private final Set<String> dead = ConcurrentHashMap.newKeySet();

    /** When incarnations left the cluster, in nanoseconds. Holds those that may only be cut off and still run their tasks. */
    private final Map<String, Long> possiblyCutOff = new ConcurrentHashMap<>();

    /** What the store's clock said last, and when. */
    private @Nullable Instant lastStoreTime;

    private long lastTimeNanos;
    private long expiryPausedUntilNanos;

    /**
     * @param reassigned told of every task that was taken from a node
     * @param changed told when there are tasks to take
     */
    TaskSupervisor(
            TaskStore store,
            WorkerLease lease,
            LongSupplier nanoTime,
            Consumer<TaskReassignedEvent> reassigned,
            Runnable changed) {
        this.store = store;
        this.lease = lease;
        this.nanoTime = nanoTime;
        this.onReassigned = reassigned;
        this.wakePoller = changed;
        this.expiryPausedUntilNanos = nanoTime.getAsLong();
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        for (Node node : before.members()) {
            // One that is about to stop gives its tasks back itself, and this node knows best whether it is there.
            if (node.state() != NodeState.DRAINING && after.membersAndSelf().noneMatch(node::isSameProcessAs)) {
                possiblyCutOff.put(node.incarnation(), nanoTime.getAsLong());
                departed.add(node.incarnation());
            }
        }
        after.members().forEach(node -> departed.remove(node.incarnation()));
    }

    /** Lets the next round take the tasks of this incarnation. Does not block. */
    void onProcessDied(String incarnation) {
        possiblyCutOff.remove(incarnation);
        dead.add(incarnation);
    }

    /** Looks after the tasks of nodes that are gone. */
    synchronized void supervise() {
        if (!lease.isHeld()) {
            return;
        }
        IndependentSteps stages = new IndependentSteps();
        boolean anyDied = !dead.isEmpty();
        stages.run(() -> releaseWorkers(dead, "has died"));
        stages.run(() -> releaseWorkers(departed, "has left the cluster"));
        stages.run(this::expireLeases);
        stages.run(() -> {
            // After a death, another node may have been first to release tasks that only this node can run.
            if (recoverAbandoned() || anyDied) {
                wakePoller.run();
            }
        });
        stages.throwIfFailed();
    }

    /** What fails keeps nothing from being done that follows; then it is told. */
    static final class IndependentSteps {

        private @Nullable RuntimeException firstFailure;

        void run(Runnable stage) {
            try {
                stage.run();
            } catch (RuntimeException e) {
                if (firstFailure == null) {
                    firstFailure = e;
                } else {
                    firstFailure.addSuppressed(e);
                }
            }
        }

        void throwIfFailed() {
            if (firstFailure != null) {
                throw firstFailure;
            }
        }
    }

    private void expireLeases() {
        Instant time = store.now();
        if (isClockStable(time) && lease.isStable()) {
            store.expire(time.plus(MAX_CLOCK_JUMP));
        }
    }

    /**
     * Changes them together; if that fails, one by one, as somebody may keep one of them. Two failures one after the other are the
     * store's.
     *
     * @return for each whether it was changed
     */
    static List<Boolean> replace(TaskStore store, List<TaskRecord> tasks) {
        try {
            return store.replace(tasks);
        } catch (RuntimeException e) {
            if (tasks.size() == 1) {
                throw e;
            }
            log.warn(
                    "{} durable tasks cannot be changed together, and are one by one: {}",
                    tasks.size(),
                    e.getMessage());
        }
        List<Integer> order =
                new ArrayList<>(IntStream.range(0, tasks.size()).boxed().toList());
        Collections.shuffle(order);
        Boolean[] done = new Boolean[tasks.size()];
        Arrays.fill(done, false);
        boolean failed = false;
        for (int i : order) {
            try {
                done[i] = store.replace(List.of(tasks.get(i))).get(0);
                failed = false;
            } catch (RuntimeException e) {
                log.warn("Durable task {} cannot be changed, which is tried again: {}", tasks.get(i), e.getMessage());
                if (failed) {
                    break;
                }
                failed = true;
            }
        }
        return List.of(done);
    }

    /**
     * Whether the store's clock went no faster than this node's for as long as a lease lasts. When somebody sets it ahead, all leases
     * seem to be over at once; then their holders first have the time to renew them.
     */
    private boolean isClockStable(Instant time) {
        long nanos = nanoTime.getAsLong();
        Instant before = lastStoreTime;
        if (before != null) {
            Duration jump = Duration.between(before, time).minusNanos(nanos - lastTimeNanos);
            if (jump.compareTo(MAX_CLOCK_JUMP) > 0) {
                log.warn(
                        "The clock of the store of durable tasks was set ahead by {} s: no lease is ended for {} s",
                        jump.toSeconds(),
                        lease.length().toSeconds());
                expiryPausedUntilNanos = nanos + lease.length().toNanos();
            }
        }
        lastStoreTime = time;
        lastTimeNanos = nanos;
        return nanos - expiryPausedUntilNanos >= 0;
    }

    private void releaseWorkers(Set<String> incarnations, String event) {
        if (incarnations.isEmpty()) {
            return;
        }
        Set<String> gone = Set.copyOf(incarnations);
        for (String worker : store.workers()) {
            if (gone.contains(WorkerLease.incarnationOf(worker))) {
                log.info("The node of worker {} {}; its durable tasks are reassigned", OneLine.of(worker), event);
                store.release(worker);
            }
        }
        // A node that is alive after all registers as a new worker, which must keep its tasks.
        incarnations.removeAll(gone);
    }

    /** Whether tasks can be taken by others now. */
    private boolean recoverAbandoned() {
        // With default settings, a cut-off node interrupts its runs within this time after leaving the cluster.
        long toStop = lease.length().toNanos() * 2 / 5;
        possiblyCutOff.values().removeIf(since -> nanoTime.getAsLong() - since >= toStop);
        boolean any = false;
        // A batch may be short because of large payloads. A task that cannot be changed waits for the next round.
        Set<String> tried = new HashSet<>();
        long taken;
        do {
            List<TaskRecord> abandoned = store.abandoned(BATCH_SIZE).stream()
                    .filter(task -> tried.add(task.id()) && !wouldOverlap(task))
                    .toList();
            List<TaskRecord> decided = new ArrayList<>();
            for (TaskRecord task : abandoned) {
                decided.add(
                        task.state() == TaskState.LEASED
                                ? Transitions.release(task, store.now())
                                : recoverRunning(task, store.now()));
            }
            taken = reportReassignments(abandoned, decided, replace(store, decided));
            any |= taken > 0;
        } while (taken > 0);
        return any;
    }

    /** Returns whether the task is a scheduled run that would start again while its node may still be executing it. */
    private boolean wouldOverlap(TaskRecord task) {
        return task.recurrence() != null
                && task.state() == TaskState.RUNNING
                && TaskRuns.rerunsOnNodeLoss(task)
                && task.lease() != null
                && possiblyCutOff.containsKey(
                        WorkerLease.incarnationOf(task.lease().worker()));
    }

    /** If a scheduled run is given up, the next run waits for the end of the lease, because the node may only be frozen or cut off. */
    private TaskRecord recoverRunning(TaskRecord task, Instant now) {
        TaskRecord after = Transitions.markLost(
                task,
                now,
                "Node " + nodeOf(task) + " died or was cut off while it executed it, and nobody knows how far it came.",
                DEATHS_TO_PARK);
        return hasRunFinished(task, after) ? Transitions.delayUntil(after, now.plus(lease.length())) : after;
    }

    /** Whether it is a schedule that now waits for another planned time. */
    private static boolean hasRunFinished(TaskRecord before, TaskRecord after) {
        return before.recurrence() != null && !Recurrence.of(before).equals(Recurrence.of(after));
    }

    private long reportReassignments(List<TaskRecord> before, List<TaskRecord> after, List<Boolean> replaced) {
        List<TaskReassignedEvent> events = new ArrayList<>();
        for (int i = 0; i < before.size(); i++) {
            if (replaced.get(i)) {
                TaskRecord task = before.get(i);
                events.add(new TaskReassignedEvent(
                        task.task(), task.id(), nodeOf(task), after.get(i).state()));
                FailureLog.logIfFailed(task, after.get(i), null);
            }
        }
        Map<String, Map<TaskState, Long>> byNode = events.stream()
                .collect(Collectors.groupingBy(
                        TaskReassignedEvent::fromNode,
                        Collectors.groupingBy(TaskReassignedEvent::state, Collectors.counting())));
        byNode.forEach((node, states) -> log.warn("Durable tasks were taken from node {}: {}", node, states));
        events.forEach(onReassigned);
        return events.size();
    }

    private static String nodeOf(TaskRecord task) {
        return task.lease() == null ? "unknown" : task.lease().nodeId();
    }
}
