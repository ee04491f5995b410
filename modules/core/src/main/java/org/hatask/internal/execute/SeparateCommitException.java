package org.hatask.internal.execute;

import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.internal.attempt.Attempt;

/** Fails a direct call whose task tries to begin a transaction that would commit apart from the caller's. A retry would fail too. */
public final class SeparateCommitException extends TaskException {

    SeparateCommitException(Attempt attempt, String manager) {
        super(
                "Task " + attempt + " cannot begin a writable transaction of the transaction manager '" + manager
                        + "', because it is called inside such a transaction, which a task cannot join. Its changes"
                        + " would stay if the caller rolls back. To commit both together, move @HaTask to the method"
                        + " that starts the transaction. To run the task only after the commit, set delivery = DURABLE."
                        + " If the task's service only reads, give that service readOnly = true. If a separate commit is"
                        + " meant, give the task @Transactional(propagation = NOT_SUPPORTED) or REQUIRES_NEW.",
                attempt.task().name(),
                attempt.taskId(),
                null,
                TaskOutcome.MAY_HAVE_RUN,
                null);
    }
}
