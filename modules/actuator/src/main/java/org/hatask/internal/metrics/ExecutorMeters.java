package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.RetryBudget;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.StuckTaskWatchdog;
import org.hatask.internal.node.Engine;
import org.hatask.internal.node.MarkPublisher;

/**
 * Meters for this node's running, queued and stuck attempts, and for its retry budget. An attempt is one try to execute
 * a call. {@link StuckTaskWatchdog} defines overdue and stuck, the package of {@link NodeHealth} defines sick, and
 * {@link RetryBudget} explains the budget.
 */
record ExecutorMeters(Engine engine) implements MeterBinder {

    @Override
    public void bindTo(MeterRegistry registry) {
        Meters<TaskExecutor> executor = new Meters<>(registry, engine.executor());
        Meters<StuckTaskWatchdog> watchdog = new Meters<>(registry, engine.watchdog());
        Meters<NodeHealth> health = new Meters<>(registry, engine.health());
        Meters<MarkPublisher> marks = new Meters<>(registry, engine.marks());
        Meters<RetryBudget> budget = new Meters<>(registry, engine.retryBudget());
        Meters<Dispatcher> dispatcher = new Meters<>(registry, engine.dispatcher());
        engine.whenTasksAreKnown(tasks -> tasks.all().stream()
                .filter(task -> !task.isDurable())
                .forEach(task -> dispatcher
                        .withTag("task", task.name())
                        .withTag("role", Meters.tag(task.placement().role()))
                        .gauge(
                                "ha.task.waiting",
                                "Calls of this node that wait for a node or for a free slot",
                                source -> source.waitingCalls(task))));
        executor.gauge(
                "ha.executor.in.flight", "Attempts that are running or queued on this node", TaskExecutor::inFlight);
        executor.gauge("ha.executor.queued", "Attempts that wait for a thread", TaskExecutor::queued);
        executor.gauge(
                "ha.executor.queued.shared",
                "Attempts that wait for a thread that tasks share",
                TaskExecutor::queuedForSharedThreads);
        executor.gauge(
                "ha.executor.threads",
                "Maximum number of concurrent attempts from other nodes, per task",
                TaskExecutor::threads);
        executor.gauge(
                "ha.executor.queue.capacity",
                "Maximum number of queued attempts from other nodes",
                TaskExecutor::queueCapacity);
        watchdog.gauge(
                "ha.tasks.overdue",
                "Attempts that are still running on this node 5s after their timeout",
                source -> source.state().overdue());
        watchdog.gauge(
                "ha.tasks.stuck",
                "Overdue attempts that keep running on this node after an interrupt",
                source -> source.state().stuck());
        engine.whenTasksAreKnown(tasks -> tasks.all().forEach(task -> bindFailing(marks, task.name())));
        health.gauge(
                "ha.breaker.panic",
                "1 while so many nodes are sick that none is excluded",
                source -> Meters.oneIf(source.isPanic()));
        budget.gauge(
                "ha.retry.budget.available", "Retries that the retry budget currently allows", RetryBudget::available);
        budget.counter(
                "ha.retry.budget.denied",
                "Retries that were denied because the retry budget was exhausted",
                RetryBudget::denied);
    }

    private static void bindFailing(Meters<MarkPublisher> marks, String task) {
        Diagnosis.Owner owner = Diagnosis.Owner.ofTask(task);
        marks.withTag("task", task)
                .gauge(
                        "ha.tasks.failing",
                        "1 while most calls of the task in the cluster throw, time out or hang",
                        source -> Meters.oneIf(source.diagnosis().accounts().stream()
                                .filter(account -> account.state() == Diagnosis.State.FAILING)
                                .anyMatch(account -> account.owner().equals(owner))));
    }
}
