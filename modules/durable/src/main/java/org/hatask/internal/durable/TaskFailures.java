package org.hatask.internal.durable;

import java.time.Instant;
import org.hatask.internal.text.OneLine;

/**
 * The unresolved failures of one task name.
 *
 * @param task name of the task
 * @param count how many tasks and schedules of this name have one; {@value #CAP} means "at least this many"
 * @param since when the oldest of them failed
 * @param error the message of the newest one that was counted
 */
public record TaskFailures(String task, int count, Instant since, String error) {

    /** The count at which counting stops. */
    public static final int CAP = 1000;

    /** Cleans the texts, because the name may come from a row that was not validated. */
    public TaskFailures {
        task = OneLine.of(task);
        error = OneLine.of(error);
    }
}
