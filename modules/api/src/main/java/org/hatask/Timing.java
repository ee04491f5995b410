package org.hatask;

import java.time.Duration;
import java.time.ZoneId;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * When a schedule is due: by a cron expression, at a rate, or some time after each run. One of the three is there.
 *
 * @param cron an expression of six fields as in {@code @Scheduled}: second, minute, hour, day, month, weekday; or null
 * @param zone whose time it means; null for the zone that the cluster began with
 * @param rate from one planned time to the next, at least a second, or null
 * @param delay from the end of a run to the next, at least a second, or null
 */
public record Timing(
        @Nullable String cron,
        @Nullable ZoneId zone,
        @Nullable Duration rate,
        @Nullable Duration delay) {

    /** The shortest rate and delay: each run is written down. */
    public static final Duration SHORTEST = Duration.ofSeconds(1);

    /** @throws IllegalArgumentException when it is none of the three, several, or too short */
    public Timing {
        if (Stream.of(cron, rate, delay).filter(given -> given != null).count() != 1) {
            throw new IllegalArgumentException("A schedule has either a cron expression, a rate or a delay.");
        }
        // A stored expression is repeated in error messages, where a control character could forge a log line.
        cron = cron == null ? null : cron.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", " ");
        Duration pause = rate != null ? rate : delay;
        if (pause != null && pause.compareTo(SHORTEST) < 0) {
            throw new IllegalArgumentException("A schedule is due once a second at the most, not every " + pause + ".");
        }
    }

    /** Such as {@code cron("0 30 2 * * *", ZoneId.of("Europe/Berlin"))}. */
    public static Timing cron(String expression, ZoneId zone) {
        return new Timing(expression, zone, null, null);
    }

    /** Again each time that this has passed since the last planned time. */
    public static Timing atRate(Duration rate) {
        return new Timing(null, null, rate, null);
    }

    /** Again when this has passed since the end of the last run. */
    public static Timing withDelay(Duration delay) {
        return new Timing(null, null, null, delay);
    }

    /** For operators. */
    @Override
    public String toString() {
        return cron != null
                ? cron + (zone == null ? "" : " " + zone)
                : rate != null ? "every " + rate : delay + " after each run";
    }
}
