package org.hatask.internal.cluster;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tells the other members how the tasks of a node have ended. In a cluster in which nothing fails, the report never changes.
 *
 * @param round the latest counts that were worth a write, or null
 * @param diagnosis the table that all nodes show; null unless this node publishes it
 * @param overdue the tasks of which an attempt keeps running on the node some seconds after its timeout
 * @param notStopping the tasks of which an attempt keeps running on the node long after any kind of stop
 */
public record WorkReport(
        @Nullable Round round, @Nullable Diagnosis diagnosis, List<String> overdue, List<String> notStopping) {

    public static final WorkReport NONE = new WorkReport(null, null, List.of(), List.of());

    /** Keeps the member record small. */
    public static final int MAX_TASKS = 50;

    /**
     * The counts of one node in one round.
     *
     * @param sequence tells this round from the earlier ones of the node, so that no round counts twice
     * @param tasks the counts by task name
     */
    public record Round(long sequence, Map<String, Counts> tasks) {

        public Round {
            // The copy rejects nulls, and is sorted so that equal nodes have equal bytes.
            tasks = Collections.unmodifiableMap(new TreeMap<>(Map.copyOf(tasks)));
        }
    }

    /**
     * The attempts of one task on one node.
     *
     * @param failures the first attempts that have thrown or timed out
     * @param failedRetries the later attempts that have thrown or timed out
     * @param stuckCalls the number of calls that show that the task is stuck on the node, or 0
     * @param sole whether the node cannot be compared with another one that may run the task
     * @param how how the task has failed last, as a phrase that follows its name; null if it has not failed
     */
    public record Counts(
            int successes,
            int failures,
            int failedRetries,
            int stuckCalls,
            boolean sole,
            @Nullable String how) {

        public static final Counts NONE = new Counts(0, 0, 0, 0, false, null);

        /** Keeps the sums of forged counts from overflowing. */
        private static final int MAX = 10_000_000;

        public Counts {
            successes = inRange(successes);
            failures = inRange(failures);
            failedRetries = inRange(failedRetries);
            stuckCalls = inRange(stuckCalls);
        }

        private static int inRange(int count) {
            return Math.max(0, Math.min(count, MAX));
        }

        /** Adds the counts of a later round. */
        public Counts plus(Counts later) {
            return new Counts(
                    successes + later.successes,
                    failures + later.failures,
                    failedRetries + later.failedRetries,
                    later.stuckCalls,
                    later.sole,
                    later.how == null ? how : later.how);
        }
    }

    public WorkReport {
        // A stored record may lack a list.
        overdue = overdue == null ? List.of() : firstTasks(overdue);
        notStopping = notStopping == null ? List.of() : firstTasks(notStopping);
    }

    private static List<String> firstTasks(List<String> tasks) {
        return List.copyOf(tasks.subList(0, Math.min(tasks.size(), MAX_TASKS)));
    }
}
