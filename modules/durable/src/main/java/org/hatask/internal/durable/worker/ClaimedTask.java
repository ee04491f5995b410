package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.transaction.Claim;
import org.hatask.internal.execute.RerunError;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's state of one claimed task: the {@link ClaimState}, the last stored record, the attempt and the unwritten progress.
 * Thread-safe. Only {@link ClaimedTasks} changes the claim state, together with the slots. Only the final change replaces the record.
 *
 * <p>A claim reserves a durable task in the store for this node. The <em>final change</em> is the write that ends the claim, by storing
 * an outcome or by releasing the task.
 */
public final class ClaimedTask implements Claim {

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

    public enum ClaimState {
        /** The task waits for a slot. */
        WAITING,
        /** The task has a slot, but is not submitted to the executor yet. */
        STARTING,
        RUNNING,
        /** The task waits until its final change is written. Only a method that has ignored its timeout still has a slot. */
        FINISHING,
        DONE;

        boolean hasSlot() {
            return this == STARTING || this == RUNNING;
        }

        private boolean allows(ClaimState next) {
            return switch (this) {
                case WAITING -> next == STARTING || next == FINISHING;
                case STARTING -> next == RUNNING || next == FINISHING;
                case RUNNING -> next == FINISHING;
                case FINISHING -> next == DONE;
                case DONE -> false;
            };
        }
    }

    private record FailedStep(String name, Throwable error) {}

    private final String worker;
    private final TaskDefinition task;
    private final long claimedNanos;
    private final int rank;
    private final List<TaskLimit> limits;
    private final @Nullable JoinKey joinKey;
    private final CompletableFuture<@Nullable Throwable> ended = new CompletableFuture<>();
    private volatile ClaimState state = ClaimState.WAITING;
    private volatile TaskRecord record;
    private volatile @Nullable Run run;
    private volatile List<ClaimedTask> joined = List.of(this);
    private volatile @Nullable Attempt attempt;
    private volatile @Nullable LogContext logContext;
    private volatile long startNanos;
    private volatile long endNanos;
    private volatile long maxWaitNanos = Long.MAX_VALUE;
    private volatile boolean outOfMemory;
    private volatile boolean recordsState;
    private volatile boolean committedBeforeResult;
    private volatile boolean lostCheckpoint;
    private volatile boolean advanced;
    private volatile @Nullable Duration schedulePeriod;
    private volatile @Nullable FailedStep failedStep;

    // Guarded by this object's monitor.
    private @Nullable String progress;
    private @Nullable String writtenProgress;
    private boolean writingProgress;
    private long nextProgressNanos;
    private long checkpointNo;

    /** Weak, because a task in a loop can catch any number of exceptions. */
    private Set<Throwable> ordinaryExceptions = Set.of();

    private Set<Throwable> stepExceptions = Set.of();

    /**
     * @param worker the id of the {@link WorkerLease} under which this node has claimed the task
     * @param rank among the tasks that wait for a slot, a higher rank starts first
     * @param limits the limits of the task at the time of the claim
     * @param joinKey null if the task runs alone
     */
    public ClaimedTask(
            String worker,
            TaskDefinition task,
            TaskRecord record,
            long claimedNanos,
            int rank,
            List<TaskLimit> limits,
            @Nullable JoinKey joinKey) {
        this.joinKey = joinKey;
        this.rank = rank;
        this.limits = limits;
        this.worker = worker;
        this.task = task;
        this.record = record;
        this.claimedNanos = claimedNanos;
        this.nextProgressNanos = claimedNanos;
    }

    /** Returns a future that completes after the final change was reported, with the exception of the method or with null. */
    public CompletableFuture<@Nullable Throwable> ended() {
        return ended;
    }

    void setLogContext(LogContext logContext) {
        this.logContext = logContext;
    }

    /** Returns the context of the log lines of the task's method, also after the method has ended. */
    LogContext logContext() {
        LogContext context = logContext;
        return context != null ? context : LogContext.of(record.task(), record.id(), record.attempt());
    }

