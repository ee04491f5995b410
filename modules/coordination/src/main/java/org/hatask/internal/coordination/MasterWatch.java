package org.hatask.internal.coordination;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.jspecify.annotations.Nullable;

/**
 * Watches who is master, for {@link ClusterState}, and the history. What its copy of the record says may be late: before anything
 * follows from it the store itself is asked. Belongs to the loop, but for {@link #history()}.
 */
final class MasterWatch {

    private final Store store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final MastershipHolder holder;
    private final MastershipAcquirer takeover;
    private final LeaseRenewer lease;
    private final RecordCache cache;
    private volatile List<MasterChange> history = List.of();

    MasterWatch(
            Store store, ClusterState state, MastershipHolder holder, LeaseRenewer lease, MastershipAcquirer takeover) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.holder = holder;
        this.takeover = takeover;
        this.lease = lease;
        this.cache = new RecordCache(store, paths.master(), false, this::refresh);
    }

    void start() {
        cache.start();
    }

    void close() {
        cache.close();
    }

    /** The last changes of master, oldest first. For any thread. */
    List<MasterChange> history() {
        return history;
    }

    /** The record of the master is another one, or may be. */
    void refresh() {
        StoreSession session = lease.connectedSession();
        if (session == null || !cache.isLoaded()) {
            return;
        }
        StoreRecord seen = cache.get(paths.master()).orElse(null);
        MasterTerm term = holder.term();
        if (term != null) {
            checkOwn(term, seen);
        } else if (seen == null) {
            state.setMaster(null);
            holder.tryAcquire();
        } else {
            checkOther(session, seen);
        }
        readHistoryIfIncomplete();
    }

    /**
     * A renewal sees that the record is gone, but not whose it is: one that was put in the place of ours is as new. So where the copy
     * is not ours, which may be late, the store is asked.
     */
    private void checkOwn(MasterTerm term, @Nullable StoreRecord seen) {
        if (seen == null) {
            holder.renew();
        } else if (!isOf(term, seen)) {
            loop.onResult(term.session().read(List.of(paths.master())), read -> {
                StoreRecord found = read.entry(0);
                if (found != null && !isOf(term, found) && term == holder.term()) {
                    holder.onDeposed("the record of the master is another's");
                }
            });
        }
    }

    private static boolean isOf(MasterTerm term, StoreRecord record) {
        return record.owner() == term.session().id() && MasterTransactions.epochOf(record) == term.epoch();
    }

    private void checkOther(StoreSession session, StoreRecord seen) {
        Optional<Master> master = RecordCodec.readMaster(seen.value());
        boolean known = master.isPresent() && master.get().equals(state.view().master());
        boolean ours = MasterTransactions.belongsTo(seen, state.view().self()) || seen.owner() == session.id();
        if (known && !ours) {
            return;
        }
        loop.onResult(session.read(List.of(paths.epoch(), paths.master())), read -> {
            StoreRecord epoch = read.entry(0);
            StoreRecord found = read.entry(1);
            // Another revision: the copy will tell of it, too.
            if (epoch != null
                    && found != null
                    && found.revision() == seen.revision()
                    && holder.term() == null
                    && lease.connectedSession() == session) {
                judge(session, epoch, found);
            }
        });
    }

    /** Is it a master? */
    private void judge(StoreSession session, StoreRecord epoch, StoreRecord found) {
        Optional<Master> master =
                RecordCodec.readMaster(found.value()).filter(record -> MasterTransactions.isValid(epoch, found));
        long lastEpoch = state.view().lastEpoch();
        if (master.isEmpty()) {
            store.problems()
                    .logInvalidRecord(
                            found, "is no record of the master of epoch " + epoch.version() + " and is ignored");
            state.setMaster(null);
        } else if (master.get().epoch() < lastEpoch) {
            store.problems()
                    .logInvalidRecord(
                            found,
                            "names master " + master.get().nodeId() + " of epoch "
                                    + master.get().epoch() + ", but epoch " + lastEpoch
                                    + " was already seen: it is ignored");
            // A master who does not know the epochs that this node has seen must not stay: raising the epoch deposes
            // it.
            loop.onResult(takeover.restoreEpoch(session, epoch.version()), raised -> holder.tryAcquire());
        } else {
            state.setMaster(master.get());
            readHistoryIfIncomplete();
        }
        boolean ours = MasterTransactions.belongsTo(found, state.view().self()) || found.owner() == session.id();
        if (ours && holder.isLeftover(found, session)) {
            // The answer to its removal, or to its creation, got lost. Nobody can begin while it stands.
            loop.onResult(session.write(takeover.removal(epoch, found)), removed -> refresh());
        }
    }

    /** It is long, and all read it. The gap of a change is written a moment after the change; the first has none. */
    private void readHistoryIfIncomplete() {
        List<MasterChange> known = history;
        MasterChange newest = known.isEmpty() ? null : known.get(known.size() - 1);
        boolean complete = newest != null
                && newest.epoch() == state.view().lastEpoch()
                && (newest.gap() != null || known.size() == 1);
        StoreSession session = lease.connectedSession();
        if (!complete && session != null) {
            loop.onResult(session.read(List.of(paths.history())), read -> {
                StoreRecord found = read.entry(0);
                if (found != null) {
                    history = List.copyOf(RecordCodec.readHistory(found.value()));
                }
            });
        }
    }
}
