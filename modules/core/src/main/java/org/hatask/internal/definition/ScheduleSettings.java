package org.hatask.internal.definition;

import java.time.Duration;
import java.util.List;
import org.hatask.Misfire;
import org.hatask.Timing;

/**
 * The schedule that a task declares.
 *
 * @param isDeclared whether the method, or a method that it overrides, has {@code @Scheduled}
 * @param timings the timings from {@code @Scheduled}; empty if there is no schedule, or it is disabled. Only the definitions in
 *     the {@link TaskRegistry} have timings
 * @param initialDelay the delay before the first run of a schedule without a cron expression
 * @param misfire how missed scheduled times are handled
 */
public record ScheduleSettings(boolean isDeclared, List<Timing> timings, Duration initialDelay, Misfire misfire) {

    public ScheduleSettings {
        timings = List.copyOf(timings);
    }
}
