package org.hatask.internal.coordination;

import org.jspecify.annotations.Nullable;

/**
 * The queue of those who would lead, in the order in which they came; a store has its own way to keep one. Belongs to the loop.
 */
public interface CandidateQueue {

    /** So many candidates, the master among them, are ready to lead at once. */
    int FRONT_SIZE = 8;

    /** Stands at its end, with the current session. */
    void enter();

    boolean isEntered();

    /** This node's record in it, or null while there is none. */
    @Nullable
    String path();

    /** Whether nobody stands before this node, for all that is known. */
    boolean isFirst();

    /** Whether fewer than {@link #FRONT_SIZE} stand before it, for all that is known. */
    boolean isInFront();

    /** Regularly, while connected: sees to it that this node takes part, and that nobody stands in the way who is none. */
    void check();

    void leave();
}
