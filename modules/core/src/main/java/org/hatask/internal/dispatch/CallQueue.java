package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.RecentDurations;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.SlotUse;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's calls of one task at the caller until a node has room, so that each call goes to the next free slot. The {@linkplain
 * org.hatask.internal.dispatch package} defines the terms.
 *
 * <p>The queue chooses no node. It lets the first call of each {@linkplain WaitingLines line} search for one, and wakes that call when a
 * place becomes free. A call holds a {@link Ticket} during its search, and a {@link Place} from then on.
 *
 * <p>Has no thread. Times are monotonic nanoseconds. The monitor of this object guards all state, and no call is woken under it.
 */
final class CallQueue {

    /** How often the first call of a line searches without being woken, for example to find a new or a recovered node. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long a call waits on its node before it counts as overtaken. A shorter wait is not worth sending the arguments again. */
    private static final Duration PATIENCE_ON_NODE = Duration.ofSeconds(1);

    private final String task;
    private final NodeHealthGate health;
    private final LongSupplier nanoTime;
    private final WaitingLines lines = new WaitingLines();

    /** By incarnation. */
    private final Map<String, NodeWindow> windows = new HashMap<>();

    /** The times from the first place of an attempt to its success, on any node. */
    private final RecentDurations successes = new RecentDurations(NodeWindow.KEPT_SUCCESSES);

    /** Has the durations of the task by incarnation, so that one slow or hanging node does not fail the calls that wait for the others. */
    private final WaitLimit waitLimit = new WaitLimit();

    private volatile int waiting;
    private volatile long waitingSince;

    /** When the youngest waiting call began its search. */
    private volatile long youngestSince;

    /** Counts the wake-ups, so that a call notices one that happens between its search and its wait. */
    private volatile long wakeUps;

    private volatile @Nullable Long lastFullAt;

    CallQueue(String task, NodeHealthGate health, LongSupplier nanoTime) {
        this.task = task;
        this.health = health;
        this.nanoTime = nanoTime;
    }

    /**
     * @param calledAt when the call was made, which decides its position in a line
     * @param since when the call began to search for a node
     */
    Ticket newTicket(long callerThread, long calledAt, long since) {
        return new Ticket(callerThread, calledAt, since);
    }

    synchronized void retainNodes(Set<String> incarnations) {
        windows.keySet().retainAll(incarnations);
        waitLimit.retainOnly(incarnations);
    }

    private NodeWindow window(Node node) {
        return windows.computeIfAbsent(node.incarnation(), incarnation -> new NodeWindow());
    }

    private boolean hasRoom(Node node, long now) {
        NodeWindow window = window(node);
        reopenPlaces(window, now);
        return window.hasRoom(node.slotsOf(task), now);
    }

    private long reopenPlaces(NodeWindow window, long now) {
        return window.reopenPlaces(() -> usualNanos(window), now);
    }

    /**
     * Returns for how long a success occupies a place, or 0 before the first success. A fast node has its own, shorter time, unless calls
     * wait behind other callers. A node that throws would then look fast, because its slots are free.
     */
    private long usualNanos(NodeWindow window) {
        double onAllNodes = successes.meanNanos().orElse(0);
        if (windows.values().stream().anyMatch(NodeWindow::hasReportedWaitingCall)) {
            return (long) onAllNodes;
        }
        return (long) Math.min(onAllNodes, window.meanSuccessNanos().orElse(onAllNodes));
    }

