package org.hatask.internal.definition;

import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * The settings that determine when a task may start, relative to other tasks.
 *
 * @param priority the priority of a stored task, unless the submission sets another
 * @param limit the limit from the annotation and {@code ha.tasks} of this task alone; null if there is none. {@link TaskRegistry#limits}
 *     adds the values of {@code ha.limits} and of the other tasks that share the limit
 * @param keyParameter the index of the parameter with {@link org.hatask.TaskKey}, or {@link BalanceSettings#NO_KEY}
 * @param slots the slots that belong to this task alone; 0 if the task uses the shared slots. Direct calls and runs
 *     each get that many
 */
public record FlowSettings(int priority, @Nullable TaskLimit limit, int keyParameter, int slots) {

    /** The highest priority. */
    public static final int MAX_PRIORITY = 1000;

    /** Returns whether the task itself declares that the calls of one key run one at a time, in order. */
    public boolean isOrdered() {
        return limit != null && limit.ordered();
    }

    public boolean isKeyed() {
        return keyParameter != BalanceSettings.NO_KEY;
    }

    /** Returns the key of a call with these arguments, or null if the task has no key. */
    public @Nullable String key(@Nullable Object[] arguments) {
        return isKeyed() ? BalanceSettings.key(arguments[keyParameter]) : null;
    }
}
