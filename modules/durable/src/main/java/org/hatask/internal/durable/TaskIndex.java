package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.WaitingTasks;

/**
 * Maintains sorted views of the tasks in {@link MemoryTaskStore}, so that no claim, list or count reads all tasks. The monitor of the store
 * guards the views.
 */
final class TaskIndex {

    /**
     * How many non-matching tasks a scan skips before giving up. A claim then scans its queue from the other end, so that expired tasks at
     * the head do not block the queue.
     */
    private static final int MAX_SKIPPED = 1000;

    static final Comparator<Position> BY_TIME =
            Comparator.comparing(Position::submittedAt).thenComparing(Position::id);

    private record StateKey(String task, TaskState state, boolean schedules) {}

    private record GroupWithKey(StateKey group, String taskKey) {}

    // The key of every view is a Position: a time and a task id. The name of the view says which time is used.
    // "Held" tasks are those that a node has claimed.
    private final Map<TaskQueue, NavigableMap<Position, TaskRecord>> waitingByDueTime = new HashMap<>();
    private final Map<StateKey, NavigableMap<Position, TaskRecord>> groupsBySubmission = new HashMap<>();
    private final Map<GroupWithKey, NavigableMap<Position, TaskRecord>> keysBySubmission = new HashMap<>();
    private final NavigableMap<Position, TaskRecord> heldByDueTime = new TreeMap<>(BY_TIME);
    private final NavigableMap<Position, TaskRecord> waitingByExpiry = new TreeMap<>(BY_TIME);
    private final NavigableMap<Position, TaskRecord> finishedByTime = new TreeMap<>(BY_TIME);
    private final Map<String, NavigableMap<Position, TaskRecord>> failedByName = new HashMap<>();

    private interface ViewUpdate {
        void apply(NavigableMap<Position, TaskRecord> view, Position key);
    }

    void add(TaskRecord task) {
        update(task, (view, key) -> view.put(key, task));
    }

    void remove(TaskRecord task) {
        update(task, Map::remove);
    }

    private void update(TaskRecord task, ViewUpdate update) {
        StateKey group = new StateKey(task.task(), task.state(), task.belongsToSchedule());
        update.apply(view(groupsBySubmission, group), Position.of(task));
        String taskKey = task.flow().key();
        if (taskKey != null) {
            GroupWithKey withKey = new GroupWithKey(group, taskKey);
            update.apply(view(keysBySubmission, withKey), Position.of(task));
            keysBySubmission.computeIfPresent(withKey, (same, tasks) -> tasks.isEmpty() ? null : tasks);
        }
        if (task.failedAt() != null) {
            update.apply(view(failedByName, task.task()), new Position(task.failedAt(), task.id()));
        }
        Position due = new Position(task.dueAt(), task.id());
        if (task.state().isHeld()) {
            update.apply(heldByDueTime, due);
        } else if (task.state().isOpen()) {
            update.apply(view(waitingByDueTime, TaskQueue.of(task)), due);
            waitingByDueTime.computeIfPresent(TaskQueue.of(task), (queue, tasks) -> tasks.isEmpty() ? null : tasks);
            if (task.latestStart() != null) {
                update.apply(waitingByExpiry, new Position(task.latestStart(), task.id()));
            }
        } else if (task.endedAt() != null
                && task.failedAt() == null
                && BatchIds.batchOf(task.id()).isEmpty()) {
            update.apply(finishedByTime, new Position(task.endedAt(), task.id()));
        }
    }

    private static <K> NavigableMap<Position, TaskRecord> view(
            Map<K, NavigableMap<Position, TaskRecord>> views, K key) {
        return views.computeIfAbsent(key, any -> new TreeMap<>(BY_TIME));
    }

    private static NavigableMap<Position, TaskRecord> before(NavigableMap<Position, TaskRecord> view, Instant time) {
        return view.headMap(new Position(time, ""), false);
    }

    /** Returns the first matching tasks. Uses a loop, because a stream over a part of a tree map first counts that part. */
    private static List<TaskRecord> first(Collection<TaskRecord> tasks, Predicate<TaskRecord> wanted, int atMost) {
        List<TaskRecord> found = new ArrayList<>();
        int skipped = 0;
        for (TaskRecord task : tasks) {
            if (found.size() == atMost || skipped == MAX_SKIPPED) {
                break;
            } else if (wanted.test(task)) {
                found.add(task);
            } else {
                skipped++;
            }
        }
        return found;
    }

    Stream<TaskRecord> held() {
        return heldByDueTime.values().stream();
    }

    List<TaskRecord> outdated(Instant now, int atMost) {
        return first(before(waitingByExpiry, now.plusMillis(1)).values(), task -> true, atMost);
    }

    List<TaskRecord> finishedBefore(Instant time, int atMost) {
        return first(before(finishedByTime, time).values(), task -> true, atMost);
    }

