package org.hatask.internal.coordination;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.coordination.Store.Copy;
import org.jspecify.annotations.Nullable;

/**
 * Watches who is master, for {@link ClusterState}, and the history. What its copy of the record says may be late: before anything
 * follows from it the store itself is asked. Belongs to the loop, but for {@link #history()}.
 */
final class MasterWatch {

    private final Store store;
    private final Loop loop;
    private final Paths paths;
    private final ClusterState state;
    private final MastershipHolder holder;
    private final Takeover takeover;
    private final Copy copy;
    private boolean started;
    private boolean filled;
    private volatile List<MasterChange> history = List.of();

    MasterWatch(Store store, ClusterState state, MastershipHolder holder, Takeover takeover) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.holder = holder;
        this.takeover = takeover;
        this.copy = store.copy(
                paths.master(),
                false,
                () -> {
                    filled = true;
                    look();
                },
                this::look);
    }

    void start() {
        if (!started) {
            started = true;
            copy.start();
        }
    }

    void close() {
        if (started) {
            copy.close();
        }
    }

    /** The last changes of master, oldest first. For any thread. */
    List<MasterChange> history() {
        return history;
    }

    /** The record of the master is another one, or may be. */
    void look() {
        StoreSession session = holder.connected();
        if (session == null || !filled) {
            return;
        }
        Entry seen = copy.get(paths.master()).orElse(null);
        Term term = holder.term();
        if (term != null) {
            lookAtOwn(term, seen);
        } else if (seen == null) {
            state.setMaster(null);
            holder.takeIfFree();
        } else {
            lookAtOther(session, seen);
        }
        readHistoryIfIncomplete();
    }

    /**
     * A renewal sees that the record is gone, but not whose it is: one that was put in the place of ours is as new. So where the copy
     * is not ours, which may be late, the store is asked.
     */
    private void lookAtOwn(Term term, @Nullable Entry seen) {
        if (seen == null) {
            holder.renew();
        } else if (!isOf(term, seen)) {
            term.session()
                    .read(List.of(paths.master()))
                    .thenAcceptAsync(
                            read -> {
                                Entry found = read.entry(0);
                                if (found != null && !isOf(term, found) && term == holder.term()) {
                                    holder.deposed("the record of the master is another's");
                                }
                            },
                            loop)
                    .whenComplete(loop::reportFailure);
        }
    }

    private static boolean isOf(Term term, Entry record) {
        return record.owner() == term.session().id() && MasterRecords.epochOf(record) == term.epoch();
    }

    private void lookAtOther(StoreSession session, Entry seen) {
        Optional<Master> master = Records.readMaster(seen.value());
        boolean known = master.isPresent() && master.get().equals(state.view().master());
        boolean ours = MasterRecords.isOf(seen, state.view().self()) || seen.owner() == session.id();
        if (known && !ours) {
            return;
        }
        session.read(List.of(paths.epoch(), paths.master()))
                .thenAcceptAsync(
                        read -> {
                            Entry epoch = read.entry(0);
                            Entry found = read.entry(1);
                            // Another revision: the copy will tell of it, too.
                            if (epoch != null
                                    && found != null
                                    && found.revision() == seen.revision()
                                    && holder.term() == null
                                    && holder.connected() == session) {
                                judge(session, epoch, found);
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    /** Is it a master? */
    private void judge(StoreSession session, Entry epoch, Entry found) {
        Optional<Master> master =
                Records.readMaster(found.value()).filter(record -> MasterRecords.isGenuine(epoch, found));
        long lastEpoch = state.view().lastEpoch();
        if (master.isEmpty()) {
            report(found, "is no record of the master of epoch " + epoch.version() + " and is ignored");
            state.setMaster(null);
        } else if (master.get().epoch() < lastEpoch) {
            report(
                    found,
                    "names master " + master.get().nodeId() + " of epoch "
                            + master.get().epoch() + ", but epoch " + lastEpoch
                            + " was already seen: it is ignored");
            // A master who does not know the epochs that this node has seen must not stay: raising the epoch deposes
            // it.
            takeover.raise(session, epoch.version())
                    .thenRunAsync(holder::takeIfFree, loop)
                    .whenComplete(loop::reportFailure);
        } else {
            state.setMaster(master.get());
            readHistoryIfIncomplete();
        }
        boolean ours = MasterRecords.isOf(found, state.view().self()) || found.owner() == session.id();
        if (ours && holder.isLeftover(found)) {
            // The answer to its removal, or to its creation, got lost. Nobody can begin while it stands.
            session.write(takeover.removal(epoch, found))
                    .thenRunAsync(this::look, loop)
                    .whenComplete(loop::reportFailure);
        }
    }

    private void report(Entry found, String problem) {
        store.problems().oddRecords().report(paths.master(), found.revision(), problem);
    }

    /** It is long, and all read it. The gap of a change is written a moment after the change; the first has none. */
    private void readHistoryIfIncomplete() {
        List<MasterChange> known = history;
        MasterChange newest = known.isEmpty() ? null : known.get(known.size() - 1);
        boolean complete = newest != null
                && newest.epoch() == state.view().lastEpoch()
                && (newest.gap() != null || known.size() == 1);
        StoreSession session = holder.connected();
        if (!complete && session != null) {
            session.read(List.of(paths.history()))
                    .thenAcceptAsync(
                            read -> {
                                Entry found = read.entry(0);
                                if (found != null) {
                                    history = List.copyOf(Records.readHistory(found.value()));
                                }
                            },
                            loop)
                    .whenComplete(loop::reportFailure);
        }
    }
}
