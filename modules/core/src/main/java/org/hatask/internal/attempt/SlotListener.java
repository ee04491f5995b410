package org.hatask.internal.attempt;

import java.time.Duration;

/**
 * Reports to the caller of an {@link Attempt} what the attempt does with a slot of its node. The methods run on threads of the executor or
 * of a link, and must not block. A report can arrive after the outcome.
 */
public interface SlotListener {

    /** The time between two reports about an attempt that keeps waiting. */
    Duration WAIT_REPORT_INTERVAL = Duration.ofMillis(250);

    /**
     * Reports that the attempt waits for a slot.
     *
     * @return whether the caller wants the attempt back. Unless the attempt starts first, the node then refuses it with {@link
     *     Refusal#HANDED_BACK}
     */
    boolean onWaiting();

    /** Reports that the method has returned a pending future, so that the attempt needs no slot any more. */
    void onReturned();
}
