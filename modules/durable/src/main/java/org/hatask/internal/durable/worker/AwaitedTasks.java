package org.hatask.internal.durable.worker;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;

/**
 * Lets a draining node, which otherwise claims no new tasks, run the durable tasks whose results its running tasks wait for. Thread-safe.
 */
public final class AwaitedTasks {

    private static final int MAX_LOOKUPS = 500;

    private record Wait(String parentId, String childId) {}

    @SuppressWarnings("UndefinedEquals") // The key is the future itself.
    private final Map<CompletableFuture<?>, Wait> waits = new ConcurrentHashMap<>();

    private final TaskStore store;
    private final DurableDependencies dependencies;

    public AwaitedTasks(TaskStore store, DurableDependencies dependencies) {
        this.store = store;
        this.dependencies = dependencies;
    }

    /** Registers the future of a durable task's result if the current thread runs a task, and returns the future. */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    public <T> CompletableFuture<T> register(String childId, CompletableFuture<T> result) {
        TaskContext.find().ifPresent(parent -> {
            waits.put(result, new Wait(RunningAttempts.idOf(parent), childId));
            result.whenComplete((value, error) -> waits.remove(result));
        });
        return result;
    }

    /** Returns whether the task has an unfinished future of another task's result. */
    public boolean isWaiting(String taskId) {
        waits.keySet().removeIf(CompletableFuture::isDone); // A future's callback may not have run yet.
        return waits.values().stream().anyMatch(wait -> wait.parentId().equals(taskId));
    }

    /** Returns whether a task of this node waits for the attempt, and no other node can execute the attempt's task. */
    public boolean isNeededHere(Attempt attempt) {
        return waits.values().stream().anyMatch(wait -> wait.childId().equals(attempt.taskId()))
                && !RoleRouter.anotherNodeCanExecute(dependencies.cluster().view(), attempt.task());
    }

    /**
     * Lets a draining node start the durable tasks that its running tasks wait for, if no other node can execute them.
     *
     * @param wake wakes the poller
     */
    public void admit(Runnable wake) {
        TaskExecutor executor = dependencies.executor();
        ClusterView view = dependencies.cluster().view();
        boolean draining = executor.drains().isActive() || view.self().state() == NodeState.DRAINED;
        Set<String> names = Set.of();
        if (draining && !waits.isEmpty()) {
            List<String> ids = waits.values().stream()
                    .map(Wait::childId)
                    .limit(MAX_LOOKUPS)
                    .toList();
            TaskRegistry registry = dependencies.registry().get();
            names = store.summaries(ids).stream()
                    .filter(child -> !child.state().isFinished())
                    .flatMap(child -> registry.find(child.task()).stream())
                    .filter(task -> !RoleRouter.anotherNodeCanExecute(view, task))
                    .map(TaskDefinition::name)
                    .collect(Collectors.toSet());
        }
        executor.drains().setAwaitedTasks(names);
        if (!names.isEmpty()) {
            wake.run();
        }
    }
}
