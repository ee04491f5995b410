package org.hatask.internal.durable.watch;

import java.time.Duration;
import java.util.List;
import org.hatask.internal.durable.model.TaskRecord;

/** The facts about the stored schedules that {@link WorkWatch} needs. Both methods read the store. */
public interface WatchedSchedules {

    /** Returns the durations of the earlier runs of this run's schedule; empty for a task without a schedule. */
    List<Duration> recentDurations(TaskRecord run);

    /** Returns the schedules whose times pass without a run, at most one for each task besides a paused one. Only one thread may call this method. */
    List<StalledSchedule> findStalled(StandstillDetector standstills);
}
