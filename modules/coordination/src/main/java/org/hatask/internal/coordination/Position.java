package org.hatask.internal.coordination;

import org.jspecify.annotations.Nullable;

/**
 * A {@link Phase} that was entered, and what belongs to it. Compared by identity: who comes back to a phase is not where it was
 * before, and does not hear the answers of that time.
 */
final class Position {

    final Phase phase;

    /** The mastership that is held or released, else null. */
    final @Nullable Term term;

    private Position(Phase phase, @Nullable Term term) {
        this.phase = phase;
        this.term = term;
    }

    static Position at(Phase phase) {
        return new Position(phase, null);
    }

    static Position of(Phase phase, Term term) {
        return new Position(phase, term);
    }

    /** Epoch of the mastership that is held at this moment, or 0. */
    long heldEpoch() {
        return term != null && phase.isHolding() && term.session().holds() ? term.epoch() : 0;
    }
}
