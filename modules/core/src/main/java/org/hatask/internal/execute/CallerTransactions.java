package org.hatask.internal.execute;

import java.util.Set;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * Fails a task that tries to commit apart from its {@linkplain Attempt#callerTransactions caller's transactions}. The attempt fails even if
 * the method catches the exception, because the caller would otherwise commit without the work of the task. Stateless.
 */
public final class CallerTransactions {

    private CallerTransactions() {}

    /** Returns the names of the transaction managers that enclose the current thread's task; empty outside a task. */
    public static Set<String> ofCurrentTask() {
        return TaskContext.find().orElse(null) instanceof RunningAttempt attempt
                ? attempt.details().callerTransactions()
                : Set.of();
    }

    /** Fails the current thread's task, and returns the exception to throw. */
    public static SeparateCommitException refuse(String manager) {
        RunningAttempt attempt = (RunningAttempt) TaskContext.current();
        SeparateCommitException refusal = new SeparateCommitException(attempt.details(), manager);
        attempt.failWith(refusal);
        return refusal;
    }

    /** Fails the calling task too, if its nested call was refused and a transaction encloses both. */
    public static void onNestedOutcome(@Nullable TaskContext caller, Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed
                && failed.error() instanceof SeparateCommitException refusal
                && caller instanceof RunningAttempt attempt
                && !attempt.details().callerTransactions().isEmpty()) {
            attempt.failWith(refusal);
        }
    }
}
