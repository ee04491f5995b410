package org.hatask.internal.durable.flow;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of one ordered name that keep the later tasks of their keys from starting.
 *
 * @param task the name of the tasks
 * @param count the number of such tasks. Failed tasks that were not read count even if an operator has retried them
 * @param examples up to {@value #MAX_EXAMPLES} of these tasks; never empty
 */
public record HaltedKeys(String task, int count, List<HaltingTask> examples) {

    private static final int MAX_EXAMPLES = 3;
    private static final int PAGE_SIZE = 20;

    /**
     * A task that halts its key.
     *
     * @param state FAILED or PARKED; null if the record is quarantined, so that only its id is known
     * @param since the time of the failure, if known
     */
    public record HaltingTask(
            String id,
            @Nullable TaskState state,
            @Nullable String key,
            @Nullable String error,
            @Nullable Instant since) {

        static HaltingTask of(TaskRecord task) {
            return new HaltingTask(task.id(), task.state(), task.flow().key(), task.lastError(), task.failedAt());
        }
    }

    /** Returns whether the task halts its key, provided that its name is ordered. An older version may have stored no key. */
    public static boolean halts(TaskRecord task) {
        return task.flow().key() != null
                && (task.state() == TaskState.PARKED || (task.state() == TaskState.FAILED && task.failedAt() != null));
    }

    /**
     * Reads the halting tasks of an ordered name.
     *
     * @param failedRuns the unresolved failures of the name, oldest first
     */
    public static Optional<HaltedKeys> find(TaskStore store, String task, List<FailedRun> failedRuns) {
        List<HaltingTask> found = new ArrayList<>();
        // A failure stays unresolved during an operator's retry, so only the state shows whether the key is halted.
        int read = 0;
        while (read < failedRuns.size() && found.size() < MAX_EXAMPLES) {
            List<FailedRun> page = failedRuns.subList(read, Math.min(failedRuns.size(), read + PAGE_SIZE));
            store.summaries(page.stream().map(FailedRun::id).toList()).stream()
                    .filter(HaltedKeys::halts)
                    .sorted(Comparator.comparing(TaskRecord::submittedAt).thenComparing(TaskRecord::id))
                    .forEach(record -> found.add(HaltingTask.of(record)));
            read += page.size();
        }
        // A parked task may have been dismissed before its name became ordered.
        store.list(new TaskQuery(task, Set.of(TaskState.PARKED), null, PAGE_SIZE)).stream()
                .filter(record -> halts(record) && record.failedAt() == null)
                .forEach(record -> found.add(HaltingTask.of(record)));
        store.quarantined(task, PAGE_SIZE).forEach(id -> found.add(new HaltingTask(id, null, null, null, null)));
        return found.isEmpty()
                ? Optional.empty()
                : Optional.of(new HaltedKeys(
                        task,
                        found.size() + failedRuns.size() - read,
                        found.stream().limit(MAX_EXAMPLES).toList()));
    }
}
