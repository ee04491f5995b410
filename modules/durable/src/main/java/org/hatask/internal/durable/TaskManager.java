package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.Schedules;
import org.hatask.internal.durable.schedule.Timetable;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.node.DurableWork;
import org.hatask.internal.node.Engine;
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

    private final TaskStoreAccess access;
    private final Supplier<WorkerSettings> workerSettings;
    private final DurableDependencies dependencies;
    private final CurrentMode mode;
    private final TaskReads reads;
    private final TaskCommands commands;
    private volatile Duration clockOffset = Duration.ZERO;
    private volatile @Nullable ManualRuntime manual;

    /**
     * Creates a manager that is not running yet.
     *
     * @param workerSettings called at the start, and only if there is a durable task
     */
    public TaskManager(
            TaskStoreAccess access, Supplier<WorkerSettings> workerSettings, DurableDependencies dependencies) {
        this.access = access;
        this.workerSettings = workerSettings;
        this.dependencies = dependencies;
        mode = new CurrentMode(access, dependencies.callbacks());
        reads = new TaskReads(access, mode, dependencies);
        commands = new TaskCommands(access, mode, reads);
    }

    /** Creates the implementation of {@link org.hatask.HaTasks}. */
    public DurableTasks newTasks(Engine engine) {
        return new DurableTasks(engine, access, mode, reads, commands);
    }

    /** Creates the implementation of {@link org.hatask.HaSchedules}. */
    public DurableSchedules newSchedules(DurableTasks tasks) {
        return new DurableSchedules(tasks.calls, access, mode);
    }

    /** Makes stored tasks and schedules run only through the returned object. Must be called before the start. */
    public ManualRuntime runManually() {
        manual = new ManualRuntime(access, reads, commands, dependencies);
        return manual;
    }

    @Override
    public void start() {
        if (mode.isIdle()) {
            chooseMode();
            mode.get().start();
        }
    }

    private void chooseMode() {
        dependencies.declaredTasks().forEach(Timetable::checkDeclared);
        TaskRegistry registry = dependencies.registry().get();
        ManualRuntime test = manual;
        if (!hasStore()) {
            new TaskStoreCheck(dependencies.storeAdvice()).checkWithoutStore(registry);
            // A test runs each schedule itself.
            if (test == null && !dependencies.declaredTasks().isEmpty()) {
                mode.runSchedulesOnly(new SchedulesOnlyMode(
                        access, dependencies, mode.failures, () -> Instant.now().plus(clockOffset)));
            }
        } else if (test == null && hasTasks()) {
            mode.runStoredTasks(new DurableRuntime(access, dependencies, workerSettings.get(), mode.failures));
        } else if (test != null && (hasTasks() || hasScheduledTasks())) {
            // A test can also run a schedule that is switched off.
            mode.runStoredTasks(test.createMode(workerSettings.get(), mode.failures));
        }
    }

    @Override
    public @Nullable String check() {
        return mode.get().check();
    }

    /** Sets the time of the schedules without a task store ahead of this node's clock. The test kit does this to move the clock. */
    public void setClockOffset(Duration offset) {
        clockOffset = offset;
        // Work may now be due.
        mode.findRuntime().ifPresent(runtime -> runtime.jobs.wakeAll());
    }

    /**
     * Returns whether this node's {@code @Scheduled} declarations are stored, which happens shortly after the start. Also returns true if
     * there is nothing to store.
     */
    public boolean hasStoredSchedules() {
        return mode.get().hasStoredSchedules();
    }

    /**
     * Returns how many durable tasks and scheduled runs this node holds, from their claim until their outcome is stored. The result is
     * at least 1 while the store may hold a claim whose response this node has not received. Does not access the store.
     */
    public int countClaims() {
        return mode.get().countClaims();
    }

    /**
     * Records the shutdown in this node's registration. Claiming continues, because a running task may still submit another durable task
     * and wait for it.
     */
    @Override
    public void stop() {
        mode.get().stop();
    }

    /** Fails the futures that wait for results of durable tasks. The tasks stay stored. */
    @Override
    public void failResultWaits() {
        mode.findRuntime().ifPresent(runtime -> runtime.results.close());
    }

    /**
     * Stops claiming tasks and releases those that have not started. The running tasks will be stored as lost, as if this node had died.
     */
    @Override
    public void onEngineFailure() {
        mode.get().onEngineFailure();
    }

    /** Tells Spring whether the manager has started a mode. For the application and operators, see {@link #runsStoredTasks}. */
    @Override
    public boolean isRunning() {
        return !mode.isIdle();
    }

    /** Returns whether this node now runs the tasks of a task store. */
    public boolean runsStoredTasks() {
        return mode.findRuntime().isPresent();
    }

    /**
     * Interrupts the running tasks, and waits briefly until the final changes of all claimed tasks are stored. No other node reassigns
     * these tasks while this node is a member.
     */
    @Override
    public void finish() {
        mode.get().finish();
    }

    /** Finishes the claimed tasks and stops all threads. */
    @Override
    public void close() {
        DurableMode last = mode.get();
        mode.leaveRuntime();
        last.close();
    }

    @Override
    public boolean hasStore() {
        return access.hasStore();
    }

    TaskStore store() {
        return access.store();
    }

    /** Reassigns the tasks of a process that has died, even if the process is still listed as a member. Does not block. */
    @Override
    public void onProcessDied(String incarnation) {
        mode.get().onProcessDied(incarnation);
    }

    /** Returns a sentence that explains why this node {@linkplain #runsStoredTasks runs no stored tasks}. */
    public String notRunningReason() {
        return access.notRunningReason();
    }

    @Override
    public boolean hasTasks() {
        return access.hasTasks();
    }

    /** Returns whether a task of this node is {@code @Scheduled}, with or without a task store. */
    public boolean hasScheduledTasks() {
        return dependencies.registry().get().all().stream()
                .anyMatch(task -> task.schedule().isDeclared());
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
     * @throws HaException if this node runs no stored tasks
     */
    public Schedules schedules() {
        return mode.runtime().schedules.schedules();
    }

    /**
     * Returns the limits of the cluster.
     *
     * @throws HaException if this node runs no stored tasks
     */
    public ClusterLimits limits() {
        return mode.runtime().limits;
    }

    /**
     * Returns the batches of the cluster.
     *
     * @throws HaException if this node runs no stored tasks
     */
    public Batches batches() {
        return mode.runtime().batches;
    }
}
