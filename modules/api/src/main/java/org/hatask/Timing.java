package org.hatask;

import java.time.Duration;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines the planned times of a schedule. Exactly one of {@code cron}, {@code rate} and {@code delay} is not null. Create an
 * instance with {@link #cron(String, ZoneId)}, {@link #atRate} or {@link #withDelay}.
 *
 * @param cron an expression with six fields as in {@code @Scheduled} (second, minute, hour, day of month, month, day of week), or null
 * @param zone the time zone of the cron expression; null for the zone in which the cluster first stored the schedule
 * @param rate the interval between two planned times, at least one millisecond, or null
 * @param delay the interval between the end of a run and the next planned time, at least one millisecond, or null
 */
public record Timing(
        @Nullable String cron,
        @Nullable ZoneId zone,
        @Nullable Duration rate,
        @Nullable Duration delay) {

    /** The minimum rate and delay, one millisecond, which is the precision of stored times. */
    public static final Duration SHORTEST = Duration.ofMillis(1);

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException unless exactly one of cron, rate and delay is set, or if the interval is below
     *     {@link #SHORTEST}
     */
    public Timing {
        if (Stream.of(cron, rate, delay).filter(given -> given != null).count() != 1) {
            throw new IllegalArgumentException(
                    "A schedule needs exactly one of a cron expression, a rate and a delay.");
        }
        // A stored expression is repeated in error messages, where a control character could forge a log line.
        cron = cron == null ? null : cron.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ");
        Duration pause = rate != null ? rate : delay;
        if (pause != null && pause.compareTo(SHORTEST) < 0) {
            throw new IllegalArgumentException(
                    "The rate or delay of a schedule must be at least 1ms, but is " + pause.toMillis() + "ms.");
        }
    }

    /**
     * Creates a timing from a cron expression, for example {@code cron("0 30 2 * * *", ZoneId.of("Europe/Berlin"))}. The expression is
     * validated when the schedule is stored.
     */
    public static Timing cron(String expression, ZoneId zone) {
        return new Timing(expression, zone, null, null);
    }

    /**
     * Creates a timing with a fixed interval between planned times.
     *
     * @throws IllegalArgumentException if the interval is below {@link #SHORTEST}
     */
    public static Timing atRate(Duration rate) {
        return new Timing(null, null, rate, null);
    }

    /**
     * Creates a timing with a fixed interval between the end of a run and the next planned time.
     *
     * @throws IllegalArgumentException if the interval is below {@link #SHORTEST}
     */
    public static Timing withDelay(Duration delay) {
        return new Timing(null, null, null, delay);
    }

    /** Returns a description for operators. */
    @Override
    public String toString() {
        return cron != null
                ? cron + (zone == null ? "" : " " + zone)
                : rate != null ? "every " + format(rate) : format(Objects.requireNonNull(delay)) + " after each run";
    }

    /** Turns {@code PT1H30M} into {@code 1h30m}. */
    private static String format(Duration interval) {
        return interval.toString().substring(2).toLowerCase(Locale.ROOT);
    }
}
