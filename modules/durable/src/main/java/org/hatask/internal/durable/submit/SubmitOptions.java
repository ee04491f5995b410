package org.hatask.internal.durable.submit;

import java.time.Duration;
import java.time.Instant;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * The options of one submission. {@link org.hatask.TaskSubmission} describes them.
 *
 * @param startTime null to start after the {@code delay}
 */
public record SubmitOptions(
        @Nullable String idempotencyKey,
        boolean sharesKey,
        boolean replacesWaiting,
        Duration delay,
        @Nullable Instant startTime,
        @Nullable Duration timeToLive,
        int priority) {

    /** The upper limit for a delay and for a time to live. */
    private static final Duration MAX_TIME = Duration.ofDays(36_500);

    /** Returns the options of a task that is due at once and never expires. */
    public static SubmitOptions of(@Nullable String idempotencyKey, int priority) {
        return new SubmitOptions(idempotencyKey, false, false, Duration.ZERO, null, null, priority);
    }

    /** Returns the time from now until the task is due. */
    Duration delayFrom(Instant now) {
        if (startTime == null) {
            return delay;
        }
        return startTime.isAfter(now) ? checkDelay(Duration.between(now, startTime)) : Duration.ZERO;
    }

    public static Duration checkDelay(Duration delay) {
        if (delay.isNegative() || delay.compareTo(MAX_TIME) > 0) {
            throw new IllegalArgumentException("The delay of a task must be between 0 and " + MAX_TIME.toDays()
                    + " days, not " + describe(delay) + ".");
        }
        return delay;
    }

    public static Duration checkTimeToLive(Duration time) {
        if (time.isNegative() || time.isZero() || time.compareTo(MAX_TIME) > 0) {
            throw new IllegalArgumentException("The time to live must be positive and at most " + MAX_TIME.toDays()
                    + " days, not " + describe(time) + ".");
        }
        return time;
    }

    /** Formats a rejected duration, which may be negative or too large for a number of milliseconds. */
    private static String describe(Duration duration) {
        return duration.compareTo(MAX_TIME) > 0 || duration.compareTo(MAX_TIME.negated()) < 0
                ? duration.toDays() + " days"
                : Durations.format(duration);
    }
}
