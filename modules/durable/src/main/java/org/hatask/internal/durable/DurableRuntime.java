package org.hatask.internal.durable;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.spi.TaskStore;

/**
 * Wires the components that exist while the {@link TaskManager} runs, and owns their scheduler threads. Each component guards its own
 * state.
 */
final class DurableRuntime {

    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration SUPERVISE = Duration.ofSeconds(1);
    private static final Duration REFRESH_FAILURES = Duration.ofSeconds(2);
    private static final Duration WATCH = Duration.ofSeconds(10);
    private static final Duration STOP = Duration.ofSeconds(3);

    final TaskWorker worker;
    final ResultWatch results;
    final WaitingParents parents;
    final Schedules schedules;
    final DeclaredSchedules declared;
    final WaitingWatch waiting;

    private final StoreWatch watch = new StoreWatch(Clock.systemUTC());
    private final ThreadFactory threads = new DaemonThreads("ha-durable-");
    private final List<ScheduledExecutorService> schedulers = new ArrayList<>();
    private final TaskSupervisor supervisor;
    private final Recurring supervising;
    private final LongRuns longRuns;

    /** Starts the periodic jobs. The caller starts the {@link #worker}. */
    DurableRuntime(TaskManager manager, TaskManager.Parts parts, WorkerSettings settings) {
        TaskStore store = manager.store();
        TaskStore reserved = store instanceof ReservedAccess access ? access.reserved() : store;
        TaskRegistry registry = parts.registry().get();
        ClusterState cluster = parts.cluster();
        results = new ResultWatch(store, parts.callbacks(), System::nanoTime);
        schedules = new Schedules(
                store,
                registry,
                cluster,
                parts.codec(),
                manager::nextId,
                settings.lease(),
                manager::change,
                parts.events()::accept);
        worker = new TaskWorker(
                reserved, watch, settings, parts, registry, schedules::insteadOfRunning, System::nanoTime, task -> {
                    results.tell(task);
                    manager.resolveEarlierRuns(task);
                });
        supervisor =
                new TaskSupervisor(reserved, worker.lease(), System::nanoTime, parts.events()::accept, worker::wake);
        waiting = new WaitingWatch(store, cluster, parts.mastership());
        declared = new DeclaredSchedules(store, registry, cluster, schedules, manager::change, parts.schedules());
        longRuns = new LongRuns(store, registry, manager::unstoredRuns);
        parents =
                new WaitingParents(store, parts, task -> worker.hasSlot(registry.currentName(task)), System::nanoTime);

        // Separate threads, so that neither housekeeping nor a poll delays a takeover, and housekeeping delays no poll.
        supervising = new Recurring(supervisor::supervise, newScheduler(1), watch);
        cluster.addListener(this::viewChanged); // Earlier views concern no task of this node.
        supervising.every(SUPERVISE);

        ScheduledExecutorService polling = newScheduler(2);
        new Recurring(results::poll, polling, watch).every(POLL);
        new Recurring(waiting::refresh, polling, watch).every(WATCH);
        new Recurring(manager::refreshFailures, polling, watch).every(REFRESH_FAILURES);
        new Recurring(parents::check, polling, watch).every(SUPERVISE);
        new Recurring(() -> parents.admitChildren(worker::wake), polling, watch).every(POLL);

        ScheduledExecutorService housekeeping = newScheduler(1);
        new Housekeeper(store, worker.lease(), settings.retention(), System::nanoTime).start(housekeeping, watch);
        new Recurring(() -> longRuns.check(cluster.view().self().id()), housekeeping, watch).every(WATCH);

        if (store.isShared()) {
            new VersionWatch(store, registry, cluster, declared, waiting::names).start(newScheduler(1), watch);
        }
    }

    private ScheduledExecutorService newScheduler(int size) {
        ScheduledExecutorService scheduler = new GuardedScheduler(size, threads);
        schedulers.add(scheduler);
        return scheduler;
    }

    private void viewChanged(ClusterView before, ClusterView after) {
        supervisor.viewChanged(before, after);
        if (!before.members().equals(after.members())) {
            supervising.soon();
        }
        worker.wake();
    }

    void processDied(String incarnation) {
        supervisor.processDied(incarnation);
        supervising.soon();
    }

    DurableOutlook outlook(List<TaskFailures> failures) {
        return new DurableOutlook(
                watch.silence(),
                waiting.paused(),
                waiting.unrunnable(),
                longRuns.found(),
                failures,
                waiting.withoutKey());
    }

    void finish() {
        worker.finish(STOP);
    }

    void close() {
        schedulers.forEach(ScheduledExecutorService::shutdownNow);
        worker.close(STOP);
        results.close();
    }
}
