package org.hatask.internal.durable.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Finds durable tasks and scheduled runs that take unusually long. These runs have no default timeout, so a hanging run would otherwise go
 * unnoticed. Every node checks the runs of the whole cluster. Each check reads the next page of running tasks, and the long runs that were
 * found before. A run that keeps storing progress or steps is not long, unless its task has {@code slowAfter}. Nor is a
 * run whose process has no valid lease: the task only waits for its recovery.
 *
 * <p>Among thousands of durable tasks, some take far longer than the others by chance. So a durable task with a
 * history has a higher factor and a higher minimum than a scheduled run. The minimum is much lower if the run is
 * <em>blocked</em>: its name has had no recent success, or its node has had none and has several such runs. A run
 * that was found stays long, although it may no longer be blocked, so that one hang has one report.
 *
 * <p>One thread calls {@link #check}; any thread may read the result.
 */
public final class LongRunDetector {

    /**
     * How long the result is unreliable after an outage of the store. A run that ended during the outage counts as running until its
     * outcome is stored and the next check has read it.
     */
    public static final Duration DISTORTED_AFTER_OUTAGE = Duration.ofSeconds(20);

    /** A run counts as long when its duration exceeds the longest recent run by this factor. */
    private static final int SLOW_FACTOR = 3;

    private static final Duration MIN_THRESHOLD = Duration.ofSeconds(30);
    private static final int RECENT_RUNS = 20;

    /** The factor and the minimum for a durable task. */
    private static final int OUTLIER_FACTOR = 20;

    private static final Duration MIN_OUTLIER = Duration.ofMinutes(30);

    /** The minimum for a blocked run, and the time for which a success counts as recent. */
    private static final Duration MIN_BLOCKED = Duration.ofMinutes(3);

    /** So many long runs of one name on one node are no chance. */
    private static final int HANGING_RUNS = 3;

    private final TaskStore store;
    private final TaskRegistry registry;
    private final Function<TaskRecord, List<Duration>> earlierRuns;

    /** All long runs of the last check, by the ids of their tasks. */
    private volatile Map<String, LongRun> longRuns = Map.of();

    /** The end of the previous page; null if that was the last page. */
    private TaskQuery.@Nullable Position pageEnd;

    /**
     * A run of a task that takes unusually long.
     *
     * @param id the id of the stored task; null for a run without a task store
     * @param expected the duration after which a run of this task counts as long
     */
    public record LongRun(String task, @Nullable String id, String node, Instant startedAt, Duration expected) {}

    /** @param earlierRuns returns the durations of earlier runs of the same work, which may be older than the retention of tasks */
    public LongRunDetector(TaskStore store, TaskRegistry registry, Function<TaskRecord, List<Duration>> earlierRuns) {
        this.earlierRuns = earlierRuns;
        this.store = store;
        this.registry = registry;
    }

    /** Returns the result of the last check, which is the oldest long run of each task. */
    public List<LongRun> longRuns() {
        Map<String, LongRun> oldest = new TreeMap<>();
        longRuns.values()
                .forEach(run ->
                        oldest.merge(run.task(), run, (a, b) -> a.startedAt().isBefore(b.startedAt()) ? a : b));
        return List.copyOf(oldest.values());
    }

    public void check() {
        Instant now = store.now();
        List<LongRun> runs = new ArrayList<>();
        List<String> withoutSlowAfter = new ArrayList<>();
        Set<String> unscheduled = new HashSet<>();
        Map<String, List<TaskRecord>> historyByName = new HashMap<>();
        Supplier<Set<String>> liveProcesses =
                SingletonSupplier.of(() -> store.workers().liveNodes().keySet());
        for (TaskRecord run : readNextRuns()) {
            registry.find(run.task()).ifPresent(task -> {
                boolean isBelowMinimum = run.startedAt().plus(MIN_THRESHOLD).isAfter(now);
                Duration expected = isBelowMinimum
                        ? threshold(task, List.of(), List.of())
                        : threshold(task, history(run, historyByName), earlierRuns.apply(run));
                if (run.startedAt().plus(expected).isBefore(now) && isRunBy(liveProcesses.get(), run)) {
                    runs.add(new LongRun(
                            run.task(), run.id(), String.valueOf(run.lastNode()), run.startedAt(), expected));
                    if (task.stored().slowAfter().equals(TaskDefinition.NO_LIMIT)) {
                        withoutSlowAfter.add(run.id());
                        if (run.schedule() == null) {
                            unscheduled.add(run.id());
                        }
                    }
                }
            });
        }
        Set<String> advancing = store.journal().changedAfter(withoutSlowAfter, now.minus(Standstill.PATIENCE));
        runs.removeIf(run -> advancing.contains(run.id()));
        List<LongRun> found = new ArrayList<>(runs);
        found.removeIf(run -> unscheduled.contains(run.id()));
        runs.stream()
                .filter(run -> unscheduled.contains(run.id()))
                .collect(Collectors.groupingBy(LongRun::task))
                .forEach((name, ofName) ->
                        found.addAll(stillTooLong(ofName, historyByName.getOrDefault(name, List.of()), now)));
        longRuns = found.stream().collect(Collectors.toMap(LongRun::id, run -> run, (a, b) -> a));
    }

    /** Applies the higher thresholds of durable tasks to the runs of one name that exceed the {@link #threshold}. */
    private List<LongRun> stillTooLong(List<LongRun> runs, List<TaskRecord> history, Instant now) {
        List<Duration> durations = durations(history);
        if (durations.isEmpty()) {
            return runs;
        }
        Duration ifBlocked =
                Durations.max(MIN_BLOCKED, Collections.max(durations).multipliedBy(OUTLIER_FACTOR));
        Set<String> succeedingNodes = history.stream()
                .filter(task -> task.endedAt() != null && task.endedAt().isAfter(now.minus(MIN_BLOCKED)))
                .map(task -> String.valueOf(task.lastNode()))
                .collect(Collectors.toSet());
        Map<String, Long> outliersByNode = runs.stream()
                .filter(run -> run.startedAt().plus(ifBlocked).isBefore(now))
                .collect(Collectors.groupingBy(LongRun::node, Collectors.counting()));
        List<LongRun> found = new ArrayList<>();
        for (LongRun run : runs) {
            boolean isBlocked = succeedingNodes.isEmpty()
                    || (!succeedingNodes.contains(run.node())
                            && outliersByNode.getOrDefault(run.node(), 0L) >= HANGING_RUNS);
            Duration expected = isBlocked ? ifBlocked : Durations.max(MIN_OUTLIER, ifBlocked);
            LongRun foundBefore = longRuns.get(run.id());
            if (foundBefore != null && foundBefore.startedAt().equals(run.startedAt())) {
                found.add(foundBefore);
            } else if (run.startedAt().plus(expected).isBefore(now)) {
                found.add(new LongRun(run.task(), run.id(), run.node(), run.startedAt(), expected));
            }
        }
        return found;
    }

    private static boolean isRunBy(Set<String> incarnations, TaskRecord run) {
        Lease lease = run.lease();
        return lease != null && incarnations.stream().anyMatch(lease::belongsTo);
    }

    /** Returns the records that hold the recent attempts of the same task. */
    private List<TaskRecord> history(TaskRecord run, Map<String, List<TaskRecord>> cache) {
        TaskQuery recent = new TaskQuery(run.task(), Set.of(TaskState.SUCCEEDED), null, RECENT_RUNS);
        return cache.computeIfAbsent(run.task(), name -> store.list(recent));
    }

    private List<TaskRecord> readNextRuns() {
        List<TaskRecord> runs =
                new ArrayList<>(store.list(new TaskQuery(null, Set.of(TaskState.RUNNING), pageEnd, TaskQuery.MAX)));
        pageEnd = runs.size() < TaskQuery.MAX ? null : TaskQuery.Position.of(runs.get(runs.size() - 1));
        Set<String> notOnPage = new HashSet<>(longRuns.keySet());
        runs.forEach(run -> notOnPage.remove(run.id()));
        if (!notOnPage.isEmpty()) {
            runs.addAll(store.summaries(notOnPage));
            runs.removeIf(run -> run.state() != TaskState.RUNNING);
        }
        return runs;
    }

    /** Returns the duration after which a run counts as long, given the records and the durations of earlier runs. */
    public static Duration threshold(TaskDefinition task, List<TaskRecord> history, List<Duration> earlier) {
        if (!task.stored().slowAfter().equals(TaskDefinition.NO_LIMIT)) {
            return task.stored().slowAfter();
        }
        List<Duration> durations = new ArrayList<>(earlier);
        durations.addAll(durations(history));
        if (durations.isEmpty()) {
            return task.direct().timeout(); // The task's own timeout, or else ha.dispatch.timeout.
        }
        return Durations.max(MIN_THRESHOLD, Collections.max(durations).multipliedBy(SLOW_FACTOR));
    }

    private static List<Duration> durations(List<TaskRecord> history) {
        List<Duration> durations = new ArrayList<>();
        for (TaskRecord record : history) {
            boolean followsUnfinishedAttempt = false;
            for (TaskAttempt attempt : record.attempts()) {
                // An attempt that continued from a checkpoint does not show how long a whole run takes.
                if (!followsUnfinishedAttempt
                        && attempt.end() == TaskAttempt.End.SUCCEEDED
                        && attempt.endedAt() != null) {
                    durations.add(Duration.between(attempt.startedAt(), attempt.endedAt()));
                }
                followsUnfinishedAttempt = attempt.end() != TaskAttempt.End.SUCCEEDED;
            }
        }
        return durations;
    }
}
