package org.hatask.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.hatask.BatchStatus;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.batch.Batches;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.flow.LimitStatus;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.watch.TaskFailures;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.EngineThreads;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.EventListener;

/**
 * Meters for the number and waiting time of the cluster's durable tasks, which are calls that wait in the task store.
 * The meters are registered only if the application has durable tasks, which is known once the task manager has
 * started.
 */
public final class DurableMeters implements EngineLifecycle, AutoCloseable {

    private record Figures(
            TaskCounts counts,
            Map<String, Long> due,
            Set<String> paused,
            @Nullable Duration oldestDueWithoutLimit,
            List<LimitStatus> limits,
            List<Instant> batchStarts) {}

    private static final int MAX_BATCHES = 200;

    private final TaskManager manager;
    private final TaskReads reads;
    private final Supplier<MeterRegistry> registry;
    private final ThreadPoolExecutor refreshExecutor;
    private final TaskCountsRefresher<Figures> refresher;
    /** Null until the meters are registered. */
    private volatile @Nullable Counter reassignedTasks;

    private volatile boolean running;

    /**
     * Creates the meters.
     *
     * @param refreshInterval how long the counts from the store are reused
     */
    public DurableMeters(TaskManager manager, Supplier<MeterRegistry> registry, Duration refreshInterval) {
        this.manager = manager;
        this.reads = manager.reads();
        this.registry = registry;
        this.refreshExecutor = EngineThreads.newSerialExecutor("ha-metrics-");
        this.refresher = new TaskCountsRefresher<>(
                () -> reads.operatorReads().run("metrics", this::readFigures),
                refreshInterval,
                refreshExecutor,
                System::nanoTime);
    }

    private Figures readFigures() {
        TaskCounts counts = reads.counts();
        Map<String, Long> due = reads.dueCounts();
        List<Instant> batchStarts = manager.batches().list(Batches.UNFINISHED, null, MAX_BATCHES).stream()
                .map(BatchStatus::createdAt)
                .toList();
        ClusterLimits limits = manager.limits();
        return new Figures(
                counts,
                due,
                due.isEmpty() ? Set.of() : reads.paused(),
                counts.oldestDue(task -> !limits.isLimited(task)),
                limits.status(counts, due),
                batchStarts);
    }

    @Override
    public void start() {
        if (manager.runsStoredTasks() && reassignedTasks == null) {
            register(new Meters<>(registry.get(), this));
        }
        // A scheduled run can also fail without a task store, in which case the manager runs no stored tasks.
        if (manager.runsStoredTasks() || manager.hasScheduledTasks()) {
            Meters<TaskReads> meters = new Meters<>(registry.get(), reads);
            meters.gauge(
                    "ha.durable.failures",
                    "Failed, parked and lost runs that neither a later success nor an operator has resolved",
                    source -> source.failures().stream()
                            .mapToInt(TaskFailures::count)
                            .sum());
        }
        running = true;
    }

    private void register(Meters<DurableMeters> meters) {
        meters.gauges(
                "ha.durable.tasks",
                "Durable tasks in the store by state; a database counts at most " + TaskCounts.CAP + " per task name",
                "state",
                TaskState.values(),
                (source, state) ->
                        source.value(figures -> figures.counts().byState().getOrDefault(state, 0L)));
        meters.seconds(
                "ha.durable.oldest.due",
                "Waiting time of the oldest due durable task without a limit; 0 if there is none",
                source -> source.value(figures -> seconds(figures.oldestDueWithoutLimit())));
        for (String task : reads.ownNames()) {
            meters.withTag("task", task)
                    .gauge(
                            "ha.durable.backlog",
                            "Due durable tasks that neither a pause nor a cluster-wide concurrency holds back",
                            source -> source.value(figures -> backlog(figures, task)));
        }
        for (TaskLimit limit : manager.limits().own()) {
            new LimitMeters(limit).register(meters.withTag("limit", limit.name()));
        }
        meters.gauge(
                "ha.durable.batches",
                "Unfinished batches, at most " + MAX_BATCHES,
                source -> source.value(figures -> figures.batchStarts().size()));
        meters.seconds(
                "ha.durable.oldest.batch",
                "Age of the oldest of the counted batches; 0 if there is none",
                source -> source.value(figures -> oldestSeconds(figures.batchStarts())));
        meters.gauge(
                "ha.durable.halted",
                "Tasks that halt an ordered key until an operator retries or cancels them",
                source -> source.reads.haltedKeys().stream()
                        .mapToInt(HaltedKeys::count)
                        .sum());
        meters.gauge(
                "ha.durable.unreadable",
                "Records in the task store that cannot be read and were quarantined",
                source -> source.value(figures -> figures.counts().unreadable()));
        meters.seconds(
                "ha.durable.age",
                "Age of the cached counts of the task store",
                source -> source.refresher.age().toNanos() / 1e9);
        meters.counter(
                "ha.durable.superseded",
                "Results that this node dropped because the task was reassigned or already finished",
                source -> source.reads.supersededOutcomes());
        reassignedTasks = Counter.builder("ha.durable.reassigned")
                .description("Durable tasks that this node recovered from lost nodes")
                .register(meters.registry());
    }

    /** Returns whether the cached figures show a backlog of this name. */
    boolean hasBacklog(String task) {
        return manager.runsStoredTasks() && value(figures -> backlog(figures, task)) > 0;
    }

    /** See {@link TaskReads#load}. */
    double load(String task, boolean hasBacklog) {
        return manager.runsStoredTasks() ? reads.load(task, hasBacklog) : 0;
    }

    /** Paused tasks and tasks beyond a concurrency do not count, because more nodes would not run them. */
    private static long backlog(Figures figures, String task) {
        return !figures.due().containsKey(task) || figures.paused().contains(task)
                ? 0
                : figures.limits().stream()
                        .filter(limit -> limit.effective().tasks().contains(task))
                        .mapToLong(LimitStatus::room)
                        .reduce(figures.due().getOrDefault(task, 0L), Math::min);
    }

    /** Converts a duration to seconds, and null to 0. */
    static double seconds(@Nullable Duration duration) {
        return duration == null ? 0 : duration.toMillis() / 1e3;
    }

    private static double oldestSeconds(List<Instant> newestFirst) {
        return newestFirst.isEmpty()
                ? 0
                : Math.max(0, seconds(Duration.between(newestFirst.get(newestFirst.size() - 1), Instant.now())));
    }

    /** Returns a value of the cached figures, or NaN if they have expired. */
    private double value(ToDoubleFunction<Figures> figure) {
        return refresher.counts().map(figure::applyAsDouble).orElse(Double.NaN);
    }

    /** Returns the cached figures of all limits; empty if they have expired. */
    List<LimitStatus> limitStatuses() {
        return refresher.counts().map(Figures::limits).orElse(List.of());
    }

    /** Counts a durable task that was recovered from a lost node. */
    @EventListener
    public void reassignedTasks(TaskReassignedEvent event) {
        Counter counter = reassignedTasks;
        if (counter != null) {
            counter.increment();
        }
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public void close() {
        refreshExecutor.shutdownNow();
    }
}
