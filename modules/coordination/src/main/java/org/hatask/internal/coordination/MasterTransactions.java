package org.hatask.internal.coordination;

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
import org.hatask.internal.coordination.RecordCodec.LeaseRecord;
import org.hatask.internal.coordination.RecordCodec.LeaseState;
import org.jspecify.annotations.Nullable;

/** What a master writes: the transactions that begin, prolong and end a mastership. */
final class MasterTransactions {

    private static final int MAX_HISTORY = 50;

    private final StorePaths paths;

    MasterTransactions(StorePaths paths) {
        this.paths = paths;
    }

    /**
     * All that makes a master, under the guards of its entitlement.
     *
     * @param history with the new master
     * @param epochVersion of the epoch's record, one less than the new epoch
     * @param historyVersion of the history's record
     */
    List<StoreWrite> acquisition(
            MastershipConditions why, Master master, List<MasterChange> history, int epochVersion, int historyVersion) {
        List<StoreWrite> writes = new ArrayList<>(why.toAcquire());
        writes.add(StoreWrite.createEphemeral(paths.master(), RecordCodec.write(master)));
        writes.add(StoreWrite.set(
                paths.epoch(),
                RecordCodec.write(new RecordCodec.EpochRecord(master.epoch(), master.nodeId())),
                epochVersion));
        writes.add(StoreWrite.set(paths.history(), RecordCodec.write(history), historyVersion));
        writes.add(lease(master.nodeId(), master.incarnation(), master.epoch(), LeaseState.HELD, null, why));
        return writes;
    }

    /** A sign of life, done only while all stands as this master wrote it. */
    List<StoreWrite> renewal(Node self, MasterTerm term) {
        List<StoreWrite> writes = new ArrayList<>(term.conditions().toKeep());
        writes.add(StoreWrite.check(paths.master(), 0));
        // A record of somebody else has version 0 as well, but nobody becomes master without raising the epoch.
        writes.add(StoreWrite.check(paths.epoch(), (int) term.epoch()));
        writes.add(lease(self.id(), self.incarnation(), term.epoch(), LeaseState.HELD, null, term.conditions()));
        return writes;
    }

    /** Takes all away at once, so that others see the candidacy and the record of the master gone at the same moment. */
    CompletableFuture<StoreResponse> release(StoreSession session, Node self, MasterTerm term, String cause) {
        MastershipConditions why = term.conditions();
        List<StoreWrite> writes = new ArrayList<>();
        writes.add(StoreWrite.check(paths.epoch(), (int) term.epoch()));
        writes.add(StoreWrite.delete(paths.master(), 0));
        List<StoreWrite> needed = List.copyOf(writes);
        writes.addAll(why.releaseWrites());
        writes.add(lease(self.id(), self.incarnation(), term.epoch(), LeaseState.RELEASED, cause, why));
        return session.write(writes).thenCompose(answer -> {
            // The candidacy may have gone by itself, and the lease is only for the history.
            boolean rest = answer.failedIndex() >= needed.size();
            return rest ? session.write(needed) : CompletableFuture.completedFuture(answer);
        });
    }

    private StoreWrite lease(
            String nodeId,
            String incarnation,
            long epoch,
            LeaseState state,
            @Nullable String cause,
            MastershipConditions entitlement) {
        LeaseRecord lease = new LeaseRecord(nodeId, incarnation, epoch, state, cause, entitlement.candidatePath());
        return StoreWrite.set(paths.lease(), RecordCodec.write(lease), StoreWrite.ANY_VERSION);
    }

    /**
     * Why there is a change of master.
     *
     * @param last what the former one wrote last
     * @param witnesses who saw the end of its process
     */
    static String causeAfter(LeaseRecord last, Node self, Set<String> witnesses) {
        if (last.state() == LeaseState.RELEASED) {
            return "hand-over by " + last.nodeId() + (last.cause() == null ? "" : ": " + last.cause());
        }
        if (last.nodeId().equals(self.id())) {
            return last.incarnation().equals(self.incarnation())
                    ? last.nodeId() + " regained it after losing it"
                    : last.nodeId() + " was started anew";
        }
        return witnesses.isEmpty()
                ? last.nodeId() + " lost its session"
                : "the process of " + last.nodeId() + " is gone, as seen by " + String.join(" and ", witnesses);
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

    /** From the former master's last sign of life, both by the store's clock. */
    static Duration gap(Instant lastSign, Instant taken) {
        Duration gap = Duration.between(lastSign, taken);
        return gap.isNegative() ? Duration.ZERO : gap;
    }

    /** A master's record is owned by its session, and it raised the epoch in the same transaction. */
    static boolean isValid(StoreRecord epoch, StoreRecord master) {
        return master.owner() != 0 && epochOf(master) == epoch.version();
    }

    /** Zero where it cannot be read. */
    static long epochOf(StoreRecord master) {
        return RecordCodec.readMaster(master.value()).map(Master::epoch).orElse(0L);
    }

    static boolean belongsTo(StoreRecord master, Node self) {
        Optional<Master> record = RecordCodec.readMaster(master.value());
        return record.isPresent() && record.get().is(self);
    }
}
