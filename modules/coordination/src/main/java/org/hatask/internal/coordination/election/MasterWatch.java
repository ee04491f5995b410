package org.hatask.internal.coordination.election;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.RecordCache;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * Watches the store's master record, which names the current master, and the history of masters, and publishes the master to the
 * {@link ClusterState}. Also notifies the {@link MastershipHolder} when the mastership is free or this node has lost it. The cached record
 * may be stale, so this class reads the store before acting on a change. The coordination thread (the {@link Loop}) owns the state;
 * {@link #history()} is thread-safe.
 */
final class MasterWatch {

    private final CoordinationStore store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final MastershipHolder holder;
    private final MastershipAcquirer acquirer;
    private final LeaseRenewer lease;
    private final RecordCache cache;
    private volatile List<MasterChange> history = List.of();

    MasterWatch(
            CoordinationStore store,
            ClusterState state,
            MastershipHolder holder,
            LeaseRenewer lease,
            MastershipAcquirer acquirer) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.holder = holder;
        this.acquirer = acquirer;
        this.lease = lease;
        this.cache = new RecordCache(store, paths.master(), false, this::refresh);
    }

    void start() {
        cache.start();
    }

    void close() {
        cache.close();
    }

    /** Returns the recent changes of the master, oldest first. Thread-safe. */
    List<MasterChange> history() {
        return history;
    }

    /**
     * Handles a possible change of the master record. This may start a renewal or an acquisition at once, so the holder calls this method
     * only after a transition is complete.
     */
    void refresh() {
        StoreSession session = lease.connectedSession();
        if (session == null || !cache.isLoaded()) {
            return;
        }
        StoreRecord cached = cache.get(paths.master()).orElse(null);
        MasterTerm term = holder.term();
        if (term != null) {
            checkOwnMastership(term, cached);
        } else if (cached == null) {
            state.setMaster(null);
            holder.tryAcquire();
        } else {
            checkOtherMaster(session, cached);
        }
        readHistoryIfIncomplete();
    }

    /**
     * Checks that the master record still belongs to this node. A renewal detects a deleted record but not a replaced one, which has the
     * same version. If the cached record belongs to another master, this method confirms that with the store.
     */
    @SuppressWarnings("ReferenceEquality") // Each term is one object.
    private void checkOwnMastership(MasterTerm term, @Nullable StoreRecord cached) {
        if (cached == null) {
            // The cache may be stale. The renewal fails if the record is really gone.
            holder.renew();
        } else if (!belongsTo(term, cached)) {
            loop.onResult(term.session().read(List.of(paths.master())), read -> {
                StoreRecord found = read.recordAt(0);
                if (found != null && !belongsTo(term, found) && term == holder.term()) {
                    holder.onDeposed("the master record belongs to another node");
                }
            });
        }
    }

    private static boolean belongsTo(MasterTerm term, StoreRecord record) {
        return record.owner() == term.session().id() && MasterTransactions.epochOf(record) == term.epoch();
    }

    private void checkOtherMaster(StoreSession session, StoreRecord cached) {
        Optional<Master> master = RecordCodec.readMaster(cached.value());
        boolean known = master.isPresent() && master.get().equals(state.view().master());
        boolean isOwnRecord =
                MasterTransactions.belongsTo(cached, state.view().self()) || cached.owner() == session.id();
        if (known && !isOwnRecord) {
            return;
        }
        loop.onResult(session.read(List.of(paths.epoch(), paths.master())), read -> {
            StoreRecord epoch = read.recordAt(0);
            StoreRecord found = read.recordAt(1);
            // If the revision differs, the cache triggers another refresh.
            if (epoch != null
                    && found != null
                    && found.revision() == cached.revision()
                    && holder.term() == null
                    && lease.connectedSession() == session) {
                publishMaster(session, epoch, found);
            }
        });
    }

    /** Publishes the master if the record is valid, and deletes a leftover record of this node. */
    private void publishMaster(StoreSession session, StoreRecord epoch, StoreRecord found) {
        Optional<Master> master =
                RecordCodec.readMaster(found.value()).filter(record -> MasterTransactions.isValid(epoch, found));
        long lastEpoch = state.view().lastEpoch();
        if (master.isEmpty()) {
            store.problems()
                    .logInvalidRecord(
                            found, "is not a valid master record for epoch " + epoch.version() + " and is ignored");
            state.setMaster(null);
        } else if (master.get().epoch() < lastEpoch) {
            store.problems()
                    .logInvalidRecord(
                            found,
                            "names master " + master.get().nodeId() + " of epoch "
                                    + master.get().epoch() + ", but epoch " + lastEpoch
                                    + " was already seen; the record is ignored");
            // A master with a lower epoch than this node has seen must not stay. Raising the epoch deposes that master.
            loop.onResult(acquirer.restoreEpoch(session, epoch.version()), raised -> holder.tryAcquire());
        } else {
            state.setMaster(master.get());
            readHistoryIfIncomplete();
        }
        boolean isOwnRecord = MasterTransactions.belongsTo(found, state.view().self()) || found.owner() == session.id();
        if (isOwnRecord && holder.isLeftover(found, session)) {
            // The response to the record's creation or deletion was lost.
            // No node can become master while the record exists.
            loop.onResult(session.write(acquirer.removal(epoch, found)), removed -> refresh());
        }
    }

    /**
     * Reads the history only if necessary, because the record is large and every node reads the record. The history is incomplete if the
     * current epoch is missing, or if its {@link MasterChange#gap()} is missing. The new master adds the gap shortly after the change. The
     * first master of a cluster has no gap.
     */
    private void readHistoryIfIncomplete() {
        List<MasterChange> known = history;
        MasterChange newest = known.isEmpty() ? null : known.get(known.size() - 1);
        boolean complete = newest != null
                && newest.epoch() == state.view().lastEpoch()
                && (newest.gap() != null || known.size() == 1);
        StoreSession session = lease.connectedSession();
        if (!complete && session != null) {
            loop.onResult(session.read(List.of(paths.history())), read -> {
                StoreRecord found = read.recordAt(0);
                if (found != null) {
                    history = List.copyOf(RecordCodec.readHistory(found.value()));
                }
            });
        }
    }
}