    public String worker() {
        return worker;
    }

    public TaskDefinition task() {
        return task;
    }

    int rank() {
        return rank;
    }

    public List<TaskLimit> limits() {
        return limits;
    }

    public @Nullable JoinKey joinKey() {
        return joinKey;
    }

    /** Returns the run of a task that has got a slot. */
    Run run() {
        return Objects.requireNonNull(run);
    }

    void setRun(Run newRun) {
        run = newRun;
    }

    /** Returns the tasks that share the attempt, including this one. */
    public List<ClaimedTask> joined() {
        return joined;
    }

    @Override
    public List<TaskRecord> joinedRecords() {
        return joined.stream().map(ClaimedTask::record).toList();
    }

    /** Returns whether the claim keeps other tasks from starting, so that the claim must last until the work has really ended. */
    public boolean holdsLimit() {
        return !limits.isEmpty() && limits.stream().anyMatch(TaskLimit::countsRunningTasks);
    }

    public Duration age(long nowNanos) {
        return Duration.ofNanos(nowNanos - claimedNanos);
    }

    void markStart(long nowNanos) {
        startNanos = nowNanos;
    }

    void markEnd(long nowNanos) {
        endNanos = nowNanos;
    }

    /** Returns how long the task has needed its slot. A task that was too late counts with its wait, so that fewer tasks wait next time. */
    long slotNanos() {
        return endNanos - (isTooLate() ? claimedNanos : startNanos);
    }

    /** Records that the task was claimed in advance under a rate. After a late start, the next starts of its key would be too close. */
    public void requireStartWithin(Duration maxWait) {
        maxWaitNanos = maxWait.toNanos();
    }

    /** Returns whether the task has got its slot too late for its rate, and must be released. */
    boolean isTooLate() {
        return startNanos - claimedNanos > maxWaitNanos;
    }

    /** Returns when the task got its slot. */
    long startNanos() {
        return startNanos;
    }

    public ClaimState state() {
        return state;
    }

    /** Returns whether the task may still be submitted to the executor. */
    public boolean awaitsStart() {
        ClaimState current = state;
        return current == ClaimState.WAITING || current == ClaimState.STARTING;
    }

    /** Changes the state. A change that {@link ClaimState} does not allow is a bug, and throws. */
    void moveTo(ClaimState next) {
        if (!state.allows(next)) {
            throw new IllegalStateException("Claimed task " + this + " cannot go from " + state + " to " + next);
        }
        state = next;
    }

    @Override
    public TaskRecord record() {
        return record;
    }

    void setRecord(TaskRecord newRecord) {
        record = newRecord;
    }

    /** Returns false after a change that ends the claim was written. */
    public boolean isHeld() {
        return record.isHeldBy(worker);
    }

    /** Returns the attempt that was submitted to the executor, or null if there is none. */
    public @Nullable Attempt attempt() {
        return attempt;
    }

    void setAttempt(Attempt newAttempt, List<ClaimedTask> members) {
        joined = members;
        attempt = newAttempt;
    }

    /** Returns whether the task must stop as soon as the lease may have expired, even if the cause is an outage of the store. */
    public boolean needsLease() {
        return task.placement().role() == Role.MASTER || record.flow().ordered() || holdsLimit();
    }

    @Override
    public void markRecordsState() {
        joined.forEach(member -> member.recordsState = true);
    }

    @Override
    public void markCommittedBeforeResult() {
        committedBeforeResult = true;
    }

    @Override
    public boolean hasCommittedBeforeResult() {
        return committedBeforeResult;
    }

    /** Records the latest step that has thrown. If the exception also passes the enclosing steps, the innermost step stays. */
    void markFailedStep(String name, Throwable error) {
        FailedStep earlier = failedStep;
        if (earlier == null || earlier.error() != error) {
            failedStep = new FailedStep(name, error);
        }
    }

