package org.hatask.internal.coordination.election;

import org.jspecify.annotations.Nullable;

/**
 * A phase that the {@link MastershipHolder} has entered. Compared by identity, so that a result which was requested in an earlier visit
 * of the same phase is recognized as stale.
 */
final class MastershipState {

    /**
     * The usual sequence is shown below. The loss of the session leads from every phase except {@link #RESIGNED} to {@link #UNPREPARED}.
     *
     * <pre>
     * UNPREPARED ─► PREPARING ─► WAITING ─► ACQUIRING ─► LEADING ─► HANDING_OVER ─► RELEASING ─► WAITING, or RESIGNED
     * </pre>
     */
    enum ElectionPhase {
        /** There is no session, or the store turned out to be empty. */
        UNPREPARED,
        /** The node creates missing records and restores epochs that the store has lost. */
        PREPARING,
        /** The node waits until the {@link Candidacy} allows it to be master and no other node is master. */
        WAITING,
        /** The node tries to become master. */
        ACQUIRING,
        /** The store has denied the write. The node lets other nodes try for one session timeout. */
        REFUSED,
        /** The node is master while its lease is valid. */
        LEADING,
        /** The node is still master, and waits for the running MASTER tasks to finish. */
        HANDING_OVER,
        /** The node is no longer master, and deletes its records. */
        RELEASING,
        /** The node never becomes master again. */
        RESIGNED
    }

    final ElectionPhase phase;

    /** The term that is held or being released, otherwise null. */
    final @Nullable MasterTerm term;

    MastershipState(ElectionPhase phase, @Nullable MasterTerm term) {
        this.phase = phase;
        this.term = term;
    }

    /** Returns the term that this node has not given up, even if its lease has expired, or null. */
    @Nullable
    MasterTerm heldTerm() {
        return phase == ElectionPhase.LEADING || phase == ElectionPhase.HANDING_OVER ? term : null;
    }
}
