package org.hatask.internal.health;

/**
 * Tells failure detection how an attempt and the other calls of its task wait for slots. Times are monotonic nanoseconds. The methods are
 * thread-safe, and do not block.
 */
public interface SlotUse {

    /** Returns the number of slots that the node has for the task. */
    int slots();

    /** Returns whether the attempt has had to wait for a slot, at the caller or on its node. */
    boolean hasWaited();

    /** Returns the latest time at which the attempt may have got its slot. That time is in the future while the attempt waits. */
    long runningSince();

    /** Returns how many other calls of the task wait at this caller. */
    int waitingCalls();

    /** Returns for how long the attempt has been waiting on its node, or other calls at this caller; 0 if none waits. */
    long waitingFor(long now);
}
