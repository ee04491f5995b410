package org.hatask.internal.durable.watch;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.hatask.BatchStatus;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.transaction.FailuresAfterCommit;
import org.jspecify.annotations.Nullable;

/**
 * The cached status of durable tasks on this node. Reading the status does not access the store.
 *
 * @param outage the current outage of the task store; null while the store responds
 * @param wentBackAt when this node detected that the store has lost commits; null if that was not recently
 * @param paused the number of waiting tasks for each paused name that has any
 * @param unrunnable the waiting tasks that no node can execute
 * @param unreadable some waiting tasks and schedules that this node cannot read, except the names in {@code unrunnable}
 * @param longRuns the durable tasks and scheduled runs that take unusually long, on any node
 * @param failures the unresolved failures, by task name
 * @param halted the halted keys of ordered tasks, by task name
 * @param stuckBatches some of the batches that have a {@linkplain BatchStatus#problem problem}
 * @param withoutEncryptionKey a lower bound of the number of unfinished tasks for which this node has no encryption key
 * @param quarantined a lower bound of the number of corrupt tasks and schedules
 * @param cleanupBlocker the old snapshot that slows down the task store; null if there is none
 * @param failuresAfterCommit the recent exceptions of tasks on this node whose success had already committed
 * @param standstill the due tasks that nothing starts
 * @param stalledSchedules some of the schedules whose times pass without a run
 * @param nonMembers the ids of the nodes that are {@linkplain NonMemberWorkers workers without being members}
 * @param readOnlyRetry one of the tasks that wait for a retry because their database was read-only; null if there is none
 */
public record DurableStatus(
        @Nullable TaskStoreOutage outage,
        @Nullable Instant wentBackAt,
        Map<String, Long> paused,
        List<UnrunnableTasks> unrunnable,
        List<UnreadableWork> unreadable,
        List<LongRunDetector.LongRun> longRuns,
        List<TaskFailures> failures,
        List<HaltedKeys> halted,
        List<BatchStatus> stuckBatches,
        long withoutEncryptionKey,
        long quarantined,
        @Nullable CleanupBlocker cleanupBlocker,
        List<FailuresAfterCommit.Failure> failuresAfterCommit,
        Standstill standstill,
        List<StalledSchedule> stalledSchedules,
        List<String> nonMembers,
        @Nullable TaskRecord readOnlyRetry) {

    /** Returns the status of a node that has schedules, but no task store. Returns null if there is no problem. */
    public static @Nullable DurableStatus withoutStore(
            List<LongRunDetector.LongRun> longRuns,
            List<TaskFailures> failures,
            List<StalledSchedule> stalledSchedules) {
        if (longRuns.isEmpty() && failures.isEmpty() && stalledSchedules.isEmpty()) {
            return null;
        }
        return new DurableStatus(
                null,
                null,
                Map.of(),
                List.of(),
                List.of(),
                longRuns,
                failures,
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                Standstill.NONE,
                stalledSchedules,
                List.of(),
                null);
    }
}
