package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.Collection;
import java.util.OptionalDouble;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.LongSupplier;
import org.hatask.internal.attempt.RecentDurations;
import org.jspecify.annotations.Nullable;

/**
 * Counts the places that the calls of one {@link CallQueue} occupy on one node. The node has one place for each slot, and extra places while
 * calls succeed so quickly that the slots would otherwise wait for the network. A call that throws keeps its place closed for a while.
 *
 * <p>Times are monotonic nanoseconds. The monitor of the queue guards all state.
 */
final class NodeWindow {

    /** So few that the usual duration soon follows a change of the work. */
    static final int KEPT_SUCCESSES = 8;

    private static final Duration QUICK_CALL = Duration.ofMillis(50);
    private static final int MAX_EXTRA_PLACES = 100;

    /** With so many outcomes, chance rarely separates the failure rates of two equal nodes by the {@link #CLEAR_DIFFERENCE}. */
    private static final int RATED_OUTCOMES = 32;

    private static final double CLEAR_DIFFERENCE = 0.2;

    /** Suffices beside nodes that never throw, because chance matters less at low rates. Two exceptions in a row reach it. */
    private static final double LEAST_DIFFERENCE = 0.05;

    /** The failure rate of a node is outdated if the node has got no call for so many usual durations. */
    private static final int RATE_LIFETIME = 3;

    /** After this time, a heartbeat shows better than the last report of a waiting call whether the node has a free slot. */
    private static final Duration REPORT_LIFETIME = Duration.ofSeconds(1);

    private final RecentDurations successes = new RecentDurations(KEPT_SUCCESSES);

    /** The starts of the calls that have thrown and still keep their places closed, earliest first. */
    private final Queue<Long> failedStarts = new PriorityQueue<>((a, b) -> Long.signum(a - b));

    /** The share of the recent attempts that have thrown, as a moving average. */
    private double failureRate;

    /** Starts with one assumed success, so that the first exception has less weight. */
    private int outcomes = 1;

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
        return occupied + closedPlaces(now) + failedStarts.size() - extraPlaces < slots;
    }

    private int closedPlaces(long now) {
        return now - closedUntil < 0 ? closed : 0;
    }

    /**
     * Opens the places whose failed calls would have succeeded by now.
     *
     * @param usualNanos supplies for how long a success occupies a place
     * @return the time until the next place opens, or {@code Long.MAX_VALUE}
     */
    long reopenPlaces(LongSupplier usualNanos, long now) {
        while (!failedStarts.isEmpty()) {
            long left = failedStarts.element() + usualNanos.getAsLong() - now;
            if (left > 0) {
                return left;
            }
            failedStarts.remove();
            // Otherwise a few quick successes would earn the node more places than its exceptions close.
            removeExtraPlace();
        }
        return Long.MAX_VALUE;
    }

    /** Returns the mean time for which recent successes have occupied their places, or empty before the first one. */
    OptionalDouble meanSuccessNanos() {
        return successes.meanNanos();
    }

    boolean hasReportedWaitingCall() {
        return contendedAt != null;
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
        if (closedPlaces(now) == 0) {
            closed = 0;
            closedUntil = now + pause.toNanos();
        }
        closed++;
    }

    /** Keeps the place closed for as long as a success would have occupied it. Otherwise a node that throws would take most calls. */
    void onException(long start, boolean othersWait) {
        recordOutcome(/* threw= */ true);
        if (othersWait) {
            failedStarts.add(start);
        }
    }

    /**
     * Opens the places that exceptions have closed on each node, unless the better nodes that are running calls throw much less often. Bad
     * input throws on all nodes alike, and must not cost them their slots.
     *
     * @param usualNanos for how long a success occupies a place, on any node
     */
    static void reopenUnlessBetterElsewhere(Collection<NodeWindow> windows, double usualNanos, long now) {
        for (NodeWindow window : windows) {
            if (!window.failedStarts.isEmpty() && !window.isClearlyWorseThan(windows, usualNanos, now)) {
                window.failedStarts.clear();
            }
        }
    }

    private boolean isClearlyWorseThan(Collection<NodeWindow> windows, double usualNanos, long now) {
        double elsewhere = windows.stream()
                // A node that has just handed a call back runs the calls of other callers.
                .filter(other -> other.occupied > 0 || other.closedPlaces(now) > 0)
                .filter(other -> other.hasCurrentRate(usualNanos, now))
                .mapToDouble(other -> other.failureRate)
                .filter(rate -> rate < failureRate)
                .average()
                .orElse(failureRate);
        return failureRate - elsewhere >= Math.min(CLEAR_DIFFERENCE, LEAST_DIFFERENCE + elsewhere);
    }

    /** A node that is busy with a long call has got none of the bad input that has arrived since. A weak node has its own usual time. */
    private boolean hasCurrentRate(double usualNanos, long now) {
        double usualHere = Math.max(usualNanos, meanSuccessNanos().orElse(0));
        return hasGotCallAfter(now - (long) (RATE_LIFETIME * usualHere));
    }

    private void recordOutcome(boolean threw) {
        outcomes = Math.min(outcomes + 1, RATED_OUTCOMES);
        failureRate += ((threw ? 1 : 0) - failureRate) / outcomes;
    }

    void onSuccess(long start, long now, boolean othersWait) {
        recordOutcome(/* threw= */ false);
        successes.add(now - start);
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
