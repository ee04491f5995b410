package org.hatask.internal.cluster;

import java.time.Duration;
import java.util.List;

/**
 * Elects the master. Publishes the current master to the {@link ClusterState}, and notifies a listener when this node gains or loses the
 * mastership. Thread-safe.
 *
 * <p>Every implementation guarantees the following:
 *
 * <ul>
 *   <li>At most one node holds the {@link Mastership} at any time.
 *   <li>Each mastership has a number, its epoch. Each epoch has one master, and a later master has a higher epoch.
 *   <li>A mastership that is not renewed expires on the master's node before another node becomes master.
 * </ul>
 */
public interface MasterElection extends AutoCloseable {

    /** Starts to watch the master, and enters the election if this node is eligible. Returns immediately. */
    void start();

    /** Returns this node's mastership. */
    Mastership mastership();

    /**
     * Hands the mastership over if this node is master, and leaves the election permanently. Blocks until another node can be elected. The
     * running MASTER tasks finish first; see {@link MastershipListener#onHandOver}.
     *
     * @param cause the text for the history, such as {@code n1 began to shut down}
     * @param atMost the longest time to block; the hand-over continues after that time
     */
    void resign(String cause, Duration atMost);

    /**
     * Releases the mastership without a hand-over, because this node cannot start its {@code @MasterOnly} beans. If only operators choose the
     * master, this node does not try again before the next promotion. Does nothing unless this node is master in the given epoch. Returns
     * immediately.
     *
     * @param cause the text for the history
     */
    void release(long epoch, String cause);

    /**
     * Reports that the master's address refuses connections. If enough nodes report this, they delete the master's records, so that the
     * election does not wait for the master's session to expire. Does nothing if only operators choose the master. Returns immediately.
     */
    void reportMasterDead(Master master);

    /** Withdraws {@link #reportMasterDead}, because this node has reached the master again. Returns immediately. */
    void reportMasterAlive(Master master);

    /** Returns the recent changes of the master that this node has read, oldest first. */
    List<MasterChange> history();

    /** Resigns if necessary and releases all resources. */
    @Override
    void close();
}
