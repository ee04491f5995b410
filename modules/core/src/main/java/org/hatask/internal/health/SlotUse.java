package org.hatask.internal.health;

/** Tells failure detection how an attempt and the other calls of its task wait for slots. Thread-safe, and does not block. */
public interface SlotUse {

    /** Returns the nanoseconds for which the attempt has been waiting on its node, or other calls at this caller; 0 if none waits. */
    long waitingFor(long now);
}
