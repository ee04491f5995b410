package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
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
    private final Executor retryTimer;

    /** Wakes one thread at a time, so that a burst of short jobs does not start a thread for each job. */
    private final FairPool jobs;

    private final AtomicBoolean isRetryPending = new AtomicBoolean();

    CallbackThreads(CachedThreads threads, int maxThreads) {
        this(threads, maxThreads, CallbackThreads::runAfterDelay);
    }

    /** @param retryTimer runs an action after the delay between two tries to start a thread */
    CallbackThreads(CachedThreads threads, int maxThreads, Executor retryTimer) {
        this.retryTimer = retryTimer;
        this.threads = threads;
        this.jobs = new FairPool(maxThreads, threads::start, true, this::retryLater);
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

    /** Without a retry, the jobs would wait until a further job arrives. */
    private void retryLater() {
        if (isRetryPending.compareAndSet(false, true)) {
            retryTimer.execute(() -> {
                isRetryPending.set(false);
                jobs.resume();
            });
        }
    }

    private static void runAfterDelay(Runnable action) {
        Timeouts.completeAfter(new CompletableFuture<>(), true, RETRY_DELAY.toNanos())
                .thenRun(action);
    }

    /** Ends the idle threads. Later jobs still run, because every future must complete. */
    @Override
    public void close() {
        threads.stopCaching();
    }
}
