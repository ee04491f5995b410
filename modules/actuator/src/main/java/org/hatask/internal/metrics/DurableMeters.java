package org.hatask.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.time.Duration;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskFailures;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.spi.TaskCounts;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;

/**
 * How many durable tasks there are in the cluster, and how long they wait. Binds its meters when the task manager, on which it
 * depends, has started, and only if there are durable tasks: whether there are is known no earlier.
 */
public final class DurableMeters implements SmartLifecycle, AutoCloseable {

    private final TaskManager manager;
    private final Supplier<MeterRegistry> registry;
    private final ThreadPoolExecutor refreshExecutor;
    private final TaskCountsRefresher refresher;
    private volatile @Nullable Counter reassigned;
    private volatile boolean running;

    /** @param keep how long figures of the store are good */
    public DurableMeters(TaskManager manager, Supplier<MeterRegistry> registry, Duration keep) {
        this.manager = manager;
        this.registry = registry;
        this.refreshExecutor = DaemonThreads.newSerialExecutor("ha-metrics-");
        this.refresher = new TaskCountsRefresher(
                () -> manager.operatorReads().run("metrics", manager::counts), keep, refreshExecutor, System::nanoTime);
    }

    @Override
    public void start() {
        if (manager.isRunning() && reassigned == null) {
            bindTo(registry.get());
        }
        if (manager.isRunning() || manager.hasScheduledTasks()) {
            Gauge.builder("ha.durable.failures", () -> manager.failures().stream()
                            .mapToInt(TaskFailures::count)
                            .sum())
                    .description(
                            "Failed, parked and lost runs that neither a later success nor an operator has resolved")
                    .register(registry.get());
        }
        running = true;
    }

    private void bindTo(MeterRegistry meters) {
        StateGauges.register(
                meters,
                "ha.durable.tasks",
                "Durable tasks in the store by state; a database counts at most " + TaskCounts.CAP + " per task name",
                Tags.empty(),
                "state",
                TaskState.values(),
                state -> gaugeValue(counts -> counts.byState().get(state)));
        TimeGauge.builder(
                        "ha.durable.oldest.due",
                        () -> gaugeValue(counts -> {
                            Duration due = counts.oldestDue();
                            return due == null ? 0 : due.toMillis() / 1e3;
                        }),
                        TimeUnit.SECONDS)
                .description("For how long the durable task has been due that waits longest; 0 when none waits")
                .register(meters);
        Gauge.builder("ha.durable.unreadable", () -> gaugeValue(TaskCounts::unreadable))
                .description("Records in the store that cannot be read and were set aside")
                .register(meters);
        TimeGauge.builder("ha.durable.age", () -> refresher.age().toNanos() / 1e9, TimeUnit.SECONDS)
                .description("How old the figures of the store are")
                .register(meters);
        FunctionCounter.builder("ha.durable.superseded", manager, TaskManager::supersededOutcomes)
                .description("Results of this node that were dropped, as the task was in other hands or over")
                .register(meters);
        reassigned = Counter.builder("ha.durable.reassigned")
                .description("Durable tasks that this node found in the hands of a lost node and took from it")
                .register(meters);
    }

    private double gaugeValue(Function<TaskCounts, ? extends Number> figure) {
        return refresher
                .counts()
                .map(counts -> figure.apply(counts).doubleValue())
                .orElse(Double.NaN);
    }

    /** A durable task was taken from a node. */
    @EventListener
    public void reassigned(TaskReassignedEvent event) {
        Counter counter = reassigned;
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
