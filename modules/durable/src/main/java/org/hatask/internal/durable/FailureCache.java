package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Caches the unresolved failures for the status and the metrics, which must not wait for the store. A failure is unresolved until a
 * later success or an operator clears the failure.
 *
 * <p>The cache also holds the failures of scheduled runs that have no record in the task store. If the nodes do not share the store,
 * Spring's scheduler starts these runs. This object's lock lets one thread refresh at a time; any thread may read.
 */
final class FailureCache {

    private final Map<String, TaskFailures> failuresWithoutRecord = new ConcurrentHashMap<>();
    private volatile List<TaskFailures> storedFailures = List.of();
    private volatile List<HaltedKeys> haltedKeys = List.of();

    /** The newest failure of each name, so that its record is read only once. */
    private Map<FailedRun, Cause> causesByRun = Map.of();

    private record Cause(String error, @Nullable String schedule) {}

    List<TaskFailures> failures() {
        return Stream.concat(storedFailures.stream(), failuresWithoutRecord.values().stream())
                .toList();
    }

    List<HaltedKeys> haltedKeys() {
        return haltedKeys;
    }

    /** @param orderedNames the names of the tasks whose failures halt their keys */
    synchronized void refresh(TaskStore store, List<String> orderedNames) {
        Map<String, List<FailedRun>> byTask = store.failedRuns(TaskFailures.CAP).stream()
                .sorted(FailedRun.OLDEST)
                .collect(Collectors.groupingBy(FailedRun::task, TreeMap::new, Collectors.toList()));
        List<TaskFailures> found = new ArrayList<>();
        Map<FailedRun, Cause> newCauses = new HashMap<>();
        byTask.forEach((task, runs) -> {
            FailedRun newest = runs.get(runs.size() - 1);
            Cause cause = Objects.requireNonNullElseGet(causesByRun.get(newest), () -> readCause(store, newest));
            newCauses.put(newest, cause);
            found.add(new TaskFailures(task, runs.size(), runs.get(0).failedAt(), cause.error(), cause.schedule()));
        });
        haltedKeys = orderedNames.stream()
                .flatMap(task -> HaltedKeys.find(store, task, byTask.getOrDefault(task, List.of())).stream())
                .toList();
        causesByRun = newCauses;
        storedFailures = List.copyOf(found);
    }

    private static Cause readCause(TaskStore store, FailedRun run) {
        Optional<TaskRecord> record =
                store.summaries(List.of(run.id())).stream().findFirst();
        return new Cause(
                record.map(TaskRuns::lastError).orElse("see the log"),
                record.filter(TaskRecord::belongsToSchedule)
                        .map(Schedules::idOf)
                        .orElse(null));
    }

    /**
     * Records the outcome of a scheduled run that has no record.
     *
     * @param error the exception of the run, or null for a success, which resolves an earlier failure
     * @return whether the task had an unresolved failure of this kind before
     */
    boolean recordOutcome(String task, @Nullable Throwable error) {
        return (error == null
                        ? failuresWithoutRecord.remove(task)
                        : failuresWithoutRecord.put(
                                task, new TaskFailures(task, 1, Instant.now(), error.toString(), "")))
                != null;
    }
}
