package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.hatask.Misfire;
import org.hatask.ScheduleMissedEvent;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.text.Durations;
import org.hatask.internal.value.Events;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the misfire policy just before a run starts, and reports the runs that start too late. Each missed run has an event. The log
 * names the first missed runs of each task in an interval, and only counts the others, because a task may have thousands of
 * schedules. Thread-safe.
 */
final class MissedRuns {

    private static final Logger log = LoggerFactory.getLogger(MissedRuns.class);

    /** A run counts as missed if no node could start the run for this long. */
    private static final Duration THRESHOLD = Duration.ofSeconds(10);

    private static final int MAX_NAMED_RUNS = 5;
    private static final Duration SUMMARY_INTERVAL = Duration.ofSeconds(10);

    private final Consumer<? super ScheduleMissedEvent> events;

    /** How many runs each task has missed in the current interval. This object's lock guards this field and the next. */
    private final Map<String, Integer> counts = new HashMap<>();

    private Instant intervalEnd = Instant.EPOCH;

    MissedRuns(Consumer<? super ScheduleMissedEvent> events) {
        this.events = events;
    }

    static boolean isLate(Instant startable, Instant start) {
        return !startable.plus(THRESHOLD).isAfter(start);
    }

    /** Never skips an interval, which is first due at startup: a slow startup would leave the application without a run for a whole interval. */
    static Misfire policy(Timetable timetable, Misfire declared) {
        boolean hasInterval =
                timetable.timings().stream().anyMatch(timing -> timing.rate() != null || timing.delay() != null);
        return declared == Misfire.SKIP && hasInterval ? Misfire.RUN_ONCE : declared;
    }

    /**
     * Reports the next run of the timetable if it is missed, and returns whether to skip the run.
     *
     * @param busyUntil until when the previous run has kept this run from starting, or null
     */
    boolean check(
            Schedule.Identity identity,
            Timetable timetable,
            Misfire declared,
            @Nullable Instant busyUntil,
            Instant now) {
        Instant startable = StoredTimes.later(timetable.next(), busyUntil);
        if (!isLate(startable, now)) {
            return false;
        }
        Misfire misfire = policy(timetable, declared);
        int times = timetable.countPassedTimes(now);
        String start = misfire == Misfire.RUN_ONCE && times > 1
                ? "The run starts now and also covers " + (times - 1) + " later scheduled times"
                : "The run starts now";
        if (count(identity.task(), now) <= MAX_NAMED_RUNS) {
            log.warn(
                    "Task {} missed its scheduled time {}: no node could start the run for {}. {}",
                    identity,
                    timetable.next().atZone(timetable.zone()),
                    Durations.format(Duration.between(startable, now).truncatedTo(ChronoUnit.SECONDS)),
                    misfire == Misfire.SKIP ? "The run is skipped" : start);
        }
        events.accept(new Events.ScheduleMissed(identity.task(), identity.id(), timetable.next(), times, misfire));
        return misfire == Misfire.SKIP;
    }

    /** Counts a missed run, and returns the number of the task's missed runs in this interval. */
    private synchronized int count(String task, Instant now) {
        if (counts.isEmpty()) {
            intervalEnd = now.plus(SUMMARY_INTERVAL);
        }
        return counts.merge(task, 1, Integer::sum);
    }

    /** Logs the summary if the interval has ended. The owner calls this method periodically. */
    synchronized void logSummaryIfDue(Instant now) {
        if (!now.isBefore(intervalEnd)) {
            logSummary();
        }
    }

    synchronized void logSummary() {
        counts.forEach((task, count) -> {
            if (count > MAX_NAMED_RUNS) {
                log.warn(
                        "Task {} missed the scheduled times of {} more runs. The misfire policy applies to each of them",
                        task,
                        count - MAX_NAMED_RUNS);
            }
        });
        counts.clear();
    }
}
