package org.hatask.internal.lifecycle;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.groups.GroupListener;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskExecutor;

/**
 * What follows for tasks when this node becomes master of parts of groups, and is it no more. Whether a task may begin the executor asks
 * the mastership itself.
 */
public final class GroupRole implements GroupListener {

    private final Supplier<TaskExecutor> executor;
    private final PartitionOwnershipListener listener;
    private final ClusterState cluster;
    private final Drains.DrainLimits limits;

    /** Told when it has happened. */
    public interface PartitionOwnershipListener {

        /** This node became master of these, in these epochs. */
        void onPartitionsGained(Map<Partition, Long> epochs, String cause);

        /** It is not any more. */
        void onPartitionsLost(Map<Partition, Long> epochs, String cause);
    }

    /**
     * @param executor looked up late, as it knows the mastership
     * @param audience told of what was gained and lost
     */
    public GroupRole(
            Supplier<TaskExecutor> executor,
            PartitionOwnershipListener audience,
            ClusterState cluster,
            Drains.DrainLimits limits) {
        this.executor = executor;
        this.listener = audience;
        this.cluster = cluster;
        this.limits = limits;
    }

    @Override
    public void onGained(Map<Partition, Long> epochs) {
        String cause = cluster.view().assignment().changes().entrySet().stream()
                .filter(change -> epochs.containsValue(change.getKey()))
                .map(change -> change.getValue().cause())
                .distinct()
                .collect(Collectors.joining("; "));
        listener.onPartitionsGained(epochs, cause);
    }

    @Override
    public void onLost(Map<Partition, Long> epochs, String cause) {
        epochs.forEach(executor.get()::stopMasterTasks);
        listener.onPartitionsLost(epochs, cause);
    }

    @Override
    public CompletableFuture<?> onHandOver(Partition partition, long epoch) {
        return executor.get().drains().handOver(partition, epoch, limits);
    }

    @Override
    public boolean isBusy(Partition partition) {
        return executor.get().runsLongMasterTask(partition, limits.rebalancingHold());
    }

    @Override
    public CompletableFuture<Boolean> onRebalance(Partition partition, long epoch) {
        return executor.get().drains().rebalance(partition, epoch, limits);
    }
}
