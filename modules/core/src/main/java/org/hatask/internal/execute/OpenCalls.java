package org.hatask.internal.execute;

import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.hatask.TaskContext;

/**
 * Holds the direct calls that one attempt has made and whose futures are not complete, and cancels them when the attempt is stopped. An
 * interrupt would not reach them, and {@link CompletableFuture#join} ignores it. The monitor of this object guards the calls.
 */
public final class OpenCalls {

    private final TaskContext attempt;

    /** The action that cancels each call, by the number of the call. */
    private final NavigableMap<Long, Runnable> cancellations = new TreeMap<>();

    private long count;

    OpenCalls(TaskContext attempt) {
        this.attempt = attempt;
    }

    /** Runs the action if the current thread's task is stopped before the future completes. Does nothing outside a task, or after a stop. */
    public static void cancelOnStop(CompletableFuture<?> call, Runnable cancellation) {
        if (TaskContext.find().orElse(null) instanceof RunningAttempt attempt) {
            attempt.openCalls().add(call, cancellation);
        }
    }

    private void add(CompletableFuture<?> call, Runnable cancellation) {
        long number;
        synchronized (this) {
            if (attempt.isCancelled()) {
                return;
            }
            number = count++;
            cancellations.put(number, cancellation);
        }
        ContextFuture.whenDone(call, (value, error) -> remove(number));
        if (number == 0) {
            attempt.closeOnStop(this::cancelAll);
        }
    }

    private synchronized void remove(long number) {
        cancellations.remove(number);
    }

    /** Returns the number of the next call. */
    synchronized long nextNumber() {
        return count;
    }

    /** Lets the calls from this number on continue after a later stop. The step that made them has finished, and will not make them again. */
    synchronized void keepFrom(long number) {
        if (!attempt.isCancelled()) {
            cancellations.tailMap(number).clear();
        }
    }

    /** Starts with the newest call, because the waiting calls would otherwise start in the slots of the cancelled ones. */
    private void cancelAll() {
        List<Runnable> newestFirst;
        synchronized (this) {
            newestFirst = List.copyOf(cancellations.descendingMap().values());
        }
        newestFirst.forEach(Runnable::run);
    }
}
