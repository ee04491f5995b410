package org.hatask.internal.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the link (connection) for each call to one peer, and tracks whether the peer is reachable. A <em>peer</em> is
 * one incarnation of another node, which is one run of its process. A <em>dial</em> is an attempt to open a link to the
 * peer, and the <em>backoff</em> is the delay after a failed dial. Calls that wait for a connection share one dial. The
 * monitor of this object guards all state, and no callback runs under the monitor.
 *
 * <p>Calls prefer a link that this node opened. Only a dial proves that the address of the peer is correct,
 * and a later refusal that its process has died. A link that the peer opened, an <em>accepted</em> link, carries this
 * node's calls only after a dial has failed.
 */
final class PeerLinks {

    private static final int MAX_WAITING_SIGNALS = 64;

    private final List<Link> links = new ArrayList<>();
    private final List<PendingCall> waitingCalls = new ArrayList<>();
    private final List<byte[]> waitingSignals = new ArrayList<>();
    private @Nullable CompletableFuture<byte[]> awaitedStatistics;
    private boolean connectedBefore;
    private boolean dialledBefore;
    private @Nullable DialError lastDialError;
    private boolean dialling;
    private int consecutiveFailures;
    private long backoffEndNanos;
    private @Nullable String unreachableReason;
    private boolean connectionRefused;
    private boolean peerLeaving;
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

    /** The decision of {@link #route} for one call. */
    sealed interface CallRoute {}

    /** Send the call over the link. If {@code dial} is set, also open an outgoing link for future calls. */
    record UseLink(Link link, boolean dial) implements CallRoute {}

    /** Fail the call. {@code gone} is set if no process listens at the peer's address. */
    record Unavailable(String reason, boolean gone) implements CallRoute {}

    /** The call is queued until a link opens. If {@code dial} is set, the caller must start the dial. */
    record AwaitDial(boolean dial) implements CallRoute {}

    synchronized CallRoute route(PendingCall call, String nodeId, long now) {
        if (closed) {
            return new Unavailable(LinkRegistry.STOPPING, false);
        }
        // A stopping peer still responds to outcome queries.
        if (peerLeaving && !call.isOutcomeQuery()) {
            return new Unavailable(nodeId + " is about to stop", false);
        }
        Link openLink = firstOpen();
        String reason = unreachableReason;
        boolean backingOff = reason != null && now - backoffEndNanos < 0;
        if (openLink != null && (openLink.isDialled() || consecutiveFailures > 0)) {
            boolean dial = !openLink.isDialled() && !dialling && !backingOff;
            dialling = dialling || dial;
            return new UseLink(openLink, dial);
        }
        if (openLink == null && !dialling && backingOff) {
            return new Unavailable("no connection to " + nodeId + " at the last attempt: " + reason, connectionRefused);
        }
        waitingCalls.add(call);
        boolean startsDial = !dialling;
        dialling = true;
        return new AwaitDial(startsDial);
    }

    /**
     * Adds a link that either side has opened.
     *
     * @return the waiting calls that the caller must now send, or null if this node is stopping
     */
    synchronized @Nullable List<PendingCall> add(Link link) {
        if (closed) {
            return null;
        }
        connectedBefore = true;
        links.add(link);
        if (!link.isDialled()) {
            // The waiting calls keep waiting for this node's own dial.
            return List.of();
        }
        dialledBefore = true;
        lastDialError = null;
        consecutiveFailures = 0;
        unreachableReason = null;
        connectionRefused = false;
        return removeWaiting();
    }

    /** Removes a closed link. */
    synchronized void remove(Link link) {
        links.remove(link);
    }

    /** Returns whether an outgoing link should be opened in advance. If the result is true, the caller must start the dial. */
    synchronized boolean tryStartDial(boolean ignoreBackoff, long now) {
        boolean backingOff = !ignoreBackoff && unreachableReason != null && now - backoffEndNanos < 0;
        Link openLink = firstOpen();
        // A stopping peer is dialled only after its last link has closed, to detect whether its process was killed.
        if (closed || dialling || backingOff || (openLink != null && (peerLeaving || openLink.isDialled()))) {
            return false;
        }
        dialling = true;
        return true;
    }

    synchronized void dialSucceeded() {
        dialling = false;
    }

