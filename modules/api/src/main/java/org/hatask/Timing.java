package org.hatask;

import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.hatask.internal.value.TimingValue;
import org.jspecify.annotations.Nullable;

/**
 * Determines the scheduled times of a schedule. Exactly one of {@code cron}, {@code rate}, {@code delay} and {@code period} is not null.
 * Create an instance with {@link #cron(String, ZoneId)}, {@link #fixedRate}, {@link #fixedDelay} or {@link #every}. Instances are immutable,
 * and truncate their times to milliseconds.
 */
public interface Timing {

    /** Returns an expression with six fields as in {@code @Scheduled} (second, minute, hour, day of month, month, day of week), or null. */
    @Nullable
    String cron();

    /** Returns the time zone of the cron expression or period; null for the zone in which the cluster first stored the schedule. */
    @Nullable
    ZoneId zone();

    /** Returns the interval between two scheduled times, at least one millisecond, or null. */
    @Nullable
    Duration rate();

    /** Returns the interval between the end of a run and the next scheduled time, at least one millisecond, or null. */
    @Nullable
    Duration delay();

    /** Returns the calendar period between two scheduled times, or null. */
    @Nullable
    Period period();

    /** Returns the time from which the periods count; null without a period. */
    @Nullable
    Instant first();

    /** Returns the earliest possible scheduled time, which is never before {@link #first}; null if there is no start. */
    @Nullable
    Instant start();

    /** Returns the latest possible scheduled time; null if there is no end. */
    @Nullable
    Instant end();

    /**
     * Returns a copy with this inclusive start. A rate counts from the start, and a delay has its first run then. The first scheduled
     * time can be due although it lies before the {@link HaSchedules#put}.
     *
     * @throws IllegalArgumentException if the start is null or outside the years 1 to 9998
     */
    default Timing startingAt(Instant start) {
        return TimingValue.withBounds(this, TimingValue.require(start, "start"), end());
    }

    /**
     * Returns a copy with this inclusive end. A late run or a retry may still start afterwards. A time after the year 9998 means no end.
     * With an end before the start, the timing has no scheduled time.
     *
     * @throws IllegalArgumentException if the end is null or before the year 1
     */
    default Timing until(Instant end) {
        return TimingValue.withBounds(this, start(), TimingValue.require(end, "end"));
    }

    /**
     * Creates a timing from a cron expression, for example {@code cron("0 30 2 * * *", ZoneId.of("Europe/Berlin"))}. The expression is
     * validated when the schedule is stored. An offset above {@code L-27} is refused, because not every month has that day. So is a week
     * above {@code #5}, as in {@code MON#6}. As in Spring, {@code 31W} skips a month whose 31st is a Sunday, so use {@code LW} for the last
     * weekday of a month.
     */
    static Timing cron(String expression, ZoneId zone) {
        return new TimingValue(expression, zone, null, null);
    }

    /**
     * Creates a timing with a fixed interval between scheduled times.
     *
     * @throws IllegalArgumentException if the interval is below one millisecond
     */
    static Timing fixedRate(Duration rate) {
        return new TimingValue(null, null, rate, null);
    }

    /**
     * Creates a timing with a fixed interval between the end of a run and the next scheduled time.
     *
     * @throws IllegalArgumentException if the interval is below one millisecond
     */
    static Timing fixedDelay(Duration delay) {
        return new TimingValue(null, null, null, delay);
    }

    /**
     * Creates a timing that starts at {@code first}, and repeats by the calendar at the same local time. Each time is {@code
     * first.plus(period.multipliedBy(n))}, so with three months, 31 January is followed by 30 April and 31 July.
     *
     * @throws IllegalArgumentException if an argument is null, the period is zero or has a negative part, or {@code first} is outside the
     *     years 1 to 9998
     */
    static Timing every(Period period, ZonedDateTime first) {
        ZoneId zone = TimingValue.require(first, "first time").getZone();
        return new TimingValue(null, zone, null, null, period, first.toInstant(), null, null);
    }
}
