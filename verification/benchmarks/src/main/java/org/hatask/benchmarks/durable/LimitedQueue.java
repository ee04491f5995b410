package org.hatask.benchmarks.durable;

/** A queue of stored tasks with one limit. A new instance is started and has no tasks. */
interface LimitedQueue extends AutoCloseable {

    /** The kinds of limit. */
    enum Kind {
        CONCURRENCY,
        ORDER,
        RATE
    }

    /** Submits a task and waits until the store has persisted the task. Only {@link Kind#ORDER} uses the key. */
    void submit(String key);

    /** Returns the number of tasks whose completion is not stored yet. */
    long unfinished();
}
