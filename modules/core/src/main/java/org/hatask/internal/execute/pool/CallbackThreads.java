package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.Timeouts;

/**
 * Runs work that may block in the application's code, such as the callbacks on a future or an event listener. Unlike in an executor of the
 * JDK, a job {@linkplain CachedThreads gets no context} from a Java agent. If no thread can be started, the jobs wait. Thread-safe.
 */
public final class CallbackThreads implements Executor, AutoCloseable {

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final CachedThreads threads;

    /** Wakes one thread at a time, so that a burst of short jobs does not start a thread for each job. */
    private final FairPool jobs;

    /** When the latest retry is due. The pool starts one thread at a time, so there is no concurrent writer. */
    private volatile long retryNanos = System.nanoTime();

    CallbackThreads(CachedThreads threads, int maxThreads) {
        this.threads = threads;
        this.jobs = new FairPool(maxThreads, this::start, true);
    }

    /** Returns threads without a limit, so that no job waits for another job to finish. */
    public static CallbackThreads unlimited(String namePrefix) {
        return new CallbackThreads(named(namePrefix), Integer.MAX_VALUE);
    }

    /** Returns threads that run one job at a time, in the order of submission. */
    public static CallbackThreads serial(String namePrefix) {
        return new CallbackThreads(named(namePrefix), 1);
    }

    private static CachedThreads named(String prefix) {
        return new CachedThreads(EngineThreads.numbered(prefix), IDLE_TIMEOUT);
    }

    @Override
    public void execute(Runnable job) {
        jobs.execute("callbacks", job);
    }

    private void start(Runnable work) {
        try {
            threads.start(work);
        } catch (OutOfMemoryError noThread) {
            // Otherwise the jobs would wait until a further job arrives.
            long now = System.nanoTime();
            if (now - retryNanos >= 0) {
                retryNanos = now + RETRY_DELAY.toNanos();
                Timeouts.completeAfter(new CompletableFuture<>(), true, RETRY_DELAY.toNanos())
                        .thenRun(jobs::resume);
            }
            throw noThread;
        }
    }

    /** Ends the idle threads. Later jobs still run, because every future must complete. */
    @Override
    public void close() {
        threads.stopCaching();
    }
}
