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
 * A <em>group</em> is a separate mastership for some tasks, and is split into <em>partitions</em> that each have their
 * own master. This class stops or drains the {@code MASTER} tasks of a partition when this node loses or hands over the
 * partition, and reports changes of ownership. Gaining a partition needs no further step, because the executor checks
 * the mastership before starting a task.
 */
public final class GroupRole implements GroupListener {

    private final Supplier<TaskExecutor> executor;
    private final ClusterEvents listener;
    private final ClusterState cluster;
    private final Drains.DrainLimits limits;

    /**
     * Creates the role.
     *
     * @param executor resolved lazily, because the executor itself depends on the mastership
     * @param listener notified of gained and lost partitions
     */
    public GroupRole(
            Supplier<TaskExecutor> executor, ClusterEvents listener, ClusterState cluster, Drains.DrainLimits limits) {
        this.executor = executor;
        this.listener = listener;
        this.cluster = cluster;
        this.limits = limits;
    }

    @Override
    public void onGained(Map<Partition, Long> epochs) {
        // The assignment records the cause of each change under the epoch that the change started.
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
