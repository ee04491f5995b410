package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.hatask.DurableTask;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.cluster.OneLine;
import org.hatask.internal.execute.ScheduledTimes;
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
        @Nullable Recurrence recurrence) {

    /** Most attempts of which a record tells. */
    public static final int MAX_ATTEMPTS_KEPT = 20;

    private static final char RUN = '@';

    /** The prefix of the signature of a dormant schedule. No node has such a signature, so no node claims the record. */
    private static final String DORMANT = "dormant:";

    /** Longest text of progress that is kept. */
    public static final int MAX_PROGRESS = 200;

    /** @throws IllegalArgumentException when the parts contradict each other, so that some step could not be made from it */
    public TaskRecord {
        attempts = List.copyOf(attempts);
        submittedAt = Times.kept(submittedAt);
        dueAt = Times.kept(dueAt);
        expiresAt = expiresAt == null ? null : Times.kept(expiresAt);
        endedAt = endedAt == null ? null : Times.kept(endedAt);
        failedAt = failedAt == null ? null : Times.kept(failedAt);
        Objects.requireNonNull(arguments);
        // These texts come from a store and reach the log. Identifiers must stay exact, so they are rejected instead of
        // cleaned.
        check(
                OneLine.isClean(id) && OneLine.isClean(task) && OneLine.isClean(signature),
                "its id, name or signature contains a control character");
        submittedBy = OneLine.of(submittedBy);
        progress = progress == null ? null : OneLine.of(progress);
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

    /** A schedule about to be submitted. */
    public static TaskRecord recurring(
            String id,
            String task,
            String signature,
            Recurrence recurrence,
            Instant now,
            String submittedBy,
            String key,
            int maxAttempts) {
        return submitted(
                        id,
                        task,
                        signature,
                        recurrence.arguments(),
                        now,
                        submittedBy,
                        key,
                        Duration.ZERO,
                        null,
                        maxAttempts)
                .with(change -> change.recur(recurrence));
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

    /** When the last attempt began; when it was submitted, before the first. */
    Instant startedAt() {
        TaskAttempt last = lastAttempt();
        return last == null ? submittedAt : last.startedAt();
    }

    /** The id as the task sees it: that of a schedule's run, the same for all of its attempts, and another one for the next run. */
    public String runId() {
        if (recurrence == null) {
            return id;
        }
        return id + RUN + (recurrence.outOfTurn() ? "ordered-" + (attemptsBefore + 1) : recurrence.next());
    }

    /** Returns the planned time of the current run, if this is a schedule or a task that Spring's scheduler has submitted. */
    Optional<Instant> scheduledTime() {
        if (recurrence != null) {
            return Optional.of(recurrence.scheduledTime());
        }
        return key != null && key.startsWith(Schedules.KEY + RUN) ? ScheduledTimes.in(key) : Optional.empty();
    }

    /** The id of the task that a {@link #runId} is of. */
    public static String idOf(String runId) {
        int end = runId.indexOf(RUN);
        return end < 0 ? runId : runId.substring(0, end);
    }

    /** Number of the last attempt as the task sees it: of a schedule, in this run. */
    public int runAttempt() {
        return recurrence == null ? attempt() : attempt() - attemptsBefore;
    }

    /** Returns whether the task starts again if its last attempt is interrupted or lost. */
    boolean rerunsOnNodeLoss() {
        TaskAttempt last = lastAttempt();
        return last != null && last.onNodeLoss() == NodeLoss.RERUN;
    }

    /** Whether others may have begun it anew by this time, where they take the attempt under way for lost. */
    boolean mayRunElsewhere(Instant now) {
        return rerunsOnNodeLoss() || recurrence != null && recurrence.isDueAgain(now);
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

    /** Returns when the time to live forbids the next attempt. It never forbids continuing an attempt that was cut short. */
    @Nullable
    Instant latestStart() {
        TaskAttempt last = lastAttempt();
        return last != null && last.wasCutShort() ? null : expiresAt;
    }

    /** By the store, for a worker that asks: PENDING or RETRY_WAIT → LEASED. */
    public TaskRecord leasedTo(Lease holder) {
        require(TaskState.PENDING, TaskState.RETRY_WAIT);
        return with(change -> {
            change.state = TaskState.LEASED;
            change.lease = holder;
        });
    }

    /** By its worker, before the method is called: LEASED → RUNNING. */
    public TaskRecord started(Instant now, long epoch, NodeLoss onNodeLoss) {
        require(TaskState.LEASED);
        return with(change -> {
            change.state = TaskState.RUNNING;
            change.attempts.add(TaskAttempt.begun(attempt() + 1, holder().nodeId(), epoch, now, onNodeLoss));
            if (change.attempts.size() > MAX_ATTEMPTS_KEPT) {
                change.attempts.remove(1);
            }
        });
    }

    /** By its worker or, when that is gone, a supervisor; the method was not called: LEASED or RUNNING → PENDING or RETRY_WAIT. */
    public TaskRecord givenBack(Instant dueAgain) {
        require(TaskState.LEASED, TaskState.RUNNING);
        return with(change -> {
            change.forgetAttempt();
            // The JDBC store tells by the state whether the time to live applies.
            boolean isRetry = failures > 0
                    && !change.attempts.isEmpty()
                    && !change.attempts.get(change.attempts.size() - 1).wasCutShort();
            TaskState waiting = isRetry ? TaskState.RETRY_WAIT : TaskState.PENDING;
            change.release(cancelRequested ? TaskState.CANCELLED : waiting, dueAgain);
        });
    }

    /** By its worker: RUNNING → SUCCEEDED. */
    public TaskRecord succeeded(Instant now, String json) {
        require(TaskState.RUNNING);
        return with(change -> {
            change.endAttempt(now, TaskAttempt.End.SUCCEEDED, null);
            change.result = json;
            change.checkpoint = null; // Nobody goes on from there, and it would take the result's room.
            change.release(TaskState.SUCCEEDED, now);
        });
    }

    /**
     * By its worker: RUNNING → RETRY_WAIT or FAILED.
     *
     * @param pause until the next attempt; null when there shall be none
     */
    public TaskRecord failed(Instant now, TaskFailure why, @Nullable Duration pause) {
        require(TaskState.RUNNING);
        TaskAttempt.End how =
                why.kind() == TaskFailure.Kind.TIMED_OUT ? TaskAttempt.End.TIMED_OUT : TaskAttempt.End.FAILED;
        return with(change -> {
            change.endAttempt(now, how, why.message());
            change.failure = why;
            change.failures = failures + 1;
            boolean again = pause != null && change.failures < maxAttempts && !cancelRequested;
            change.release(again ? TaskState.RETRY_WAIT : TaskState.FAILED, again ? now.plus(pause) : now);
        });
    }

    /**
     * By its worker, when an error of the engine has hidden the outcome: RUNNING → RETRY_WAIT or FAILED. This uses up an attempt,
     * because the same error may occur in every attempt.
     */
    TaskRecord outcomeUnknown(Instant now, String why) {
        return failed(
                now,
                new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, why, null),
                rerunsOnNodeLoss() ? Duration.ZERO : null);
    }

    /** By its worker, when the engine has stopped the attempt: RUNNING → PENDING, or FAILED with {@link NodeLoss#FAIL}. */
    public TaskRecord interrupted(Instant now, String why) {
        require(TaskState.RUNNING);
        return with(change -> {
            change.endAttempt(now, TaskAttempt.End.INTERRUPTED, why);
            continueOrFail(change, now, why);
        });
    }

    /**
     * By a supervisor when its worker is gone, or by a worker that stops while the method still runs or whose nested call has lost
     * its node: RUNNING → PENDING, FAILED or PARKED.
     *
     * @param why in words
     * @param deathsToPark with how many dead nodes a task is parked
     */
    public TaskRecord lost(Instant now, String why, int deathsToPark) {
        require(TaskState.RUNNING);
        boolean counts = !Objects.requireNonNull(lastAttempt()).excused();
        return with(change -> {
            change.endAttempt(now, TaskAttempt.End.LOST, why);
            change.nodeDeaths = nodeDeaths + (counts ? 1 : 0);
            if (counts && change.nodeDeaths >= deathsToPark && !cancelRequested) {
                change.failure = new TaskFailure(
                        TaskFailure.Kind.POISON,
                        change.nodeDeaths + " nodes died while they executed it or its calls, the last one in attempt "
                                + attempt() + ". Retry it when it is sure not to kill another.",
                        null);
                change.release(TaskState.PARKED, now);
            } else {
                continueOrFail(change, now, why);
            }
        });
    }

    private void continueOrFail(Change change, Instant now, String why) {
        if (cancelRequested) {
            change.release(TaskState.CANCELLED, now);
        } else if (rerunsOnNodeLoss()) {
            change.release(TaskState.PENDING, now);
        } else {
            change.failure = new TaskFailure(
                    TaskFailure.Kind.OUTCOME_UNKNOWN,
                    why + " It is not started again, because it has onNodeLoss = FAIL.",
                    null);
            change.release(TaskState.FAILED, now);
        }
    }

    /**
     * Records that the task has not killed the node of this attempt: the node is shutting down, or has survived the loss of its lease. A
     * death that was already counted is taken back, and a task that was parked for it waits for a node again.
     *
     * @return this record if there is nothing to change
     */
    TaskRecord excused(int number) {
        TaskAttempt attempt = attempts.stream()
                .filter(each -> each.number() == number && number > attemptsBefore && !each.excused())
                .filter(each -> each.end() == null || each.end() == TaskAttempt.End.LOST)
                .findFirst()
                .orElse(null);
        if (attempt == null || state.isFinal()) {
            return this;
        }
        return with(change -> {
            change.attempts.set(attempts.indexOf(attempt), attempt.asExcused());
            change.nodeDeaths = nodeDeaths - (attempt.end() == null ? 0 : 1);
            if (state == TaskState.PARKED
                    && failure != null
                    && failure.kind() == TaskFailure.Kind.POISON
                    && rerunsOnNodeLoss()) {
                change.state = TaskState.PENDING;
                change.failure = null;
                change.failedAt = null;
            }
        });
    }

    /** Delays the attempt that continues an interrupted or lost one, if there is to be such an attempt. */
    TaskRecord rerunNotBefore(Instant earliest) {
        return state == TaskState.PENDING && runAttempt() > 0 ? notBefore(earliest) : this;
    }

    /** The same, but nobody begins it before this time. */
    TaskRecord notBefore(Instant earliest) {
        return dueAt.isBefore(earliest) ? with(change -> change.dueAt = earliest) : this;
    }

    /** By its worker, when a running attempt ended as it was asked to: RUNNING → CANCELLED. */
    public TaskRecord cancelled(Instant now) {
        require(TaskState.RUNNING);
        return with(change -> {
            change.endAttempt(now, TaskAttempt.End.CANCELLED, null);
            change.release(TaskState.CANCELLED, now);
        });
    }

    /** By anyone: CANCELLED at once, or, where it runs, a request to its worker. */
    public TaskRecord cancel(Instant now) {
        if (state.isFinal()) {
            throw new IllegalStateException("Task " + id + " is " + state + " already");
        }
        return with(change -> {
            if (state == TaskState.RUNNING) {
                change.cancelRequested = true;
            } else {
                change.release(TaskState.CANCELLED, now);
            }
        });
    }

    /** By the {@link Housekeeper}: the time to live is over, PENDING or RETRY_WAIT → FAILED. */
    public TaskRecord expired(Instant now) {
        require(TaskState.PENDING, TaskState.RETRY_WAIT);
        return with(change -> {
            String last = failure == null ? "" : ", the last with: " + failure.message();
            change.failure = new TaskFailure(
                    TaskFailure.Kind.EXPIRED,
                    "Its time to live was over before " + (attempt() == 0 ? "it began" : "its next attempt") + " ("
                            + attempt() + " attempts made" + last + ").",
                    null);
            change.release(TaskState.FAILED, now);
        });
    }

    /** By its worker, which cannot make the attempt and sees that no other can: LEASED or RUNNING → PARKED. */
    public TaskRecord parked(Instant now, String why) {
        require(TaskState.LEASED, TaskState.RUNNING);
        return with(change -> {
            change.forgetAttempt();
            change.failure = new TaskFailure(TaskFailure.Kind.UNRUNNABLE, why, null);
            change.release(cancelRequested ? TaskState.CANCELLED : TaskState.PARKED, now);
        });
    }

    /** By an operator: FAILED or PARKED → PENDING, with all its attempts anew. */
    public TaskRecord retried(Instant now) {
        require(TaskState.FAILED, TaskState.PARKED);
        return with(change -> {
            change.state = TaskState.PENDING;
            change.dueAt = now;
            change.expiresAt = null;
            change.attemptsBefore = attempt();
            change.failures = 0;
            change.nodeDeaths = 0;
            change.failure = null;
            change.endedAt = null;
            change.cancelRequested = false;
        });
    }

    /** By its worker: nobody could begin the schedule in time, and this run is left out. LEASED or RUNNING → PENDING. */
    public TaskRecord leftOut(Instant now) {
        require(TaskState.LEASED, TaskState.RUNNING);
        return with(change -> {
            change.forgetAttempt();
            change.release(TaskState.CANCELLED, now);
        });
    }

    /** By a node whose application says so, or an operator: the schedule is another one, also when it had been ended. */
    public TaskRecord recurringAs(Recurrence newRecurrence, String newSignature, int newMaxAttempts) {
        return with(change -> {
            change.signature = newSignature;
            change.maxAttempts = newMaxAttempts;
            change.recur(newRecurrence);
        });
    }

    /** Changes the recurrence and keeps all other settings. */
    TaskRecord recurringAs(Recurrence newRecurrence) {
        return with(change -> change.recur(newRecurrence));
    }

    /** Makes the schedule due now, for an operator. Unless a run waits for a node or another attempt, this adds a run for the time. */
    public TaskRecord runningFor(Instant time, Instant now) {
        require(TaskState.PENDING, TaskState.RETRY_WAIT);
        return with(change -> {
            if (!isInRun()) {
                change.recurrence = Objects.requireNonNull(recurrence).runningFor(time);
            }
            change.dueAt = now;
        });
    }

    /** Returns whether a run of the schedule was claimed or started by an operator, and has not finished. */
    boolean isInRun() {
        return recurrence != null
                && (state != TaskState.PENDING || attempt() > attemptsBefore || recurrence.outOfTurn());
    }

    /** Returns whether this is a schedule that keeps its state but does not run: it has ended, or is stored under another name. */
    boolean isDormant() {
        return isDormantSignature(signature);
    }

    static boolean isDormantSignature(String signature) {
        return signature.startsWith(DORMANT);
    }

    /** Stops the schedule and keeps its state. */
    TaskRecord dormant() {
        return with(change -> {
            change.signature = isDormant() ? signature : DORMANT + signature;
            change.dueAt = Recurrence.NEVER;
        });
    }

    /** Lets a dormant schedule continue. */
    TaskRecord awake(Instant now) {
        if (!isDormant() || recurrence == null) {
            return this;
        }
        Instant due = isInRun() ? now : recurrence.dueAt();
        return with(change -> {
            change.signature = signature.substring(DORMANT.length());
            change.dueAt = due;
        });
    }

    /** Returns this record, under its own id and name, with the state of another one. */
    TaskRecord continuing(TaskRecord other) {
        Change change = new Change(other);
        change.version = version;
        return change.record(this);
    }

    /** By whoever no longer wants the schedule; a run in hand may end. PENDING, PARKED or RETRY_WAIT → CANCELLED. */
    public TaskRecord recurringNoMore(Instant now) {
        if (state.isFinal()) {
            throw new IllegalStateException("Task " + this + " is over already");
        }
        return with(change -> {
            change.recurrence = null;
            if (!state.isHeld()) {
                change.release(TaskState.CANCELLED, now);
            }
        });
    }

    /** By its worker: what the running attempt says of itself. */
    public TaskRecord reported(@Nullable String newProgress, @Nullable String newCheckpoint) {
        require(TaskState.RUNNING);
        return with(change -> {
            change.progress = newProgress != null && newProgress.length() > MAX_PROGRESS
                    ? newProgress.substring(0, MAX_PROGRESS)
                    : newProgress;
            change.checkpoint = newCheckpoint;
        });
    }

    /** Resolves the failure on an operator's command. The state and the error stay. */
    public TaskRecord dismissed() {
        if (failedAt == null) {
            throw new IllegalStateException("Task " + this + " has no unresolved failure");
        }
        return with(change -> change.failedAt = null);
    }

    /** Returns the message of the failure or, after a retry, of the last attempt that has one; null if there is none. */
    @Nullable
    String lastError() {
        return failure != null
                ? failure.message()
                : attempts.stream()
                        .map(TaskAttempt::error)
                        .filter(Objects::nonNull)
                        .reduce((earlier, later) -> later)
                        .orElse(null);
    }

    /** The record as the store has it after this change. */
    public TaskRecord withVersion(long newVersion) {
        return with(change -> change.version = newVersion);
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
                recurrence == null ? null : recurrence.withoutArguments());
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

    private Lease holder() {
        if (lease == null) {
            throw new IllegalStateException("Task " + this + " is held by nobody");
        }
        return lease;
    }

    private void require(TaskState first, TaskState... others) {
        EnumSet<TaskState> allowed = EnumSet.of(first, others);
        if (!allowed.contains(state)) {
            throw new IllegalStateException(
                    "Task " + this + " cannot make this step: it would have to be one of " + allowed);
        }
    }

    private TaskRecord with(Consumer<Change> edit) {
        Change change = new Change(this);
        edit.accept(change);
        return change.record(this);
    }

    /** What may change of a record; lives as long as one change takes. */
    private static final class Change {

        private long version;
        private String signature;
        private int maxAttempts;
        private TaskState state;
        private Instant dueAt;
        private @Nullable Instant expiresAt;
        private int attemptsBefore;
        private int failures;
        private int nodeDeaths;
        private @Nullable Lease lease;
        private boolean cancelRequested;
        private final List<TaskAttempt> attempts;
        private @Nullable String progress;
        private @Nullable String checkpoint;
        private @Nullable String result;
        private @Nullable TaskFailure failure;
        private @Nullable Instant endedAt;
        private @Nullable Instant failedAt;
        private @Nullable Recurrence recurrence;

        Change(TaskRecord before) {
            version = before.version;
            signature = before.signature;
            maxAttempts = before.maxAttempts;
            state = before.state;
            dueAt = before.dueAt;
            expiresAt = before.expiresAt;
            attemptsBefore = before.attemptsBefore;
            failures = before.failures;
            nodeDeaths = before.nodeDeaths;
            lease = before.lease;
            cancelRequested = before.cancelRequested;
            attempts = new ArrayList<>(before.attempts);
            progress = before.progress;
            checkpoint = before.checkpoint;
            result = before.result;
            failure = before.failure;
            endedAt = before.endedAt;
            failedAt = before.failedAt;
            recurrence = before.recurrence;
        }

        void endAttempt(Instant now, TaskAttempt.End how, @Nullable String words) {
            int last = attempts.size() - 1;
            attempts.set(last, attempts.get(last).ended(now, how, words));
        }

        /** The one under way, if there is one, was not made. */
        void forgetAttempt() {
            if (state == TaskState.RUNNING) {
                attempts.remove(attempts.size() - 1);
            }
        }

        /** Nobody has it in hand any more. */
        void release(TaskState next, Instant at) {
            lease = null;
            boolean coversFailure = failedAt == null || recurrence == null || recurrence.coversFailedRun();
            if (next == TaskState.FAILED || next == TaskState.PARKED) {
                failedAt = at;
                if (recurrence != null && coversFailure) {
                    recurrence = recurrence.failing();
                }
            } else if (next == TaskState.SUCCEEDED && coversFailure
                    || next == TaskState.CANCELLED && recurrence == null) {
                failedAt = null;
            }
            if (recurrence != null && !next.isOpen()) {
                waitForNextTime(next, recurrence, at);
                return;
            }
            state = next;
            if (next.isFinal()) {
                endedAt = at;
                if (next != TaskState.FAILED) {
                    failure = null;
                }
            } else if (next != TaskState.PARKED) {
                dueAt = at;
            }
        }

        /** A schedule does not end: what became of its run is in the list of its attempts. */
        private void waitForNextTime(TaskState end, Recurrence now, Instant at) {
            Instant began = attempts.stream()
                    .filter(attempt -> attempt.number() > attemptsBefore)
                    .findFirst()
                    .map(TaskAttempt::startedAt)
                    .orElse(at);
            boolean failed = end == TaskState.FAILED || end == TaskState.PARKED;
            recurrence =
                    now.counting(began, lastAttempt() > attemptsBefore, failed).after(began, at);
            attemptsBefore = lastAttempt();
            failures = 0;
            nodeDeaths = 0;
            cancelRequested = false;
            progress = null;
            checkpoint = null;
            result = null;
            failure = failed ? failure : null;
            state = TaskState.PENDING;
            dueAt = recurrence.dueAt();
        }

        private int lastAttempt() {
            return attempts.isEmpty() ? 0 : attempts.get(attempts.size() - 1).number();
        }

        /** Whoever has it in hand, or tries it again, first ends what he does. */
        void recur(Recurrence next) {
            boolean isDueElsewhen =
                    recurrence == null || state.isFinal() || !next.dueAt().equals(recurrence.dueAt());
            recurrence = next;
            if (state.isFinal()) {
                state = TaskState.PENDING;
                attemptsBefore = lastAttempt();
                failures = 0;
                nodeDeaths = 0;
                result = null;
                failure = null;
                endedAt = null;
            }
            if (state == TaskState.PENDING && isDueElsewhen && !next.outOfTurn()) {
                dueAt = next.dueAt();
            }
        }

        TaskRecord record(TaskRecord before) {
            return new TaskRecord(
                    before.id,
                    version,
                    before.task,
                    signature,
                    before.arguments,
                    state,
                    before.submittedAt,
                    before.submittedBy,
                    before.key,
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
                    checkpoint,
                    result,
                    failure,
                    endedAt,
                    failedAt,
                    recurrence);
        }
    }
}
