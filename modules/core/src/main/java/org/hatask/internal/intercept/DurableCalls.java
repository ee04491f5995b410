package org.hatask.internal.intercept;

import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * Connects {@link HaTaskInterceptor} to the durable module, on which this module cannot depend. That module keeps calls
 * (as <em>durable tasks</em>) and schedules in the task store, so that they survive a restart.
 */
public interface DurableCalls {

    /**
     * Stores the call as a durable task.
     *
     * @return the value for the caller: null, or a future of the result
     */
    @Nullable
    Object call(TaskDefinition task, @Nullable Object[] arguments);

    /**
     * Ties the call of a {@code suspend} function to the caller's reactive transaction, without blocking.
     *
     * @return false if there is no such transaction, so that {@link #call} must store the task
     */
    boolean callAtCommit(TaskDefinition task, @Nullable Object[] arguments, ContextView context);
}
