package org.hatask.internal.durable.watch;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A schedule whose times pass without a run.
 *
 * @param id the id of the schedule; empty for {@code @Scheduled}
 * @param since the first scheduled time that has no finished run
 * @param failures how often the run for that time has failed; 0 if the run does not start
 * @param error the last error of that run, or null
 * @param paused whether the cause is a pause of this schedule
 * @param futureRecord the path of the record in the coordination store if the cause is a run in the future; null otherwise
 */
public record StalledSchedule(
        String task,
        String id,
        Instant since,
        int failures,
        @Nullable String error,
        boolean paused,
        @Nullable String futureRecord) {

    public StalledSchedule(
            String task, String id, Instant since, int failures, @Nullable String error, boolean paused) {
        this(task, id, since, failures, error, paused, null);
    }
}
