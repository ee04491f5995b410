package org.hatask.internal.durable;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/** Helpers for the throughput measurements of task stores. */
public final class StoreLoad {

    private StoreLoad() {}

    /** An action whose duration is measured. */
    public interface MeasuredAction {
        void run() throws Exception;
    }

    /** Runs the action, which processes the given number of tasks, and returns the tasks per second. */
    public static double perSecond(int tasks, MeasuredAction action) throws Exception {
        long start = System.nanoTime();
        action.run();
        return tasks * 1e9 / (System.nanoTime() - start);
    }

    /** Stores the changes and returns them. Throws if a change is not stored. */
    public static List<TaskRecord> replaceAll(TaskStore store, List<TaskRecord> changed) {
        if (TestWrites.writeAll(store, changed).contains(false)) {
            throw new IllegalStateException("A task was changed concurrently");
        }
        return changed;
    }

    /** Runs the work on the given number of threads, which are numbered from 0, and waits for all of them. */
    public static void runInThreads(int threads, IntFunction<Callable<?>> work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                all.add(pool.submit(work.apply(i)));
            }
            for (Future<?> each : all) {
                each.get();
            }
        } finally {
            pool.shutdownNow();
        }
    }
}
