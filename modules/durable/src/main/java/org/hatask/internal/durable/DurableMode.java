package org.hatask.internal.durable;

import org.hatask.internal.durable.watch.DurableStatus;
import org.jspecify.annotations.Nullable;

/**
 * The way in which this node runs durable tasks and schedules. {@link TaskManager} chooses the mode once, and describes the methods of the
 * lifecycle. The default methods run nothing. Thread-safe.
 */
interface DurableMode {

    /** Returns the cached status; null if this node runs no stored tasks and has no problem to report. */
    @Nullable
    DurableStatus status();

    /** Dismisses the failures of all schedules of this name, and returns their number. */
    default int dismissSchedules(String task) {
        return 0;
    }

    default void start() {}

    default boolean hasStoredSchedules() {
        return true;
    }

    default @Nullable String check() {
        return null;
    }

    default void onProcessDied(String incarnation) {}

    default void onEngineFailure() {}

    default void stop() {}

    default void finish() {}

    default void close() {}
}
