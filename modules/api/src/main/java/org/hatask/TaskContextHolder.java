package org.hatask;

import org.jspecify.annotations.Nullable;

/** Holds the context of the current thread. */
final class TaskContextHolder {

    /** The support for Kotlin coroutines reads this field by its name. */
    private static final ThreadLocal<@Nullable TaskContext> CURRENT = new ThreadLocal<>();

    private TaskContextHolder() {}

    static @Nullable TaskContext get() {
        return CURRENT.get();
    }

    /** Binds the context to the current thread, and returns the previous context. */
    static @Nullable TaskContext replace(@Nullable TaskContext context) {
        TaskContext previous = CURRENT.get();
        CURRENT.set(context);
        return previous;
    }
}
