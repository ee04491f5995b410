package org.hatask.internal.execute;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.TaskContext;
import org.jspecify.annotations.Nullable;

/**
 * Prevents advice from restarting a method after the engine has stopped the attempt. Retry advice treats the exception
 * that an interrupt causes like any other failure. One instance guards one call of one method. Thread-safe.
 */
public final class StopGuard {

    /** Ends the loop of advice that retries every {@link Exception}. */
    private static final class AttemptStoppedError extends Error {

        private static final long serialVersionUID = 1L;

        AttemptStoppedError(String message) {
            super(message);
        }
    }

    private final RunningAttempt attempt;
    private final Tries tries;
    private final AtomicBoolean refused = new AtomicBoolean();
    private volatile boolean failedAfterStop;

    StopGuard(RunningAttempt attempt) {
        this.attempt = attempt;
        this.tries = new Tries(attempt.journal());
    }

    /** Returns a new guard for the attempt that runs on the current thread, or null outside a task. */
    public static @Nullable StopGuard ofCurrentAttempt() {
        return TaskContext.find().orElse(null) instanceof RunningAttempt attempt ? new StopGuard(attempt) : null;
    }

    /** Runs one try of a call that the task makes. If the try fails after a stop, the pause before the next try ends at once. */
    public @Nullable Object runTry(MethodInvocation invocation) throws Throwable {
        try {
            return tries.run(invocation::proceed);
        } catch (Exception | RerunError e) {
            // Inner advice has already rolled back, without the interrupt flag.
            attempt.stopState().restoreInterrupt();
            throw e;
        }
    }

    Tries tries() {
        return tries;
    }

    RunningAttempt attempt() {
        return attempt;
    }

    /**
     * Throws if the attempt was stopped. The first refusal is an ordinary exception, because a circuit breaker does not
     * release its permit after an {@link Error}.
     */
    public void requireNotStopped() {
        requireNoRefusal();
        if (attempt.isCancelled()) {
            failedAfterStop = true;
            attempt.stopState().restoreInterrupt();
            if (refused.getAndSet(true)) {
                throw new AttemptStoppedError(message());
            }
            throw new CancellationException(message());
        }
    }

    /** Throws if a fallback has replaced the exception of the stopped method, so that no advice commits or caches its result. */
    void requireNoHiddenStop() {
        requireNoRefusal();
        if (failedAfterStop) {
            throw new CancellationException(message());
        }
    }

    private void requireNoRefusal() {
        SeparateCommitException refusal = attempt.refusal();
        if (refusal != null) {
            throw refusal;
        }
    }

    /**
     * Records a failure, and returns the exception for the enclosing advice. After a stop that exception is unchecked,
     * because {@code @Transactional} would commit unfinished work after an {@link InterruptedException}.
     */
    Exception translate(Exception failure) {
        if (attempt.isCancelled()) {
            failedAfterStop = true;
        }
        if (!failedAfterStop || failure instanceof RuntimeException) {
            return failure;
        }
        CancellationException stopped = new CancellationException(message());
        stopped.initCause(failure);
        return stopped;
    }

    private String message() {
        return "Task " + attempt.details() + " was stopped ("
                + attempt.stopState().cause() + "). This attempt does not call the method again.";
    }
}
