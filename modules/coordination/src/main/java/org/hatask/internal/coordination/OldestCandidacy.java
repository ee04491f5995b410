package org.hatask.internal.coordination;

import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/** Entitled is the candidate that has waited longest in the store's queue, or whom an operator has appointed. */
final class OldestCandidacy extends ElectedCandidacy {

    private final CandidateQueue queue;

    OldestCandidacy(Store store, MastershipHolder holder, ClusterState state) {
        super(store, holder, state);
        this.queue = store.queue(state, holder::reconsider);
    }

    @Override
    void enter() {
        queue.enter();
    }

    @Override
    void decide(boolean appointed) {
        String path = queue.path();
        if (path != null && (appointed || queue.isFirst())) {
            holder.entitled(Entitlement.ofCandidate(path));
        } else {
            holder.notEntitled();
        }
    }

    @Override
    boolean isInFront() {
        return queue.isInFront();
    }

    @Override
    public boolean isStanding() {
        return queue.isEntered();
    }

    @Override
    public List<Write> guards() {
        @Nullable String path = queue.path();
        return path == null ? List.of() : List.of(Write.exists(path));
    }

    @Override
    public void withdraw() {
        holder.notEntitled();
        queue.leave();
    }

    @Override
    public void check() {
        queue.check();
    }

    /** Its next place is behind all others anyway. */
    @Override
    public void deposed() {}
}
