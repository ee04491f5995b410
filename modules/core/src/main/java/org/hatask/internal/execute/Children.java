package org.hatask.internal.execute;

import org.hatask.TaskContext;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Collects the durable tasks that one attempt of a task with {@code then} submits. The durable module implements this interface.
 * Thread-safe.
 */
public interface Children {

    /** Creates the collector of an attempt, on the thread that is about to call the task's method. */
    interface Factory {

        /** Opens the collector of an attempt. The journal is null if the task is not durable. */
        Children open(TaskDefinition task, TaskContext attempt, @Nullable Journal journal);
    }

    /** Returns the collector of the attempt whose context is bound to the current thread, or null. */
    static @Nullable Children current() {
        return TaskContext.find().orElse(null) instanceof RunningAttempt attempt ? attempt.children() : null;
    }

    /** Stores the children so far, and returns the number to store with the checkpoint that covers them. Blocks. */
    int flush();

    /** Stores all children after the method has succeeded. Blocks. If this method throws, the attempt has not succeeded. */
    void seal();

    /** Ends the collection, whether or not the attempt has succeeded. Does not block. */
    void close();
}
