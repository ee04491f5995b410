package org.hatask.internal.durable;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskContext;
import org.hatask.TaskOutcome;
import org.hatask.TaskRejectedException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.dispatch.RoleRouter;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskRegistry;

/**
 * Resolves a deadlock between parent and child tasks. The deadlock occurs when every durable task on this node waits for the result of
 * another durable task, the child, and no slot is free for the child. The parent's wait then fails. The child stays in the store and
 * runs later. The same happens if the parents hold a limit that the child needs; see {@link LimitDeadlocks}.
 *
 * <p>This class also lets a draining node, which otherwise claims no new tasks, run the children that its running tasks wait for.
 *
 * <p>Any thread may register a wait. One thread at a time calls {@link #check}.
 */
final class WaitingParents {

    /** How long other nodes get to claim the awaited tasks. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

    private static final int MAX_LOOKUPS = 500;

    private record ChildWait(TaskContext parent, String childId) {

        String parentId() {
            return parent.taskId();
        }
    }

    private final Map<CompletableFuture<?>, ChildWait> waits = new ConcurrentHashMap<>();
    private final TaskStore store;
    private final TaskManager.DurableDependencies dependencies;
    private final TaskExecutor executor;

    private final ClusterLimits limits;
    private final LimitDeadlocks limitDeadlocks = new LimitDeadlocks();
    private final Predicate<String> hasSlot;
    private final LongSupplier nanoTime;
    private Set<TaskContext> stalledParents = Set.of();
    private long stalledSinceNanos;

    /** The {@code nanoTime} since which each parent that holds a limit has been waiting. */
    private final Map<TaskContext, Long> limitedSinceNanos = new HashMap<>();

    /** @param hasSlot whether a task of this name could start on this node now */
    WaitingParents(
            TaskStore store,
            TaskManager.DurableDependencies dependencies,
            ClusterLimits limits,
            Predicate<String> hasSlot,
            LongSupplier nanoTime) {
        this.store = store;
        this.dependencies = dependencies;
        this.executor = dependencies.executor();

        this.limits = limits;
        this.hasSlot = hasSlot;
        this.nanoTime = nanoTime;
    }

    /** Registers the future of a durable task's result if the current thread runs a task, and returns the future. */
    <T> CompletableFuture<T> register(String childId, CompletableFuture<T> result) {
        TaskContext.find().ifPresent(parent -> {
            waits.put(result, new ChildWait(parent, childId));
            result.whenComplete((value, error) -> waits.remove(result));
        });
        return result;
    }

    /**
     * Lets a draining node start the durable tasks that its running tasks wait for, if no other node can execute them.
     *
     * @param wake wakes the poller
     */
    void admitChildren(Runnable wake) {
        ClusterView view = dependencies.cluster().view();
        boolean draining = executor.drains().isActive() || view.self().state() == NodeState.DRAINED;
        Set<String> names = Set.of();
        if (draining && !waits.isEmpty()) {
            List<String> ids = waits.values().stream()
                    .map(ChildWait::childId)
                    .limit(MAX_LOOKUPS)
                    .toList();
            TaskRegistry registry = dependencies.registry().get();
            names = store.summaries(ids).stream()
                    .filter(child -> !child.state().isFinal())
                    .flatMap(child -> registry.find(child.task()).stream())
                    .filter(task -> !RoleRouter.anotherNodeCanExecute(view, task))
                    .map(TaskDefinition::name)
                    .collect(Collectors.toSet());
        }
        executor.drains().setAwaitedTasks(names);
        if (!names.isEmpty()) {
            wake.run();
        }
    }

