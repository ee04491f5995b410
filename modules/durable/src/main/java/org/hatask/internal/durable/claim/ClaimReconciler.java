package org.hatask.internal.durable.claim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.WorkerStore;
import org.hatask.internal.durable.worker.AttemptRunner;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.durable.worker.FailureLog;
import org.hatask.internal.durable.worker.TaskChanges;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.TaskSupervisor;
import org.hatask.internal.durable.worker.WorkerLease;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the {@link ClaimedTasks} with the store in both directions. A running attempt must have its claim in the store, or else it
 * takes the claim back or stops. A claim in the store must have its attempt, or else the claim ends. The poller's thread owns the state,
 * so no claim is in progress during a comparison.
 */
final class ClaimReconciler {

    private static final Logger log = LoggerFactory.getLogger(ClaimReconciler.class);

    private final TaskStore store;
    private final TaskChanges writer;
    private final TaskStoreMonitor storeMonitor;
    private final WorkerLease lease;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final LongSupplier nanoTime;
    private final AtomicLong requiredConfirmations = new AtomicLong();
    private long confirmations;

    /** The attempts whose claim the store has lost and that no row protects, each with the time of the detection. */
    private final Map<ClaimedTask, Long> unprotected = new HashMap<>();

    ClaimReconciler(
            TaskChanges writer,
            TaskStoreMonitor storeMonitor,
            WorkerLease lease,
            ClaimedTasks claimedTasks,
            AttemptRunner runner,
            LongSupplier nanoTime) {
        this.store = writer.store();
        this.writer = writer;
        this.storeMonitor = storeMonitor;
        this.lease = lease;
        this.claimedTasks = claimedTasks;
        this.runner = runner;
        this.nanoTime = nanoTime;
    }

    /** Requires a comparison before the next claim. Any thread may call this method. */
    void requireConfirmation() {
        requiredConfirmations.incrementAndGet();
    }

    /** Compares and {@linkplain WorkerStore#confirmClaims confirms} the claims if required. Returns whether this node may claim. */
    boolean confirmIfRequired() {
        long required = requiredConfirmations.get();
        String worker = lease.worker();
        if (confirmations < required && worker != null) {
            long serverId = store.workers().serverId();
            reconcile(worker);
            // An interrupted attempt gets as much time to stop as at the end of a lease.
            long graceNanos = lease.length().toNanos() / 3;
            if (unprotected.values().stream().allMatch(since -> nanoTime.getAsLong() - since > graceNanos)) {
                store.workers().confirmClaims(worker, serverId);
                confirmations = required;
            }
        }
        return confirmations == required;
    }

    /** Drops the new claims of tasks that this node already holds. A restore can take the store back without breaking a connection. */
    List<TaskRecord> withoutRepeatedClaims(List<TaskRecord> claims) {
        Map<String, Long> held = claimedTasks.all().stream()
                .map(ClaimedTask::record)
                .collect(Collectors.toMap(TaskRecord::id, TaskRecord::claimNo, Math::max));
        List<TaskRecord> fresh = new ArrayList<>();
        for (TaskRecord claim : claims) {
            if (claim.claimNo() > held.getOrDefault(claim.id(), 0L)) {
                fresh.add(claim);
            } else {
                storeMonitor.onCommitLost("the claim of task " + claim);
                requireConfirmation();
            }
        }
        return fresh;
    }

    void reconcile() {
        String worker = lease.worker();
        if (worker != null) {
            reconcile(worker);
        }
    }

    private void reconcile(String worker) {
        // Read this list before the store, so that the stored records are at least as new as the list.
        List<ClaimedTask> unrecorded = claimedTasks.unrecordedTasks();
        // A task that finishes during the read is no orphan, and would cost a transaction.
        List<ClaimedTask> trackedBefore = claimedTasks.all();
        Map<String, TaskRecord> held = byId(store.heldBy(worker));

        Map<String, TaskRecord> orphans = new HashMap<>(held);
        trackedBefore.forEach(claimed -> orphans.remove(claimed.record().id()));
        List<ClaimedTask> withoutClaim = new ArrayList<>();
        for (ClaimedTask claimed : claimedTasks.all()) {
            TaskRecord stored = held.get(claimed.record().id());

            if (stored == null || !stored.hasClaimOf(claimed.record())) {
                withoutClaim.add(claimed);
            } else if (stored.cancelRequested()) {
                runner.cancel(claimed);
            }
        }
        unprotected.keySet().retainAll(withoutClaim);
        Map<String, TaskRecord> rows = byId(
                store.find(withoutClaim.stream().map(each -> each.record().id()).toList()));
        withoutClaim.forEach(
                claimed -> takeBackOrStop(claimed, rows.get(claimed.record().id())));
        orphans.values().forEach(this::recoverOrphan);
        for (ClaimedTask each : unrecorded) {
            // A task that ran out of memory may have caused the loss of the lease, so its node death stays counted.
            if ((each.hasRunOutOfMemory() || excuse(each))
                    && !held.containsKey(each.record().id())) {
                claimedTasks.markReconciled(each);
            }
        }
    }

