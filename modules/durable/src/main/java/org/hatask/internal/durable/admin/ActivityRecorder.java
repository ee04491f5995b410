package org.hatask.internal.durable.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.TaskState;
import org.hatask.internal.dispatch.TaskStatistics;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.FailureHandlers;

/**
 * Counts the outcomes on this node by task name and minute, and saves them in the task store for the {@link ActivityHistory}. A node
 * without outcomes and without a backlog writes nothing. A write contains the totals of its minute, so repeating the write is harmless.
 * If the node dies, the figures since its last write are lost.
 *
 * <p>Any thread may count. One thread calls {@link #tick} and {@link #flush}, and owns the minutes.
 */
public final class ActivityRecorder {

    static final Duration SAVE_INTERVAL = Duration.ofSeconds(2);

    /**
     * The figures of one task name. {@link ActivityHistory.Series} describes them. The component names are keys of the stored JSON.
     *
     * @param micros the sum of the durations of the counted attempts
     */
    @JsonInclude(JsonInclude.Include.NON_DEFAULT)
    public record Figures(long succeeded, long failed, long retried, long backlog, long micros) {

        Figures plus(Figures other) {
            return new Figures(
                    succeeded + other.succeeded,
                    failed + other.failed,
                    retried + other.retried,
                    Math.max(backlog, other.backlog),
                    micros + other.micros);
        }

        long meanMicros() {
            return micros / Math.max(1, succeeded + failed + retried);
        }
    }

    /** The stored form of one minute. */
    public record Minute(Map<String, Figures> tasks) {

        public Minute {
            tasks = Map.copyOf(tasks);
        }
    }

    private final String source = UUID.randomUUID().toString().replace("-", "");
    private final TaskStore store;
    private final Supplier<Map<String, TaskStatistics.Totals>> directCalls;
    private final LongSupplier nanoTime;

    /** The figures that the next tick assigns to a minute. */
    private final Map<String, Figures> counted = new ConcurrentHashMap<>();

    private final NavigableMap<Instant, Minute> minutes = new TreeMap<>();
    private final TreeSet<Instant> unsavedMinutes = new TreeSet<>();
    private Map<String, TaskStatistics.Totals> countedCalls = Map.of();
    private long nextSaveNanos;

    public ActivityRecorder(
            TaskStore store, Supplier<Map<String, TaskStatistics.Totals>> directCalls, LongSupplier nanoTime) {
        this.store = store;
        this.directCalls = directCalls;
        this.nanoTime = nanoTime;
        nextSaveNanos = nanoTime.getAsLong();
    }

    /** Counts the outcome of a stored change. */
    public void countChange(TaskChange change) {
        TaskRecord before = change.before();
        TaskRecord after = change.after();
        TaskAttempt last = after.lastAttempt();
        long micros = before.state() == TaskState.RUNNING && last != null && last.endedAt() != null
                ? Math.max(0, Duration.between(last.startedAt(), last.endedAt()).toMillis()) * 1000
                : 0;
        if (FailureHandlers.isNewFailure(before, after)) {
            count(after.task(), new Figures(0, 1, 0, 0, micros));
        } else if (after.hasFailedAttemptOf(before)) {
            count(after.task(), new Figures(0, 0, 1, 0, micros));
        } else if (before.state() == TaskState.RUNNING
                && last != null
                && last.number() == before.attempt()
                && last.end() == TaskAttempt.End.SUCCEEDED) {
            count(after.task(), new Figures(1, 0, 0, 0, micros));
        }
    }

    public void countBacklog(Map<String, Long> dueCounts) {
        dueCounts.forEach((task, due) -> count(task, new Figures(0, 0, 0, due, 0)));
    }

    private void count(String task, Figures figures) {
        counted.merge(task, figures, Figures::plus);
    }

    /** Assigns the new figures to the current minute, and saves them unless the last write was recent. Called every second. */
    public void tick() {
        collect();
        if (nanoTime.getAsLong() - nextSaveNanos >= 0) {
            save();
        }
    }

    /** Saves all figures now. */
    public void flush() {
        collect();
        save();
    }

    private void collect() {
        Map<String, TaskStatistics.Totals> calls = directCalls.get();
        calls.forEach((task, now) -> {
            TaskStatistics.Totals before = countedCalls.getOrDefault(task, new TaskStatistics.Totals(0, 0, 0, 0));
            if (!now.equals(before)) {
                count(
                        task,
                        new Figures(
                                now.succeeded() - before.succeeded(),
                                now.failed() - before.failed(),
                                now.retries() - before.retries(),
                                0,
                                now.micros() - before.micros()));
            }
        });
        countedCalls = calls;
        if (counted.isEmpty()) {
            return;
        }
        Instant start = store.now().truncatedTo(ChronoUnit.MINUTES);
        Map<String, Figures> tasks =
                new HashMap<>(minutes.getOrDefault(start, new Minute(Map.of())).tasks());
        for (String task : List.copyOf(counted.keySet())) {
            tasks.merge(task, Objects.requireNonNull(counted.remove(task)), Figures::plus);
        }
        Minute minute = new Minute(tasks);
        if (!minute.equals(minutes.put(start, minute))) {
            unsavedMinutes.add(start);
        }
        minutes.headMap(ActivityHistory.firstMinute(start)).clear();
        unsavedMinutes.retainAll(minutes.keySet());
    }

    private void save() {
        for (Instant start : List.copyOf(unsavedMinutes)) {
            String figures = TaskJson.toJson(Objects.requireNonNull(minutes.get(start)));
            store.saveActivity(new ActivityRecord(start, source, figures), ActivityHistory.firstMinute(start));
            unsavedMinutes.remove(start);
            nextSaveNanos = nanoTime.getAsLong() + SAVE_INTERVAL.toNanos();
        }
    }
}
