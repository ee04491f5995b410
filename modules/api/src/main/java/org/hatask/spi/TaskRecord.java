package org.hatask.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import org.hatask.DurableTask;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * What a store keeps of a durable task, and every change it can go through: a change is a new record, which takes the place
 * of the old one only if that still has this {@link #version}. Times are those of the store's clock, in milliseconds.
 *
 * @param id its id
 * @param version raised by the store with every change; 0 before the first
 * @param task name of the task
 * @param signature of the method at the submission
 * @param arguments as JSON
 * @param state how far it has come
 * @param submittedAt when it was submitted
 * @param submittedBy id of the node that did
 * @param key idempotency key, or null
 * @param dueAt when it may begin, or be tried again
 * @param expiresAt when it no longer may begin, or null
 * @param maxAttempts how many attempts may fail or time out
 * @param attemptsBefore attempts that no longer count, since an operator retried the task after them
 * @param failures how many attempts have failed or timed out since then
 * @param nodeDeaths how many nodes died with it since then
 * @param lease who has it in hand; null when nobody has
 * @param cancelRequested whether its running attempt is to be cancelled
 * @param attempts the attempts, oldest first; at most {@value #MAX_ATTEMPTS_KEPT}, the first and the newest
 * @param progress what it last said of its progress, or null
 * @param checkpoint what it last saved for its next attempt, as JSON, or null
 * @param result as JSON; null before it succeeded
 * @param failure why it failed or was laid aside; null otherwise
 * @param endedAt when it became final; null before
 * @param failedAt when a run failed for good or was parked; null if none did, a run for the same or a later time succeeded, or an
 *     operator dismissed the failure. Until then the failure is unresolved: the status reports it, and retention does not delete
 *     the task
 * @param recurrence what makes it a schedule, which waits for its next time instead of ending; null for any other task
 */
public record TaskRecord(
        String id,
        long version,
        String task,
        String signature,
        String arguments,
        TaskState state,
        Instant submittedAt,
        String submittedBy,
        @Nullable String key,
        Instant dueAt,
        @Nullable Instant expiresAt,
        int maxAttempts,
        int attemptsBefore,
        int failures,
        int nodeDeaths,
        @Nullable Lease lease,
        boolean cancelRequested,
        List<TaskAttempt> attempts,
        @Nullable String progress,
        @Nullable String checkpoint,
        @Nullable String result,
        @Nullable TaskFailure failure,
        @Nullable Instant endedAt,
        @Nullable Instant failedAt,
        @Nullable StoredRecurrence recurrence) {

    /** Most attempts of which a record tells. */
    public static final int MAX_ATTEMPTS_KEPT = 20;

    /** The prefix of the signature of a dormant schedule. No node has such a signature, so no node claims the record. */
    public static final String DORMANT_PREFIX = "dormant:";

    /** Longest text of progress that is kept. */
    public static final int MAX_PROGRESS = 200;

    /** @throws IllegalArgumentException when the parts contradict each other, so that some step could not be made from it */
    public TaskRecord {
        attempts = List.copyOf(attempts);
        submittedAt = Values.time(submittedAt);
        dueAt = Values.time(dueAt);
        expiresAt = expiresAt == null ? null : Values.time(expiresAt);
        endedAt = endedAt == null ? null : Values.time(endedAt);
        failedAt = failedAt == null ? null : Values.time(failedAt);
        Objects.requireNonNull(arguments);
        // These texts come from a store and reach the log. Identifiers must stay exact, so they are rejected instead of
        // cleaned.
        check(
                Values.isOneLine(id) && Values.isOneLine(task) && Values.isOneLine(signature),
                "its id, name or signature contains a control character");
        submittedBy = Values.oneLine(submittedBy);
        progress = progress == null ? null : Values.oneLine(progress);
        check(state.isHeld() == (lease != null), "its state does not go with its worker");
        check(state != TaskState.RUNNING || !attempts.isEmpty(), "it runs in no attempt");
        check(state.isFinal() == (endedAt != null), "its state does not go with the time of its end");
    }

    private static void check(boolean sound, String why) {
        if (!sound) {
            throw new IllegalArgumentException(why);
        }
    }

    /** A task about to be submitted. */
    public static TaskRecord submitted(
            String id,
            String task,
            String signature,
            String arguments,
            Instant now,
            String submittedBy,
            @Nullable String key,
            Duration delay,
            @Nullable Duration timeToLive,
            int maxAttempts) {
        return new TaskRecord(
                id,
                0,
                task,
                signature,
                arguments,
                TaskState.PENDING,
                now,
                submittedBy,
                key,
                now.plus(delay),
                timeToLive == null ? null : now.plus(timeToLive),
                maxAttempts,
                0,
                0,
                0,
                null,
                false,
                List.of(),
                null,
                null,
                null,
                null,
                null,
                null,
                null);
    }

    /** How often its method was started, at the most. */
    public int attempt() {
        TaskAttempt last = lastAttempt();
        return last == null ? 0 : last.number();
    }

    /** Epoch under which the last attempt was begun; 0 for none. */
    public long epoch() {
        TaskAttempt last = lastAttempt();
        return last == null ? 0 : last.epoch();
    }

    /** Whether the worker has it in hand. */
    public boolean isHeldBy(String worker) {
        return state.isHeld() && lease != null && lease.worker().equals(worker);
    }

    /** Whether a node may be given it at this time. */
    public boolean isDue(Instant now) {
        return (state == TaskState.PENDING || state == TaskState.RETRY_WAIT) && !dueAt.isAfter(now) && !isOutdated(now);
    }

    /** Whether it is a schedule that waits for its next planned time, and so no work that waits for a node. */
    public boolean waitsForItsNextRun() {
        return state == TaskState.PENDING && recurrence != null;
    }

    /** Returns whether the task waits and its time to live is over. */
    public boolean isOutdated(Instant now) {
        Instant latestStart = latestStart();
        return (state == TaskState.PENDING || state == TaskState.RETRY_WAIT)
                && latestStart != null
                && !now.isBefore(latestStart);
    }

    /**
     * Returns the time from which the next attempt may no longer start, or null if there is no such time. This is {@link #expiresAt},
     * unless the last attempt was interrupted or lost: such an attempt is always continued.
     */
    public @Nullable Instant latestStart() {
        TaskAttempt last = lastAttempt();
        return last != null && last.wasCutShort() ? null : expiresAt;
    }

    /** Returns whether this is a schedule that keeps its state but does not run, because no node declares it under this name. */
    public boolean hasDormantSignature() {
        return signature.startsWith(DORMANT_PREFIX);
    }

    /**
     * Returns the task as claimed by a worker, in the state LEASED. A store calls this through {@link ClaimRequest#give}.
     *
     * @throws IllegalStateException unless the task is PENDING or in RETRY_WAIT
     */
    public TaskRecord leasedTo(Lease holder) {
        require(TaskState.PENDING, TaskState.RETRY_WAIT);
        return with(version, TaskState.LEASED, holder, attempts);
    }

    /**
     * Returns the task in the state RUNNING, with a new attempt. A store calls this through {@link ClaimRequest#give}.
     *
     * @throws IllegalStateException unless the task is LEASED
     */
    public TaskRecord started(Instant now, long epoch, NodeLoss onNodeLoss) {
        require(TaskState.LEASED);
        List<TaskAttempt> all = new ArrayList<>(attempts);
        all.add(TaskAttempt.begun(attempt() + 1, Objects.requireNonNull(lease).nodeId(), epoch, now, onNodeLoss));
        if (all.size() > MAX_ATTEMPTS_KEPT) {
            all.remove(1);
        }
        return with(version, TaskState.RUNNING, lease, all);
    }

    /** Returns the same record with another version. */
    public TaskRecord withVersion(long newVersion) {
        return with(newVersion, state, lease, attempts);
    }

    /**
     * Returns the record without its payloads: arguments, result and serialized exception are left out, and a checkpoint is empty.
     * A summary has a version that no stored task has, so it cannot replace the whole record by mistake.
     */
    public TaskRecord summary() {
        return new TaskRecord(
                id,
                -1,
                task,
                signature,
                "",
                state,
                submittedAt,
                submittedBy,
                key,
                dueAt,
                expiresAt,
                maxAttempts,
                attemptsBefore,
                failures,
                nodeDeaths,
                lease,
                cancelRequested,
                attempts,
                progress,
                checkpoint == null ? null : "",
                null,
                failure == null ? null : new TaskFailure(failure.kind(), failure.message(), null),
                endedAt,
                failedAt,
                recurrence == null ? null : new StoredRecurrence(recurrence.rule(), ""));
    }

    /** The task as the application sees it. */
    public DurableTask view() {
        String node = lease != null ? lease.nodeId() : lastNode();
        return new DurableTask(
                id,
                task,
                state,
                attempt(),
                submittedAt,
                submittedBy,
                dueAt,
                endedAt,
                node,
                key,
                progress,
                failure == null ? null : failure.message());
    }

    /** Id of the node that made the last attempt; null before the first. */
    public @Nullable String lastNode() {
        TaskAttempt last = lastAttempt();
        return last == null ? null : last.nodeId();
    }

    private @Nullable TaskAttempt lastAttempt() {
        return attempts.isEmpty() ? null : attempts.get(attempts.size() - 1);
    }

    /** The task in messages. */
    @Override
    public String toString() {
        return task + " " + id + " (" + state + ", attempt " + attempt() + ")";
    }

    private void require(TaskState first, TaskState... others) {
        EnumSet<TaskState> allowed = EnumSet.of(first, others);
        if (!allowed.contains(state)) {
            throw new IllegalStateException(
                    "Task " + this + " cannot make this step: it would have to be one of " + allowed);
        }
    }

    private TaskRecord with(
            long newVersion, TaskState newState, @Nullable Lease newLease, List<TaskAttempt> newAttempts) {
        return new TaskRecord(
                id,
                newVersion,
                task,
                signature,
                arguments,
                newState,
                submittedAt,
                submittedBy,
                key,
                dueAt,
                expiresAt,
                maxAttempts,
                attemptsBefore,
                failures,
                nodeDeaths,
                newLease,
                cancelRequested,
                newAttempts,
                progress,
                checkpoint,
                result,
                failure,
                endedAt,
                failedAt,
                recurrence);
    }
}