    /** Fails the waits for children without a slot, if the same parents have all been waiting for the whole grace period. */
    void check() {
        Set<TaskContext> parents =
                waits.values().stream().map(ChildWait::parent).collect(Collectors.toCollection(HashSet::new));
        Set<TaskContext> waiting = parents.isEmpty() ? Set.of() : executor.durableAttemptsIfAllWait(parents);
        long now = nanoTime.getAsLong();
        if (waiting.isEmpty() || !waiting.equals(stalledParents)) {
            stalledParents = waiting;
            stalledSinceNanos = now;
        } else if (now - stalledSinceNanos >= GRACE_PERIOD.toNanos()) {
            stalledSinceNanos = now;
            failBlockedWaits();
        }
        parents.removeIf(parent ->
                !parent.isDurable() || !limits.countsRunningTasks(parent.taskName()) || !executor.isWaiting(parent));
        limitedSinceNanos.keySet().retainAll(parents);
        parents.removeIf(
                parent -> now - limitedSinceNanos.computeIfAbsent(parent, first -> now) < GRACE_PERIOD.toNanos());
        if (!parents.isEmpty()) {
            failWaitsForOwnLimit(parents);
        }
    }

    private void failWaitsForOwnLimit(Set<TaskContext> parents) {
        List<Map.Entry<CompletableFuture<?>, ChildWait>> stalled = waits.entrySet().stream()
                .filter(each -> parents.contains(each.getValue().parent()))
                .limit(MAX_LOOKUPS)
                .toList();
        Set<String> ids = stalled.stream()
                .map(Map.Entry::getValue)
                .flatMap(wait -> Stream.of(wait.parentId(), wait.childId()))
                .collect(Collectors.toSet());
        Map<String, TaskRecord> records = store.summaries(ids).stream()
                .collect(Collectors.toMap(TaskRecord::id, record -> record, (first, second) -> first));
        Map<CompletableFuture<?>, LimitDeadlocks.Wait> stored = new HashMap<>();
        for (Map.Entry<CompletableFuture<?>, ChildWait> each : stalled) {
            TaskRecord parent = records.get(each.getValue().parentId());
            TaskRecord child = records.get(each.getValue().childId());
            if (parent != null && child != null) {
                stored.put(each.getKey(), new LimitDeadlocks.Wait(parent, child));
            }
        }
        Map<LimitDeadlocks.Wait, String> deadlocked =
                limitDeadlocks.find(List.copyOf(stored.values()), limits.effective());
        stored.forEach((result, wait) -> {
            String limit = deadlocked.get(wait);
            if (limit != null) {
                fail(
                        result,
                        wait.parent().task(),
                        wait.child(),
                        "waiting tasks hold the limit '" + limit + "' that the awaited task needs",
                        "give the two tasks different limits");
            }
        });
    }

    private void failBlockedWaits() {
        List<String> ids = waits.values().stream()
                .filter(wait -> stalledParents.contains(wait.parent()))
                .map(ChildWait::childId)
                .distinct()
                .limit(MAX_LOOKUPS)
                .toList();
        Map<String, TaskRecord> blocked = store.summaries(ids).stream()
                .filter(child -> child.state() == TaskState.PENDING
                        && !child.dueAt().isAfter(store.now())
                        && !hasSlot.test(child.task()))
                .collect(Collectors.toMap(TaskRecord::id, child -> child, (first, second) -> first));
        waits.forEach((result, wait) -> {
            TaskRecord child = blocked.get(wait.childId());
            if (child != null && stalledParents.contains(wait.parent())) {
                fail(
                        result,
                        wait.parent().taskName(),
                        child,
                        "all slots of this node are held by durable tasks that wait for other durable tasks",
                        "raise ha.durable.concurrency");
            }
        });
    }

    private void fail(CompletableFuture<?> result, String parent, TaskRecord child, String cause, String remedy) {
        TaskRejectedException deadlock = new TaskRejectedException(
                "Task " + parent + " cannot wait for durable task " + child.id() + ": " + cause
                        + ", which is a deadlock. The awaited task stays stored and runs later. Submit it without"
                        + " waiting for its result, call a direct task instead, or " + remedy + ".",
                child.task(),
                child.id(),
                child.lastNode(),
                TaskOutcome.MAY_HAVE_RUN);
        dependencies.callbacks().execute(() -> result.completeExceptionally(deadlock));
    }
}
