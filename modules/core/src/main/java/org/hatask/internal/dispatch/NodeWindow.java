package org.hatask.internal.dispatch;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Counts the places that the calls of one {@link CallQueue} occupy on one node. The node has one place for each slot, and extra places while
 * calls succeed so quickly that the slots would otherwise wait for the network. Times are monotonic nanoseconds. The monitor of the queue
 * guards all state.
 */
final class NodeWindow {

    private static final Duration QUICK_CALL = Duration.ofMillis(50);
    private static final int MAX_EXTRA_PLACES = 100;

    /** After this time, a heartbeat shows better than the last report of a waiting call whether the node has a free slot. */
    private static final Duration REPORT_LIFETIME = Duration.ofSeconds(1);

    private int occupied;
    private int extraPlaces;

    /** The places that stay closed until {@link #closedUntil}. */
    private int closed;

    private long closedUntil;

    /** When the node last reported that a call waits there; null if the node has had a free slot since. */
    private @Nullable Long contendedAt;

    /** When the latest call was sent to the node; null before the first call. */
    private @Nullable Long latestStart;

    /** The latest start of a call that has succeeded here; null before the first success. */
    private @Nullable Long latestSuccessfulStart;

    boolean hasRoom(int slots, long now) {
        if (closed > 0 && now - closedUntil >= 0) {
            closed = 0;
        }
        return occupied + closed - extraPlaces < slots;
    }

    void occupy(long now) {
        occupied++;
        latestStart = now;
    }

    /** @param othersWait whether calls wait in the queue */
    void free(boolean othersWait) {
        occupied--;
        if (!othersWait) {
            onEmptyQueue();
        }
    }

    /** Removes the extra places of an unused node, because the calls of the next burst may be long. */
    void onEmptyQueue() {
        if (occupied == 0) {
            extraPlaces = 0;
        }
    }

    /** Closes one place for at most this time. */
    void closePlace(Duration pause, long now) {
        if (closed == 0 || now - closedUntil >= 0) {
            closed = 0;
            closedUntil = now + pause.toNanos();
        }
        closed++;
    }

    void onSuccess(long start, long now, boolean othersWait) {
        if (now - start > QUICK_CALL.toNanos()) {
            removeExtraPlace();
        } else if (othersWait && extraPlaces < MAX_EXTRA_PLACES) {
            extraPlaces++;
        }
        if (!hasCompletedCallFromAfter(start)) {
            latestSuccessfulStart = start;
        }
    }

    boolean hasGotCallAfter(long time) {
        return latestStart != null && latestStart - time > 0;
    }

    /** Returns whether a call that started after this time has already succeeded here. */
    boolean hasCompletedCallFromAfter(long time) {
        return latestSuccessfulStart != null && latestSuccessfulStart - time > 0;
    }

    /** Records the node's report that a call waits there for a slot. */
    void onWaitingCall(long now) {
        contendedAt = now;
        removeExtraPlace();
    }

    private void removeExtraPlace() {
        extraPlaces = Math.max(0, extraPlaces - 1);
    }

    /**
     * Returns whether a call has had to wait on the node, and the node has had no free slot since. The heartbeats alone would not do,
     * because they are up to a second old, and include this caller's own calls.
     *
     * @param isFull whether all slots were taken at the node's last heartbeat
     */
    boolean isContended(boolean isFull, long now) {
        if (contendedAt != null && !isFull && now - contendedAt > REPORT_LIFETIME.toNanos()) {
            contendedAt = null;
        }
        return contendedAt != null;
    }
}
