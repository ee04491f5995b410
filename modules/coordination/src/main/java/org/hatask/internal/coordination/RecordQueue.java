package org.hatask.internal.coordination;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/** A queue of records that end with the sessions of those who stand in it, in the order in which they were made. */
public final class RecordQueue implements CandidateQueue {

    private static final byte[] NOTHING = {};
    private static final char SEPARATOR = '~';

    private final Store store;
    private final RecordCache cache;
    private final String prefix;
    private final Runnable changed;
    private final List<EphemeralRecord> former = new ArrayList<>();
    private @Nullable EphemeralRecord place;
    private int entered;

    public RecordQueue(Store store, ClusterState state, Runnable changed) {
        this.store = store;
        this.changed = changed;
        Node self = state.view().self();
        this.prefix = store.paths().election() + "/" + self.id() + SEPARATOR + self.incarnation() + SEPARATOR;
        this.cache = new RecordCache(store, store.paths().election(), true, changed);
    }

    @Override
    public void enter() {
        leave();
        cache.start();
        EphemeralRecord fresh = new EphemeralRecord(store, prefix + ++entered, new EphemeralRecord.RecordListener() {
            @Override
            public void onReconciled() {
                changed.run();
            }
        });
        place = fresh;
        fresh.setDesired(NOTHING);
    }

    @Override
    public boolean isEntered() {
        return place != null;
    }

    @Override
    public @Nullable String path() {
        EphemeralRecord own = place;
        return own != null && own.exists() ? own.path() : null;
    }

    @Override
    public boolean isFirst() {
        return before() == 0;
    }

    @Override
    public boolean isInFront() {
        return before() < FRONT_SIZE;
    }

    /** How many stand before this node; negative while that is not known. */
    private int before() {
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
        former.removeIf(EphemeralRecord::isAbsent);
        former.forEach(EphemeralRecord::reconcile);
        if (place != null && !place.exists()) {
            place.reconcile();
        }
    }

    @Override
    public void leave() {
        EphemeralRecord own = place;
        place = null;
        if (own != null) {
            former.add(own);
            own.setDesired(null);
        }
    }
}
