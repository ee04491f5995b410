package org.hatask.campaign.programs.history;

import java.util.List;
import org.hatask.campaign.programs.scenario.Fault;

/**
 * The raw records of one run. {@link History} adds indexes to them.
 *
 * @param start the time at which the first round began
 * @param samples in order
 * @param tasks all tasks at the end of the run
 */
public record Recording(
        long start,
        List<Event> events,
        List<BulkRun> bulkRuns,
        List<Heartbeat> heartbeats,
        List<Answer> answers,
        List<Pause> pauses,
        List<ManualRetry> retries,
        List<Sample> samples,
        List<InjectedFault> faults,
        Rows rows,
        List<Claims> claims,
        List<StoredTask> tasks) {

    /**
     * @param possibly from the command {@code pause} to the response to {@code resume}
     * @param certainly from the response to {@code pause} to the command {@code resume}
     */
    public record Pause(String task, Interval possibly, Interval certainly) {}

    /** The operator has sent a retry for a task that had failed or was parked. */
    public record ManualRetry(long time, StoredTask task) {}

    public record InjectedFault(Fault fault, Interval time) {}
}
