package org.hatask;

/**
 * Determines how a schedule handles scheduled times at which no node could start the task, for example because all nodes were down or
 * the task was paused.
 *
 * @see HaTask#misfire()
 */
public enum Misfire {
    /** Starts one run for all missed times, as soon as possible. */
    RUN_ONCE,
    /** Starts one run for each missed time, one after the other. */
    RUN_ALL,
    /**
     * Skips the missed times of a cron expression or a period. If a run cannot start within ten seconds, the schedule waits for the next
     * scheduled time. A schedule with a fixed rate or a fixed delay behaves as with {@link #RUN_ONCE}.
     */
    SKIP
}
