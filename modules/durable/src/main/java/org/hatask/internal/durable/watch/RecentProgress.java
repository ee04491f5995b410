package org.hatask.internal.durable.watch;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.durable.admin.ActivityRecorder;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/**
 * Tracks the progress of each task name on all nodes: the successes and failures, and the starts of the attempts that a check finds running.
 * One thread refreshes; any thread may read.
 */
final class RecentProgress {

    /** Enough for two minutes of 100 busy nodes. */
    private static final int MAX_RECORDS = 200;

    private record Counter(Instant minute, String source, String task) {}

    private final Map<String, Instant> lastProgress = new ConcurrentHashMap<>();
    private Map<Counter, Long> counts = Map.of();

    /** Reads the stored activity. A count that has grown since the last call means an outcome at this time. */
    void refresh(TaskStore store, List<TaskRecord> running, Instant now) {
        running.forEach(task -> lastProgress.merge(task.task(), task.startedAt(), StoredTimes::later));
        Map<Counter, Long> before = counts;
        Map<Counter, Long> after = new HashMap<>();
        Instant from = now.truncatedTo(ChronoUnit.MINUTES).minus(1, ChronoUnit.MINUTES);
        for (ActivityRecord record : store.activity(from, MAX_RECORDS)) {
            TaskJson.read(record.figures(), ActivityRecorder.Minute.class)
                    .ifPresent(minute -> minute.tasks()
                            .forEach((task, figures) -> after.put(
                                    new Counter(record.minute(), record.source(), task),
                                    figures.succeeded() + figures.failed() + figures.retried())));
        }
        after.forEach((counter, count) -> {
            if (count > before.getOrDefault(counter, 0L)) {
                lastProgress.put(counter.task(), now);
            }
        });
        counts = after;
    }

    /** Returns whether an attempt of one of these names has started or ended after this time. */
    boolean hasProgressAfter(Instant time, Collection<String> names) {
        return names.stream()
                .anyMatch(name -> lastProgress.getOrDefault(name, time).isAfter(time));
    }
}
