package org.hatask.internal.cluster;

import java.util.concurrent.CompletableFuture;

/** Hears of the own mastership, in order, on a thread of the election that it must not block for long. */
public interface MastershipListener {

    /** This node became master. */
    void onGained(long epoch);

    /** This node is no longer master: its lease has ended, it resigned or it was deposed. */
    void onLost(long epoch, String cause);

    /**
     * Starts an orderly hand-over. This node stays master until the returned future completes.
     *
     * @return completes, with whatever, when no task of the master runs or can start any more
     */
    default CompletableFuture<?> onHandOver(long epoch, String cause) {
        return CompletableFuture.completedFuture(null);
    }
}
