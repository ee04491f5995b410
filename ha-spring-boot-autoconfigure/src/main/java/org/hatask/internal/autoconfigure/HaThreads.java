package org.hatask.internal.autoconfigure;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import org.hatask.internal.execute.CallbackThreads;
import org.hatask.internal.execute.DaemonThreads;

/**
 * Holds the shared executors of HA Task. They are not beans themselves, because Spring Boot creates the application's
 * default executor only if there is no other {@code Executor} bean.
 *
 * @param events a single thread, so that cluster events are published in order
 * @param duties a single thread that starts and stops the work that only the master does, when this node becomes or
 *     ceases to be master
 * @param readiness a single thread that calls the application's listeners for changes of the readiness
 * @param callbacks runs the later steps of asynchronous calls, and the callbacks that the application attaches to
 *     their futures
 */
record HaThreads(ExecutorService events, ExecutorService duties, ExecutorService readiness, CallbackThreads callbacks)
        implements AutoCloseable {

    static HaThreads start() {
        ThreadPoolExecutor readiness = DaemonThreads.newSerialExecutor("ha-readiness-");
        // Queued cluster events may still request an update after the shutdown.
        readiness.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        return new HaThreads(
                DaemonThreads.newSerialExecutor("ha-events-"),
                DaemonThreads.newSerialExecutor("ha-duties-"),
                readiness,
                new CallbackThreads());
    }

    @Override
    public void close() {
        events.shutdown();
        duties.shutdown();
        readiness.shutdown();
        callbacks.close();
    }
}