    private static Map<String, TaskRecord> byId(List<TaskRecord> records) {
        return records.stream().collect(Collectors.toMap(TaskRecord::id, task -> task, (first, second) -> first));
    }

    private void takeBackOrStop(ClaimedTask claimed, @Nullable TaskRecord stored) {
        TaskRecord claim = claimed.record();
        boolean isOwnRow = stored != null
                && stored.claimNo() == claim.claimNo()
                && Objects.equals(stored.lastNode(), claim.lastNode());
        // No other attempt follows a committed success, or the failure of a task with onNodeLoss = FAIL.
        if (!claim.isHeldBy(claimed.worker()) || (stored != null && isOwnRow && !stored.isWaiting())) {
            return;
        }
        // The task of an ended worker may have finished elsewhere, and may have been deleted since.
        boolean isLost =
                stored == null ? !lease.hasEnded(claimed.worker()) : !isOwnRow && stored.claimNo() <= claim.claimNo();
        if (isLost && unprotected.putIfAbsent(claimed, nanoTime.getAsLong()) == null) {
            storeMonitor.onCommitLost("the claim of task " + claimed);
        }
        if (stored != null && stored.precedesClaimOf(claim)) {
            boolean mayContinue = !claimed.dependsOnCommits();
            // A higher number rejects the writes of the attempt,
            // and still keeps other attempts away until it has stopped.
            takeBack(claimed, mayContinue ? claim.claimNo() : claim.claimNo() + 1);
            if (mayContinue) {
                return;
            }
        }
        claimedTasks.finishWaiting(claimed::equals).forEach(runner::release);
        if (claimed.state() == ClaimedTask.ClaimState.RUNNING) {
            runner.interrupt(claimed, "the task store no longer has the claim of this attempt");
        }
    }

    private void takeBack(ClaimedTask claimed, long claimNo) {
        TaskRecord claim = claimed.record();
        UnaryOperator<TaskRecord> rule = stored -> stored.precedesClaimOf(claim)
                ? claim.edit(draft -> {
                    draft.claimNo = claimNo;
                    draft.cancelRequested = stored.cancelRequested();
                })
                : stored;
        if (!store.change(List.of(claim.id()), rule).isEmpty()) {
            unprotected.remove(claimed);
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
        claimed.stream().filter(each -> cancelled.contains(each.record().id())).forEach(runner::cancel);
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
            TaskRecord excused = excuse.apply(record);
            if (excused.nodeDeaths() < record.nodeDeaths()
                    || !excused.lostAdvancing().equals(record.lostAdvancing())) {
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

    /** Ends a claim without an attempt. The store has rejected or lost the outcome, or the response to the claim was lost. */
    private void recoverOrphan(TaskRecord record) {
        boolean rejected = claimedTasks.unrecordedTasks().stream()
                .anyMatch(claimed -> claimed.record().id().equals(record.id()) && record.hasClaimOf(claimed.record()));
        UnaryOperator<TaskRecord> rule = stored -> {
            if (rejected) {
                return Transitions.markOutcomeUnknown(
                        stored, store.now(), "The executing node could not store the outcome.");
            }
            return claimedTasks.hasExecuted(stored)
                    ? Transitions.markInterrupted(stored, store.now(), "The task store went back in time.")
                    : Transitions.releaseInPlace(stored, store.now());
        };
        // The task may have finished since the record was read.
        for (TaskChange change : writer.change(
                List.of(record.id()), stored -> stored.hasClaimOf(record) ? rule.apply(stored) : stored)) {
            if (rejected) {
                log.warn(
                        "Task {} is marked RUNNING on this node but its outcome could not be stored. "
                                + "The outcome is now recorded as unknown; check the effects of the task",
                        record);
            } else if (claimedTasks.hasExecuted(record)) {
                storeMonitor.onCommitLost("the outcome of task " + record);
            } else {
                log.warn(
                        "Task {} is marked RUNNING on this node but was never started. "
                                + "The task returns to the task store to run later",
                        record);
            }
            FailureLog.logIfFailed(change.before(), change.after());
        }
    }
}
