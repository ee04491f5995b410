package org.hatask.internal.coordination.store;

import java.util.Comparator;
import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * A {@link CandidateQueue} for stores without a queue of their own. Each candidate creates an ephemeral record, which disappears with the
 * candidate's session. The records are never updated, so their revisions give the order of arrival. The coordination thread (the
 * {@link Loop}) owns the state.
 */
public final class RecordQueue implements CandidateQueue {

    private static final byte[] EMPTY = {};
    private static final char SEPARATOR = '~';

    private final CoordinationStore store;
    private final RecordCache cache;
    private final String prefix;
    private final Runnable onChanged;
    private final SingleFlight deleteWrite;

    private @Nullable EphemeralRecord ownRecord;
    private int entryCount;

    public RecordQueue(CoordinationStore store, ClusterState state, Runnable onChanged) {
        this.store = store;
        this.onChanged = onChanged;
        this.deleteWrite = new SingleFlight(store.loop());
        Node self = state.view().self();
        this.prefix = store.paths().election() + "/" + self.id() + SEPARATOR + self.incarnation() + SEPARATOR;
        this.cache = new RecordCache(store, store.paths().election(), true, onChanged);
    }

    @Override
    public void enter() {
        leave();
        cache.start();
        EphemeralRecord newRecord =
                new EphemeralRecord(store, prefix + ++entryCount, new EphemeralRecord.RecordListener() {
                    @Override
                    public void onReconciled() {
                        onChanged.run();
                    }
                });
        ownRecord = newRecord;
        newRecord.setDesired(EMPTY);
    }

    @Override
    public boolean isEntered() {
        return ownRecord != null;
    }

    @Override
    public @Nullable String path() {
        EphemeralRecord own = ownRecord;
        return own != null && own.exists() ? own.path() : null;
    }

    @Override
    public boolean isFirst() {
        return position() == 0;
    }

    @Override
    public boolean isInFront() {
        return position() < FRONT_SIZE;
    }

    /** Returns the number of candidates that precede this node, or -1 if the position is unknown, which counts as in front. */
    private int position() {
        String own = path();
        List<String> all = cache.all().stream()
                .filter(entry -> entry.owner() != 0)
                .sorted(Comparator.comparingLong(StoreRecord::revision))
                .map(StoreRecord::path)
                .toList();
        return own == null ? -1 : all.indexOf(own);
    }

    @Override
    public void check() {
        deleteFormerRecord();
        if (ownRecord != null && !ownRecord.exists()) {
            ownRecord.reconcile();
        }
    }

    /**
     * Deletes a record of an earlier entry, which would block the queue as long as the session lives. Either its deletion has failed, or
     * the store has gone back to an earlier state.
     */
    private void deleteFormerRecord() {
        StoreSession session = store.session();
        String current = ownRecord == null ? null : ownRecord.path();
        for (StoreRecord entry : cache.all()) {
            if (session != null
                    && entry.owner() == session.id()
                    && !entry.path().equals(current)) {
                deleteWrite.run(
                        () -> session.write(List.of(StoreWrite.delete(entry.path(), entry.version()))), response -> {});
            }
        }
    }

    @Override
    public void leave() {
        EphemeralRecord own = ownRecord;
        ownRecord = null;
        if (own != null) {
            own.setDesired(null);
        }
    }
}