    List<FailedRun> failedRuns(int atMostPerName) {
        return failedByName.values().stream()
                .flatMap(tasks -> first(tasks.values(), task -> true, atMostPerName).stream())
                .map(FailedRun::of)
                .toList();
    }

    List<TaskRecord> claimable(
            ClaimRequest request, Set<String> paused, Predicate<TaskRecord> waitsForPredecessor, Instant now) {
        Predicate<TaskRecord> claimable =
                task -> task.isDue(now) && request.matches(task, now) && !waitsForPredecessor.test(task);
        List<TaskRecord> found = new ArrayList<>();
        waitingByDueTime.forEach((queue, tasks) -> {
            ClaimRequest.Claimable wanted = request.tasks().get(queue.task());
            if (wanted != null && wanted.signature().equals(queue.signature()) && !paused.contains(queue.task())) {
                NavigableMap<Position, TaskRecord> due = before(tasks, now.plusMillis(1));
                List<TaskRecord> oldestTasks = first(due.values(), claimable, request.atMost());
                found.addAll(
                        oldestTasks.isEmpty()
                                ? first(due.descendingMap().values(), claimable, request.atMost())
                                : oldestTasks);
            }
        });
        return found.stream()
                .sorted(TaskQueue.claimOrder(request))
                .limit(request.atMost())
                .toList();
    }

    TaskCounts counts(Instant now) {
        Map<String, Map<TaskState, Long>> byTask = new HashMap<>();
        Map<String, Long> claimedSchedules = new HashMap<>();
        groupsBySubmission.forEach((group, tasks) -> {
            if (!tasks.isEmpty() && group.schedules() && group.state().isHeld()) {
                claimedSchedules.merge(group.task(), (long) tasks.size(), Long::sum);
            } else if (!tasks.isEmpty() && !group.schedules()) {
                byTask.computeIfAbsent(group.task(), any -> new EnumMap<>(TaskState.class))
                        .merge(group.state(), (long) tasks.size(), Long::sum);
            }
        });
        Map<String, Duration> oldestDue = waitingByDueTime.values().stream()
                .flatMap(queue -> first(queue.values(), task -> task.isDue(now), 1).stream())
                .collect(Collectors.toMap(
                        TaskRecord::task,
                        task -> Duration.between(task.dueAt(), now),
                        BinaryOperator.maxBy(Duration::compareTo)));
        return new TaskCounts(byTask, claimedSchedules, oldestDue, 0);
    }

    List<WaitingTasks> waiting(Instant now) {
        return WaitingTasks.sum(waitingByDueTime.entrySet().stream()
                .map(queue -> new WaitingTasks(
                        queue.getKey().task(),
                        queue.getKey().signature(),
                        queue.getValue().size(),
                        first(before(queue.getValue(), now.plusMillis(1)).values(), task -> true, TaskCounts.CAP)
                                .size())));
    }

    /** @param keyOwner finds the task of a name that owns the query's key as its idempotency key */
    List<TaskRecord> list(TaskQuery query, Function<String, Optional<TaskRecord>> keyOwner) {
        List<StateKey> groups = groupsBySubmission.keySet().stream()
                .filter(group -> (query.task() == null || query.task().equals(group.task()))
                        && (query.states().isEmpty() || query.states().contains(group.state()))
                        && (query.withSchedules() || !group.schedules()))
                .toList();
        Position after = query.after();
        String key = query.key();
        Stream<TaskRecord> indexed = groups.stream()
                .map(group -> key == null
                        ? groupsBySubmission.get(group)
                        : keysBySubmission.get(new GroupWithKey(group, key)))
                .filter(Objects::nonNull)
                .map(tasks -> after == null ? tasks : tasks.headMap(after, false))
                .flatMap(tasks -> first(tasks.descendingMap().values(), query::matches, query.atMost()).stream());
        Stream<TaskRecord> owners = key == null
                ? Stream.empty()
                : groups.stream().map(StateKey::task).distinct().flatMap(name -> keyOwner.apply(name).stream());
        return newest(Stream.concat(indexed, owners.filter(query::matches)).distinct(), query.atMost());
    }

    List<TaskRecord> schedules(int atMost) {
        return newest(
                groupsBySubmission.entrySet().stream()
                        .filter(group -> group.getKey().schedules())
                        .flatMap(
                                group -> first(
                                        group.getValue().descendingMap().values(),
                                        task -> task.recurrence() != null,
                                        atMost)
                                        .stream()),
                atMost);
    }

    private static List<TaskRecord> newest(Stream<TaskRecord> tasks, int atMost) {
        return tasks.sorted(Comparator.comparing(Position::of, BY_TIME.reversed()))
                .limit(atMost)
                .map(TaskRecord::summary)
                .toList();
    }
}
