package org.hatask.internal.durable.worker;

import org.hatask.TaskState;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.FailureHandlers;
import org.hatask.internal.execute.RetryLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs failed attempts. Only the node whose change the store has accepted calls this class, so each failure is logged once in the cluster.
 */
public final class FailureLog {

    private static final Logger log = LoggerFactory.getLogger(FailureLog.class);

    private FailureLog() {}

    /** Logs a change for which this node has no exception of the task's method. */
    public static void logIfFailed(TaskRecord before, TaskRecord after) {
        LogContext context = LogContext.of(before.task(), before.id(), before.attempt());
        logIfFailed(before, after, null, context, new RetryLog(System::nanoTime));
    }

    /**
     * Logs a final failure at ERROR, a failed attempt that will be retried at WARN, and nothing for other changes.
     *
     * @param thrown the exception of the task's method, or null
     * @param context gives the line the fields and the trace of the attempt
     */
    static void logIfFailed(
            TaskRecord before, TaskRecord after, @Nullable Throwable thrown, LogContext context, RetryLog retryLog) {
        TaskFailure failure = after.failure();
        if (failure == null) {
            return;
        }
        String error = failure.message();
        if (FailureHandlers.isNewFailure(before, after)) {
            String line = before.schedule() != null
                    ? "Scheduled run " + before.id() + " of task " + before.task() + ", planned for "
                            + before.schedule().scheduledFor() + ", failed and is not repeated: " + error
                    : "Durable task " + before.task() + " " + before.id() + " is " + after.state()
                            + " and does not run again unless an operator retries it: " + error;
            context.run(() -> write(Level.ERROR, line, thrown));
        } else if (after.state() == TaskState.RETRY_WAIT && after.hasFailedAttemptOf(before)) {
            String line = "Attempt " + before.attempt() + " of task " + before.task() + " " + before.id()
                    + " failed and is retried at " + after.dueAt() + ": " + error;
            context.run(() -> retryLog.warn(log, line, before.task(), thrown));
        }
    }

    /** Logs the exception of an attempt that counts as interrupted, because the task store keeps only its type. */
    static void logShutdown(ClaimedTask claimed, Throwable thrown) {
        String line = "Task " + claimed
                + " threw an exception during the shutdown of this node. The attempt counts as interrupted";
        claimed.logContext().run(() -> write(Level.WARN, line, thrown));
    }

    /** Logs the end of a joined run, whose cause may not occur again when its tasks run alone. */
    static void logJoined(ClaimedTask first, @Nullable Throwable thrown, RetryLog retryLog) {
        String line = "A run of " + first.joined().size() + " joined tasks " + first.task() + ", the first of which is "
                + first.record().id() + ", " + (thrown == null ? "timed out" : "failed")
                + ". The run counts as interrupted, and each task now runs alone";
        first.logContext().run(() -> retryLog.warn(log, line, first.task().name(), thrown));
    }

    static void logUnstored(ClaimedTask claimed, Throwable thrown) {
        String line = "Task " + claimed + " failed, and its exception could not be stored";
        claimed.logContext().run(() -> write(Level.ERROR, line, thrown));
    }

    private static void write(Level level, String line, @Nullable Throwable thrown) {
        try {
            log.atLevel(level).setCause(thrown).log(line);
        } catch (RuntimeException | LinkageError | StackOverflowError e) {
            // Printing the stack trace runs application code and recurses over the causes.
            // An error there must not stop the engine.
            log.atLevel(level).log(line);
        }
    }
}
