package org.hatask.internal.cluster;

/**
 * Registers this node in the cluster and publishes the members to the {@link ClusterState}. During a store outage the last known members
 * stay in the view. Thread-safe.
 */
public interface Membership extends AutoCloseable {

    /**
     * Starts to join and to watch the members, and returns immediately. Joining is retried in the background, even if the store is not
     * reachable yet.
     */
    void start();

    /** Updates this node's member record from the current {@link ClusterView#self()}. Returns immediately. */
    void publishSelf();

    /** Deletes this node's member record and does not join again. Blocks for a few seconds at most. */
    void leave();

    /** Leaves the cluster if necessary and releases all resources. */
    @Override
    void close();
}
