package org.hatask.benchmarks.durable;

import java.util.List;

/** A library that stores and executes tasks. A new instance is started and has no tasks. */
interface DurableContender extends AutoCloseable {

    /** Suspends execution until {@link #resume} is called. */
    void pause();

    void resume();

    /** Submits a task and waits until the store has persisted the task. */
    void submit(String argument);

    /** Submits tasks in one batch. Called only for contenders that support batches. */
    void submitAll(List<String> arguments);

    /** Returns the number of tasks whose completion is not stored yet. */
    long unfinished();
}
