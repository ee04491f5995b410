package org.hatask.internal.execute;

import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Logs the attempts that may be retried, because a successful retry discards their exceptions. A line has the stack trace at most once a
 * minute for each task name and class of exception. Thread-safe.
 */
public final class RetryLog {

    private final LogThrottle<List<String>> throttle = new LogThrottle<>(Duration.ofMinutes(1));
    private final LongSupplier nanoTime;

    public RetryLog(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Logs the line at WARN, and adds the stack trace if that is due. */
    public void warn(Logger log, String line, String task, @Nullable Throwable thrown) {
        if (thrown == null || !warnIfTraceIsDue(log, line, task, thrown)) {
            log.warn("{}", line);
        }
    }

    /** Returns whether the line was logged with the stack trace. */
    boolean warnIfTraceIsDue(Logger log, String line, String task, Throwable thrown) {
        if (!throttle.allows(List.of(task, thrown.getClass().getName()), "", nanoTime.getAsLong())) {
            return false;
        }
        try {
            log.warn("{}", line, thrown);
            return true;
        } catch (RuntimeException | LinkageError | StackOverflowError e) {
            // Printing the stack trace runs application code, and recurses over the causes.
            return false;
        }
    }
}
