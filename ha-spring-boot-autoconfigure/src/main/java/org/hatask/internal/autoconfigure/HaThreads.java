package org.hatask.internal.autoconfigure;

import java.util.concurrent.ExecutorService;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.execute.GrowingPool;

/**
 * Holds the engine's executors. If they were separate beans, they would replace the application's default executor.
 *
 * @param events a single thread, so that cluster events are published in order
 * @param duties a single thread that starts and stops the work that only the master does, on promotion and demotion
 * @param callbacks continues asynchronous calls and runs the application's callbacks on their futures
 */
record HaThreads(ExecutorService events, ExecutorService duties, ExecutorService callbacks) implements AutoCloseable {

    private static final int CALLBACKS = Math.max(4, 2 * Runtime.getRuntime().availableProcessors());

    static HaThreads start() {
        return new HaThreads(
                DaemonThreads.newSerialExecutor("ha-events-"),
                DaemonThreads.newSerialExecutor("ha-duties-"),
                new GrowingPool(CALLBACKS, "ha-callback-"));
    }

    @Override
    public void close() {
        events.shutdown();
        duties.shutdown();
        callbacks.shutdown();
    }
}
