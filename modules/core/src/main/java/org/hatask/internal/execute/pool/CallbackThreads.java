package org.hatask.internal.execute.pool;

import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.supervision.EngineThreads;

/**
 * Runs work that may block in the application's code, such as the completion of a future with callbacks. The number of
 * threads has no limit, so no job waits for another job to finish. Thread-safe.
 */
public final class CallbackThreads implements Executor, AutoCloseable {

    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            EngineThreads.numbered("ha-callback-"));

    /** Wakes one thread at a time, so that a burst of short jobs does not start a thread for each job. */
    private final FairPool jobs = new FairPool(Integer.MAX_VALUE, threads, true);

    @Override
    public void execute(Runnable job) {
        jobs.execute("callbacks", job);
    }

    /** Ends the idle threads. Later jobs still run, because every future must complete. */
    @Override
    public void close() {
        threads.setKeepAliveTime(1, TimeUnit.MILLISECONDS);
    }
}
