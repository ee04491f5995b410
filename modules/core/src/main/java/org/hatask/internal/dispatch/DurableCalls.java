package org.hatask.internal.dispatch;

import java.time.Instant;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Takes the calls of tasks whose delivery is durable, and knows what is scheduled. */
public interface DurableCalls {

    /**
     * Records the call.
     *
     * @param scheduledTime the planned time if Spring's scheduler makes the call, otherwise null
     * @return what the method returns: nothing, or a future of the result
     */
    @Nullable
    Object call(TaskDefinition task, @Nullable Object[] arguments, @Nullable Instant scheduledTime);

    /** Whether the cluster itself executes the task at its planned times, so that Spring's firings do not count. */
    boolean isScheduled(TaskDefinition task);

    /**
     * Reports the outcome of a run that Spring's scheduler started, for the status.
     *
     * @param error null if the run succeeded, or was left to another node
     */
    void recordFiring(TaskDefinition task, @Nullable Throwable error);
}
