package org.hatask.internal.link.protocol;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import org.hatask.internal.attempt.CallCounts;

/**
 * The status that a node sends with every heartbeat.
 *
 * @param uptimeMillis the time since the process started
 * @param load the system load average of the last minute, or a negative value if unavailable
 * @param heapUsed the used heap in bytes
 * @param heapMax the maximum heap in bytes
 * @param inFlight the number of running and queued attempts
 * @param running the running attempts, truncated to {@value #MAX_RUNNING}
 * @param overloaded the tasks whose calls wait for a thread, truncated to
 *     {@value #MAX_RUNNING}
 * @param full the tasks without a free slot, truncated to {@value #MAX_RUNNING}
 * @param epoch the epoch in which the node holds a valid master lease, 0 if the node is not master, or negative if not
 *     reported
 * @param calls the recent direct calls of each task, the slowest first, truncated to {@value #MAX_RUNNING}
 */
public record NodeReport(
        long uptimeMillis,
        double load,
        long heapUsed,
        long heapMax,
        int inFlight,
        List<RunningTask> running,
        List<String> overloaded,
        List<String> full,
        long epoch,
        List<CallCounts> calls) {

    static final long UNKNOWN_EPOCH = -1;

    /** The maximum number of entries in each list of a heartbeat. */
    public static final int MAX_RUNNING = 256;

    public NodeReport {
        running = List.copyOf(running.size() > MAX_RUNNING ? running.subList(0, MAX_RUNNING) : running);
        overloaded = overloaded.stream().limit(MAX_RUNNING).toList();
        full = full.stream().limit(MAX_RUNNING).toList();
        calls = calls.stream().limit(MAX_RUNNING).toList();
    }

    /**
     * A running attempt.
     *
     * @param task the name of the task
     * @param taskId the id of the execution
     * @param runningMillis the time since the attempt started
     */
    public record RunningTask(String task, String taskId, long runningMillis) {}

    /** Creates a report with the current uptime, load and heap usage of this JVM, and without busy tasks, counts or an epoch. */
    public static NodeReport capture(int inFlight, List<RunningTask> running) {
        MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
        return new NodeReport(
                ManagementFactory.getRuntimeMXBean().getUptime(),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage(),
                heap.getUsed(),
                heap.getMax(),
                inFlight,
                running,
                List.of(),
                List.of(),
                UNKNOWN_EPOCH,
                List.of());
    }

    /** Returns a copy with the epoch in which the node is master, or with 0 if the node is not master. */
    public NodeReport withEpoch(long newEpoch) {
        return new NodeReport(
                uptimeMillis, load, heapUsed, heapMax, inFlight, running, overloaded, full, newEpoch, calls);
    }

    public NodeReport withTasks(List<String> overloadedTasks, List<String> fullTasks, List<CallCounts> counts) {
        return new NodeReport(
                uptimeMillis, load, heapUsed, heapMax, inFlight, running, overloadedTasks, fullTasks, epoch, counts);
    }
}