    private boolean isContended(Node node, long now) {
        return window(node).isContended(health.isFull(node, task), now);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // The counter changes under the monitor.
    private void wakeFirstCalls() {
        List<CompletableFuture<Void>> signals;
        synchronized (this) {
            wakeUps++;
            signals = waiting == 0 ? List.of() : lines.wakeSignals();
        }
        signals.forEach(signal -> signal.complete(null));
    }

    /** The position of one attempt in the queue. Only one thread at a time uses a ticket. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // The counter changes under the monitor.
    final class Ticket {

        private final long callerThread;
        private final long calledAt;
        private final long since;
        private WaitingLines.@Nullable Entry entry;
        private long seenWakeUps;
        private boolean hasWaited;
        private @Nullable Long firstSentAt;

        private Ticket(long callerThread, long calledAt, long since) {
            this.callerThread = callerThread;
            this.calledAt = calledAt;
            this.since = since;
        }

        /** Returns whether the call may search for a node now, because no call before it could use the same nodes. */
        boolean hasTurn(Set<String> avoidedNodes, long now) {
            if (entry != null && !entry.avoids(avoidedNodes)) {
                leave();
            }
            seenWakeUps = wakeUps;
            if (waiting == 0) {
                return true;
            }
            synchronized (CallQueue.this) {
                return (entry == null && !lines.hasLine(avoidedNodes)) || lines.isFirst(enter(avoidedNodes, now));
            }
        }

        /** Returns a future that completes when the call should search again. The call stays in the queue until {@link #leave}. */
        CompletableFuture<Void> await(Set<String> avoidedNodes, long now) {
            synchronized (CallQueue.this) {
                WaitingLines.Entry own = enter(avoidedNodes, now);
                return seenWakeUps != wakeUps && lines.isFirst(own)
                        ? CompletableFuture.completedFuture(null)
                        : own.newWakeSignal();
            }
        }

        private WaitingLines.Entry enter(Set<String> avoidedNodes, long now) {
            if (entry == null) {
                entry = lines.add(avoidedNodes, callerThread, calledAt);
                hasWaited = true;
                waitingSince = waiting == 0 ? now : waitingSince;
                youngestSince = waiting == 0 || since - youngestSince > 0 ? since : youngestSince;
                waiting++;
            }
            return entry;
        }

        /** Leaves the queue, and passes the turn on. May be called repeatedly. */
        void leave() {
            if (entry != null) {
                synchronized (CallQueue.this) {
                    lines.remove(entry);
                    waiting--;
                    if (waiting == 0) {
                        windows.values().forEach(NodeWindow::onEmptyQueue);
                    }
                }
                entry = null;
                wakeFirstCalls();
            }
        }

        boolean hasWaited() {
            return hasWaited;
        }

        /** Returns how long the first call of a line waits unless it is woken. A closed place that opens wakes no call. */
        Duration nextPoll(List<Node> nodes, long now) {
            long nanos = POLL_INTERVAL.toNanos();
            synchronized (CallQueue.this) {
                for (Node node : nodes) {
                    nanos = Math.min(nanos, reopenPlaces(window(node), now));
                }
            }
            return Duration.ofNanos(nanos);
        }

        /** Records that there are nodes for the task, but that none has room. */
        void recordAllFull(long now) {
            lastFullAt = now;
        }

        /**
         * Returns the later of this time and the last {@link #recordAllFull} of any call. The wait for a slot must not use up {@code
         * ha.election.wait}, and only the first call of a line has seen that there were nodes.
         */
        long notBeforeAllFull(long time) {
            Long full = lastFullAt;
            return full != null && full - time > 0 ? full : time;
        }

        /** Removes the nodes on which the call can no longer finish. A call that has not waited may use all nodes. */
        List<Node> inTime(List<Node> nodes, long deadline, long now) {
            return RoleRouter.filter(nodes, node -> !hasWaited || !isTooLate(node.incarnation(), deadline, now));
        }

        /** A call with little spare time leaves the slot to a younger call, unless all waiting calls are as late. */
        private boolean isTooLate(String node, long deadline, long now) {
            long youngest = youngestSince;
            return waitLimit.isReached(node, youngest, youngest + (deadline - since), now)
                    ? waitLimit.cannotFinish(node, since, deadline, now)
                    : waitLimit.isReached(node, since, deadline, now);
        }

        /**
         * Returns the nodes with room. The contended nodes are the last choice, on which the call waits among the calls of other callers.
         *
         * @param leftNodes the incarnations of the nodes to which the call does not return while they are contended
         */
        List<Node> withRoom(List<Node> nodes, Set<String> leftNodes, long now) {
            synchronized (CallQueue.this) {
                // Places reopen only when no node has room,
                // because a good node with one slot is idle between two calls.
                if (nodes.stream().noneMatch(node -> hasRoom(node, now))) {
                    NodeWindow.reopenUnlessBetterElsewhere(
                            windows.values(), successes.meanNanos().orElse(0), now);
                }
                List<Node> withRoom = RoleRouter.filter(nodes, node -> hasRoom(node, now));
                List<Node> uncontended = RoleRouter.filter(withRoom, node -> !isContended(node, now));
                return uncontended.isEmpty()
                        ? RoleRouter.filter(withRoom, node -> !leftNodes.contains(node.incarnation()))
                        : uncontended;
            }
        }

        /**
         * Occupies a place on the node, or returns null if another call has just taken the last one.
         *
         * @param usableNodes supplies, on any thread, the nodes to which the attempt could move at a given time
         */
        @Nullable
        Place tryOccupy(Node node, LongFunction<List<Node>> usableNodes, long now) {
            synchronized (CallQueue.this) {
                if (!hasRoom(node, now)) {
                    return null;
                }
                window(node).occupy(now);
                firstSentAt = Objects.requireNonNullElse(firstSentAt, now);
                return new Place(node, window(node), usableNodes, firstSentAt, now);
            }
        }
    }

