package org.hatask.internal.coordination.election;

import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.StoreWrite;

/**
 * An election strategy, which decides whether this node may become master. The {@link MastershipHolder} acts on the decision. A candidate
 * is a node that takes part in the election, and to lead means to be master.
 *
 * <p>All methods are called on the coordination thread (the {@code Loop}). A candidacy has no reference to the holder. The candidacy
 * returns an {@link ElectionDecision}, and requests a new evaluation through a callback that only queues a task on the loop.
 */
interface Candidacy {

    /** The result of {@link #evaluate}. */
    sealed interface ElectionDecision {
        ElectionDecision WAIT = new NoChange();
    }

    /** This node may become master as soon as no other node is master. */
    record Lead(MastershipConditions conditions) implements ElectionDecision {}

    /** This node may not become master, but keeps an existing mastership. */
    record NoChange() implements ElectionDecision {}

    /** This node may not become master, and hands over an existing mastership. */
    record StepDown(String cause) implements ElectionDecision {}

    /**
     * Creates the candidacy for a strategy.
     *
     * @param changed called on the loop when {@link #evaluate} may have a different result
     */
    static Candidacy create(
            StoreElection.ElectionStrategy strategy,
            CoordinationStore store,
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

    /**
     * Returns whether this node is one of the next few candidates to become master. Only these candidates keep their lease valid, which
     * reduces the load on the store.
     */
    boolean mayLeadSoon();

    /** Returns checks that succeed as long as this node's candidate record exists; empty if this node has no such record. */
    List<StoreWrite> guards();

    /** Retries failed requests. Called on every tick of the {@link LeaseRenewer} while this node waits or leads. */
    void check();

    /** Records that other nodes have deposed this node by deleting its records. {@link #enterElection} is called next. */
    default void onDeposed() {}

    /** Records that this node could not start its master duties, such as primary-only beans, and has released the mastership. */
    default void onPromotionFailed(long epoch) {}
}
