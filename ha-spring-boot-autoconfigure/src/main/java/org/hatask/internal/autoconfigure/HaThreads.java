package org.hatask.internal.autoconfigure;

import java.util.concurrent.ExecutorService;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.execute.GrowingPool;

/**
 * Holds the shared executors of HA Task. They are not beans themselves, because Spring Boot creates the application's
 * default executor only if there is no other {@code Executor} bean.
 *
 * @param events a single thread, so that cluster events are published in order
 * @param duties a single thread that starts and stops the work that only the master does, when this node becomes or
 *     ceases to be master
 * @param callbacks runs the later steps of asynchronous calls, and the callbacks that the application attaches to
 *     their futures
 */
record HaThreads(ExecutorService events, ExecutorService duties, ExecutorService callbacks) implements AutoCloseable {

    private static final int CALLBACK_THREADS =
            Math.max(4, 2 * Runtime.getRuntime().availableProcessors());

    static HaThreads start() {
        return new HaThreads(
                DaemonThreads.newSerialExecutor("ha-events-"),
                DaemonThreads.newSerialExecutor("ha-duties-"),
                new GrowingPool(CALLBACK_THREADS, "ha-callback-"));
    }

    @Override
    public void close() {
        events.shutdown();
        duties.shutdown();
        callbacks.shutdown();
    }
}