    /**
     * Records a failed dial, and returns whether it is repeated once, while its calls keep waiting. A dying process may break one more
     * connection before it stops listening, and only the refusal of the next dial shows these calls that the process has crashed.
     */
    synchronized boolean tryRepeatDial(DialError error) {
        boolean repeats = dialledBefore && lastDialError == null && error.failure() == DialFailure.BROKEN;
        lastDialError = error;
        return repeats;
    }

    /** Records a failed dial and returns the calls that were waiting for the dial. */
    synchronized List<PendingCall> dialFailed(DialError error, long now) {
        dialling = false;
        lastDialError = error;
        connectionRefused = error.failure() == DialFailure.REFUSED;
        backOff(error.reason(), error.failure(), now);
        return removeWaiting();
    }

    /** Returns the failure of the last dial, or null if that dial succeeded or the peer is stopping. */
    synchronized @Nullable FailedDial failedDial(String incarnation) {
        return lastDialError == null || peerLeaving
                ? null
                : new FailedDial(incarnation, lastDialError.cause(), dialledBefore, lastDialError.reason());
    }

    /** Returns the time until the next dial is allowed. */
    synchronized Duration remainingBackoff(long now) {
        return unreachableReason == null ? Duration.ZERO : Duration.ofNanos(Math.max(0, backoffEndNanos - now));
    }

    /** Starts a backoff, because a link to the peer has timed out. */
    synchronized void onHeartbeatTimeout(long now) {
        backOff("the peer sent no heartbeat", DialFailure.OTHER, now);
    }

    private void backOff(String reason, DialFailure failure, long now) {
        unreachableReason = reason;
        backoffEndNanos = now + failure.backoff(consecutiveFailures++).toNanos();
    }

    /** Returns the future of the pending request for statistics (a poll), or a new future if no poll is pending. */
    synchronized CompletableFuture<byte[]> requestStatistics() {
        if (awaitedStatistics == null || awaitedStatistics.isDone()) {
            awaitedStatistics = new CompletableFuture<>();
        }
        return awaitedStatistics;
    }

    /** Returns the future of the pending poll, or null if no poll is pending. */
    synchronized @Nullable CompletableFuture<byte[]> awaitedStatistics() {
        return awaitedStatistics == null || awaitedStatistics.isDone() ? null : awaitedStatistics;
    }

    /** Returns the link for an encoded signal. If no link is open, keeps the signal for the next link and returns null. */
    synchronized @Nullable Link routeSignal(byte[] frame) {
        Link open = firstOpen();
        if (open == null && waitingSignals.size() < MAX_WAITING_SIGNALS) {
            waitingSignals.add(frame);
        }
        return open;
    }

    synchronized List<byte[]> removeWaitingSignals() {
        List<byte[]> removed = List.copyOf(waitingSignals);
        waitingSignals.clear();
        return removed;
    }

    synchronized boolean isLeaving() {
        return peerLeaving;
    }

    /** Records that the peer is stopping and accepts no new calls. */
    synchronized void leaving() {
        peerLeaving = true;
    }

    synchronized boolean isReachable() {
        return !peerLeaving && (unreachableReason == null || firstOpen() != null);
    }

    /** Returns whether the peer is stopping or has refused a connection. A timeout does not count, because the peer may recover. */
    synchronized boolean isGone() {
        return peerLeaving || (connectionRefused && firstOpen() == null);
    }

    /** Returns whether an address that was reached before now refuses connections, although the peer has announced no shutdown. */
    synchronized boolean hasCrashed() {
        return dialledBefore && !peerLeaving && isGone();
    }

    /** Returns whether no link is open although a link existed or a dial failed. */
    synchronized boolean needsReconnect() {
        return firstOpen() == null && (connectedBefore || unreachableReason != null);
    }

    /** Returns whether this object has no links, dial or waiting calls, and so can be discarded. */
    synchronized boolean isUnused() {
        return links.isEmpty() && !dialling && waitingCalls.isEmpty();
    }

    synchronized List<Link> links() {
        return List.copyOf(links);
    }

    /** Rejects all further links and returns the waiting calls. */
    synchronized List<PendingCall> close() {
        closed = true;
        return removeWaiting();
    }

    synchronized List<PendingCall> removeWaiting() {
        List<PendingCall> removed = List.copyOf(waitingCalls);
        waitingCalls.clear();
        return removed;
    }

    /** Returns an open link, preferably one that this node opened, or null if no link is open. */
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
