package org.hatask.internal.execute;

import java.util.function.Supplier;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.CallKeys;
import org.jspecify.annotations.Nullable;

/**
 * Prevents thread pool deadlocks when tasks call other tasks. In a single pool, waiting parents could occupy all
 * threads while their calls stay queued. This class therefore tracks the <em>depth</em> of calls: 0 for a call from
 * outside any task, 1 for a call that such a task makes, and so on.
 *
 * <p>Each depth has its own thread pool. An attempt therefore queues only behind attempts of its own depth, and those
 * wait only for deeper attempts. So no cycle of waiting attempts can form, on one node or across nodes.
 */
public final class Nesting {

    /** The maximum depth of a call. The limit stops an endless recursion and bounds the number of threads. */
    public static final int MAX_DEPTH = 100;

    private static final ScopedValue<Integer> CONTINUED_DEPTH = ScopedValue.newInstance();

    private Nesting() {}

    /** Returns the depth of a call that the current thread makes now. */
    public static int depthOfNextCall() {
        int inTask = TaskContext.find().orElse(null) instanceof RunningAttempt attempt
                ? attempt.details().depth() + 1
                : 0;
        return Math.max(CONTINUED_DEPTH.orElse(0), inTask);
    }

    /** Returns the keys of a call that the current thread makes now. They name the ordered calls that enclose the new call. */
    public static CallKeys keysOfNextCall(String own) {
        String enclosing = "";
        if (TaskContext.find().orElse(null) instanceof RunningAttempt parent) {
            CallKeys keys = parent.details().keys();
            enclosing = parent.isOrderedCall()
                    ? keys.queue(parent.details().task()) + "," + keys.enclosing()
                    : keys.enclosing();
        }
        return own.isEmpty() && enclosing.isEmpty() ? CallKeys.NONE : new CallKeys(own, enclosing);
    }

    /** Runs work that continues a task on another thread, such as a callback. Its calls have at least this depth. */
    public static <T extends @Nullable Object> T continueAt(int depth, Supplier<T> work) {
        return ScopedValue.where(CONTINUED_DEPTH, depth).call(work::get);
    }
}
