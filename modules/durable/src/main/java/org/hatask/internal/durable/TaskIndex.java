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
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.spi.BatchIds;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.FailedRun;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskQuery.Position;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.WaitingTasks;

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

    // The key of every view is a Position: a time and a task id. The name of the view says which time is used.
    // "Held" tasks are those that a node has claimed.
    private final Map<TaskQueue, NavigableMap<Position, TaskRecord>> waitingByDueTime = new HashMap<>();
    private final Map<StateKey, NavigableMap<Position, TaskRecord>> groupsBySubmission = new HashMap<>();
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
        update.apply(
                view(groupsBySubmission, new StateKey(task.task(), task.state(), task.recurrence() != null)),
                Position.of(task));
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
        groupsBySubmission.forEach((group, tasks) -> {
            // A schedule is PENDING between its runs, and is not counted then.
            if (!tasks.isEmpty() && !(group.schedules() && group.state() == TaskState.PENDING)) {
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
        return new TaskCounts(byTask, oldestDue, 0);
    }

    Map<String, Long> dueCounts(Instant now) {
        return waitingByDueTime.values().stream()
                .flatMap(queue ->
                        first(before(queue, now.plusMillis(1)).values(), task -> task.isDue(now), TaskCounts.CAP)
                                .stream())
                .collect(Collectors.groupingBy(TaskRecord::task, Collectors.counting()));
    }

    List<WaitingTasks> waiting() {
        Map<List<String>, Long> counts = new HashMap<>();
        waitingByDueTime.forEach((queue, tasks) ->
                counts.merge(List.of(queue.task(), queue.signature()), (long) tasks.size(), Long::sum));
        List<WaitingTasks> waiting = new ArrayList<>();
        counts.forEach((method, count) -> waiting.add(new WaitingTasks(method.get(0), method.get(1), count)));
        return waiting;
    }

    List<TaskRecord> list(TaskQuery query) {
        Position after = query.after();
        return newest(
                groups(group -> (query.task() == null || query.task().equals(group.task()))
                                && (query.states().isEmpty() || query.states().contains(group.state())))
                        .map(tasks -> after == null ? tasks : tasks.headMap(after, false)),
                query::matches,
                query.atMost());
    }

    List<TaskRecord> schedules(int atMost) {
        return newest(groups(StateKey::schedules), task -> true, atMost);
    }

    private Stream<NavigableMap<Position, TaskRecord>> groups(Predicate<StateKey> wanted) {
        return groupsBySubmission.entrySet().stream()
                .filter(group -> wanted.test(group.getKey()))
                .map(Map.Entry::getValue);
    }

    private static List<TaskRecord> newest(
            Stream<NavigableMap<Position, TaskRecord>> groups, Predicate<TaskRecord> wanted, int atMost) {
        return groups.flatMap(tasks -> first(tasks.descendingMap().values(), wanted, atMost).stream())
                .sorted(Comparator.comparing(Position::of, BY_TIME.reversed()))
                .limit(atMost)
                .map(TaskRecord::summary)
                .toList();
    }
}
