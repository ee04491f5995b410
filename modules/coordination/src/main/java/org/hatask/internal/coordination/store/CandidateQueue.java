package org.hatask.internal.coordination.store;

import org.jspecify.annotations.Nullable;

/**
 * The queue of the nodes that want to become master, in order of arrival. {@code OldestCandidacy} elects the first node of the queue. Each
 * store provides an implementation. The coordination thread (the {@link Loop}) owns the state.
 */
public interface CandidateQueue {

    /** The number of candidates, including the master, that keep their lease valid so that they can act as master immediately. */
    int FRONT_SIZE = 8;

    /** Adds this node to the end of the queue, with the current session. */
    void enter();

    boolean isEntered();

    /** Returns the path of this node's record in the queue, or null if there is no record yet. */
    @Nullable
    String path();

    /** Returns whether this node is first, according to the last known state. */
    boolean isFirst();

    /** Returns whether fewer than {@link #FRONT_SIZE} candidates precede this node, according to the last known state. */
    boolean isInFront();

    /** Restores this node's record and removes invalid records that block the queue. Called periodically while connected. */
    void check();

    void leave();
}
