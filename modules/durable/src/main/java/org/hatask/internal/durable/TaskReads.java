package org.hatask.internal.durable;

import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.admin.ActivityHistory;
import org.hatask.internal.durable.admin.RequestQueue;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.admin.TaskLoader;
import org.hatask.internal.durable.admin.TaskPage;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.watch.BacklogMonitor;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.TaskFailures;
import org.hatask.internal.durable.watch.UnrunnableTasks;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.execute.StoredContext;
import org.jspecify.annotations.Nullable;

/**
 * Reads durable tasks and their status, for operators and for the application. A method that needs the limits or the backlog throws an
 * {@link HaException} if this node runs no stored tasks. Thread-safe.
 */
public final class TaskReads {

    private final TaskStoreAccess access;
    private final CurrentMode mode;
    private final DurableDependencies dependencies;
    private final RequestQueue operatorReads = new RequestQueue();

    TaskReads(TaskStoreAccess access, CurrentMode mode, DurableDependencies dependencies) {
        this.access = access;
        this.mode = mode;
        this.dependencies = dependencies;
    }

    /** Returns the queue through which the endpoint, the console and the metrics of this node read the store. */
    public RequestQueue operatorReads() {
        return operatorReads;
    }

    /** Returns the time of the store's clock. */
    public Instant now() {
        return access.store().now();
    }

    /** Returns the task with this id. */
    public Optional<TaskRecord> find(String taskId) {
        return access.store().find(List.of(taskId)).stream().findFirst();
    }

    /** Returns whether the store has a row with this id, even if this node cannot read the row. */
    public boolean isStored(String taskId) {
        return !access.store().sizes(List.of(taskId)).isEmpty();
    }

    /** Returns the task of this name with this idempotency key. */
    public Optional<TaskRecord> find(String task, String idempotencyKey) {
        return access.store().find(task, idempotencyKey);
    }

    /** Returns the {@linkplain TaskRecord#summary summary} of the task with this id. */
    public Optional<TaskRecord> summary(String taskId) {
        return access.store().summaries(List.of(taskId)).stream().findFirst();
    }

    public List<TaskRecord> list(TaskQuery query) {
        return access.store().list(query);
    }

    /** Finds up to {@code atMost} tasks, among the next {@value TaskPage#MAX_EXAMINED} that the filter's query lists. */
    public TaskPage search(TaskFilter filter, TaskQuery.@Nullable Position after, int atMost) {
        return TaskPage.find(this::list, filter, filter::test, after, atMost);
    }

    /** Returns a loader for one request. */
    public TaskLoader newLoader() {
        return new TaskLoader(access.store());
    }

    /** Returns the ids of the failed scheduled runs among these tasks that no longer need an operator, because they are superseded. */
    public Set<String> supersededRuns(List<TaskRecord> tasks) {
        return mode.runtime().schedules.schedules().superseded(tasks);
    }

    /** Returns the name of the user whose authority the task carries. The record must not be a summary. */
    public Optional<String> userOf(TaskRecord task) {
        return dependencies
                .executor()
                .callerContext()
                .userName(StoredContext.parse(task.context()).values());
    }

    /** Returns the checkpoints and the progress of the tasks. */
    public JournalStore journal() {
        return access.store().journal();
    }

    /** Returns whether the later tasks of this task's key wait until an operator retries or cancels the task. */
    public boolean haltsKey(TaskRecord task) {
        return HaltedKeys.halts(task) && mode.runtime().limits.isOrdered(task.task());
    }

    /**
     * Maps the id of each task that waits behind an earlier task of its ordered key to the first task of that key. Reads the store only for
     * waiting tasks of ordered names. A summary with a shortened key is left out.
     */
    public Map<String, TaskRecord> firstOfKeys(List<TaskRecord> tasks) {
        Map<String, TaskRecord> firstById = new HashMap<>();
        tasks.stream()
                .filter(TaskRecord::isWaiting)
                .collect(Collectors.groupingBy(task -> namesInOrderWith(task.task())))
                .forEach((names, waiting) -> {
                    Set<String> keys = waiting.stream().map(TaskReads::keyOf).collect(Collectors.toSet());
                    Map<String, TaskRecord> byKey =
                            names.isEmpty() ? Map.of() : access.store().firstOfKeys(names, keys);
                    for (TaskRecord task : waiting) {
                        TaskRecord first = byKey.get(keyOf(task));
                        if (first != null && !first.id().equals(task.id())) {
                            firstById.put(task.id(), first);
                        }
                    }
                });
        return firstById;
    }

    /** The names of one limit share the order of a key. */
    private List<String> namesInOrderWith(String task) {
        return TaskLimit.tasksOf(
                ClusterLimits.applyingTo(task, mode.runtime().limits.declared()).stream()
                        .filter(TaskLimit::ordered));
    }

    private static String keyOf(TaskRecord task) {
        return Objects.requireNonNullElse(task.flow().key(), "");
    }