    /** The place of one attempt on its node. Thread-safe. */
    final class Place implements SlotListener, SlotUse {

        private final Node node;
        private final NodeWindow window;
        private final LongFunction<List<Node>> usableNodes;

        /** Is before {@link #sentAt} if another node has refused the attempt or handed it back. */
        private final long firstSentAt;

        private final long sentAt;
        private volatile long runningSince;
        private boolean isFree;

        private Place(Node node, NodeWindow window, LongFunction<List<Node>> usableNodes, long firstSentAt, long now) {
            this.node = node;
            this.window = window;
            this.usableNodes = usableNodes;
            this.firstSentAt = firstSentAt;
            this.sentAt = now;
            this.runningSince = now;
        }

        /** Asks for the attempt back only if another node would serve it sooner. Otherwise it keeps its position on the node. */
        @Override
        public boolean onWaiting() {
            long now = nanoTime.getAsLong();
            runningSince = now + WAIT_REPORT_INTERVAL.toNanos();
            List<Node> others = RoleRouter.filter(usableNodes.apply(now), other -> !other.isSameProcessAs(node));
            synchronized (CallQueue.this) {
                window.onWaitingCall(now);
                return others.stream().anyMatch(other -> hasFreeSlot(other, now) || hasOvertaken(other, now));
            }
        }

        private boolean hasFreeSlot(Node other, long now) {
            return !lines.hasLine(Set.of()) && hasRoom(other, now) && !isContended(other, now);
        }

        /**
         * Returns whether a later call has found a free slot on the other node, or has even succeeded there. While calls wait at the
         * caller, they take each free place at once, so {@link #hasFreeSlot} alone would never move this attempt.
         */
        private boolean hasOvertaken(Node other, long now) {
            NodeWindow otherWindow = window(other);
            return now - sentAt >= PATIENCE_ON_NODE.toNanos()
                    && (otherWindow.hasCompletedCallFromAfter(sentAt)
                            || (otherWindow.hasGotCallAfter(sentAt + PATIENCE_ON_NODE.toNanos())
                                    && !isContended(other, now)));
        }

        @Override
        public void onReturned() {
            free(Outcome.OutcomeKind.SUCCEEDED, nanoTime.getAsLong());
        }

        /** Frees a place to which no attempt was sent. Wakes no call, because the searching call would wake itself again and again. */
        void releaseUnused() {
            synchronized (CallQueue.this) {
                window.free(waiting > 0);
            }
        }

        void finish(Outcome outcome, long now) {
            if (outcome.showsDuration()) {
                waitLimit.recordRun(node.incarnation(), Math.max(0, now - runningSince), now);
            }
            free(outcome.kind(), now);
        }

        private void free(Outcome.OutcomeKind end, long now) {
            synchronized (CallQueue.this) {
                if (isFree) {
                    return;
                }
                isFree = true;
                if (end == Outcome.OutcomeKind.SUCCEEDED) {
                    successes.add(now - firstSentAt);
                    window.onSuccess(sentAt, now, waiting > 0);
                } else if (end == Outcome.OutcomeKind.FAILED) {
                    window.onException(sentAt, waiting > 0);
                } else if (waiting > 0
                        && (end == Outcome.OutcomeKind.CANCELLED || end == Outcome.OutcomeKind.REFUSED)) {
                    // Otherwise a loop that cancels a fan-out, or a node that refuses,
                    // would start one waiting call after the other.
                    window.closePlace(POLL_INTERVAL, now);
                }
                window.free(waiting > 0);
            }
            wakeFirstCalls();
        }

        @Override
        public long waitingFor(long now) {
            return Math.max(runningSince - now > 0 ? now - sentAt : 0, waiting > 0 ? now - waitingSince : 0);
        }
    }
}
