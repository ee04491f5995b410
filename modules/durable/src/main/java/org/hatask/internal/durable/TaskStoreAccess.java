package org.hatask.internal.durable;

import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.dispatch.TaskIds;
import org.hatask.internal.intercept.TaskRegistrar;
import org.jspecify.annotations.Nullable;

/** Gives the task store and new ids, also before the start, and explains why durable tasks are not available. Thread-safe. */
public final class TaskStoreAccess {

    private final @Nullable Supplier<DurableStore> store;
    private final TaskRegistrar registrar;
    private final String advice;
    private final TaskIds ids = new TaskIds();

    /**
     * @param store returns the same store every time; not called while there is no durable task. Null without a task store
     * @param advice the sentences that tell the user how to add a task store to this application
     */
    public TaskStoreAccess(@Nullable Supplier<DurableStore> store, TaskRegistrar registrar, String advice) {
        this.store = store;
        this.registrar = registrar;
        this.advice = advice;
    }

    /** Returns false if {@code ha.task-store.type} is {@code none}. */
    boolean hasStore() {
        return store != null;
    }

    /** Returns the store. Throws an {@link HaException} with the remedy if there is none. */
    DurableStore store() {
        if (store == null) {
            throw new HaException(notRunningReason());
        }
        return store.get();
    }

    /** Returns an id for a new task that is never repeated in the cluster. */
    String nextId() {
        return ids.next();
    }

    /** Returns whether this node has a durable task; true while its tasks are not known yet. */
    boolean hasTasks() {
        return !registrar.hasCollected() || !registrar.registry().storedNames().isEmpty();
    }

    /** Returns a sentence that explains why this node runs no durable tasks. */
    String notRunningReason() {
        if (!hasStore()) {
            return "This node has no durable tasks, because it has no task store. " + advice;
        }
        return hasTasks()
                ? "Durable task processing on this node has not started yet or has already stopped. At startup, use"
                        + " tasks and schedules in an ApplicationRunner, and not in @PostConstruct."
                : "This node has no durable tasks. Send the request to a node that has durable tasks.";
    }
}
