package org.hatask.internal.durable;

import java.time.InstantSource;
import org.hatask.internal.durable.schedule.CoordinatedScheduler;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.jspecify.annotations.Nullable;

/** Runs the declared schedules on a node without a task store. For durable tasks, the node stays idle. */
final class SchedulesOnlyMode extends IdleMode {

    private final CoordinatedScheduler scheduler;

    SchedulesOnlyMode(
            TaskStoreAccess access, DurableDependencies dependencies, FailureCache failures, InstantSource clock) {
        super(access, dependencies.callbacks(), failures);
        scheduler = new CoordinatedScheduler(dependencies.declaredTasks(), dependencies, clock);
    }

    @Override
    public void start() {
        scheduler.start();
    }

    @Override
    public boolean hasStoredSchedules() {
        return scheduler.hasDeclared();
    }

    @Override
    public int countClaims() {
        return scheduler.countClaims();
    }

    @Override
    public void onProcessDied(String incarnation) {
        scheduler.onProcessDied(incarnation);
    }

    @Override
    public void onEngineFailure() {
        scheduler.abandon();
    }

    @Override
    public void stop() {
        scheduler.recordShutdown();
    }

    @Override
    public void finish() {
        scheduler.close();
    }

    @Override
    public void close() {
        scheduler.abandon();
    }

    @Override
    public @Nullable DurableStatus status() {
        return DurableStatus.withoutStore(scheduler.longRuns(), scheduler.failures(), scheduler.stalled());
    }

    @Override
    public int dismissSchedules(String task) {
        return scheduler.dismiss(task) ? 1 : 0;
    }
}
