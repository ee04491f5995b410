package org.hatask.internal.execute;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.HeapGuard;

/**
 * Makes the engine's threads, numbered and daemons. They inherit nothing of the thread that happened to need one more: its tenant
 * or its user would be there for all that is done later.
 */
public final class DaemonThreads implements ThreadFactory {

    private final String prefix;
    private final AtomicInteger count = new AtomicInteger();

    /** @param prefix of the threads' names, before their number */
    public DaemonThreads(String prefix) {
        this.prefix = prefix;
    }

    /**
     * Executes in order, on one thread that ends after ten idle seconds. It has no core thread: one of these that is made anew would begin
     * with the newest task, before those in the queue.
     */
    public static ThreadPoolExecutor newSerialExecutor(String prefix) {
        return pool(0, 1, prefix);
    }

    /** Executes on up to so many threads, each of which ends after ten idle seconds. */
    public static ThreadPoolExecutor newElasticPool(int threads, String prefix) {
        ThreadPoolExecutor pool = pool(threads, threads, prefix);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static ThreadPoolExecutor pool(int core, int max, String prefix) {
        return new ThreadPoolExecutor(
                core, max, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), new DaemonThreads(prefix)) {
            @Override
            protected void beforeExecute(Thread thread, Runnable task) {
                HeapGuard.awaitAvailable();
            }
        };
    }

    @Override
    public Thread newThread(Runnable work) {
        Thread thread = EngineThreads.create(prefix + count.incrementAndGet(), work);
        thread.setUncaughtExceptionHandler((dying, error) -> GuardedScheduler.logFailure(error));
        return thread;
    }
}
