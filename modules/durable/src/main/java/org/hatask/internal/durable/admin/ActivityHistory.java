package org.hatask.internal.durable.admin;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.hatask.internal.durable.admin.ActivityRecorder.Figures;
import org.hatask.internal.durable.admin.ActivityRecorder.Minute;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.text.OneLine;

/**
 * The figures of the last hour, added up over all nodes that ran in that time.
 *
 * @param from the start of the first of {@value #MINUTES} minutes; the last one is the current minute
 * @param tasks the figures by task name, without the names that had no activity
 * @param countCap a backlog of at least this value means "at least this many"
 * @param cutOff whether the oldest minutes are incomplete, because the store has too many records
 */
public record ActivityHistory(Instant from, Map<String, Series> tasks, int countCap, boolean cutOff) {

    private static final int MINUTES = 60;

    /** Enough for 100 busy nodes. */
    private static final int MAX_RECORDS = 100 * MINUTES;

    /**
     * The figures of one task name, with one element for each minute. A scheduled run and a direct call count like a task.
     *
     * @param succeeded the tasks that have succeeded
     * @param failed the tasks that have failed permanently or were parked
     * @param retried the failed attempts that another attempt follows
     * @param backlog the highest number of due tasks that the master has counted
     * @param meanMicros the mean duration of the attempts that have succeeded or failed. For a direct call, this includes its waits
     */
    public record Series(
            List<Long> succeeded, List<Long> failed, List<Long> retried, List<Long> backlog, List<Long> meanMicros) {}

    static Instant firstMinute(Instant now) {
        return now.truncatedTo(ChronoUnit.MINUTES).minus(MINUTES - 1, ChronoUnit.MINUTES);
    }

    /** Reads the history. Corrupt records are left out. */
    public static ActivityHistory read(TaskStore store) {
        Instant from = firstMinute(store.now());
        List<ActivityRecord> records = store.activity(from, MAX_RECORDS);
        Map<String, Map<Long, Figures>> sums = new HashMap<>();
        for (ActivityRecord record : records) {
            long minute = Duration.between(from, record.minute()).toMinutes();
            TaskJson.read(record.figures(), Minute.class)
                    .ifPresent(stored -> stored.tasks()
                            .forEach((task, figures) -> sums.computeIfAbsent(OneLine.of(task), any -> new HashMap<>())
                                    .merge(minute, figures, Figures::plus)));
        }
        Map<String, Series> tasks = new TreeMap<>();
        sums.forEach((task, byMinute) -> tasks.put(
                task,
                new Series(
                        series(byMinute, Figures::succeeded),
                        series(byMinute, Figures::failed),
                        series(byMinute, Figures::retried),
                        series(byMinute, Figures::backlog),
                        series(byMinute, Figures::meanMicros))));
        return new ActivityHistory(from, tasks, TaskCounts.CAP, records.size() >= MAX_RECORDS);
    }

    private static List<Long> series(Map<Long, Figures> byMinute, Function<Figures, Long> figure) {
        return LongStream.range(0, MINUTES)
                .mapToObj(minute -> Math.max(
                        0, Optional.ofNullable(byMinute.get(minute)).map(figure).orElse(0L)))
                .toList();
    }

    /** Returns the history with only this task name. */
    public ActivityHistory of(String task) {
        Series series = tasks.get(task);
        return new ActivityHistory(from, series == null ? Map.of() : Map.of(task, series), countCap, cutOff);
    }
}
