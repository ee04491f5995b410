package org.hatask.spi;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds the number of waiting tasks that have the same task name and method signature.
 *
 * @param task the name of the tasks
 * @param signature the signature of the method at the submission
 * @param count the number of tasks that are PENDING or in RETRY_WAIT, even if paused or not due; at least 1. A store
 *     may stop counting at {@link TaskCounts#CAP}
 */
public record WaitingTasks(String task, String signature, long count) {

    /**
     * Replaces control characters in the name and the signature, because both may be logged. A store can count tasks
     * without creating a {@link TaskRecord}, whose constructor would reject such characters.
     */
    public WaitingTasks {
        task = StoredValues.oneLine(task);
        signature = StoredValues.oneLine(signature);
    }

    /** Counts the waiting tasks in the stream, for a store that has them in memory. */
    public static List<WaitingTasks> count(Stream<TaskRecord> tasks) {
        // A task waits if it is open and no worker has claimed it ("held"). The count 1 in the grouping key is a dummy.
        Map<WaitingTasks, Long> counts = tasks.filter(
                        task -> task.state().isOpen() && !task.state().isHeld())
                .collect(Collectors.groupingBy(
                        task -> new WaitingTasks(task.task(), task.signature(), 1), Collectors.counting()));
        return counts.entrySet().stream()
                .map(entry ->
                        new WaitingTasks(entry.getKey().task(), entry.getKey().signature(), entry.getValue()))
                .toList();
    }
}
