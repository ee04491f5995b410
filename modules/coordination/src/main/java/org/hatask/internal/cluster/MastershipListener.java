package org.hatask.internal.cluster;

import java.util.concurrent.CompletableFuture;

/** Receives the changes of this node's mastership, in order, on the election's thread. Implementations must return quickly. */
public interface MastershipListener {

    /** Called when this node has become master. */
    void onGained(long epoch);

    /**
     * Called when this node is no longer master, because the lease expired or because the node resigned or another node deleted its
     * records.
     */
    void onLost(long epoch, String cause);

    /**
     * Starts a hand-over, which is a planned change of the master. This node stays master until the returned future completes.
     *
     * @return a future that completes, normally or exceptionally, when no MASTER task is running or can start
     */
    default CompletableFuture<?> onHandOver(long epoch, String cause) {
        return CompletableFuture.completedFuture(null);
    }
}
