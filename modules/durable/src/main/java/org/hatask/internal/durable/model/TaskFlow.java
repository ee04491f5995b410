package org.hatask.internal.durable.model;

import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.FlowSettings;
import org.jspecify.annotations.Nullable;

/**
 * Holds the values of a stored task that determine when the task may start, relative to other tasks.
 *
 * @param key the text of the {@link org.hatask.TaskKey} argument, of any length and with any characters; null if the task has no key
 * @param priority higher starts first; between {@code -MAX_PRIORITY} and {@link #MAX_PRIORITY}
 * @param ordered whether the submitting node declared the task as {@linkplain TaskLimit#ordered ordered}, so that the store must record
 *     the order of the commits
 * @param predecessor the id of the task that was claimed when this task was {@linkplain TaskStore#replaceWaiting submitted to replace}
 *     it, or null. This task is not claimed while its predecessor is RUNNING
 */
public record TaskFlow(
        @Nullable String key,
        int priority,
        boolean ordered,
        @Nullable String predecessor) {

    /** The highest priority. */
    public static final int MAX_PRIORITY = FlowSettings.MAX_PRIORITY;

    /** The maximum length of the key in a {@linkplain TaskRecord#summary summary}, in code points. */
    public static final int MAX_SUMMARY_KEY = 200;

    /** The values of a task without a key and with the default priority. */
    public static final TaskFlow NONE = new TaskFlow(null, 0, false, null);

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the priority is out of range
     */
    public TaskFlow {
        checkPriority(priority);
    }

    /** Throws {@link IllegalArgumentException} if the priority is out of range. */
    public static void checkPriority(int priority) {
        if (priority < -MAX_PRIORITY || priority > MAX_PRIORITY) {
            throw new IllegalArgumentException(
                    "The priority " + priority + " is not between " + -MAX_PRIORITY + " and " + MAX_PRIORITY);
        }
    }

    TaskFlow summary() {
        return key == null ? this : new TaskFlow(summaryOf(key), priority, ordered, predecessor);
    }

    static String summaryOf(String key) {
        return key.codePointCount(0, key.length()) <= MAX_SUMMARY_KEY
                ? key
                : key.substring(0, key.offsetByCodePoints(0, MAX_SUMMARY_KEY));
    }
}
