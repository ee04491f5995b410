package org.hatask.internal.node;

/** The durable tasks and schedules of this node, as its lifecycle sees them. The module for durable tasks implements it. */
public interface DurableWork extends AutoCloseable {

    /** Returns whether this node has a task store. */
    boolean hasStore();

    /** Returns whether this node has a durable or scheduled task. */
    boolean hasTasks();

    /** Reassigns the tasks of another process that has died. Must not block. */
    void onProcessDied(String incarnation);

    /** Stops claiming tasks. */
    void onEngineFailure();

    /** Records that a shutdown has begun. */
    void stop();

    /** Releases the unfinished tasks after the drain, before the node leaves the cluster. Must return quickly. */
    void finish();

    /** Fails the futures that wait for results. */
    void failResultWaits();

    @Override
    void close();
}
