package org.hatask.internal.execute;

import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.hatask.TaskContext;
import org.hatask.TaskStep;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.context.LogContext;
import org.jspecify.annotations.Nullable;

/**
 * Stores the progress and the checkpoints of an attempt of a durable task, which is a call that is kept in the task
 * store. A checkpoint is a value from which the next attempt can resume. Thread-safe.
 */
public interface Journal {

    /** Returns the journal of the attempt that the current thread executes; null outside a durable task. */
    static @Nullable Journal current() {
        return TaskContext.find().orElse(null) instanceof RunningAttempt attempt ? attempt.journal() : null;
    }

    /** Throws a {@link RerunError} if a {@linkplain TaskContext#step step} of the current thread's task would do so for this exception. */
    static void throwIfRerun(Exception exception) {
        if (TaskContext.find().orElse(null) instanceof RunningAttempt attempt) {
            attempt.throwIfRerun(exception);
        }
    }

    /** Asks the store whether the attempt has lost its claim, and waits during an outage. Returns false if a stop ends the wait. */
    default boolean hasLostClaim(BooleanSupplier isStopped) {
        return false;
    }

    /**
     * Decides whether this exception of a step starts the task again even without {@code retry}, although the attempt was not stopped.
     * After false, only {@code retry} repeats an attempt that fails with the exception. Does not wait for the store.
     */
    default boolean decideRerun(Outcome.Failed failed) {
        return false;
    }

    /** Implements {@link org.hatask.TaskContext#scheduledTime}. */
    default Optional<Instant> scheduledTime() {
        return Optional.empty();
    }

    /** Returns whether the attempt keeps other tasks from starting, so that the attempt must last until its work has really ended. */
    default boolean holdsLimit() {
        return false;
    }

    /** Reports that the method is about to be called. Called on the method's thread, with the context of its log lines. */
    default void onStart(LogContext logContext) {}

    /** Returns the hook for the transactions of the attempt. */
    TransactionHook transactions();

    /** Returns the result of {@link Children#flush} that an earlier attempt has stored with its checkpoint, or 0. */
    default int checkpointChildren() {
        return 0;
    }

    /**
     * Implements {@link org.hatask.TaskContext#step(String, Class, TaskStep)}. The type is not primitive.
     *
     * @param betweenSteps runs just before a new step, if stopping the attempt at this moment would repeat no other step
     */
    @Nullable
    Object step(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps) throws Exception;

    /** Returns whether a step of this attempt has returned, and the calling thread is not inside a step. */
    default boolean isAfterStep() {
        return false;
    }

    /** Returns an action that frees the names of the steps that return from now on, so that another try can skip those steps. */
    default Runnable markSteps() {
        return () -> {};
    }

    /** Implements {@link org.hatask.TaskContext#reportProgress}. */
    void reportProgress(String text);

    /** Implements {@link org.hatask.TaskContext#checkpoint}. */
    <T> Optional<T> checkpoint(Class<T> type);

    /** Implements {@link org.hatask.TaskContext#saveCheckpoint}. */
    void saveCheckpoint(Object value);
}
