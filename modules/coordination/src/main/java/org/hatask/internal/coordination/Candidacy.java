package org.hatask.internal.coordination;

import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * An election strategy: decides whether this node is entitled to the mastership. The {@link MastershipHolder} acts on the decision.
 *
 * <p>Called on the loop. A candidacy has no reference to the holder. It returns a {@link ElectionDecision}, and requests a new evaluation
 * through a callback that only queues a task on the loop.
 */
interface Candidacy {

    /** The result of {@link #evaluate}. */
    sealed interface ElectionDecision {
        ElectionDecision WAIT = new NoChange();
    }

    /** This node may become master as soon as no other node is master. */
    record Lead(MastershipConditions conditions) implements ElectionDecision {}

    /** This node may not become master, but keeps a mastership that it already holds. */
    record NoChange() implements ElectionDecision {}

    /** This node may not become master, and hands over a mastership that it already holds. */
    record StepDown(String cause) implements ElectionDecision {}

    /**
     * Creates the candidacy for a strategy.
     *
     * @param changed called on the loop when {@link #evaluate} may have a different result
     */
    static Candidacy create(
            StoreElection.ElectionStrategy strategy,
            Store store,
            ClusterState state,
            LeaseRenewer lease,
            Runnable changed) {
        Runnable queued = () -> store.loop().execute(changed);
        return switch (strategy) {
            case OLDEST -> new OldestCandidacy(store, state, queued);
            case LOWEST_NODE_ID -> new LowestNodeIdCandidacy(store, state, lease, queued);
            case ASSIGNED -> new AssignedCandidacy(store, state);
        };
    }

    /** Enters the election with the current session, if this node may lead. A node that is already a candidate loses its position. */
    void enterElection();

    boolean isCandidate();

    /** Leaves the election. */
    void withdraw();

    /** Decides on the current members and operator commands. May enter or leave the election. */
    ElectionDecision evaluate(boolean isMaster);

    /** Returns whether this node is among the next to lead. The other candidates save load by not keeping their lease valid. */
    boolean mayLeadSoon();

    /** Returns the conditions that hold while this node is a candidate; empty if it has no record. */
    List<StoreWrite> guards();

    /** Retries whatever has failed. Called on every tick while this node waits or leads. */
    void check();

    /** Prefers any other node that can lead, until it is called with null. */
    default void preferOtherNodes(@Nullable String reason) {}

    /** Records that other nodes have deposed this node. {@link #enterElection} follows. */
    default void onDeposed() {}

    /** Records that this node released the mastership because it could not start its duties. */
    default void onPromotionFailed() {}
}
