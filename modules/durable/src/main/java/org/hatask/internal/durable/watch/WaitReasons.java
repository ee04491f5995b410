package org.hatask.internal.durable.watch;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.durable.worker.WorkerStatus;

/** Finds the reasons for which a due task may wait without being reported. Each instance serves one check of {@link StandstillDetector}. */
final class WaitReasons {

    private final TaskRegistry registry;
    private final StandstillDetector.Backlog backlog;
    private final WorkerStatus worker;
    private final boolean hasAllRunning;

    /** The attempts that run within their timeout. */
    private final List<TaskRecord> running;

    private final List<TaskRecord> overdue;

    /** @param firstPage one page of the running tasks */
    WaitReasons(
            TaskRegistry registry,
            StandstillDetector.Backlog backlog,
            WorkerStatus worker,
            List<TaskRecord> firstPage,
            Instant now) {
        this.registry = registry;
        this.backlog = backlog;
        this.worker = worker;
        hasAllRunning = firstPage.size() < TaskQuery.MAX;
        running = firstPage.stream().filter(attempt -> !isOverdue(attempt, now)).toList();
        overdue = firstPage.stream().filter(attempt -> isOverdue(attempt, now)).toList();
    }

    private boolean isOverdue(TaskRecord attempt, Instant now) {
        return registry.find(attempt.task())
                .filter(task -> !task.isImported()) // The worker may have a longer timeout than the interface.
                .filter(task ->
                        attempt.startedAt().plus(task.stored().timeout()).isBefore(now))
                .isPresent();
    }

    /** Returns whether an attempt of the task still holds a slot of this node, or a place in a limit, after its timeout. */
    boolean hasOverdueAttempt(TaskDefinition task) {
        return worker.namesWithOverdueSlot().contains(task.name())
                || overdue.stream().anyMatch(attempt -> attempt.task().equals(task.name()));
    }

    /**
     * Returns whether the task has a reason to wait.
     *
     * @param nodes the members that should claim the task
     */
    boolean hasReason(TaskRecord task, List<TaskLimit> limits, List<Node> nodes, Node self) {
        return mayAllBeFull(nodes, task.task(), self)
                || running.stream()
                        .anyMatch(other -> other.id().equals(task.flow().predecessor()))
                || isHeldByLimit(task, limits);
    }

    /** Returns whether running attempts use up a limit of the task, or the task may wait for an earlier task of its key. */
    boolean isHeldByLimit(TaskRecord task, List<TaskLimit> limits) {
        return limits.stream().anyMatch(limit -> isReached(limit, task) || mayWaitForEarlierTask(limit));
    }

    /**
     * Returns whether full slots are the reason. A limit that short tasks fill often looks free, and other nodes may only look full. So a
     * task with a limit needs the evidence of this node's own slots.
     */
    boolean waitsForSlot(TaskRecord task, List<TaskLimit> limits, List<Node> nodes, Node self) {
        return mayAllBeFull(nodes, task.task(), self)
                && nodes.stream().allMatch(node -> node.isSameProcessAs(self) || runsEnoughToFill(node, task.task()))
                && (limits.isEmpty() || nodes.stream().anyMatch(self::isSameProcessAs))
                && !isHeldByLimit(task, limits);
    }

    /** Returns whether each of the nodes runs a task that was in a crash, and that the given task must not join. */
    boolean isKeptApart(TaskRecord task, List<Node> nodes) {
        Set<String> barredNodes = running.stream()
                .filter(other -> other.nodeDeaths() > 0 && task.nodeDeaths() > ClaimedTasks.maxNodeDeathsBeside(other))
                .map(TaskRecord::lastNode)
                .collect(Collectors.toSet());
        return !nodes.isEmpty() && nodes.stream().map(Node::id).allMatch(barredNodes::contains);
    }

    /** Assumes that the other node has as many slots as this node. */
    private boolean runsEnoughToFill(Node node, String name) {
        Map<String, Integer> ownSlots = registry.ownSlots();
        long inSameSlots = running.stream()
                .filter(other -> node.id().equals(other.lastNode()))
                .map(TaskRecord::task)
                .filter(other -> ownSlots.containsKey(name) ? other.equals(name) : !ownSlots.containsKey(other))
                .count();
        return !hasAllRunning || inSameSlots >= worker.slots().applyAsInt(name);
    }

    private boolean mayAllBeFull(List<Node> nodes, String name, Node self) {
        return !nodes.isEmpty() && nodes.stream().allMatch(node -> mayBeFull(node, name, self));
    }

    private boolean mayBeFull(Node node, String name, Node self) {
        boolean hasRoom = node.isSameProcessAs(self)
                && (worker.namesWithFreeSlot().contains(name)
                        || worker.namesWithOverdueSlot().contains(name));
        return !hasRoom
                && (!hasAllRunning
                        || running.stream().anyMatch(other -> node.id().equals(other.lastNode())));
    }

    private boolean isReached(TaskLimit limit, TaskRecord task) {
        List<TaskRecord> underLimit = running.stream()
                .filter(other -> limit.tasks().contains(other.task()))
                .toList();
        long ofSameKey = underLimit.stream()
                .filter(other -> Objects.equals(other.flow().key(), task.flow().key()))
                .count();
        return (limit.ordered() && ofSameKey > 0)
                || (limit.concurrency() > 0 && (limit.perKey() ? ofSameKey : underLimit.size()) >= limit.concurrency());
    }

    /** Does not compare keys, which would need to read the backlog. */
    private boolean mayWaitForEarlierTask(TaskLimit limit) {
        return limit.ordered()
                && (!Collections.disjoint(limit.tasks(), backlog.halted())
                        || !Collections.disjoint(limit.tasks(), backlog.blocked())
                        || backlog.waiting().stream()
                                .filter(tasks -> limit.tasks().contains(tasks.task()))
                                .anyMatch(tasks -> tasks.due() < tasks.count() || tasks.count() >= TaskCounts.CAP));
    }
}
