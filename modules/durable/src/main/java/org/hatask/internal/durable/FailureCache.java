package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.spi.FailedRun;
import org.hatask.spi.TaskStore;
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

    /** The message of the newest failure of each name, so that its record is read only once. */
    private Map<FailedRun, String> errorsByRun = Map.of();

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
        Map<FailedRun, String> newErrors = new HashMap<>();
        byTask.forEach((task, runs) -> {
            FailedRun newest = runs.get(runs.size() - 1);
            String error = Objects.requireNonNullElseGet(errorsByRun.get(newest), () -> readError(store, newest));
            newErrors.put(newest, error);
            found.add(new TaskFailures(task, runs.size(), runs.get(0).failedAt(), error));
        });
        haltedKeys = orderedNames.stream()
                .flatMap(task -> HaltedKeys.find(store, task, byTask.getOrDefault(task, List.of())).stream())
                .toList();
        errorsByRun = newErrors;
        storedFailures = List.copyOf(found);
    }

    private static String readError(TaskStore store, FailedRun run) {
        return store.summaries(List.of(run.id())).stream()
                .findFirst()
                .map(TaskRuns::lastError)
                .orElse("see the log");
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
                        : failuresWithoutRecord.put(task, new TaskFailures(task, 1, Instant.now(), error.toString())))
                != null;
    }
}
