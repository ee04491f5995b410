package org.hatask.internal.intercept;

import java.util.Set;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * Reports state of a caller that the task will not have, such as a transaction. Runs on the caller's thread before
 * every call, so implementations must be fast and thread-safe.
 */
public interface CallerCheck {

    /** Checks the state of the current thread, which is about to call the task. An exception refuses the call. */
    void beforeCall(TaskDefinition task);

    /** Returns the {@link org.hatask.internal.attempt.Attempt#callerTransactions} of a direct call that the current thread makes now. */
    default Set<String> callerTransactions(TaskDefinition task) {
        return Set.of();
    }

    /**
     * Runs on the same thread after the call has returned or thrown, unless the task is durable. Also runs,
     * without {@link #beforeCall}, if the call is skipped or rejected because this node lacks the role.
     *
     * @param result the result, which is a future for an asynchronous task; null unless {@code returned}
     */
    default void afterCall(TaskDefinition task, boolean returned, @Nullable Object result) {}

    /** Checks the Reactor context of a subscriber to the task's result. */
    default void beforeSubscription(TaskDefinition task, ContextView context) {}
}
