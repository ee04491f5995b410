package org.hatask.internal.execute;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records whether a {@link RunningAttempt} has started or was stopped. To <em>stop</em> an attempt means to record a {@link StopCause}
 * and to interrupt its thread; the method may ignore the interrupt and keep running.
 *
 * <p>The monitor of this object guards the thread and the stop cause. An interrupt therefore reaches the thread only
 * during this attempt, and never during the thread's next job. For the same reason, a stack is always that of this attempt.
 */
final class StopState {

    /** Why an attempt was stopped. */
    enum StopCause {
        TIMED_OUT,
        MASTERSHIP_LOST,
        /** The caller has cancelled the call or no longer waits. */
        CALLER_GAVE_UP,
        /** The calling node has left the cluster. */
        CALLER_GONE,
        /** The node has lost its lease or its claim on a stored task, or gives the claim up. */
        CLAIM_ENDED,
        SHUTDOWN;

        /** Returns whether the cause is no fault of the task and no wish of its caller, so that a stored task starts again. */
        boolean isInterruption() {
            return this == MASTERSHIP_LOST || this == CLAIM_ENDED || this == SHUTDOWN;
        }
    }

    private final LongSupplier nanoTime;
    private final StopCallbacks callbacks = new StopCallbacks();
    private volatile boolean started;
    private @Nullable Thread thread;
    private @Nullable StopCause stopCause;
    private long stoppedNanos;
    private boolean interruptSent;
    private volatile boolean stoppedEarly;
    private @Nullable Runnable onStop;

    StopState(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Binds the attempt to the current thread. Returns false if the attempt has already been stopped. */
    synchronized boolean tryAttachThread() {
        if (stopCause != null) {
            return false;
        }
        thread = Thread.currentThread();
        started = true;
        return true;
    }

    /** Returns whether the method was called or is about to be called. The value does not change after a stop. */
    boolean hasStarted() {
        return started;
    }

    /** Returns the thread that runs the method now, if any. */
    synchronized @Nullable Thread thread() {
        return thread;
    }

    /** Returns the stack of the method as the last sentence of a log message, or an empty string if no thread runs the method. */
    synchronized String describeStack() {
        Thread current = thread;
        if (current == null) {
            return "";
        }
        return Stream.of(current.getStackTrace())
                .map(frame -> System.lineSeparator() + "\tat " + frame)
                .collect(Collectors.joining("", ". The stack of its thread " + current.getName() + " is:", ""));
    }

    /** Unbinds the current thread, and clears the interrupt flag if {@link #stop} has set the flag. */
    synchronized void detachThread() {
        clearInterrupt();
        thread = null;
    }

    synchronized void clearInterrupt() {
        if (interruptSent && thread == Thread.currentThread()) {
            interruptSent = false;
            Thread.interrupted();
        }
    }

    /** Sets the interrupt flag again if the attempt was stopped and the current thread runs its method. */
    synchronized void restoreInterrupt() {
        if (stopCause != null && thread == Thread.currentThread()) {
            Thread.currentThread().interrupt();
        }
    }

    StopCallbacks callbacks() {
        return callbacks;
    }

    /** Stops the attempt by starting its callbacks and interrupting its thread. Only the first call has an effect. */
    void stop(StopCause reason) {
        stopWithStack(reason, () -> false);
    }

    /**
     * Reads the stack and then {@linkplain #stop stops} the attempt, so that no other stop can come between the two.
     *
     * @param needsStack is asked only if a thread runs the method, and must not block
     * @return the {@linkplain #describeStack stack} or an empty string; null if another stop came first
     */
    @Nullable
    String stopWithStack(StopCause reason, BooleanSupplier needsStack) {
        Runnable action;
        String stack;
        synchronized (this) {
            if (stopCause != null) {
                return null;
            }
            stack = thread != null && needsStack.getAsBoolean() ? describeStack() : "";
            stopCause = reason;
            stoppedNanos = nanoTime.getAsLong();
            action = onStop;
            // Before the interrupt, which may make the method remove its registrations.
            callbacks.stop();
            if (thread != null) {
                interruptSent = true;
                thread.interrupt();
            }
        }
        if (action != null) {
            action.run();
        }
        return stack;
    }

    /** Stops the attempt between two steps. A drain keeps waiting for the method, because its time is not over. */
    void stopEarly(StopCause reason) {
        stoppedEarly = true;
        stop(reason);
    }

    /**
     * Sets an action to run on a stop, for an attempt that has no thread to interrupt. Runs the action immediately if
     * the attempt is already stopped.
     */
    void onStop(Runnable action) {
        synchronized (this) {
            onStop = action;
            if (stopCause == null) {
                return;
            }
        }
        action.run();
    }

    /** Returns whether the attempt was stopped at least {@code grace} ago, so that further waiting is pointless. */
    synchronized boolean ignoresStop(Duration grace) {
        return !stoppedEarly && wasStoppedBefore(grace);
    }

    /** Returns whether the attempt was stopped at least this long ago, for any cause. */
    synchronized boolean wasStoppedBefore(Duration time) {
        return stopCause != null && nanoTime.getAsLong() - stoppedNanos >= time.toNanos();
    }

    synchronized @Nullable StopCause cause() {
        return stopCause;
    }
}
