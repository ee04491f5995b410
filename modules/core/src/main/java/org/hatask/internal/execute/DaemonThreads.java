package org.hatask.internal.execute;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;

/**
 * Creates numbered daemon threads for HA Task's own work. The threads inherit no thread-locals. Otherwise the tenant or
 * user of the creating thread would be visible to all later work.
 */
public final class DaemonThreads implements ThreadFactory {

    private final String prefix;
    private final AtomicInteger count = new AtomicInteger();

    /** @param prefix the part of the thread names before the number */
    public DaemonThreads(String prefix) {
        this.prefix = prefix;
    }

    /**
     * Creates an executor that runs jobs in order on one thread, which ends after ten idle seconds. The pool has no
     * core thread, because a new core thread would run the newest job before the queued jobs.
     */
    public static ThreadPoolExecutor newSerialExecutor(String prefix) {
        return pool(0, 1, prefix);
    }

    /** Creates a pool of at most this many threads, each of which ends after ten idle seconds. */
    public static ThreadPoolExecutor newElasticPool(int threads, String prefix) {
        ThreadPoolExecutor pool = pool(threads, threads, prefix);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static ThreadPoolExecutor pool(int core, int max, String prefix) {
        return new ThreadPoolExecutor(
                core, max, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), new DaemonThreads(prefix));
    }

    @Override
    public Thread newThread(Runnable work) {
        Thread thread = EngineThreads.create(prefix + count.incrementAndGet(), work);
        thread.setUncaughtExceptionHandler((dying, error) -> GuardedScheduler.logFailure(error));
        return thread;
    }
}
