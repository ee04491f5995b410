package org.hatask.internal.dispatch;

import java.time.Instant;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Connects {@link HaTaskInterceptor} to the durable module, on which this module cannot depend. That module keeps calls
 * (as <em>durable tasks</em>) and schedules in the task store, so that they survive a restart. A <em>firing</em> is a
 * call that Spring's scheduler makes.
 */
public interface DurableCalls {

    /**
     * Stores the call as a durable task.
     *
     * @param scheduledTime the planned time if Spring's scheduler makes the call, otherwise null
     * @return the value for the caller: null, or a future of the result
     */
    @Nullable
    Object call(TaskDefinition task, @Nullable Object[] arguments, @Nullable Instant scheduledTime);

    /**
     * Returns whether the cluster runs the task from a stored schedule. Firings of Spring's scheduler are then ignored.
     */
    boolean isScheduled(TaskDefinition task);

    /** Returns whether the batch of an earlier firing has not finished. Spring's scheduler also skips firings during a long run. */
    boolean hasUnfinishedBatch(TaskDefinition task);

    /** Reports a direct call that the parent of a batch makes. */
    void beforeDirectCall(TaskDefinition task);

    /**
     * Reports the outcome of a run that Spring's scheduler started, for the status that operators see and for the failure handler.
     *
     * @param error null if the run succeeded, or was left to another node
     */
    void recordFiring(TaskDefinition task, Instant scheduledTime, @Nullable Throwable error);
}
