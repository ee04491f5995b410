package org.hatask.internal.health;

import org.hatask.internal.attempt.Outcome;

/**
 * Classifies the outcome of an attempt to execute a task by its meaning for the health of the executing node.
 * {@code NONE} means that the outcome is no evidence either way.
 */
enum HealthSignal {
    GOOD,
    BAD,
    NONE;

    /**
     * Classifies an outcome.
     *
     * @param tookNanos the time from the start of the attempt to the outcome
     * @param slowAfterNanos the threshold above which an attempt is slow
     * @param allottedNanos the time that was available to this attempt
     * @param timeoutNanos the configured timeout of the task
     */
    static HealthSignal of(
            Outcome outcome, long tookNanos, long slowAfterNanos, long allottedNanos, long timeoutNanos) {
        if (outcome instanceof Outcome.Succeeded || outcome instanceof Outcome.Failed) {
            // An exception comes from the task, not from the node. Only the response time reflects the health of the
            // node.
            return tookNanos > slowAfterNanos ? BAD : GOOD;
        }
        if (outcome instanceof Outcome.Unknown unknown) {
            // A timeout proves nothing if the caller had little time left for the attempt.
            boolean cutShort = unknown.timedOut() && tookNanos <= slowAfterNanos && allottedNanos < timeoutNanos / 2;
            return cutShort || unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED ? NONE : BAD;
        }
        return NONE;
    }
}
