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
    private @Nullable String unreachableReason;
    private boolean connectionRefused;
    private boolean leaving;
    private boolean closed;

    /** Why a dial failed, with the range of the exponential backoff before the next dial. */
    enum DialFailure {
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

        DialFailure(long firstMillis, long maxMillis) {
            this.firstMillis = firstMillis;
            this.maxMillis = maxMillis;
        }

        Duration backoff(int earlierFailures) {
            return Duration.ofMillis(Math.min(maxMillis, firstMillis << Math.min(earlierFailures, 10)));
        }
    }

    /** What to do with a call. */
    sealed interface CallRoute {}

    /**
     * @param dial whether to open an own link beside it, for the calls to come
     */
    record UseLink(Link link, boolean dial) implements CallRoute {}

    /**
     * @param gone whether nothing listens at its address
     */
    record Unavailable(String reason, boolean gone) implements CallRoute {}

    /** The call waits for a connection; whoever gets {@code dial} opens it. */
    record AwaitDial(boolean dial) implements CallRoute {}

    CallRoute route(PendingCall call, String nodeId, long now) {
        Link usual = preferred;
        if (usual != null && usual.isDialled() && usual.isOpen() && !usual.isLeaving()) {
            return new UseLink(usual, false);
        }
        synchronized (this) {
            if (closed) {
                return new Unavailable(LinkRegistry.STOPPING, false);
            }
            // Who is about to stop still answers.
            if (leaving && !call.isOutcomeQuery()) {
                return new Unavailable(nodeId + " is about to stop", false);
            }
            Link open = firstOpen();
            String reason = unreachableReason;
            boolean pausing = reason != null && now - unreachableUntil < 0;
            if (open != null && (open.isDialled() || failures > 0)) {
                boolean dial = !open.isDialled() && !dialling && !pausing;
                dialling = dialling || dial;
                return new UseLink(open, dial);
            }
            if (open == null && !dialling && pausing) {
                return new Unavailable("no connection to " + nodeId + " a moment ago: " + reason, connectionRefused);
            }
            waiting.add(call);
            boolean first = !dialling;
            dialling = true;
            return new AwaitDial(first);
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
        unreachableReason = null;
        connectionRefused = false;
        return removeWaiting();
    }

    /** The link is no more. */
    synchronized void remove(Link link) {
        links.remove(link);
        preferred = firstOpen();
    }

    /** Whether to open an own link now, to be there before it is needed; then the dial is the caller's to make. */
    synchronized boolean tryStartDial(boolean atOnce, long now) {
        boolean pausing = !atOnce && unreachableReason != null && now - unreachableUntil < 0;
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

    synchronized void dialSucceeded() {
        dialling = false;
    }

    /**
     * A dial failed.
     *
     * @return calls that waited for it
     */
    synchronized List<PendingCall> dialFailed(String reason, DialFailure failure, long now) {
        dialling = false;
        connectionRefused = failure == DialFailure.REFUSED;
        backOff(reason, failure, now);
        return removeWaiting();
    }

    /** How long no other dial is worth making. */
    synchronized Duration remainingBackoff(long now) {
        return unreachableReason == null ? Duration.ZERO : Duration.ofNanos(Math.max(0, unreachableUntil - now));
    }

    /** The process gave no sign of life over a link. */
    synchronized void onHeartbeatTimeout(long now) {
        backOff("it gave no sign of life", DialFailure.OTHER, now);
    }

    private void backOff(String reason, DialFailure failure, long now) {
        unreachableReason = reason;
        unreachableUntil = now + failure.backoff(failures++).toNanos();
    }

    /** The answer to the next poll, or to one that is under way. */
    synchronized CompletableFuture<byte[]> requestStatistics() {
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
        if (firstOpen() != null || unreachableReason == null) {
            return true;
        }
        // While it is tried again, one call waits for the outcome and not all.
        return !dialling && now - unreachableUntil >= 0;
    }

    /** Whether it will not be reached any more. Who only did not answer in time may be there in a moment. */
    synchronized boolean isGone() {
        return leaving || connectionRefused && firstOpen() == null;
    }

    /** Whether a link that was there or was tried is missing. */
    synchronized boolean needsReconnect() {
        return firstOpen() == null && (connectedBefore || unreachableReason != null);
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
        return removeWaiting();
    }

    synchronized List<PendingCall> removeWaiting() {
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
