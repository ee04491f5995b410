package org.hatask.internal.coordination.election;

import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/** Elects the node that has waited longest in the {@link CandidateQueue}, unless an operator has promoted (appointed) a node. */
final class OldestCandidacy extends ElectedCandidacy {

    private final CandidateQueue queue;

    OldestCandidacy(CoordinationStore store, ClusterState state, Runnable changed) {
        super(store, state);
        this.queue = store.queue(state, changed);
    }

    @Override
    void enter() {
        queue.enter();
    }

    @Override
    ElectionDecision decide(boolean appointed) {
        String path = queue.path();
        return path != null && (appointed || queue.isFirst())
                ? new Lead(MastershipConditions.ofCandidate(path))
                : ElectionDecision.WAIT;
    }

    @Override
    boolean isInFront() {
        return queue.isInFront();
    }

    @Override
    public boolean isCandidate() {
        return queue.isEntered();
    }

    @Override
    public List<StoreWrite> guards() {
        @Nullable String path = queue.path();
        return path == null ? List.of() : List.of(StoreWrite.exists(path));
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
