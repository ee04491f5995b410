package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.TaskIds;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.Schedules;
import org.hatask.internal.durable.schedule.Timetable;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.node.DurableWork;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;

/**
 * The entry point to durable tasks on this node. A durable task is a call that is kept in the {@link TaskStore} until a node has executed
 * it. The manager chooses the {@link DurableMode} just before the node joins the cluster, and owns that choice. Thread-safe.
 *
 * <p>During a shutdown, the {@link TaskExecutor} drains: it lets running tasks finish. The executor decides which tasks may still be
 * claimed, and when running tasks are interrupted. {@link #finish()} releases the unfinished tasks before the node leaves the cluster.
 */
public final class TaskManager implements EngineLifecycle, DurableWork, Supervised {

    private final @Nullable Supplier<TaskStore> storeSupplier;
    private final Supplier<WorkerSettings> workerSettings;
    private final DurableDependencies dependencies;
    private final TaskIds ids = new TaskIds();
    private final TaskReads reads;
    private final TaskCommands commands;

    /** Outlives the runtime, so that a node whose engine has failed still reports the failures. */
    final FailureCache failures = new FailureCache();

    private final DurableMode idle = new DurableMode(this);
    private volatile DurableMode mode = idle;
    private volatile Duration clockOffset = Duration.ZERO;
    private volatile @Nullable ManualRuntime manual;

    /**
     * Creates a manager that is not running yet.
     *
     * @param storeSupplier returns the same store every time; not called while there is no durable task. Null without a task store
     * @param workerSettings called at the start, and only if there is a durable task
     */
    public TaskManager(
            @Nullable Supplier<TaskStore> storeSupplier,
            Supplier<WorkerSettings> workerSettings,
            DurableDependencies dependencies) {
        this.storeSupplier = storeSupplier;
        this.workerSettings = workerSettings;
        this.dependencies = dependencies;
        reads = new TaskReads(this, dependencies);
        commands = new TaskCommands(this, reads);
    }

    /** Makes stored tasks and schedules run only through the returned object. Must be called before the start. */
    public ManualRuntime runManually() {
        manual = new ManualRuntime(this, dependencies);
        return manual;
    }

    @Override
    public void start() {
        if (mode.equals(idle)) {
            mode = chooseMode();
            mode.start();
        }
    }

    private DurableMode chooseMode() {
        declaredTasks().forEach(Timetable::checkDeclared);
        ManualRuntime test = manual;
        if (!hasStore()) {
            new TaskStoreCheck(dependencies.storeAdvice()).checkWithoutStore(registry());
            // A test runs each schedule itself.
            return test != null || declaredTasks().isEmpty()
                    ? idle
                    : new SchedulesOnlyMode(
                            this, dependencies, () -> Instant.now().plus(clockOffset));
        }
        // A test can also run a schedule that is switched off.
        if (registry().all().stream()
                .noneMatch(task ->
                        task.isStored() || (test != null && task.schedule().isDeclared()))) {
            return idle;
        }
        return test != null
                ? test.createMode(workerSettings.get())
                : new DurableRuntime(this, dependencies, workerSettings.get());
    }

    Callbacks callbacks() {
        return dependencies.callbacks();
    }

    DurableMode mode() {
        return mode;
    }

    @Override
    public @Nullable String check() {
        return mode.check();
    }

    private TaskRegistry registry() {
        return dependencies.registry().get();
    }

    /** Returns the tasks whose schedules this node declares. */
    List<TaskDefinition> declaredTasks() {
        return registry().all().stream()
                .filter(task ->
                        task.hasSchedule() && dependencies.isScheduleEnabled().test(task))
                .toList();
    }

    /** Sets the time of the schedules without a task store ahead of this node's clock. The test kit does this to move the clock. */
    public void setClockOffset(Duration offset) {
        clockOffset = offset;
        mode.onClockMoved();
    }

    /**
     * Returns whether this node's {@code @Scheduled} declarations are stored, which happens shortly after the start. Also returns true if
     * there is nothing to store.
     */
    public boolean hasStoredSchedules() {
        return mode.hasStoredSchedules();
    }

    /**
     * Records the shutdown in this node's registration. Claiming continues, because a running task may still submit another durable task
     * and wait for it.
     */
    @Override
    public void stop() {
        mode.stop();
    }

    /** Fails the futures that wait for results of durable tasks. The tasks stay stored. */
    @Override
    public void failResultWaits() {
        mode.failResultWaits();
    }

    /**
     * Stops claiming tasks and releases those that have not started. The running tasks will be stored as lost, as if this node had died.
     */
    @Override
    public void onEngineFailure() {
        mode.onEngineFailure();
    }

    @Override
    public boolean isRunning() {
        return mode.isRunning();
    }

    /**
     * Interrupts the running tasks, and waits briefly until the final changes of all claimed tasks are stored. No other node reassigns
     * these tasks while this node is a member.
     */
    @Override
    public void finish() {
        mode.finish();
    }

    /** Finishes the claimed tasks and stops all threads. */
    @Override
    public void close() {
        DurableMode last = mode;
        if (last.isRunning()) {
            mode = idle; // No caller may use the runtime any longer.
        }
        last.close();
    }

    /** Returns false if {@code ha.task-store.type} is {@code none}. */
    @Override
    public boolean hasStore() {
        return storeSupplier != null;
    }

    TaskStore store() {
        if (storeSupplier == null) {
            throw new HaException(notRunningReason());
        }
        return storeSupplier.get();
    }

    /** Returns an id for a new task that is never repeated in the cluster. */
    String nextId() {
        return ids.next();
    }

    /** Reassigns the tasks of a process that has died, even if the process is still listed as a member. Does not block. */
    @Override
    public void onProcessDied(String incarnation) {
        mode.onProcessDied(incarnation);
    }

    /** Returns a sentence that explains why the manager is not running. */
    public String notRunningReason() {
        if (!hasStore()) {
            return "This node has no durable tasks, because it has no task store. " + dependencies.storeAdvice();
        }
        return hasTasks()
                ? "Durable task processing on this node has not started yet or has already stopped. At startup, use"
                        + " tasks and schedules in an ApplicationRunner, and not in @PostConstruct."
                : "This node has no durable tasks. Send the request to a node that has durable tasks.";
    }

    /** Returns whether this node has a durable task; true while its tasks are not known yet. */
    @Override
    public boolean hasTasks() {
        try {
            return registry().all().stream().anyMatch(TaskDefinition::isStored);
        } catch (IllegalStateException e) {
            return true;
        }
    }

    /** Returns whether a task of this node is {@code @Scheduled}, with or without a task store. */
    public boolean hasScheduledTasks() {
        return registry().all().stream().anyMatch(task -> task.schedule().isDeclared());
    }

    public TaskReads reads() {
        return reads;
    }

    public TaskCommands commands() {
        return commands;
    }

    /**
     * Returns the schedules of the cluster.
     *
     * @throws HaException if the manager is not running
     */
    public Schedules schedules() {
        return mode.runtime().schedules.schedules();
    }

    /**
     * Returns the limits of the cluster.
     *
     * @throws HaException if the manager is not running
     */
    public ClusterLimits limits() {
        return mode.runtime().limits;
    }

    /**
     * Returns the batches of the cluster.
     *
     * @throws HaException if the manager is not running
     */
    public Batches batches() {
        return mode.runtime().batches;
    }
}
