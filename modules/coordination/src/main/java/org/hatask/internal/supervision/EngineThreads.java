package org.hatask.internal.supervision;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates HA Task's own platform threads. They inherit no thread-locals. Otherwise the tenant or user of the creating
 * thread would be visible to all later work.
 */
public final class EngineThreads {

    private EngineThreads() {}

    /**
     * Returns a daemon thread that is not started. The JDK gives a thread that inherits no thread-locals
     * the system class loader, which does not see the libraries in an executable jar, so the context class loader is set explicitly.
     */
    public static Thread create(String name, Runnable work) {
        Thread thread = new Thread(null, work, name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(EngineThreads.class.getClassLoader());
        return thread;
    }

    /** Returns a factory of threads whose names are the prefix and a number, and which log uncaught exceptions. */
    public static ThreadFactory numbered(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return work -> {
            Thread thread = create(prefix + count.incrementAndGet(), work);
            thread.setUncaughtExceptionHandler((dying, error) -> GuardedScheduler.logFailure(error));
            return thread;
        };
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
        return new ThreadPoolExecutor(core, max, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), numbered(prefix));
    }
}
