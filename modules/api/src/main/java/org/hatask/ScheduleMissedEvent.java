package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.Events;

/**
 * Reports that no node started a scheduled run on time, for example because all nodes were down or busy, or the task was paused.
 * Published on the node that starts the late run or skips it.
 */
public interface ScheduleMissedEvent extends HaEvent {

    /** Returns the name of the task. */
    String task();

    /** Returns the id among the schedules of the task; empty for the schedule of {@code @Scheduled}. */
    String scheduleId();

    /** Returns the first scheduled time that was missed. */
    Instant scheduledTime();

    /** Returns the number of missed times, including the first; counting stops at 10,000. */
    int times();

    /** Returns the handling of the missed times. */
    Misfire misfire();

    /** Creates an event for a unit test of a listener. */
    static ScheduleMissedEvent of(String task, String scheduleId, Instant scheduledTime, int times, Misfire misfire) {
        return new Events.ScheduleMissed(task, scheduleId, scheduledTime, times, misfire);
    }
}
