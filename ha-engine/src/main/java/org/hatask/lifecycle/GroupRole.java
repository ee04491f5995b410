package org.hatask.lifecycle;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.cluster.ClusterState;
import org.hatask.cluster.Partition;
import org.hatask.coordination.groups.GroupListener;
import org.hatask.execute.TaskExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What follows for tasks when this node becomes master of parts of groups, and is it no more. Whether a task may begin the executor asks
 * the mastership itself.
 */
public final class GroupRole implements GroupListener {

    private static final Logger log = LoggerFactory.getLogger(GroupRole.class);

    private final Supplier<TaskExecutor> executor;
    private final Audience audience;
    private final ClusterState cluster;
    private final Duration drainTimeout;

    /** How long calls may be held up only to spread the work. */
    private final Duration patience;

    /** Told when it has happened. */
    public interface Audience {

        /** This node became master of these, in these epochs. */
        void gained(Map<Partition, Long> epochs, String cause);

        /** It is not any more. */
        void lost(Map<Partition, Long> epochs, String cause);
    }

    /**
     * @param executor looked up late, as it knows the mastership
     * @param audience told of what was gained and lost
     * @param drainTimeout how long running tasks may take to end before a hand-over
     * @param electionWait how long calls wait for a master
     */
    public GroupRole(
            Supplier<TaskExecutor> executor,
            Audience audience,
            ClusterState cluster,
            Duration drainTimeout,
            Duration electionWait) {
        this.executor = executor;
        this.audience = audience;
        this.cluster = cluster;
        this.drainTimeout = drainTimeout;
        this.patience = electionWait.dividedBy(3);
    }

    @Override
    public void gained(Map<Partition, Long> epochs) {
        String cause = cluster.view().assignment().changes().entrySet().stream()
                .filter(change -> epochs.containsValue(change.getKey()))
                .map(change -> change.getValue().cause())
                .distinct()
                .collect(Collectors.joining("; "));
        audience.gained(epochs, cause);
    }

    @Override
    public void lost(Map<Partition, Long> epochs, String cause) {
        epochs.forEach(executor.get()::stopMasterTasks);
        audience.lost(epochs, cause);
    }

    @Override
    public CompletableFuture<?> handingOver(Partition partition, long epoch) {
        return executor.get().masterTasksEnded(partition, drainTimeout).thenAccept(ended -> {
            if (!ended) {
                log.warn(
                        "Tasks for the master of {} still run after {} and are interrupted: it is handed over",
                        partition,
                        drainTimeout);
                executor.get().stopMasterTasks(partition, epoch);
            }
        });
    }

    @Override
    public boolean isBusy(Partition partition) {
        return executor.get().runsLongMasterTask(partition, patience);
    }

    @Override
    public CompletableFuture<Boolean> rebalancing(Partition partition, long epoch) {
        return executor.get().masterTasksEnded(partition, patience);
    }
}
