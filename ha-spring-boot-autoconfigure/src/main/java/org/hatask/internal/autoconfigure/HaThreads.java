package org.hatask.internal.autoconfigure;

import java.util.concurrent.ExecutorService;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.execute.GrowingPool;

/**
 * The engine's threads in one bean: as beans of their own, executors would replace the application's default executor.
 *
 * @param events one thread, so that what changes in the cluster is told in order
 * @param duties one thread, on which what a master does beside tasks is taken up and laid down
 * @param callbacks goes on with calls that hold no thread, and runs what the application hangs on their futures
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
