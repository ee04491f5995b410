package org.hatask.internal.coordination.election;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.RecordCodec.LeaseRecord;
import org.hatask.internal.coordination.store.RecordCodec.LeaseState;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/**
 * Builds the transactions that acquire, renew and release the mastership, and interprets their records. They use four records of the store:
 *
 * <ul>
 *   <li>The master record is ephemeral and exists while there is a master.
 *   <li>The version of the epoch record is the epoch, so each write to that record starts a new epoch.
 *   <li>The master rewrites the lease record with each heartbeat. That record outlives the master, and shows how the mastership ended.
 *   <li>The history record lists the recent masters.
 * </ul>
 */
record MasterTransactions(StorePaths paths) {

    private static final int MAX_HISTORY = 50;

    /**
     * Returns the writes that make a node master, guarded by the given conditions.
     *
     * @param history the history, including the new master
     * @param epochVersion the version of the epoch record, which is one less than the new epoch
     * @param historyVersion the version of the history record
     */
    List<StoreWrite> acquisition(
            MastershipConditions conditions,
            Master master,
            List<MasterChange> history,
            int epochVersion,
            int historyVersion) {
        List<StoreWrite> writes = new ArrayList<>(conditions.toAcquire());
        writes.add(StoreWrite.createEphemeral(paths.master(), RecordCodec.write(master)));
        writes.add(StoreWrite.set(
                paths.epoch(),
                RecordCodec.write(new RecordCodec.EpochRecord(master.epoch(), master.nodeId())),
                epochVersion));
        writes.add(StoreWrite.set(paths.history(), RecordCodec.write(history), historyVersion));
        writes.add(lease(master.nodeId(), master.incarnation(), master.epoch(), LeaseState.HELD, null, conditions));
        return writes;
    }

    /** Returns the writes of a heartbeat, which only succeeds while the master's records are unchanged. */
    List<StoreWrite> renewal(Node self, MasterTerm term) {
        List<StoreWrite> writes = new ArrayList<>(term.conditions().toKeep());
        // A master record is never updated, so its version stays 0.
        writes.add(StoreWrite.check(paths.master(), 0));
        // The record of another master also has version 0, but every new master raises the epoch.
        writes.add(StoreWrite.check(paths.epoch(), (int) term.epoch()));
        writes.add(lease(self.id(), self.incarnation(), term.epoch(), LeaseState.HELD, null, term.conditions()));
        return writes;
    }

    /** Deletes the master record and the candidate record in one transaction, so that other nodes see both disappear together. */
    CompletableFuture<StoreResponse> release(StoreSession session, Node self, MasterTerm term, String cause) {
        MastershipConditions conditions = term.conditions();
        List<StoreWrite> writes = new ArrayList<>();
        writes.add(StoreWrite.check(paths.epoch(), (int) term.epoch()));
        writes.add(StoreWrite.delete(paths.master(), 0));
        List<StoreWrite> essential = List.copyOf(writes);
        writes.addAll(conditions.releaseWrites());
        writes.add(lease(self.id(), self.incarnation(), term.epoch(), LeaseState.RELEASED, cause, conditions));
        return session.write(writes).thenCompose(response -> {
            // Retry with the essential writes only.
            // The candidate record may already be gone, and the lease record only serves the history.
            boolean optionalWriteFailed = response.failedIndex() >= essential.size();
            return optionalWriteFailed ? session.write(essential) : CompletableFuture.completedFuture(response);
        });
    }

    private StoreWrite lease(
            String nodeId,
            String incarnation,
            long epoch,
            LeaseState state,
            @Nullable String cause,
            MastershipConditions conditions) {
        LeaseRecord lease = new LeaseRecord(nodeId, incarnation, epoch, state, cause, conditions.candidatePath());
        return StoreWrite.set(paths.lease(), RecordCodec.write(lease), StoreWrite.ANY_VERSION);
    }

    /**
     * Describes why the master changes.
     *
     * @param last the last lease record of the previous master
     * @param witnesses the nodes that reported the death of the previous master
     */
    static String causeAfter(LeaseRecord last, Node self, Set<String> witnesses) {
        if (last.state() == LeaseState.RELEASED) {
            return last.nodeId() + " handed over" + (last.cause() == null ? "" : ": " + last.cause());
        }
        if (last.nodeId().equals(self.id())) {
            return last.incarnation().equals(self.incarnation())
                    ? last.nodeId() + " regained the mastership"
                    : last.nodeId() + " was restarted";
        }
        return witnesses.isEmpty()
                ? last.nodeId() + " lost its session"
                : "the process of " + last.nodeId() + " is gone, as seen by " + Phrases.list(witnesses);
    }

    static MasterChange change(Master master, @Nullable Duration gap) {
        return new MasterChange(
                master.epoch(), master.nodeId(), master.incarnation(), master.since(), master.cause(), gap);
    }

    static List<MasterChange> append(List<MasterChange> older, MasterChange newest) {
        List<MasterChange> all = new ArrayList<>(older);
        all.add(newest);
        return all.subList(Math.max(0, all.size() - MAX_HISTORY), all.size());
    }

    /** Returns the time from the previous master's last heartbeat to the takeover. Both times are on the store's clock. */
    static Duration gap(Instant lastHeartbeat, Instant acquiredAt) {
        Duration gap = Duration.between(lastHeartbeat, acquiredAt);
        return gap.isNegative() ? Duration.ZERO : gap;
    }

    /** Returns whether a master wrote the record. Such a record is ephemeral, and was created in the transaction that raised the epoch. */
    static boolean isValid(StoreRecord epoch, StoreRecord master) {
        return master.owner() != 0 && epochOf(master) == epoch.version();
    }

    /** Returns the epoch in a master record, or 0 if the record is unreadable. */
    static long epochOf(StoreRecord master) {
        return RecordCodec.readMaster(master.value()).map(Master::epoch).orElse(0L);
    }

    static boolean belongsTo(StoreRecord master, Node self) {
        Optional<Master> record = RecordCodec.readMaster(master.value());
        return record.isPresent() && record.get().is(self);
    }
}
