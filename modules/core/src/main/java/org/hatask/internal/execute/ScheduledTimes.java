package org.hatask.internal.execute;

import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.hatask.Timing;
import org.jspecify.annotations.Nullable;

/**
 * Computes the value of {@code TaskContext.scheduledTime()} for a {@code @Scheduled} task whose schedule is not in the
 * task store. Spring's scheduler starts such a run, but does not pass the scheduled time. The time is appended to the
 * id of the call, as for stored schedules, and so reaches every attempt on every node.
 */
public final class ScheduledTimes {

    private static final char SEPARATOR = '@';

    /** Spring's scheduler uses another clock, and may fire slightly early. */
    private static final Duration EARLY_FIRING_TOLERANCE = Duration.ofMillis(50);

    private static final Duration MAX_LOOKBACK = Duration.ofDays(2);

    private ScheduledTimes() {}

    /**
     * Returns the scheduled time of a run that starts now: the latest time that a cron expression has matched, or the
     * current time if the task has a fixed rate or delay.
     */
    public static Instant scheduledTime(List<Timing> timings, ZonedDateTime now) {
        Instant current = now.toInstant().truncatedTo(ChronoUnit.MILLIS);
        return timings.stream()
                .map(timing -> timing.cron() == null
                        ? current
                        : last(new CronTimes(timing.cron(), timing.zone()), now.plus(EARLY_FIRING_TOLERANCE)))
                .max(Comparator.naturalOrder())
                .filter(Instant.MIN::isBefore)
                .orElse(current);
    }

    /**
     * Returns the latest matching time up to now, or {@link Instant#MIN} if none is found. A cron expression can only
     * be evaluated forwards, so the search starts further and further back.
     */
    private static Instant last(CronTimes cron, ZonedDateTime now) {
        Instant last = Instant.MIN;
        for (long secondsBack = 1;
                last.equals(Instant.MIN) && secondsBack < MAX_LOOKBACK.toSeconds();
                secondsBack *= 2) {
            ZonedDateTime time = cron.next(now.minusSeconds(secondsBack));
            for (; time != null && !time.isAfter(now); time = cron.next(time)) {
                last = time.toInstant();
            }
        }
        return last;
    }

    /** Appends the time to the id. Returns the id unchanged if the time is null. */
    public static String append(String id, @Nullable Instant time) {
        return time == null ? id : id + SEPARATOR + time;
    }

    /** Returns the time that was appended to the id. */
    public static Optional<Instant> parse(String id) {
        int separator = id.lastIndexOf(SEPARATOR);
        try {
            return separator < 0 ? Optional.empty() : Optional.of(Instant.parse(id.substring(separator + 1)));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }
}
