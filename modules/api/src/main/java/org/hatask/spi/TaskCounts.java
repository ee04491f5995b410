package org.hatask.spi;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * How many tasks a store keeps.
 *
 * @param byTask by name and state, without zeros; without the schedules that are {@link TaskRecord#waitsForItsNextRun between two runs}
 * @param oldestDue for how long the task has been due that waits for a node longest; null when none does
 * @param unreadable records that were quarantined, and open tasks that this node has no key for
 */
public record TaskCounts(
        Map<String, Map<TaskState, Long>> byTask, @Nullable Duration oldestDue, long unreadable) {

    /** The count at which a store may stop counting the tasks of one name and state. It then means "at least this many". */
    public static final int CAP = 10_000;

    /** Formats a count for a message, with a plus sign if it may have stopped at the cap. */
    public static String format(long count) {
        return count >= CAP ? count + "+" : String.valueOf(count);
    }

    public TaskCounts {
        byTask = Collections.unmodifiableMap(new TreeMap<>(byTask));
    }

    /** Counts them, for stores that have them in memory. */
    public static TaskCounts of(Stream<TaskRecord> tasks, @Nullable Duration oldestDue, long unreadable) {
        return new TaskCounts(
                tasks.filter(task -> !task.waitsForItsNextRun())
                        .collect(Collectors.groupingBy(
                                TaskRecord::task, Collectors.groupingBy(TaskRecord::state, Collectors.counting()))),
                oldestDue,
                unreadable);
    }

    /** Of all names together: every state, with zeros. */
    public Map<TaskState, Long> byState() {
        Map<TaskState, Long> all = new EnumMap<>(TaskState.class);
        for (TaskState state : TaskState.values()) {
            all.put(
                    state,
                    byTask.values().stream()
                            .mapToLong(counts -> counts.getOrDefault(state, 0L))
                            .sum());
        }
        return all;
    }
}
