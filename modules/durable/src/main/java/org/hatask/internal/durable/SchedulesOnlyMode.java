package org.hatask.internal.durable;

import java.time.InstantSource;
import org.hatask.internal.durable.schedule.CoordinatedScheduler;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.jspecify.annotations.Nullable;

/** Runs the declared schedules on a node without a task store. For durable tasks, the node stays idle. */
final class SchedulesOnlyMode extends DurableMode {

    private final CoordinatedScheduler scheduler;

    SchedulesOnlyMode(TaskManager manager, DurableDependencies dependencies, InstantSource clock) {
        super(manager);
        scheduler = new CoordinatedScheduler(manager.declaredTasks(), dependencies, clock);
    }

    @Override
    void start() {
        scheduler.start();
    }

    @Override
    boolean hasStoredSchedules() {
        return scheduler.hasDeclared();
    }

    @Override
    void onProcessDied(String incarnation) {
        scheduler.onProcessDied(incarnation);
    }

    @Override
    void onEngineFailure() {
        scheduler.abandon();
    }

    @Override
    void stop() {
        scheduler.recordShutdown();
    }

    @Override
    void finish() {
        scheduler.close();
    }

    @Override
    void close() {
        scheduler.abandon();
    }

    @Override
    @Nullable
    DurableStatus status() {
        return DurableStatus.withoutStore(scheduler.longRuns(), scheduler.failures(), scheduler.stalled());
    }

    @Override
    int dismissSchedules(String task) {
        return scheduler.dismiss(task) ? 1 : 0;
    }
}
