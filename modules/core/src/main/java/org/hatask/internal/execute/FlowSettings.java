package org.hatask.internal.execute;

import org.hatask.spi.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * The settings that determine when a task may start, relative to other tasks.
 *
 * @param priority the priority of a stored task, unless the submission sets another
 * @param limit the limit as this node declares it, with the names of this task only; null if there is none
 */
public record FlowSettings(int priority, @Nullable TaskLimit limit) {

    public static final FlowSettings NONE = new FlowSettings(0, null);

    /** Returns whether the tasks or calls of one key run one at a time, in order. */
    public boolean isOrdered() {
        return limit != null && limit.ordered();
    }
}
