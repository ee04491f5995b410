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
     * Skips the missed times of a cron expression or a period. A run is missed after ten seconds. A run of {@link HaSchedules} that was
     * stored within five minutes may also start within half its period, up to an hour. So it also runs after a short outage or pause.
     * A fixed rate or delay behaves as with {@link #RUN_ONCE}.
     */
    SKIP
}
