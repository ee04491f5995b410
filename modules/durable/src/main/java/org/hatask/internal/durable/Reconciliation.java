package org.hatask.internal.durable;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares what the store says that this node holds with what it has in hand: with empty hands, too, since the answer that gave it
 * something may have been lost. On the thread that takes tasks, so that nothing is between the two. Keeps nothing.
 */
final class Reconciliation {

    private static final Logger log = LoggerFactory.getLogger(Reconciliation.class);

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks hand;
    private final AttemptRunner runner;
    private final TaskPoller intake;

    Reconciliation(TaskStore store, WorkerLease lease, ClaimedTasks hand, AttemptRunner runner, TaskPoller intake) {
        this.store = store;
        this.lease = lease;
        this.hand = hand;
        this.runner = runner;
        this.intake = intake;
    }

    void reconcile() {
        String worker = lease.worker();
        if (worker == null) {
            return;
        }
        List<ClaimedTask> refused = hand.refused(); // What is refused from here on was not asked for.
        List<TaskRecord> records = store.heldBy(worker);
        for (TaskRecord record : records) {
            List<ClaimedTask> held = hand.all().stream()
                    .filter(each -> each.record().id().equals(record.id()))
                    .toList();
            if (held.isEmpty()) {
                store.find(List.of(record.id())).forEach(whole -> recover(worker, whole));
            } else if (record.cancelRequested()) {
                held.forEach(each -> runner.cancel(each, "it was cancelled"));
            }
        }
        Set<String> ids = records.stream().map(TaskRecord::id).collect(Collectors.toSet());
        for (ClaimedTask each : refused) {
            if ((each.hasRunOutOfMemory() || excuse(each))
                    && !ids.contains(each.record().id())) {
                hand.letGo(each, true);
            }
        }
    }

    /**
     * Takes back the node death that a supervisor has counted while this node was only frozen or cut off.
     *
     * @return false if the record has changed meanwhile, so that the next round must try again
     */
    private boolean excuse(ClaimedTask refused) {
        for (TaskRecord record : store.find(List.of(refused.record().id()))) {
            TaskRecord excused = record.excused(refused.record().attempt());
            if (excused.nodeDeaths() < record.nodeDeaths()) {
                return store.replace(List.of(excused)).get(0);
            }
        }
        return true;
    }

    /** Handles a task that the store lists for this worker and that this node does not track. */
    private void recover(String worker, TaskRecord record) {
        if (!record.isHeldBy(worker)) {
            return; // It finished after the list was read.
        }
        if (record.state() == TaskState.LEASED) {
            intake.take(worker, record);
        } else {
            recoverOrphan(record);
        }
    }

    /**
     * Corrects a record that is RUNNING although no attempt runs. Either the store has repeatedly refused the outcome, or the answer to the
     * claim was lost and the attempt never started.
     */
    private void recoverOrphan(TaskRecord record) {
        boolean made = hand.refused().stream().anyMatch(held -> held.isAttemptOf(record));
        TaskRecord right = made
                ? record.outcomeUnknown(store.now(), "Its node could not store the outcome.")
                : record.givenBack(store.now());
        // False when it has just ended: then this picture of it was old.
        if (store.replace(List.of(right)).get(0)) {
            log.warn(
                    "Task {} is marked RUNNING on this node but {}",
                    record,
                    made ? "its outcome could not be stored" : "was never started; releasing it");
            FailureLog.changed(record, right, null);
        }
    }
}
