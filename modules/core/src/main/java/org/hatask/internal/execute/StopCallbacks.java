package org.hatask.internal.execute;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import org.hatask.TaskContext;
import org.hatask.internal.supervision.EngineThreads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the resources that were passed to {@link TaskContext#closeOnStop} of one context, and closes them after a stop. The first call of
 * {@link #stop} or {@link #tryDiscard} decides whether they are closed. The monitor guards the state, and is never held during a callback.
 */
public final class StopCallbacks {

    private static final Logger log = LoggerFactory.getLogger(StopCallbacks.class);

    /** Not a pool, because attempts are still stopped after a shutdown, and idle threads would outlive the application context. */
    private static final ThreadFactory THREADS = EngineThreads.numbered("ha-close-");

    private enum Phase {
        OPEN,
        STOPPED,
        DISCARDED
    }

    private final Executor threads;
    private final List<Runnable> callbacks = new ArrayList<>();
    private Phase phase = Phase.OPEN;

    public StopCallbacks() {
        this(callback -> THREADS.newThread(callback).start());
    }

    StopCallbacks(Executor threads) {
        this.threads = threads;
    }

    /** Implements {@link TaskContext#closeOnStop}. */
    public TaskContext.Registration register(TaskContext context, AutoCloseable resource) {
        Objects.requireNonNull(resource, "The resource to close must not be null");
        Runnable callback = () -> close(context, resource);
        synchronized (this) {
            if (phase == Phase.OPEN) {
                callbacks.add(callback);
            }
            if (phase != Phase.STOPPED) {
                return () -> remove(callback);
            }
        }
        callback.run();
        return () -> {};
    }

    private synchronized void remove(Runnable callback) {
        // A method that the interrupt has ended removes its registration, but its child process must still be killed.
        if (phase == Phase.OPEN) {
            callbacks.remove(callback);
        }
    }

    /** Starts each callback on its own thread, unless they were discarded. Does not wait, and throws nothing. */
    public synchronized void stop() {
        if (phase == Phase.OPEN) {
            phase = Phase.STOPPED;
        }
        try {
            for (int last = callbacks.size() - 1; last >= 0; last--) {
                threads.execute(callbacks.get(last));
                callbacks.remove(last);
            }
        } catch (OutOfMemoryError e) {
            // The next call starts the remaining callbacks. The stopping thread must continue with the other attempts.
        }
    }

    /** Drops the callbacks, because the attempt has ended. Returns false if a stop came first. */
    synchronized boolean tryDiscard() {
        if (phase == Phase.OPEN) {
            phase = Phase.DISCARDED;
            callbacks.clear();
        }
        return phase == Phase.DISCARDED;
    }

    private static void close(TaskContext context, AutoCloseable resource) {
        try {
            resource.close();
        } catch (Throwable e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            log.warn(
                    "Task {} ({}) was stopped, but a resource that it passed to closeOnStop could not be closed."
                            + " The task may keep running. Check the close method that the stack trace shows",
                    context.task(),
                    RunningAttempts.idOf(context),
                    e);
        }
    }
}
