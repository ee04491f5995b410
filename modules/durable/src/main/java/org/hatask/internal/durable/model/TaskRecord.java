package org.hatask.internal.durable.model;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.hatask.DurableTask;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.value.DurableTaskValue;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Holds the stored state of a durable task, which is a stored call of a task method. A store persists all components
 * and calls the constructor to read a record back. Times are those of the store's clock, truncated to milliseconds. Arguments
 * and result are opaque texts of any Unicode characters.
 *
 * <p>An <em>attempt</em> is one try to execute the method on one node. {@link TaskStore} defines <em>worker</em> and
 * <em>claim</em>.
 *
 * @param id the unique id of the task
 * @param task the name of the task
 * @param arguments the arguments as JSON
 * @param context the text of the submitter's {@link org.hatask.internal.execute.StoredContext}; empty if there is none
 * @param state the state
 * @param submittedAt the time of the submission
 * @param submittedBy the id of the submitting node
 * @param idempotencyKey null if the task has no idempotency key
 * @param dueAt the earliest start of the next attempt, and so the place in the queue. An interruption keeps that place, so use
 *     {@link #waitingSince} to measure a wait
 * @param expiresAt the end of the time to live, or null; see {@link #latestStart}
 * @param maxAttempts how many attempts may fail or time out
 * @param attemptsBefore the number of earlier attempts that no longer count, because an operator's retry followed them
 * @param failures how many attempts have failed or timed out after those earlier attempts
 *     and after the last {@linkplain Transitions#endWithReset reset} by a step
 * @param nodeDeaths how many nodes have died during an attempt after those earlier attempts. The count starts again with
 *     each attempt in {@code lostAdvancing}
 * @param lostAdvancing the numbers of the lost attempts that {@linkplain Transitions#markLostAdvancing had advanced}, oldest first
 * @param claimNo the number of the last claim, or 0 before the first. Each claim raises the number
 * @param lease the worker that has claimed the task; null unless the task is RUNNING
 * @param cancelRequested whether the cancellation of the task was requested; a running attempt must then stop
 * @param attempts the attempts, oldest first. Only the first attempt and the newest ones are kept, at most {@value
 *     #MAX_ATTEMPTS_KEPT} in total
 * @param progress the progress text at the end of the latest attempt, or null
 * @param result the serialized result; null until the task has succeeded
 * @param failure why the task or its last attempt failed, or why the task was parked; null otherwise
 * @param endedAt when the state became final; null until then
 * @param failedAt when a run failed permanently or was parked; null if none did, a run for the same or a later time
 *     succeeded, or an operator dismissed the failure. While this time is set, the failure is <em>unresolved</em>: the
 *     cluster status reports it, and retention does not delete the task
 * @param schedule the schedule that has submitted the task; null for any other task
 * @param batch the batch in which the task is a child or the {@code then} task, or null
 * @param flow the key and the priority
 * @param onFailure JSON that describes the failure handler, for nodes that do not declare the handler; may be null
 * @param failureOf the id of the task for whose failure this task was submitted as the handler, or null. The arguments then describe the
 *     failure
 * @param unreadableOn the incarnations of the nodes that could not read a stored value of the task since its last attempt. These nodes
 *     do not claim the task
 * @param avoidance the nodes on which the task has failed after those earlier attempts, and how long the next attempt avoids them
 */
public record TaskRecord(
        String id,
        String task,
        String arguments,
        String context,
        TaskState state,
        Instant submittedAt,
        String submittedBy,
        @Nullable String idempotencyKey,
        Instant dueAt,
        @Nullable Instant expiresAt,
        int maxAttempts,
        int attemptsBefore,
        int failures,
        int nodeDeaths,
        List<Integer> lostAdvancing,
        long claimNo,
        @Nullable Lease lease,
        boolean cancelRequested,
        List<TaskAttempt> attempts,
        @Nullable String progress,
        @Nullable String result,
        @Nullable TaskFailure failure,
        @Nullable Instant endedAt,
        @Nullable Instant failedAt,
        @Nullable ScheduledRun schedule,
        @Nullable BatchMember batch,
        TaskFlow flow,
        @Nullable String onFailure,
        @Nullable String failureOf,
        Set<String> unreadableOn,
        Avoidance avoidance) {

    /** The maximum number of attempts in a record. */
    public static final int MAX_ATTEMPTS_KEPT = 20;

    /** The maximum length of a progress text, in characters. */
    public static final int MAX_PROGRESS = 200;

    /**
     * Validates the components, and replaces control characters in texts that reach the log.
     *
     * @throws IllegalArgumentException if the components contradict each other, an identifier contains a control character, or a time is
     *     not between 1970 and 9999
     */
    public TaskRecord {
        attempts = List.copyOf(attempts);
        lostAdvancing = List.copyOf(lostAdvancing);
        unreadableOn = state.isOpen() && !unreadableOn.isEmpty() ? Set.copyOf(unreadableOn) : Set.of();
        submittedAt = StoredTimes.normalize(submittedAt);
        dueAt = StoredTimes.normalize(dueAt);
        expiresAt = expiresAt == null ? null : StoredTimes.normalize(expiresAt);
        endedAt = endedAt == null ? null : StoredTimes.normalize(endedAt);
        failedAt = failedAt == null ? null : StoredTimes.normalize(failedAt);
        Objects.requireNonNull(arguments);
        // These texts come from a store and reach the log.
        // Identifiers must stay exact, so they are rejected instead of cleaned.
        Assert.isTrue(
                OneLine.isClean(id)
                        && OneLine.isClean(task)
                        && (unreadableOn.isEmpty() || OneLine.isClean(String.join("", unreadableOn))),
                "its id, its name or an incarnation contains a control character");
        submittedBy = OneLine.of(submittedBy);
        progress = progress == null ? null : OneLine.of(progress);
        Assert.isTrue((state == TaskState.RUNNING) == (lease != null), "its lease does not match its state");
        Assert.isTrue(state != TaskState.RUNNING || !attempts.isEmpty(), "it is RUNNING but has no attempt");
        Assert.isTrue(
                batch == null || !batch.provisional() || state == TaskState.STAGED, "it is provisional but not STAGED");
        Assert.isTrue(state.isFinished() == (endedAt != null), "its end time does not match its state");
    }

    /**
     * Creates the draft of a PENDING task for submission.
     *
     * @param delay the time from {@code now} until the task is due
     * @param timeToLive the time from {@code now} until the task expires, or null for no limit
     */
    public static TaskDraft draft(
            String id,
            String task,
            String arguments,
            Instant now,
            String submittedBy,
            @Nullable String idempotencyKey,
            Duration delay,
            @Nullable Duration timeToLive,
            int maxAttempts) {
        TaskDraft draft = new TaskDraft();
        draft.id = id;
        draft.task = task;
        draft.arguments = arguments;
        draft.submittedBy = submittedBy;
        draft.idempotencyKey = idempotencyKey;
        draft.maxAttempts = maxAttempts;
        draft.submittedAt = now;
        draft.dueAt = now.plus(delay);
        draft.expiresAt = timeToLive == null ? null : now.plus(timeToLive);
        return draft;
    }

    /** Returns a copy with the changes that the given code makes to a draft. */
    public TaskRecord edit(Consumer<TaskDraft> changes) {
        TaskDraft draft = new TaskDraft(this);
        changes.accept(draft);
        return draft.toRecord();
    }

    /** Returns the number of characters in the values that can make a waiting task large. */
    public long payloadLength() {
        String error = failure == null ? null : failure.error();
        return (long) arguments.length() + context.length() + (error == null ? 0 : error.length());
    }

    /** Returns whether the task follows the children of a batch. */
    public boolean isThenTask() {
        return batch != null && batch.index() == null;
    }

    /** Returns the number of the last attempt, or 0 before the first. */
    public int attempt() {
        TaskAttempt last = lastAttempt();
        return last == null ? 0 : last.number();
    }

    /** Returns the epoch of the last attempt, or 0 if there is none. */
    public long epoch() {
        TaskAttempt last = lastAttempt();
        return last == null ? 0 : last.epoch();
    }

    /** Returns whether this worker has claimed the task. */
    public boolean isHeldBy(String worker) {
        return lease != null && lease.worker().equals(worker);
    }

    public boolean isWaiting() {
        return state == TaskState.PENDING || state == TaskState.RETRY_WAIT;
    }

    /** Returns whether the task waits for a node that can read its values. */
    public boolean isUnreadable() {
        return isWaiting() && !unreadableOn.isEmpty();
    }

    /** Returns whether this is a {@linkplain Transitions#placeholder placeholder}, parked or not. Any other parked task was claimed before. */
    public boolean isPlaceholder() {
        return claimNo == 0 && attempts.isEmpty() && failure != null && failure.kind() == TaskFailure.Kind.PARKED;
    }

    /** Returns whether an operator can retry the task. */
    public boolean allowsRetry() {
        return state == TaskState.FAILED || state == TaskState.PARKED || isUnreadable();
    }

    /** Returns whether the task is released and unfinished, or has failed and is unresolved. */
    public boolean allowsCancel() {
        return state == TaskState.FAILED ? failedAt != null : !state.isFinished() && state != TaskState.STAGED;
    }

    /** Returns whether the task waits for a later due time or for another node, so that an operator can end the wait. */
    public boolean allowsRunNow(Instant now) {
        return isWaiting()
                && (dueAt.isAfter(now) || avoidance.lastsAt(now))
                && !isUnreadable()
                && !isOutdated(now)
                && !isPlaceholder();
    }

    /** Returns whether the task waits, has reached its due time and has not expired. */
    public boolean isDue(Instant now) {
        return isWaiting() && !dueAt.isAfter(now) && !isOutdated(now);
    }

    /** Returns since when a due task has waited for its next attempt. The time of an interrupted attempt does not count. */
    public Instant waitingSince() {
        return waitingSince(dueAt, attempts);
    }

    static Instant waitingSince(Instant dueAt, List<TaskAttempt> attempts) {
        Instant since = dueAt;
        for (TaskAttempt attempt : attempts) {
            since = StoredTimes.later(since, attempt.endedAt());
        }
        return since;
    }

    /** Returns whether other work waits for the end of this task, so that an attempt must stop when its claim has ended. */
    public boolean isExclusive() {
        return schedule != null;
    }

    /** Returns whether the task waits and its time to live is over. */
    public boolean isOutdated(Instant now) {
        Instant latestStart = latestStart();
        return isWaiting() && latestStart != null && !now.isBefore(latestStart);
    }

    /**
     * Returns the time from which the next attempt may no longer start, or null if there is no such time. This is {@link #expiresAt},
     * unless the last attempt was interrupted or lost: such an attempt is always continued, unless the task was replaced since.
     */
    public @Nullable Instant latestStart() {
        TaskAttempt last = lastAttempt();
        return last != null && last.number() > attemptsBefore && last.wasInterruptedOrLost() ? null : expiresAt;
    }

    /**
     * Returns the task as claimed by a worker: RUNNING, with the next claim number and a new attempt.
     *
     * @throws IllegalStateException unless the task is PENDING or in RETRY_WAIT
     */
    public TaskRecord claimedBy(Lease holder, Instant now, long epoch, NodeLoss onNodeLoss) {
        if (!isWaiting()) {
            throw new IllegalStateException("Task " + this + " cannot be claimed, because it does not wait");
        }
        return edit(draft -> {
            draft.state = TaskState.RUNNING;
            draft.claimNo++;
            draft.lease = holder;
            draft.attempts = TaskAttempt.started(1, holder.nodeId(), epoch, now, onNodeLoss)
                    .appendTo(attempts);
        });
    }

    /** Returns whether the claim under which a worker got the given record still holds in this record. */
    public boolean hasClaimOf(TaskRecord claimed) {
        return lease != null && lease.equals(claimed.lease) && claimNo == claimed.claimNo;
    }

    /** Returns whether this is an older state of the claimed call, which only a store that went back in time can return. */
    public boolean precedesClaimOf(TaskRecord claimed) {
        return claimNo < claimed.claimNo
                && (isWaiting() || state == TaskState.RUNNING)
                && arguments.equals(claimed.arguments)
                && context.equals(claimed.context);
    }

    /** Returns whether the attempt that was running in the earlier record has failed or timed out in this record. */
    public boolean hasFailedAttemptOf(TaskRecord earlier) {
        TaskAttempt last = lastAttempt();
        return earlier.state == TaskState.RUNNING
                && last != null
                && last.number() == earlier.attempt()
                && (last.end() == TaskAttempt.End.FAILED || last.end() == TaskAttempt.End.TIMED_OUT);
    }

    /** Returns whether the last failure came from a read-only database. */
    public boolean hasFailedAsReadOnly() {
        return failure != null && failure.kind() == TaskFailure.Kind.READ_ONLY;
    }

    /** Returns the attempts without the running one. */
    public List<TaskAttempt> endedAttempts() {
        return state == TaskState.RUNNING ? attempts.subList(0, attempts.size() - 1) : attempts;
    }

    /** Returns the same record with another key or priority. */
    public TaskRecord withFlow(TaskFlow newFlow) {
        return edit(draft -> draft.flow = newFlow);
    }

    /** Returns the record without arguments, result and serialized exception. Its {@link #view} stays the same. */
    public TaskRecord withoutValues() {
        return edit(this::dropValues);
    }

    /** Returns the record {@link #withoutValues} and without its context, and cuts a long {@linkplain TaskFlow#key task key}. */
    public TaskRecord summary() {
        return edit(draft -> {
            dropValues(draft);
            draft.context = "";
            draft.flow = flow.summary();
        });
    }

    private void dropValues(TaskDraft draft) {
        draft.arguments = "";
        draft.result = null;
        draft.failure = failure == null ? null : new TaskFailure(failure.kind(), failure.message(), null);
    }

    /** Returns the snapshot of the task that the public API exposes. */
    public DurableTask view() {
        String node = lease != null ? lease.nodeId() : lastNode();
        // A task that was set aside returns to its queue with the time of its submission.
        boolean isSetAside = dueAt.equals(StoredTimes.NEVER) && (isUnreadable() || state.isFinished());
        return new DurableTaskValue(
                id,
                task,
                state,
                attempt(),
                submittedAt,
                submittedBy,
                isSetAside ? submittedAt : dueAt,
                endedAt,
                node,
                idempotencyKey,
                flow.key(),
                flow.priority(),
                batch == null ? null : batch.batchId(),
                progress,
                failure == null ? null : failure.message());
    }

    /** Returns the id of the node of the last attempt, or null before the first attempt. */
    public @Nullable String lastNode() {
        TaskAttempt last = lastAttempt();
        return last == null ? null : last.node();
    }

    /** Returns when the last attempt started, or the submission time if there is no attempt yet. */
    public Instant startedAt() {
        TaskAttempt last = lastAttempt();
        return last == null ? submittedAt : last.startedAt();
    }

    /** Returns the scheduled time if a schedule has submitted the task. */
    public Optional<Instant> scheduledTime() {
        return Optional.ofNullable(schedule).map(ScheduledRun::scheduledFor);
    }

    /** Returns whether the task starts again if its last attempt is interrupted or lost. */
    public boolean rerunsOnNodeLoss() {
        TaskAttempt last = lastAttempt();
        return last != null && last.onNodeLoss() == NodeLoss.RERUN;
    }

    /** Returns the message of the failure or, after a retry, of the last attempt that has one; null if there is none. */
    public @Nullable String lastError() {
        return failure != null
                ? failure.message()
                : attempts.stream()
                        .filter(attempt -> attempt.end() != TaskAttempt.End.SNOOZED)
                        .map(TaskAttempt::error)
                        .filter(Objects::nonNull)
                        .reduce((earlier, later) -> later)
                        .orElse(null);
    }

    /** Returns the reason if the task waits after a snooze, and otherwise null. */
    public @Nullable String snoozeReason() {
        TaskAttempt last = lastAttempt();
        return isWaiting() && last != null && last.number() > attemptsBefore && last.end() == TaskAttempt.End.SNOOZED
                ? last.error()
                : null;
    }

    public @Nullable TaskAttempt lastAttempt() {
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }

    /** Returns the name, id, state and attempt, for messages. */
    @Override
    public String toString() {
        return task + " " + id + " (" + state + ", attempt " + attempt() + ")";
    }
}
