package org.hatask.internal.durable.model;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * Holds the numbers of stored tasks.
 *
 * @param byTask the counts by name and state, without zeros
 * @param oldestDueByTask the longest time for which a due task has {@linkplain TaskRecord#waitingSince waited}, for each name
 *     that has such a task
 * @param unreadable the number of corrupt records, plus the unfinished tasks for which this node has no encryption key
 */
public record TaskCounts(
        Map<String, Map<TaskState, Long>> byTask, Map<String, Duration> oldestDueByTask, long unreadable) {

    /** The count at which the store stops counting the tasks of one name and state. This value means "at least this many". */
    public static final int CAP = HaTasks.COUNT_CAP;

    /** Formats a count for a message, with a plus sign if it may have stopped at the cap. */
    public static String format(long count) {
        return count >= CAP ? count + "+" : String.valueOf(count);
    }

    public TaskCounts {
        byTask = Collections.unmodifiableMap(new TreeMap<>(byTask));
        oldestDueByTask = Map.copyOf(oldestDueByTask);
    }

    /** Returns the longest time for which a task with one of the selected names has been due, or null if no such task is due. */
    public @Nullable Duration oldestDue(Predicate<String> names) {
        return oldestDueByTask.entrySet().stream()
                .filter(task -> names.test(task.getKey()))
                .map(Map.Entry::getValue)
                .max(Duration::compareTo)
                .orElse(null);
    }

    /** Returns the counts over all names, for every state and including zeros. */
    public Map<TaskState, Long> byState() {
        Map<TaskState, Long> totals = new EnumMap<>(TaskState.class);
        for (TaskState state : TaskState.values()) {
            totals.put(state, 0L);
        }
        byTask.values().forEach(counts -> counts.forEach((state, count) -> totals.merge(state, count, Long::sum)));
        return totals;
    }
}