    /** Returns the name of the latest step that has thrown, if its exception is the cause of the attempt's failure. Otherwise returns null. */
    @Nullable
    String failedStep(Predicate<Throwable> isCause) {
        FailedStep step = failedStep;
        return step != null && isCause.test(step.error()) ? step.name() : null;
    }

    /** Records that a step, or the transaction around a step, carries this exception past the {@code catch} blocks. */
    synchronized void markFromStep(Outcome.Failed failed) {
        stepExceptions = modifiable(stepExceptions);
        stepExceptions.add(failed.error());
    }

    private static Set<Throwable> modifiable(Set<Throwable> exceptions) {
        return exceptions.isEmpty() ? Collections.newSetFromMap(new WeakHashMap<>()) : exceptions;
    }

    /** Returns whether the failure comes from such an exception. A future or an aspect that wraps the error exposes it to the blocks. */
    synchronized boolean isFromStep(Outcome.Failed failed) {
        return failed.causes()
                .takeWhile(cause -> !(cause instanceof RerunError))
                .anyMatch(stepExceptions::contains);
    }

    /** Records that a step passes this exception to the task's {@code catch} blocks, which may undo earlier steps. */
    synchronized void markOrdinary(Outcome.Failed failed) {
        // With NodeLoss.FAIL, an interruption is an exception too, and not even retry may repeat it.
        if (record.rerunsOnNodeLoss()) {
            ordinaryExceptions = modifiable(ordinaryExceptions);
            failed.causes().forEach(ordinaryExceptions::add);
        }
    }

    /** Returns whether the failure comes from such an exception, even if the task has wrapped or unwrapped the exception. */
    synchronized boolean isOrdinary(Outcome.Failed failed) {
        return failed.causes().anyMatch(ordinaryExceptions::contains);
    }

    /** Returns whether the attempt builds on other commits than its claim: its own, or those of the tasks before it in its order. */
    public boolean dependsOnCommits() {
        return recordsState || record.flow().ordered();
    }

    @Override
    public synchronized void onCheckpointCommitted(long number) {
        checkpointNo = Math.max(checkpointNo, number);
    }

    @Override
    public synchronized long checkpointNo() {
        return checkpointNo;
    }

    @Override
    public void setAdvanced(boolean advanced) {
        this.advanced = advanced;
    }

    boolean hasAdvanced() {
        return advanced;
    }

    void markCheckpointLost() {
        lostCheckpoint = true;
    }

    public boolean hasLostCheckpoint() {
        return lostCheckpoint;
    }

    /** Returns the period of the task's schedule at the start of the attempt, or null if there is none. */
    @Nullable
    Duration schedulePeriod() {
        return schedulePeriod;
    }

    public void setSchedulePeriod(@Nullable Duration period) {
        schedulePeriod = period;
    }

    void markOutOfMemory() {
        outOfMemory = true;
    }

    /** Returns whether the method threw an {@link OutOfMemoryError}. Such a task may itself be the reason why this node lost its lease. */
    public boolean hasRunOutOfMemory() {
        return outOfMemory;
    }

    synchronized void setProgress(@Nullable String text) {
        progress = text == null ? null : Surrogates.cut(text, TaskRecord.MAX_PROGRESS);
    }

    /** Returns a changed progress to write now, or null. Allows one write at a time, so that writes do not pile up in a store outage. */
    synchronized @Nullable String startProgressWrite(long nowNanos) {
        if (progress == null
                || progress.equals(writtenProgress)
                || writingProgress
                || nowNanos - nextProgressNanos < 0) {
            return null;
        }
        writingProgress = true;
        nextProgressNanos = nowNanos + PROGRESS_INTERVAL.toNanos();
        writtenProgress = progress;
        return progress;
    }

    synchronized void finishProgressWrite() {
        writingProgress = false;
    }

    /** Returns the latest progress, which the final change stores in the record. */
    synchronized @Nullable String progress() {
        return progress;
    }

    @Override
    public String toString() {
        return record.toString();
    }
}