    /** Returns the reason why this node cannot {@linkplain DurableTasks#runAgain submit a copy} of the task, if there is one. */
    public Optional<String> explainNotCopyable(TaskRecord task) {
        if (task.schedule() != null) {
            return Optional.of("The task is a scheduled run. Run its schedule instead.");
        }
        if (task.failureOf() != null) {
            return Optional.of("The task is a failure handler, which only a failure can start.");
        }
        if (task.batch() != null) {
            return Optional.of("The task is part of batch " + task.batch().batchId() + ", and cannot run alone.");
        }
        if (task.state() != TaskState.SUCCEEDED && task.state() != TaskState.CANCELLED) {
            return Optional.of("The task is " + task.state() + ": only a SUCCEEDED or CANCELLED task can run again.");
        }
        return registry().find(task.task()).filter(TaskDefinition::isDurable).isPresent()
                ? Optional.empty()
                : Optional.of("This node has no durable task '" + task.task() + "'. Use a node that has the task.");
    }

    public TaskCounts counts() {
        return access.store().counts();
    }

    /** Counts the tasks of one name. Refuses a wrong name, because the result would otherwise say that no task waits. */
    Map<TaskState, Long> count(String task, Set<TaskState> states) {
        if (registry().find(task).filter(TaskDefinition::isStored).isEmpty()) {
            throw new IllegalArgumentException("There is no durable or scheduled task '" + task
                    + "' on this node. Use one of " + ownNames() + ".");
        }
        return access.store().count(task, states.isEmpty() ? EnumSet.allOf(TaskState.class) : states);
    }

    /** Counts the waiting tasks that have reached their due time, by name and without zeros. */
    public Map<String, Long> dueCounts() {
        return BacklogMonitor.dueCounts(access.store().waiting());
    }

    /** Reads the figures of the last hour. */
    public ActivityHistory activity() {
        return ActivityHistory.read(access.store());
    }

    /** Returns the waiting tasks that no member of the cluster can execute, by name. */
    public List<UnrunnableTasks> unrunnable() {
        return mode.runtime().watch.backlog().findUnrunnable(access.store().waiting());
    }

    /** Returns the names whose due tasks waited for a slot in the last check, without reading the store. */
    public Set<String> waitingForSlots() {
        return mode.runtime().watch.standstills().waitingForSlots();
    }

    /** Returns whether the name was paused in the last check, without reading the store. */
    public boolean isPaused(String task) {
        return mode.runtime().watch.backlog().isPaused(task);
    }

    /** Returns which part of this node's slots for the name is taken, from 0 to 1, without reading the store. */
    public double load(String task, boolean hasBacklog) {
        return mode.runtime().claimLoop.load(task, hasBacklog);
    }

    /** Returns whether the task is due, but waits because it is suspected of crashing nodes. */
    public boolean waitsAsSuspect(TaskRecord task) {
        return task.nodeDeaths() > 0
                && task.isDue(now())
                && mode.runtime().watch.standstills().waitsAsSuspect(task);
    }

    /** Returns the cached status of durable tasks; null if this node runs no stored tasks and no schedule has a problem. */
    public @Nullable DurableStatus status() {
        return mode.get().status();
    }

    /** Returns the unresolved failures of the last refresh. Reads the store only if no refresh has succeeded yet. */
    public List<TaskFailures> failures() {
        if (!mode.failures.hasRefreshed()) {
            mode.runtime().watch.refreshFailures();
        }
        return mode.failures.failures();
    }

    /** Returns the halted keys of the last refresh, without reading the store. */
    public List<HaltedKeys> haltedKeys() {
        return mode.failures.haltedKeys();
    }

    /** Returns how many outcomes on this node were dropped because their claim had ended. */
    public long supersededOutcomes() {
        return mode.findRuntime()
                .map(runtime -> runtime.claimLoop.runner().supersededOutcomes())
                .orElse(0L);
    }

    /** Returns the names of this node's durable tasks and of all waiting tasks. */
    public SortedSet<String> names() {
        SortedSet<String> names = new TreeSet<>();
        access.store().waiting().forEach(tasks -> names.add(tasks.task()));
        names.addAll(ownNames());
        return names;
    }

    /** Returns the names of this node's durable tasks, without reading the store. */
    public List<String> ownNames() {
        return registry().storedNames();
    }

    /**
     * Returns whether the name may belong to a task. This is true if a member has such a task, if the tasks of a member are unknown, or if
     * tasks of this name are waiting.
     */
    public boolean isKnown(String task) {
        List<Node> members = dependencies.cluster().view().members();
        return members.isEmpty() || members.stream().anyMatch(node -> node.mayHaveTask(task)) || names().contains(task);
    }

    /** Returns the paused names, in alphabetical order. */
    public Set<String> paused() {
        return new TreeSet<>(access.store().paused());
    }

    private TaskRegistry registry() {
        return dependencies.registry().get();
    }
}
