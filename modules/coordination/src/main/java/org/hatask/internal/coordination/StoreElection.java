package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.jspecify.annotations.Nullable;

/**
 * An election over a {@link Store}: one {@link MastershipHolder} with one way of choosing. Nodes that are not eligible, take no
 * tasks or were taken out by an operator only watch.
 *
 * <p>When the master is killed, the next one stands after its session timeout, or as soon as others have seen that its process is
 * gone; when it is paused longer than that, it finds itself deposed before it runs anything; when it is cut off, it stops at the end
 * of its lease, before another begins.
 */
public final class StoreElection implements MasterElection {

    private static final Duration RESIGN_WAIT = Duration.ofSeconds(4);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

    /** After which a node that has started usually knows the master. */
    private static final Duration SETTLED = Duration.ofSeconds(3);

    private final Loop loop;
    private final ClusterState state;
    private final MastershipHolder holder;
    private final DeadMasterRemover deposition;

    /** How the master is chosen. */
    public enum ElectionStrategy {
        /** Who has waited longest. */
        OLDEST,
        /** The node with the smallest id, which takes over in order when it returns. */
        LOWEST_NODE_ID,
        /** Whom the operator has appointed, and nobody while that one is away. */
        ASSIGNED
    }

    /**
     * @param listener told on the store's loop
     */
    public StoreElection(ElectionStrategy strategy, Store store, ClusterState state, MastershipListener listener) {
        this.loop = store.loop();
        this.state = state;
        this.holder = new MastershipHolder(strategy, store, state, listener);
        this.deposition = new DeadMasterRemover(store, state);
    }

    @Override
    public void start() {
        loop.execute(holder::start);
        loop.schedule(SETTLED, deposition::warmUp);
    }

    @Override
    public Mastership mastership() {
        return holder;
    }

    /** Whether it would hold the mastership as soon as it won it. */
    public boolean hasValidLease() {
        return holder.hasValidLease();
    }

    @Override
    public void resign(String cause, Duration atMost) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> holder.resign(cause).thenRun(() -> done.complete(null)));
        if (!loop.isCurrent()) {
            done.completeOnTimeout(null, atMost.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    @Override
    public void release(long epoch, String cause) {
        loop.execute(() -> holder.releaseAfterFailure(epoch, cause));
    }

    @Override
    public void preferOtherNodes(@Nullable String why) {
        loop.execute(() -> holder.preferOtherNodes(why));
    }

    @Override
    public void reportMasterDead(Master master) {
        loop.execute(() -> deposition.reportDead(master));
    }

    @Override
    public void reportMasterAlive(Master master) {
        loop.execute(() -> deposition.reportAlive(master));
    }

    @Override
    public List<MasterChange> history() {
        return holder.history();
    }

    /** For the log. */
    @Override
    public String toString() {
        return holder.toString();
    }

    @Override
    public void close() {
        resign("stop of " + state.view().self().id(), RESIGN_WAIT);
        loop.executeAndWait(holder::close, CLOSE_WAIT);
    }
}
