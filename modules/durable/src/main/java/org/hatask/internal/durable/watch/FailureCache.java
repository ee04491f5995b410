package org.hatask.internal.durable.watch;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/**
 * Caches the unresolved failures for the status and the metrics, which must not wait for the store. A failure is unresolved until a
 * later success or an operator clears the failure.
 *
 * <p>The lock lets one thread refresh at a time; any thread may read.
 */
public final class FailureCache {

    /** Holds the failures and halted keys of one task name, and the checksum from before they were read. */
    private record Entry(
            long checksum, boolean isOrdered, Optional<TaskFailures> failures, Optional<HaltedKeys> halted) {}

    private final ReentrantLock lock = new ReentrantLock();
    private final Map<String, Entry> entries = new TreeMap<>();

    private volatile List<TaskFailures> storedFailures = List.of();
    private volatile List<HaltedKeys> haltedKeys = List.of();
    private volatile boolean hasRefreshed;

    /** Returns whether a refresh has succeeded. Until then, the lists are empty whatever the store contains. */
    public boolean hasRefreshed() {
        return hasRefreshed;
    }

    public List<TaskFailures> failures() {
        return storedFailures;
    }

    public List<HaltedKeys> haltedKeys() {
        return haltedKeys;
    }

    /** Reads the failures of the names whose checksum has changed. {@code orderedNames} names the tasks whose failures halt their keys. */
    public void refresh(TaskStore store, List<String> orderedNames) {
        lock.lock();
        try {
            Map<String, Long> checksums = store.failureChecksums(TaskFailures.CAP);
            entries.keySet().retainAll(checksums.keySet());
            checksums.forEach((task, checksum) -> {
                boolean isOrdered = orderedNames.contains(task);
                Entry known = entries.get(task);
                if (known == null || known.checksum() != checksum || known.isOrdered() != isOrdered) {
                    List<FailedRun> runs = store.failedRuns(task, TaskFailures.CAP).stream()
                            .sorted(FailedRun.OLDEST)
                            .toList();
                    Optional<HaltedKeys> halted = isOrdered ? HaltedKeys.find(store, task, runs) : Optional.empty();
                    entries.put(task, new Entry(checksum, isOrdered, describe(store, task, runs), halted));
                }
            });
            haltedKeys = entries.values().stream()
                    .flatMap(entry -> entry.halted().stream())
                    .toList();
            storedFailures = entries.values().stream()
                    .flatMap(entry -> entry.failures().stream())
                    .toList();
            hasRefreshed = true;
        } finally {
            lock.unlock();
        }
    }

    private static Optional<TaskFailures> describe(TaskStore store, String task, List<FailedRun> oldestFirst) {
        if (oldestFirst.isEmpty()) {
            return Optional.empty();
        }
        // The list ends at the cap, so it may lack the newest failure.
        TaskQuery newestFirst = new TaskQuery(task, Set.of(), null, Instant.EPOCH, null, 1);
        Optional<TaskRecord> newest = store.list(newestFirst).stream().findFirst();
        String error = newest.map(TaskRecord::lastError).orElse("see the log");
        String schedule =
                newest.map(TaskRecord::schedule).map(ScheduledRun::scheduleId).orElse(null);
        return Optional.of(
                new TaskFailures(task, oldestFirst.size(), oldestFirst.get(0).failedAt(), error, schedule, true));
    }
}
