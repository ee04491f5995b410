package org.hatask.internal.durable.worker;

import java.util.Optional;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;

/**
 * Rolls back the transaction in which a client would fail or park a task. A failure must be stored together with its handler, which only
 * the workers declare.
 */
public final class LeftToWorkerException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private LeftToWorkerException(TaskRecord task) {
        super("Task " + task + " is not changed, because a client stores no failure. A worker makes this change.");
    }

    /**
     * Serves as the {@link TaskChanges#handlers} of a client. The store calls it with the final change, so it also refuses a failure that
     * the store itself has put in place of the proposed state.
     */
    public static Optional<TaskRecord> refuseFailure(TaskChange change) {
        TaskState state = change.after().state();
        if (state == TaskState.FAILED || state == TaskState.PARKED) {
            throw new LeftToWorkerException(change.before());
        }
        return Optional.empty();
    }
}
