package org.hatask;

import java.time.Duration;

/**
 * Makes a durable task or a scheduled run start again after a delay. The task's method throws this exception, also as the cause of another
 * exception, or fails its future with it.
 *
 * <p>A snooze is no failure, and does not count towards {@link Retry#maxAttempts()}. The task frees its slot and waits in
 * {@link TaskState#RETRY_WAIT}. It keeps its checkpoint and its place in the order of its key. Only the time to live limits the number of
 * snoozes. As with any unchecked exception, Spring rolls back an open transaction, including a checkpoint saved in that transaction.
 *
 * <p>A direct call cannot wait, so its caller receives the exception without a retry. If that caller is a durable task or a scheduled run
 * and does not catch the exception, the caller snoozes.
 */
public class SnoozeException extends RuntimeException {

    private final Duration delay;

    /** Creates a request to wait. A negative delay counts as zero. */
    public SnoozeException(Duration delay) {
        this(delay, "The task asked to run again later.");
    }

    /** Creates a request to wait, with a reason that the console shows. A negative delay counts as zero. */
    public SnoozeException(Duration delay, String reason) {
        super(reason);
        this.delay = delay.isNegative() ? Duration.ZERO : delay;
    }

    /** Returns the minimum time until the next start, which is never negative. */
    public Duration delay() {
        return delay;
    }
}
