package org.hatask.spi;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts the waiting tasks of one name and signature.
 *
 * @param task the name of the tasks
 * @param signature the signature of the method at the submission
 * @param count the number of tasks that are PENDING or in RETRY_WAIT, even if paused or not due; at least 1. See {@link TaskCounts#CAP}
 */
public record WaitingTasks(String task, String signature, long count) {

    /** Cleans name and signature, which a store reads without reading the whole record. */
    public WaitingTasks {
        task = StoredValues.oneLine(task);
        signature = StoredValues.oneLine(signature);
    }

    /** Counts the waiting tasks among these, for a store that has them in memory. */
    public static List<WaitingTasks> count(Stream<TaskRecord> tasks) {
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
