package org.hatask.internal.durable.worker;

import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the tasks that the store lists for this worker with the {@link ClaimedTasks}, and repairs the differences. The comparison is
 * also needed when no task is tracked, because the response to a claim may have been lost. Runs on the poller's thread, so that no
 * claim is in progress. Stateless.
 *
 * <p>A <em>worker</em> is this node's registration in the task store; see {@link WorkerLease}.
 */
record ClaimReconciler(
        TaskStore store, TaskChanges writer, WorkerLease lease, ClaimedTasks claimedTasks, AttemptRunner runner) {

    private static final Logger log = LoggerFactory.getLogger(ClaimReconciler.class);

    void reconcile() {
        String worker = lease.worker();
        if (worker == null) {
            return;
        }
        // Read this list before the store, so that the stored records are at least as new as the list.
        List<ClaimedTask> unrecorded = claimedTasks.unrecordedTasks();
        List<TaskRecord> records = store.heldBy(worker);
        for (TaskRecord record : records) {
            List<ClaimedTask> claimed = claimedTasks.all().stream()
                    .filter(each -> each.record().id().equals(record.id()))
                    .toList();
            if (claimed.isEmpty()) {
                recoverOrphan(record);
            } else if (record.cancelRequested()) {
                claimed.forEach(this::cancel);
            }
        }
        Set<String> ids = records.stream().map(TaskRecord::id).collect(Collectors.toSet());
        for (ClaimedTask each : unrecorded) {
            // A task that ran out of memory may have caused the loss of the lease, so its node death stays counted.
            if ((each.hasRunOutOfMemory() || excuse(each))
                    && !ids.contains(each.record().id())) {
                claimedTasks.markReconciled(each);
            }
        }
    }

    /** Interrupts the tasks whose cancellation was requested. Reads by id, so a {@link CleanupBlocker} does not slow this down. */
    void applyCancellations() {
        List<ClaimedTask> claimed = claimedTasks.all();
        if (claimed.isEmpty()) {
            return;
        }
        Set<String> ids = claimed.stream().map(each -> each.record().id()).collect(Collectors.toSet());
        Set<String> cancelled = store.summaries(ids).stream()
                .filter(TaskRecord::cancelRequested)
                .map(TaskRecord::id)
                .collect(Collectors.toSet());
        claimed.stream().filter(each -> cancelled.contains(each.record().id())).forEach(this::cancel);
    }

    private void cancel(ClaimedTask claimed) {
        runner.cancel(claimed, "cancellation was requested");
    }

    /**
     * Reverts the node death that a {@link TaskSupervisor} counted for the task while this node was only paused or disconnected. Too
     * many such deaths would park the task.
     *
     * @return false if the next round must try again
     */
    private boolean excuse(ClaimedTask claimed) {
        for (TaskRecord record : store.summaries(List.of(claimed.record().id()))) {
            UnaryOperator<TaskRecord> excuse =
                    stored -> Transitions.excuseAttempt(stored, claimed.record().attempt());
            if (excuse.apply(record).nodeDeaths() < record.nodeDeaths()) {
                if (record.state() == TaskState.PARKED) {
                    return writer.restart().apply(record.id(), excuse).isPresent();
                }
                UnaryOperator<TaskRecord> rule =
                        stored -> stored.state() == TaskState.PARKED || canWait(stored) ? stored : excuse.apply(stored);
                return !canWait(record)
                        && !writer.change(List.of(record.id()), rule).isEmpty();
            }
        }
        return true;
    }

    /** A change of a running task fails its transaction at REPEATABLE READ. So the change waits, unless one more death would park the task. */
    private static boolean canWait(TaskRecord task) {
        return task.state() == TaskState.RUNNING && task.nodeDeaths() < TaskSupervisor.DEATHS_TO_PARK - 1;
    }

    /**
     * Corrects a record that is RUNNING although no attempt is running. Either the store has repeatedly rejected the outcome, or the
     * response to the claim was lost and the attempt never started.
     */
    private void recoverOrphan(TaskRecord record) {
        boolean executed = claimedTasks.unrecordedTasks().stream().anyMatch(claimed -> claimed.isAttemptOf(record));
        UnaryOperator<TaskRecord> rule = stored -> executed
                ? Transitions.markOutcomeUnknown(stored, store.now(), "The executing node could not store the outcome.")
                : Transitions.release(stored, store.now());
        // The task may have finished since the record was read.
        for (TaskChange change : writer.change(
                List.of(record.id()), stored -> stored.hasClaimOf(record) ? rule.apply(stored) : stored)) {
            if (executed) {
                log.warn(
                        "Task {} is marked RUNNING on this node but its outcome could not be stored. "
                                + "The outcome is now recorded as unknown; check the effects of the task",
                        record);
            } else {
                log.warn(
                        "Task {} is marked RUNNING on this node but was never started. "
                                + "The task returns to the task store to run later",
                        record);
            }
            FailureLog.logIfFailed(change.before(), change.after(), null);
        }
    }
}
