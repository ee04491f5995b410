package org.hatask.internal.tracing;

import org.jspecify.annotations.Nullable;

/** Gives access to one value of the current thread that tasks get from their callers, such as a tenant. */
sealed interface RegisteredValue permits ScopedBean, ThreadLocalValue {

    /** Returns the name under which the value is sent and stored. */
    String key();

    /** Returns null if the current thread has no value to pass on. An exception of the application's code reaches the caller. */
    @Nullable
    Object read();

    /** Returns false for the values that belong to TaskObservations, to UserContext, or to a library's own state. */
    default boolean isCopied() {
        return true;
    }

    /** Returns whether the value is a framework's own state, such as the web request, without which a task also runs. */
    default boolean belongsToFramework() {
        return false;
    }
}
