package org.hatask.internal.execute;

import org.hatask.Role;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@code MASTER} task may start on this node. The caller's view of the cluster may be out of date, so
 * every attempt carries the <em>epoch</em> that the caller expects: a number that increases with every new master. This
 * node must be the master in that epoch, and its promotion must be complete. Thread-safe.
 */
public final class MasterAdmission {

    /** Reports the state of the {@code @MasterOnly} beans. Must not block. */
    public interface MasterBeans {

        /** The beans of a node without a {@code @MasterOnly} bean. */
        MasterBeans NONE = beanName -> false;

        /** Returns whether the bean is {@code @MasterOnly} and not started, so that its tasks are refused. */
        boolean isStopped(String beanName);
    }

    private final Mastership mastership;
    private final MasterBeans beans;

    /**
     * The epoch of the cluster's mastership whose promotion is complete, or 0 if tasks are refused. A hand-over does
     * not reset the value, because {@link Drains} then decides which tasks may start.
     */
    private volatile long openEpoch;

    public MasterAdmission(Mastership mastership, MasterBeans beans) {
        this.mastership = mastership;
        this.beans = beans;
    }

    /** Starts to admit tasks of this epoch. The lease is still checked for every task. */
    public void open(long epoch) {
        openEpoch = epoch;
    }

    /** Refuses new tasks from now on. Running tasks continue. */
    public void close() {
        openEpoch = 0;
    }

    /**
     * Returns why an attempt must not start now, or null if the attempt may start or is no {@code MASTER} attempt.
     *
     * @param partition the partition of the attempt
     * @param epoch the epoch for which the caller sent the attempt
     * @param nodeId the id of this node, for the message
     */
    public Outcome.@Nullable Refused refusal(TaskDefinition task, Partition partition, long epoch, String nodeId) {
        if (task.placement().role() != Role.MASTER) {
            return null;
        }
        long heldEpoch = mastership.heldEpoch(partition);
        if (heldEpoch == 0) {
            return new Outcome.Refused(
                    Refusal.NOT_MASTER, "node " + nodeId + " does not hold a valid lease as master of " + partition);
        }
        if (heldEpoch != epoch) {
            return new Outcome.Refused(
                    Refusal.STALE_EPOCH,
                    "node " + nodeId + " is master of " + partition + " in epoch " + heldEpoch + ", not " + epoch);
        }
        // openEpoch covers only the cluster's master. For the partitions of groups, Mastership has this state.
        if (partition.isCluster() ? heldEpoch != openEpoch : !mastership.admitsTasks(partition)) {
            return new Outcome.Refused(
                    Refusal.NOT_MASTER, "node " + nodeId + " is being promoted or is handing over its mastership");
        }
        String bean = task.signature().beanName();
        return beans.isStopped(bean)
                ? new Outcome.Refused(
                        Refusal.NOT_MASTER, "the @MasterOnly bean '" + bean + "' is not started on node " + nodeId)
                : null;
    }
}
