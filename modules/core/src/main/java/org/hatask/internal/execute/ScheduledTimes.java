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
 * Provides the planned time of runs that Spring's scheduler fires because the schedule is not stored. The time is
 * appended to the id of the run, as for stored schedules, and so reaches every attempt on every node.
 */
public final class ScheduledTimes {

    private static final char SEPARATOR = '@';

    /** Spring's scheduler uses another clock, and may fire slightly early. */
    private static final Duration EARLY_FIRING_TOLERANCE = Duration.ofMillis(50);

    private static final Duration MAX_LOOKBACK = Duration.ofDays(2);

    private ScheduledTimes() {}

    /** Returns the last time of the cron expressions, or the current time if there is any other timing. */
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

    /** Appends the time to the id, if there is one. */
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
