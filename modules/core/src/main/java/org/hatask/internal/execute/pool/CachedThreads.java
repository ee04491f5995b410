package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs each job at once, on an idle thread or on a new one, like the JDK's cached thread pool. Thread-safe.
 *
 * <p>This class must not become an {@code Executor}. A Java agent gives each job of an executor the trace or the tenant of the thread that
 * has submitted it. But a job of a {@link FairPool} serves many callers, which would all get the context of the first one.
 */
final class CachedThreads {

    private final ThreadFactory factory;
    private final SynchronousQueue<Runnable> handOff = new SynchronousQueue<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private volatile Duration idleTimeout;
    private volatile boolean closed;

    /** @param idleTimeout how long a thread waits for another job before it ends */
    CachedThreads(ThreadFactory factory, Duration idleTimeout) {
        this.factory = factory;
        this.idleTimeout = idleTimeout;
    }

    /**
     * Starts the job. The job runs if and only if this method returns normally.
     *
     * @throws RejectedExecutionException after {@link #close()}
     * @throws OutOfMemoryError if no thread can be started
     */
    void start(Runnable job) {
        if (closed) {
            throw new RejectedExecutionException("The threads are closed");
        }
        if (!handOff.offer(job)) {
            // The thread outlives its first job, and must not keep that job's arguments in memory.
            AtomicReference<@Nullable Runnable> first = new AtomicReference<>(job);
            factory.newThread(() -> runJobs(first)).start();
        }
    }

    private void runJobs(AtomicReference<@Nullable Runnable> first) {
        threads.add(Thread.currentThread());
        try {
            boolean hasRun = run(first.getAndSet(null));
            while (hasRun) {
                hasRun = run(awaitJob());
            }
        } finally {
            threads.remove(Thread.currentThread());
        }
    }

    /** Returns false if there is no job. */
    private boolean run(@Nullable Runnable job) {
        if (job == null) {
            return false;
        }
        // A late interrupt for the previous job must not reach this job, but the interrupt of close() must.
        Thread.interrupted();
        if (closed) {
            Thread.currentThread().interrupt();
        }
        job.run();
        return true;
    }

    private @Nullable Runnable awaitJob() {
        while (true) {
            try {
                return handOff.poll(idleTimeout.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                // The interrupt was for the previous job, or close() has changed the timeout.
            }
        }
    }

    /** Ends the idle threads, and each other thread after its job. Later jobs still run. */
    void stopCaching() {
        idleTimeout = Duration.ZERO;
        while (handOff.offer(() -> {})) {
            // One more idle thread runs the empty job, and then ends.
        }
    }

    /** Rejects later jobs, interrupts the running ones, and ends the idle threads. */
    void close() {
        closed = true;
        idleTimeout = Duration.ZERO;
        threads.forEach(Thread::interrupt);
    }
}
