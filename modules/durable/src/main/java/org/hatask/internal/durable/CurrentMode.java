package org.hatask.internal.durable;

import java.util.Optional;
import org.hatask.HaException;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.execute.Callbacks;
import org.jspecify.annotations.Nullable;

/** Shows the application and the operators what this node runs now. Only {@link TaskManager} changes the mode. Thread-safe. */
final class CurrentMode {

    /** Outlives the runtime, so that a node whose engine has failed still reports the failures. */
    final FailureCache failures = new FailureCache();

    private final TaskStoreAccess access;
    private final DurableMode idle;
    private volatile DurableMode mode;
    private volatile @Nullable DurableRuntime runtime;

    CurrentMode(TaskStoreAccess access, Callbacks callbacks) {
        this.access = access;
        idle = new IdleMode(access, callbacks, failures);
        mode = idle;
    }

    DurableMode get() {
        return mode;
    }

    boolean isIdle() {
        return mode.equals(idle);
    }

    void runSchedulesOnly(SchedulesOnlyMode next) {
        mode = next;
    }

    void runStoredTasks(DurableRuntime next) {
        runtime = next;
        mode = next;
    }

    /** Keeps further callers from using the runtime, if there is one. */
    void leaveRuntime() {
        if (runtime != null) {
            mode = idle;
            runtime = null;
        }
    }

    /** Returns the running parts, if this node runs the tasks of a task store. */
    Optional<DurableRuntime> findRuntime() {
        return Optional.ofNullable(runtime);
    }

    /** Returns the running parts. Throws an {@link HaException} with the reason if there are none. */
    DurableRuntime runtime() {
        return findRuntime().orElseThrow(() -> new HaException(access.notRunningReason()));
    }
}
