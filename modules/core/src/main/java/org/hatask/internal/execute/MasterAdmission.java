package org.hatask.internal.execute;

import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.jspecify.annotations.Nullable;

/** Whether a task for the master may begin here: only under the epoch that this node holds, and has taken up. Thread-safe. */
public final class MasterAdmission {

    private final Mastership mastership;

    /** The epoch of the completed promotion, or 0. It stays open during a hand-over, in which {@link Drains} decides. */
    private volatile long openEpoch;

    public MasterAdmission(Mastership mastership) {
        this.mastership = mastership;
    }

    /** From now on admits tasks of this epoch; the mastership is asked all the same. */
    public void open(long epoch) {
        openEpoch = epoch;
    }

    /** From now on refuses new tasks; those that run go on. */
    public void close() {
        openEpoch = 0;
    }

    /**
     * Why a task must not begin now; null when it may.
     *
     * @param partition whose master executes it
     * @param epoch for which its caller sent it
     * @param nodeId this node's, for people
     */
    public Outcome.@Nullable Refused refusal(Partition partition, long epoch, String nodeId) {
        long held = mastership.heldEpoch(partition);
        if (held == 0) {
            return new Outcome.Refused(
                    Refusal.NOT_MASTER, "node " + nodeId + " is not master of " + partition + " for certain");
        }
        if (held != epoch) {
            return new Outcome.Refused(
                    Refusal.STALE_EPOCH,
                    "node " + nodeId + " is master of " + partition + " in epoch " + held + ", not " + epoch);
        }
        if (partition.isCluster() ? held != openEpoch : !mastership.admitsTasks(partition)) {
            return new Outcome.Refused(
                    Refusal.NOT_MASTER, "node " + nodeId + " is just taking up its mastership or handing it over");
        }
        return null;
    }
}
