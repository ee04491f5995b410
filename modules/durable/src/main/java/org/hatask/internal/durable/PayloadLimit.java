package org.hatask.internal.durable;

import java.util.Collection;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Limits the size of a stored task.
 *
 * @param characters the maximum length of the arguments and of the result, each on its own
 */
public record PayloadLimit(int characters) {

    public boolean allows(TaskRecord task) {
        return fits(RecordedCall.of(task).text()) && fits(task.result());
    }

    private boolean fits(@Nullable String text) {
        return text == null || text.length() <= characters;
    }

    /**
     * Checks the size of tasks before their submission.
     *
     * @throws TaskStoreException if one of the tasks is too large
     */
    public void requireAllowed(Collection<TaskRecord> tasks) {
        for (TaskRecord task : tasks) {
            if (!allows(task)) {
                throw new TaskStoreException(
                        "The arguments of task " + task.task() + " are too large: "
                                + task.arguments().length() + " characters of JSON, at most " + characters
                                + " (ha.task-store.max-payload). The task is not submitted."
                                + " Store large data elsewhere and submit a reference.",
                        null);
            }
        }
    }

    /** Throws if the task is too large, while the transaction can still be rolled back. */
    public static void requireFit(TaskStore store, TaskRecord record) {
        if (!store.fits(record)) {
            throw new TaskStoreException(
                    "The arguments of task " + record.task() + " are too large for the task store: "
                            + record.arguments().length() + " characters of JSON. The task is not submitted. Keep large"
                            + " data elsewhere and submit a reference; ha.task-store.max-payload sets the limit.",
                    null);
        }
    }
}
