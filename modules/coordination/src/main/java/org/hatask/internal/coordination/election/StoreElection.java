package org.hatask.internal.coordination.election;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.supervision.Timeouts;

/**
 * The {@link MasterElection} on a {@link CoordinationStore}. Combines a {@link MastershipHolder}, which acquires and holds the mastership, with a
 * {@link DeadMasterRemover}, which speeds up the takeover after a crash. The master acts only while its session with the store is
 * guaranteed to be alive; that time is its lease. Nodes that are not eligible, accept no tasks or are drained only watch the master.
 *
 * <ul>
 *   <li>If the master is killed, another node takes over after the session timeout, or as soon as enough nodes report the death.
 *   <li>If the master pauses for longer than the session timeout, the master detects the expired lease before starting another task.
 *   <li>If the master loses the connection to the store, the master stops when the lease expires, before another node takes over.
 *   <li>A master that an operator has chosen is never deposed, and works until its lease expires, also without a connection.
 * </ul>
 */
public final class StoreElection implements MasterElection {

    private static final Duration RESIGN_WAIT = Duration.ofSeconds(4);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

    /** The time after the start by which a node has usually found the master. */
    private static final Duration WARM_UP_DELAY = Duration.ofSeconds(3);

    private final ElectionStrategy strategy;
    private final Loop loop;
    private final ClusterState state;
    private final MastershipHolder holder;
    private final DeadMasterRemover deadMasterRemover;

    /** How the master is chosen. */
    public enum ElectionStrategy {
        /** The candidate that has waited longest. */
        OLDEST,
        /** The node with the lowest id. When that node returns, the current master hands over. */
        LOWEST_NODE_ID,
        /** The node that an operator has appointed. There is no master while that node is down. */
        ASSIGNED;

        /**
         * Returns whether the master keeps its whole lease, unless it releases the mastership. No witness deposes such a master. It
         * therefore has nothing to learn from the store during its lease, and also works while it is disconnected.
         */
        boolean isLeaseIrrevocable() {
            return this == ASSIGNED;
        }
    }

    /** @param listener called on the store's loop */
    public StoreElection(
            ElectionStrategy strategy, CoordinationStore store, ClusterState state, MastershipListener listener) {
        this.strategy = strategy;
        this.loop = store.loop();
        this.state = state;
        this.holder = new MastershipHolder(strategy, store, state, listener);
        this.deadMasterRemover = new DeadMasterRemover(store, state);
    }

    @Override
    public void start() {
        loop.execute(holder::start);
        loop.schedule(WARM_UP_DELAY, this::warmUp);
    }

    /** Runs the parts of a takeover that write nothing. Their first run loads classes, for which {@code MASTER} calls would wait. */
    private void warmUp() {
        Master master = state.view().master();
        if (master != null) {
            deadMasterRemover.warmUp(master);
            holder.warmUp(master);
        }
    }

    @Override
    public Mastership mastership() {
        return holder;
    }

    @Override
    public void resign(String cause, Duration atMost) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> holder.resign(cause).thenRun(() -> done.complete(null)));
        if (!loop.isCurrent()) {
            Timeouts.completeAfter(done, null, atMost.toNanos()).join();
        }
    }

    @Override
    public void release(long epoch, String cause) {
        loop.execute(() -> holder.releaseAfterFailure(epoch, cause));
    }

    @Override
    public void reportMasterDead(Master master) {
        if (!strategy.isLeaseIrrevocable()) {
            loop.execute(() -> deadMasterRemover.reportDead(master));
        }
    }

    @Override
    public void reportMasterAlive(Master master) {
        loop.execute(() -> deadMasterRemover.reportAlive(master));
    }

    @Override
    public List<MasterChange> history() {
        return holder.history();
    }

    /** Describes the state of the election, for the log. */
    @Override
    public String toString() {
        return holder.toString();
    }

    @Override
    public void close() {
        resign(state.view().self().id() + " was stopped", RESIGN_WAIT);
        loop.executeAndWait(holder::close, CLOSE_WAIT);
    }
}
