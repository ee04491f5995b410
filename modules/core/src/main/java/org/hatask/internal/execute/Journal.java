package org.hatask.internal.execute;

import java.time.Instant;
import java.util.Optional;
import org.hatask.TaskContext;
import org.hatask.TaskStep;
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

    /** Implements {@link org.hatask.TaskContext#scheduledTime}. */
    default Optional<Instant> scheduledTime() {
        return Optional.empty();
    }

    /** Returns whether the attempt keeps other tasks from starting, so that the attempt must last until its work has really ended. */
    default boolean holdsLimit() {
        return false;
    }

    /** Reports that the method is about to be called. Called on the method's thread, inside the trace of the attempt. */
    default void onStart() {}

    /**
     * Lets the transaction of the calling thread commit only while the attempt holds its claim and no cancellation is requested.
     *
     * @return false if the thread has no writing transaction on the data source of the task store or on a router
     */
    default boolean guardTransaction() {
        return false;
    }

    /**
     * Stores the success of the task in the guarded transaction of the calling thread.
     *
     * @param lastCheck runs just before the commit, and throws to prevent it
     */
    default void succeedWithTransaction(Outcome.Succeeded success, Runnable lastCheck) {}

    /** Reports an exception inside a transaction. If the rollback fails too, Spring throws only the exception of the rollback. */
    default void onFailureInTransaction(Throwable failure) {}

    /** Reports an exception that followed the {@linkplain #committedSuccess committed success}. */
    default void onFailureAfterCommit(Throwable failure) {}

    /** Returns the success that a transaction has committed, or null. */
    default Outcome.@Nullable Succeeded committedSuccess() {
        return null;
    }

    /** Returns the result of {@link Children#flush} that an earlier attempt has stored with its checkpoint, or 0. */
    default int checkpointChildren() {
        return 0;
    }

    /** Reports that the transaction advice of the task is about to call the method. */
    default void onTransactionalMethod() {}

    /**
     * Implements {@link org.hatask.TaskContext#step(String, Class, TaskStep)}. The type is not primitive.
     *
     * @param betweenSteps runs just before a new step, if stopping the attempt at this moment would repeat no other step
     */
    @Nullable
    Object step(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps) throws Exception;

    /** Returns an action that frees the names of the steps that return from now on, so that another try can skip those steps. */
    default Runnable markSteps() {
        return () -> {};
    }

    /** Implements {@link org.hatask.TaskContext#progress}. */
    void progress(String text);

    /** Implements {@link org.hatask.TaskContext#checkpoint}. */
    <T> Optional<T> checkpoint(Class<T> type);

    /** Implements {@link org.hatask.TaskContext#saveCheckpoint}. */
    void saveCheckpoint(Object value);
}
