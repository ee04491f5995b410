package org.hatask.internal.durable.flow;

import java.time.Duration;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * Describes a limit and its tasks in the whole cluster, for operators.
 *
 * @param declared the strictest values that the members declare
 * @param effective the values that apply now
 * @param overridden whether an operator has set a value
 * @param nodesDisagree whether a member declares other values, or has one of the tasks without this limit
 * @param running the number of claimed tasks
 * @param waiting the number of due tasks, which the store stops counting at a cap
 * @param oldestDue the longest time for which a due task has waited; null if no task is due
 */
public record LimitStatus(
        TaskLimit declared,
        TaskLimit effective,
        boolean overridden,
        boolean nodesDisagree,
        long running,
        long waiting,
        @Nullable Duration oldestDue) {

    /**
     * Returns how many more tasks this limit allows at most. The counts do not show whether a rate or a key allows a start, so only a
     * concurrency for all keys together lowers the result.
     */
    public long room() {
        return effective.perKey() || effective.concurrency() == 0
                ? Long.MAX_VALUE
                : Math.max(0, effective.concurrency() - running);
    }
}
