package org.hatask.internal.execute.pool;

/**
 * The part of a {@link Throttle} that keeps the computing calls of a task from crowding the processors. Its input is a sample of the
 * running calls in each round of the watchdog, whose thread owns this object.
 */
final class ProcessorLimit {

    /** A call that has computed for this many rounds in a row is <em>long</em>. */
    static final int LONG_ROUNDS = 4;

    /** A queue that stays long for this many rounds is a <em>backlog</em>. */
    private static final int BACKLOG_ROUNDS = 20;

    /** The part of the surplus calls by which the limit falls in one round. One sample can be wrong. */
    private static final double FALL = 1 / 8.0;

    private final int processors;

    /** So many computing calls keep the processors busy while a call starts or ends. */
    private final int enoughCalls;

    /** Applies while the calls have time to spare, so that a few long calls do not delay the short ones. */
    private final int toleratedCalls;

    private double limit = Throttle.NONE;
    private int roundsWithLongQueue;

    // The sample of the current round.
    private int computing;
    private int computingAgain;
    private int computingLong;

    ProcessorLimit(int processors) {
        this.processors = processors;
        this.enoughCalls = 2 * processors;
        this.toleratedCalls = toleratedCalls(processors);
    }

    static int toleratedCalls(int processors) {
        return Math.max(8, 2 * processors);
    }

    /** Returns the number of running calls below which no limit can apply. */
    int lowest() {
        return enoughCalls;
    }

    /** Adds a call that has computed in this number of rounds in a row, including the current one. */
    void observe(int rounds) {
        computing += rounds >= 1 ? 1 : 0;
        // One sample says little, because a call that mostly waits also computes for a moment.
        computingAgain += rounds >= 2 ? 1 : 0;
        computingLong += rounds >= LONG_ROUNDS ? 1 : 0;
    }

    /** Ends the round, and returns how many calls may run in the next one. */
    int endRound(int running, int queued, boolean hasTimeToSpare) {
        roundsWithLongQueue = queued > toleratedCalls ? Math.min(roundsWithLongQueue + 1, BACKLOG_ROUNDS) : 0;
        // Short calls may pass the long ones. In a long queue they wait anyway, and more calls would only need more
        // memory.
        int passing = roundsWithLongQueue == 0 ? computingLong + enoughCalls : 0;
        int lowestLimit = hasTimeToSpare && roundsWithLongQueue < BACKLOG_ROUNDS
                ? Math.clamp(passing, toleratedCalls, 2 * toleratedCalls)
                : enoughCalls;
        // Calls that mostly wait need many slots to keep the processors busy.
        int notComputing = running - computing;
        int mayCompute = Math.max(lowestLimit, notComputing);
        boolean isCrowded = computingAgain >= Math.max(Math.min(lowestLimit, toleratedCalls), notComputing);
        if (running == 0) {
            limit = Throttle.NONE;
        } else if (isCrowded) {
            int surplus = Math.max(0, computingAgain - mayCompute);
            limit = Math.max(lowestLimit, Math.min(limit, running) - FALL * surplus);
        } else if (computing < mayCompute) {
            limit = Math.min(Throttle.NONE, limit * (computing <= processors ? 1.25 : 1) + 1);
        }
        computing = computingAgain = computingLong = 0;
        return (int) limit;
    }
}
