package org.hatask.internal.coordination;

import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/** Elects the candidate that has waited longest in the store's queue, unless an operator has appointed a node. */
final class OldestCandidacy extends ElectedCandidacy {

    private final CandidateQueue queue;

    OldestCandidacy(Store store, ClusterState state, Runnable changed) {
        super(store, state);
        this.queue = store.queue(state, changed);
    }

    @Override
    void enter() {
        queue.enter();
    }

    @Override
    Decision decide(boolean appointed) {
        String path = queue.path();
        return path != null && (appointed || queue.isFirst()) ? new Lead(Entitlement.ofCandidate(path)) : Decision.WAIT;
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
        queue.leave();
    }

    @Override
    public void check() {
        queue.check();
    }
}
