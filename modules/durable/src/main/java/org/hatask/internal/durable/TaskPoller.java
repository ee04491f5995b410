package org.hatask.internal.durable;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.dispatch.RoleRouter;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;

/**
 * Claims due tasks for the free slots of this node. A slot is the capacity to execute one task. The poller also <em>prefetches</em>: it
 * claims tasks for which no slot is free yet, as many as finished during the previous claim. This keeps the slots busy when tasks are
 * faster than a claim. One thread claims; any thread may read and reset the volatile fields.
 */
final class TaskPoller {

    /** For how many poll intervals a task is left to other nodes after an attempt on this node. */
    private static final int INTERVALS_LEFT_TO_OTHERS = 4;

    private static final int MAX_CLAIM_SIZE = 100;

    /** How many tasks may be prefetched for each slot. */
    private static final int MAX_PREFETCH = 3;

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final TaskManager.DurableDependencies dependencies;
    private final ClusterLimits limits;
    private final TaskRegistry registry;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;

    /** How many tasks of each name the next claim prefetches. */
    private volatile Map<String, Integer> prefetch = Map.of();

    private volatile boolean hasBacklog = true;

    TaskPoller(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            AttemptRunner runner,
            TaskManager.DurableDependencies dependencies,
            ClusterLimits limits,
            WorkerSettings settings,
            LongSupplier nanoTime) {
        this.store = store;
        this.lease = lease;
        this.claimedTasks = claimedTasks;
        this.runner = runner;
        this.dependencies = dependencies;
        this.limits = limits;
        this.registry = dependencies.registry().get();
        this.settings = settings;
        this.nanoTime = nanoTime;
    }

    /** Claims due tasks, and returns whether more may be due. */
    boolean claimDue() {
        String worker = lease.worker();
        if (worker == null || dependencies.cluster().view().isIdTaken()) {
            return false;
        }
        hasBacklog = true; // Set first, so that a slot that becomes free during the claim wakes the poller.
        claimedTasks.resetFreedSlots();
        Map<String, ClaimRequest.Claimable> executable =
                executableTasks(dependencies.cluster().view());
        // A claim may return any mix of names, so the name with the least capacity limits the size of the claim.
        // The first claim therefore includes only the names with the most capacity. The operator | runs both claims.
        boolean moreMayBeDue = claim(worker, executable, true) | claim(worker, executable, false);
        Map<String, Integer> freedSlots = claimedTasks.resetFreedSlots();
        // A prefetched task would wait for the limit of this node while another node could execute the task.
        freedSlots.keySet().removeIf(task -> registry.concurrency(task) != null);
        freedSlots.replaceAll((task, freed) -> Math.min(freed, MAX_PREFETCH * settings.concurrency()));
        prefetch = moreMayBeDue ? freedSlots : Map.of();
        return moreMayBeDue;
    }

    private boolean claim(String worker, Map<String, ClaimRequest.Claimable> executable, boolean onlyLargest) {
        Map<String, Integer> freeCapacity = claimedTasks.capacity(executable.keySet());
        Map<String, Integer> capacity = new HashMap<>(freeCapacity);
        prefetch.forEach((task, extra) -> capacity.computeIfPresent(task, (name, slots) -> slots + extra));
        capacity.values().removeIf(slots -> slots <= 0);
        if (capacity.isEmpty()) {
            return false;
        }
        int minCapacity = Collections.min(capacity.values());
        int maxCapacity = Collections.max(capacity.values());
        // All names have the same capacity, so the second claim covers them.
        if (onlyLargest && minCapacity == maxCapacity) {
            return false;
        }
        capacity.values().removeIf(slots -> onlyLargest && slots < maxCapacity);
        int atMost = Math.min(
                onlyLargest ? maxCapacity : minCapacity, Math.min(MAX_CLAIM_SIZE, claimedTasks.finishingCapacity()));
        if (atMost <= 0) {
            return false;
        }
        Map<String, ClaimRequest.Claimable> wanted = new HashMap<>(executable);
        wanted.keySet().retainAll(capacity.keySet());
        boolean prefetches = wanted.keySet().stream().anyMatch(task -> freeCapacity.getOrDefault(task, 0) < atMost);
        Duration leaveToOthers = settings.pollInterval().multipliedBy(INTERVALS_LEFT_TO_OTHERS);
        Lease holder = new Lease(worker, dependencies.cluster().view().self().id());
        List<TaskRecord> records = store.claim(new ClaimRequest(
                holder, withFormerNames(wanted), leaveToOthers, atMost, prefetches, limits.forClaim(), null));
        records.forEach(record -> accept(worker, record));
        hasBacklog = records.size() == atMost || wanted.size() < executable.size();
        return records.size() == atMost;
    }

    /** Adds the former names of the tasks. Omits a task if any of its names is paused. */
    private Map<String, ClaimRequest.Claimable> withFormerNames(Map<String, ClaimRequest.Claimable> wanted) {
        if (wanted.keySet().stream().allMatch(task -> registry.names(task).size() == 1)) {
            return wanted;
        }
        Set<String> paused = store.paused();
        Map<String, ClaimRequest.Claimable> claimableByName = new HashMap<>();
        wanted.forEach((task, claimable) -> {
            List<String> names = registry.names(task);
            if (Collections.disjoint(names, paused)) {
                names.forEach(name -> claimableByName.put(name, claimable));
            }
        });
        return claimableByName;
    }

    /** Tracks a task that the store has assigned to this worker, and starts the task if a slot is free. */
    void accept(String worker, TaskRecord record) {
        TaskDefinition task = registry.find(record.task()).orElseThrow();
        ClaimedTask claimed = new ClaimedTask(worker, task, record, nanoTime.getAsLong());
        if (claimedTasks.add(claimed)) {
            runner.startWaitingTasks();
        } else {
            runner.release(claimed);
        }
    }

    /** Returns whether more tasks may be due than the last claim had capacity for. */
    boolean hasBacklog() {
        return hasBacklog;
    }

    /** Stops prefetching, because prefetched tasks have waited too long for a slot. */
    void resetPrefetch() {
        prefetch = Map.of();
        hasBacklog = true;
    }

    /** Returns the tasks that this node may execute now. */
    private Map<String, ClaimRequest.Claimable> executableTasks(ClusterView view) {
        Map<String, ClaimRequest.Claimable> executable = new HashMap<>();
        for (TaskDefinition task : registry.all()) {
            if (task.isStored() && hasRole(view, task) && runner.admits(task)) {
                Set<String> others = otherEligibleNodes(view, task);
                executable.put(
                        task.name(),
                        new ClaimRequest.Claimable(
                                task.signature(),
                                runner.epoch(task),
                                others,
                                task.onNodeLoss(),
                                task.flow().isKeyed()));
            }
        }
        return executable;
    }

    private boolean hasRole(ClusterView view, TaskDefinition task) {
        boolean master = dependencies.mastership().isHeld();
        return switch (task.role()) {
            case MASTER -> runner.epoch(task) != 0;
            case WORKER -> !master && !view.isMaster(view.self());
            case ANY, ALL -> true;
        };
    }

    private static Set<String> otherEligibleNodes(ClusterView view, TaskDefinition task) {
        Node self = view.self();
        return view.members().stream()
                .filter(node -> !node.isSameProcessAs(self)
                        && node.canReceiveTasks()
                        && task.labelsMissingOn(node).isEmpty()
                        && RoleRouter.hasRole(view, node, task.role(), AttemptRunner.partition(task))
                        && node.findIncompatibility(task.nameOn(node), task.signature())
                                .isEmpty())
                .map(Node::id)
                .collect(Collectors.toSet());
    }
}
