package org.hatask.internal.durable.watch;

import java.time.Instant;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * The unresolved failures of one task name.
 *
 * <p>A failure is unresolved until a later success or an operator clears it.
 *
 * @param task the name of the task
 * @param count how many tasks and schedules of this name have an unresolved failure; {@value #CAP} means "at least this many"
 * @param since the time of the oldest failure
 * @param error the message of the newest failure
 * @param scheduleId the id of the schedule if that failure belongs to a scheduled run; empty for {@code @Scheduled}, and otherwise null
 * @param allowsRetry false for a schedule without a task store
 */
public record TaskFailures(
        String task,
        int count,
        Instant since,
        String error,
        @Nullable String scheduleId,
        boolean allowsRetry) {

    /** The count at which counting stops. */
    public static final int CAP = 1000;

    /** Reduces the texts to one line each, because the name may come from a row that was not validated. */
    public TaskFailures {
        task = OneLine.of(task);
        error = OneLine.of(error);
    }
}
