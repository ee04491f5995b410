package org.hatask.internal.execute.pool;

/**
 * The part of a {@link Throttle} that keeps the computing calls of a task from crowding the processors. Its input is a sample of the
 * running calls in each round of the watchdog, whose thread owns this object.
 */
final class ProcessorLimit {

    /** A call that has computed for this many rounds in a row is <em>long</em>. */
    static final int LONG_ROUNDS = 4;

    /** Keeps the processors busy while a call starts or ends. */
    private final int few;

    /** Applies while the calls have time to spare, so that a few long calls do not delay the short ones. */
    private final int many;

    private double limit = Throttle.NONE;

    // The sample of the current round.
    private int computing;
    private int computingAgain;
    private int computingLong;

    ProcessorLimit(int processors) {
        this.few = 2 * processors;
        this.many = Math.max(8, few);
    }

    /** Returns the number of running calls below which no limit can apply. */
    int lowest() {
        return few;
    }

    /** Adds a call that has computed in this number of rounds in a row, including the current one. */
    void observe(int rounds) {
        computing += rounds >= 1 ? 1 : 0;
        // One sample says little, because a call that mostly waits also computes for a moment.
        computingAgain += rounds >= 2 ? 1 : 0;
        computingLong += rounds >= LONG_ROUNDS ? 1 : 0;
    }

    /** Ends the round, and returns how many calls may run in the next one. */
    int endRound(int running, boolean hasTimeToSpare) {
        // Short calls may pass the long ones, until there are twice as many long ones.
        int least = hasTimeToSpare ? Math.clamp(computingLong + few, many, 2 * many) : few;
        // Calls that mostly wait need many slots to keep the processors busy.
        int most = Math.max(least, running - computing);
        if (running == 0) {
            limit = Throttle.NONE;
        } else if (computingAgain >= Math.min(most, Math.max(many, running - computing))) {
            limit = Math.max(least, Math.min(limit, running) - Math.max(0, computingAgain - most) / 16.0);
        } else if (computing < most) {
            limit = Math.min(Throttle.NONE, limit * (computing == 0 ? 1.25 : 1) + 1);
        }
        computing = computingAgain = computingLong = 0;
        return (int) limit;
    }
}
