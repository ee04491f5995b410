package org.hatask.internal.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The links to one process and what is known of reaching it. Its lock guards everything; nothing is called from within.
 * Calls that wait for a connection share one dial.
 *
 * <p>Calls go over a link that this side opened. One that the peer opened is read on the container's request threads, and
 * when all of those wait for answers nobody is left to read them; so it carries own calls only where no other can be had.
 */
final class PeerLinks {

    private final List<Link> links = new ArrayList<>();
    private final List<PendingCall> waiting = new ArrayList<>();
    private volatile @Nullable Link preferred;
    private @Nullable CompletableFuture<byte[]> awaitedStatistics;
    private boolean connectedBefore;
    private boolean dialling;
    private int failures;
    private long unreachableUntil;
    private @Nullable String unreachable;
    private boolean gone;
    private boolean leaving;
    private boolean closed;

    /** Why a dial failed, with the range of the exponential backoff before the next dial. */
    enum Failure {
        /** No process listens at the address. Another dial is cheap. */
        REFUSED(250, 1_000),
        /**
         * The connection was accepted and then broke. A dying process closes its connections before it stops listening, so the next
         * dial follows quickly.
         */
        BROKEN(20, 5_000),
        /** The response was not HTTP. The JDK's client never releases such a connection, so further dials are rare. */
        NO_HTTP(1_000, 60_000),
        /** There was no response, or none that leads to a link. */
        OTHER(1_000, 5_000);

        private final long firstMillis;
        private final long maxMillis;

        Failure(long firstMillis, long maxMillis) {
            this.firstMillis = firstMillis;
            this.maxMillis = maxMillis;
        }

        Duration backoff(int earlierFailures) {
            return Duration.ofMillis(Math.min(maxMillis, firstMillis << Math.min(earlierFailures, 10)));
        }
    }

    /** What to do with a call. */
    sealed interface Route {}

    /**
     * @param dial whether to open an own link beside it, for the calls to come
     */
    record Over(Link link, boolean dial) implements Route {}

    /**
     * @param gone whether nothing listens at its address
     */
    record NotNow(String reason, boolean gone) implements Route {}

    /** The call waits for a connection; whoever gets {@code dial} opens it. */
    record Waits(boolean dial) implements Route {}

    Route route(PendingCall call, String nodeId, long now) {
        Link usual = preferred;
        if (usual != null && usual.isDialled() && usual.isOpen() && !usual.isLeaving()) {
            return new Over(usual, false);
        }
        synchronized (this) {
            if (closed) {
                return new NotNow(LinkRegistry.STOPPING, false);
            }
            // Who is about to stop still answers.
            if (leaving && !call.isQuestion()) {
                return new NotNow(nodeId + " is about to stop", false);
            }
            Link open = firstOpen();
            String reason = unreachable;
            boolean pausing = reason != null && now - unreachableUntil < 0;
            if (open != null && (open.isDialled() || failures > 0)) {
                boolean dial = !open.isDialled() && !dialling && !pausing;
                dialling = dialling || dial;
                return new Over(open, dial);
            }
            if (open == null && !dialling && pausing) {
                return new NotNow("no connection to " + nodeId + " a moment ago: " + reason, gone);
            }
            waiting.add(call);
            boolean first = !dialling;
            dialling = true;
            return new Waits(first);
        }
    }

    /**
     * A link is there, opened by either side.
     *
     * @return calls that waited for it, or null when this process is closing
     */
    synchronized @Nullable List<PendingCall> add(Link link) {
        if (closed) {
            return null;
        }
        connectedBefore = true;
        links.add(link);
        preferred = firstOpen();
        if (!link.isDialled()) {
            // The own dial goes on, and what waits goes on waiting for it.
            return List.of();
        }
        failures = 0;
        unreachable = null;
        gone = false;
        return takeWaiting();
    }

    /** The link is no more. */
    synchronized void remove(Link link) {
        links.remove(link);
        preferred = firstOpen();
    }

    /** Whether to open an own link now, to be there before it is needed; then the dial is the caller's to make. */
    synchronized boolean wantsDial(boolean atOnce, long now) {
        boolean pausing = !atOnce && unreachable != null && now - unreachableUntil < 0;
        Link open = firstOpen();
        // A draining process is dialled when its last link has closed, because it may have been killed.
        if (closed || dialling || pausing || open != null && (leaving || open.isDialled())) {
            return false;
        }
        dialling = true;
        return true;
    }

    /** Whether there has been a link, so that a dial means that it broke, perhaps as the process has died. */
    synchronized boolean wasConnected() {
        return connectedBefore;
    }

    synchronized void dialled() {
        dialling = false;
    }

    /**
     * A dial failed.
     *
     * @return calls that waited for it
     */
    synchronized List<PendingCall> dialFailed(String reason, Failure failure, long now) {
        dialling = false;
        gone = failure == Failure.REFUSED;
        backOff(reason, failure, now);
        return takeWaiting();
    }

    /** How long no other dial is worth making. */
    synchronized Duration pauseLeft(long now) {
        return unreachable == null ? Duration.ZERO : Duration.ofNanos(Math.max(0, unreachableUntil - now));
    }

    /** The process gave no sign of life over a link. */
    synchronized void silent(long now) {
        backOff("it gave no sign of life", Failure.OTHER, now);
    }

    private void backOff(String reason, Failure failure, long now) {
        unreachable = reason;
        unreachableUntil = now + failure.backoff(failures++).toNanos();
    }

    /** The answer to the next poll, or to one that is under way. */
    synchronized CompletableFuture<byte[]> awaitStatistics() {
        if (awaitedStatistics == null || awaitedStatistics.isDone()) {
            awaitedStatistics = new CompletableFuture<>();
        }
        return awaitedStatistics;
    }

    /** Null when nobody waits for any. */
    synchronized @Nullable CompletableFuture<byte[]> awaitedStatistics() {
        return awaitedStatistics == null || awaitedStatistics.isDone() ? null : awaitedStatistics;
    }

    synchronized boolean isLeaving() {
        return leaving;
    }

    synchronized void leaving() {
        leaving = true;
    }

    synchronized boolean isReachable(long now) {
        if (leaving) {
            return false;
        }
        if (firstOpen() != null || unreachable == null) {
            return true;
        }
        // While it is tried again, one call waits for the outcome and not all.
        return !dialling && now - unreachableUntil >= 0;
    }

    /** Whether it will not be reached any more. Who only did not answer in time may be there in a moment. */
    synchronized boolean isGone() {
        return leaving || gone && firstOpen() == null;
    }

    /** Whether a link that was there or was tried is missing. */
    synchronized boolean isLost() {
        return firstOpen() == null && (connectedBefore || unreachable != null);
    }

    /** Whether nothing would be lost by forgetting this process. */
    synchronized boolean isUnused() {
        return links.isEmpty() && !dialling && waiting.isEmpty();
    }

    synchronized List<Link> links() {
        return List.copyOf(links);
    }

    /** No link is added any more. */
    synchronized List<PendingCall> close() {
        closed = true;
        return takeWaiting();
    }

    synchronized List<PendingCall> takeWaiting() {
        List<PendingCall> taken = List.copyOf(waiting);
        waiting.clear();
        return taken;
    }

    /** An open link, one of our own if there is one. */
    synchronized @Nullable Link firstOpen() {
        Link accepted = null;
        for (Link link : links) {
            if (link.isOpen()) {
                if (link.isDialled()) {
                    return link;
                }
                accepted = accepted == null ? link : accepted;
            }
        }
        return accepted;
    }
}
