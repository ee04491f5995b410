package org.hatask.internal.coordination.groups;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StoreSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the partitions of which this node is master, and notifies the {@link GroupListener}. The {@link Assignment} determines these
 * partitions, and this node acts as their master only while its lease is valid; see {@link LeaseRenewer}. A partition is only handed over
 * after it is drained, which means that its tasks have finished. Another node can get the partition earlier only after this node's session
 * has expired, and the lease expires before that.
 *
 * <p>The coordination thread (the {@link Loop}) owns the state. {@link #heldEpoch} and {@link #admitsTasks} are thread-safe.
 */
final class OwnedPartitions {

    private static final Logger log = LoggerFactory.getLogger(OwnedPartitions.class);

    private final Loop loop;
    private final LeaseRenewer lease;
    private final GroupListener listener;
    private final Runnable onDrained;
    private final Map<Partition, Ownership> owned = new HashMap<>();
    private volatile OwnershipSnapshot snapshot = new OwnershipSnapshot(null, Map.of());
    private @Nullable StoreSession session;
    private boolean movePostponed;

    private enum OwnershipPhase {
        LEADING,
        /** This node is still master while the running tasks finish. Returns to LEADING if the move is postponed. */
        DRAINING,
        /** This node is no longer master, and its successor is being written. */
        DRAINED
    }

    /** The ownership of one partition in one epoch. */
    private static final class Ownership {
        private final long epoch;
        private volatile OwnershipPhase phase = OwnershipPhase.LEADING;

        /** Whether the listener was notified of the gain. No task starts earlier, because the listener would not stop such a task. */
        private volatile boolean announced;

        Ownership(long epoch) {
            this.epoch = epoch;
        }
    }

    /** The state that other threads read. */
    private record OwnershipSnapshot(@Nullable StoreSession session, Map<Partition, Ownership> owned) {}

    /**
     * @param onDrained called on the loop when another partition is ready for its hand-over
     */
    OwnedPartitions(Loop loop, LeaseRenewer lease, GroupListener listener, Runnable onDrained) {
        this.loop = loop;
        this.lease = lease;
        this.listener = listener;
        this.onDrained = onDrained;
    }

    long heldEpoch(Partition partition) {
        OwnershipSnapshot latestSnapshot = snapshot;
        Ownership ownership = latestSnapshot.owned().get(partition);
        StoreSession currentSession = latestSnapshot.session();
        return ownership != null
                        && ownership.phase != OwnershipPhase.DRAINED
                        && currentSession != null
                        && currentSession.hasValidLease()
                ? ownership.epoch
                : 0;
    }

    boolean admitsTasks(Partition partition) {
        Ownership ownership = snapshot.owned().get(partition);
        return ownership != null && ownership.announced && ownership.phase != OwnershipPhase.DRAINED;
    }

    /** Returns whether a move was postponed, so that {@link #reconcile} must be called again later. */
    boolean hasPostponed() {
        return movePostponed;
    }

    boolean isEmpty() {
        return owned.isEmpty();
    }

    /** Returns the partitions that are ready for their hand-over. */
    List<Partition> drainedPartitions() {
        return owned.entrySet().stream()
                .filter(entry -> entry.getValue().phase == OwnershipPhase.DRAINED)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Applies the assignment. A partition that has been drained is handed over even if a later assignment cancels the move.
     *
     * @param self the name under which this node is registered with that session
     * @param leaving whether this node hands over all partitions
     * @param mayLead false if an operator has drained this node, or if this node is stopping
     */
    void reconcile(Assignment assignment, Leader self, StoreSession currentSession, boolean leaving, boolean mayLead) {
        session = currentSession;
        movePostponed = false;
        Map<Partition, PartitionState> assigned = new HashMap<>();
        assignment.partitionsOf(self).forEach(partition -> assigned.put(partition, assignment.state(partition)));
        BiPredicate<Partition, Ownership> revoked = (partition, ownership) -> {
            PartitionState state = assigned.get(partition);
            return state == null || state.epoch() != ownership.epoch;
        };
        lose(revoked.and((partition, ownership) -> ownership.phase == OwnershipPhase.DRAINED), "it was handed over");
        lose(revoked, "another node was made master");
        assigned.forEach((partition, state) -> {
            Ownership ownership = owned.computeIfAbsent(partition, any -> new Ownership(state.epoch()));
            if ((leaving || state.next() != null) && ownership.phase == OwnershipPhase.LEADING) {
                boolean canWait = !leaving
                        && mayLead
                        && state.operatorReason() == null
                        && !assignment.isDrained(partition.group(), self.nodeId());
                drain(partition, ownership, canWait);
            }
        });
        publish();
        notifyGained();
    }

    /**
     * Lets the running tasks finish. If the listener fails, tasks may still run, so this node stays master and retries.
     *
     * @param canWait whether the move only balances the load, and is therefore postponed while a long task runs
     */
    private void drain(Partition partition, Ownership ownership, boolean canWait) {
        if (!ownership.announced) {
            // No task is admitted before the gain is announced, so there is nothing to wait for.
            ownership.phase = OwnershipPhase.DRAINED;
            return;
        }
        CompletableFuture<Boolean> idle;
        try {
            if (canWait && listener.isBusy(partition)) {
                movePostponed = true;
                return;
            }
            idle = canWait
                    ? listener.onRebalance(partition, ownership.epoch)
                    : listener.onHandOver(partition, ownership.epoch).handle((result, failure) -> true);
        } catch (RuntimeException | LinkageError e) {
            idle = CompletableFuture.failedFuture(e);
        }
        ownership.phase = OwnershipPhase.DRAINING;
        loop.onCompletion(idle, (isIdle, failure) -> {
            if (owned.get(partition) != ownership) {
                return;
            }
            if (Boolean.TRUE.equals(isIdle)) {
                ownership.phase = OwnershipPhase.DRAINED;
                onDrained.run();
            } else {
                ownership.phase = OwnershipPhase.LEADING;
                movePostponed = true;
            }
        });
    }

    /** Notifies the listener of the gained partitions, provided that the lease is valid. */
    void notifyGained() {
        StoreSession currentSession = session;
        if (currentSession == null || !currentSession.hasValidLease()) {
            return;
        }
        boolean watchingLease = isAnyAnnounced();
        Map<Partition, Long> gained = new HashMap<>();
        owned.forEach((partition, ownership) -> {
            if (!ownership.announced && ownership.phase == OwnershipPhase.LEADING) {
                ownership.announced = true;
                gained.put(partition, ownership.epoch);
            }
        });
        if (!gained.isEmpty()) {
            notifyListener(() -> listener.onGained(gained));
            if (!watchingLease) {
                // The partitions stay owned: if a late renewal succeeds, the same epochs are announced again.
                lease.watchExpiry(
                        currentSession,
                        () -> session == currentSession && isAnyAnnounced(),
                        () -> notifyLost(owned, LeaseRenewer.EXPIRED));
            }
        }
    }

    private boolean isAnyAnnounced() {
        return owned.values().stream().anyMatch(ownership -> ownership.announced);
    }

    /** Drops all partitions without a hand-over. */
    void loseAll(String cause) {
        lose((partition, ownership) -> true, cause);
        session = null;
        publish();
    }

    /** Stops new tasks before notifying the listener, so that the listener finds every task that has started. */
    private void lose(BiPredicate<Partition, Ownership> condition, String cause) {
        Map<Partition, Ownership> lost = new HashMap<>(owned);
        lost.entrySet().removeIf(entry -> !condition.test(entry.getKey(), entry.getValue()));
        if (!lost.isEmpty()) {
            owned.keySet().removeAll(lost.keySet());
            publish();
            notifyLost(lost, cause);
        }
    }

    private void publish() {
        snapshot = new OwnershipSnapshot(session, Map.copyOf(owned));
    }

    private void notifyLost(Map<Partition, Ownership> partitions, String cause) {
        Map<Partition, Long> lost = new HashMap<>();
        partitions.forEach((partition, ownership) -> {
            if (ownership.announced) {
                ownership.announced = false;
                lost.put(partition, ownership.epoch);
            }
        });
        if (!lost.isEmpty()) {
            notifyListener(() -> listener.onLost(lost, cause));
        }
    }

    private static void notifyListener(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            log.error("A listener for the masters of groups failed; coordination continues", e);
        }
    }
}
