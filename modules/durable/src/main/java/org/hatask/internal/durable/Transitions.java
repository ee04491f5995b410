package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskAttempt;
import org.hatask.spi.TaskFailure;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Defines the state machine of a durable task. Each method returns a new record with the version of the given record, so that
 * {@link TaskStore#replace} accepts the new record only if the task has not changed meanwhile. The two transitions that a store makes
 * itself are {@link TaskRecord#leasedTo} and {@link TaskRecord#started}.
 */
public final class Transitions {

    private Transitions() {}

    /** A schedule about to be submitted. */
    public static TaskRecord newSchedule(
            String id,
            String task,
            String signature,
            Recurrence recurrence,
            Instant now,
            String submittedBy,
            String key,
            int maxAttempts) {
        TaskRecord submitted = TaskRecord.submitted(
                id, task, signature, recurrence.arguments(), now, submittedBy, key, Duration.ZERO, null, maxAttempts);
        return edit(submitted, change -> change.setRecurrence(recurrence));
    }

    /** By its worker or, when that is gone, a supervisor; the method was not called: LEASED or RUNNING → PENDING or RETRY_WAIT. */
    public static TaskRecord release(TaskRecord task, Instant dueAgain) {
        requireState(task, TaskState.LEASED, TaskState.RUNNING);
        return edit(task, change -> {
            change.discardAttempt();
            // The JDBC store tells by the state whether the time to live applies.
            boolean isRetry = task.failures() > 0
                    && !change.attempts.isEmpty()
                    && !change.attempts.get(change.attempts.size() - 1).wasCutShort();
            TaskState waiting = isRetry ? TaskState.RETRY_WAIT : TaskState.PENDING;
            change.endClaim(task.cancelRequested() ? TaskState.CANCELLED : waiting, dueAgain);
        });
    }

    /** By its worker: RUNNING → SUCCEEDED. */
    public static TaskRecord markSucceeded(TaskRecord task, Instant now, String json) {
        requireState(task, TaskState.RUNNING);
        return edit(task, change -> {
            change.finishAttempt(now, TaskAttempt.End.SUCCEEDED, null);
            change.result = json;
            change.checkpoint = null; // Nobody goes on from there, and it would take the result's room.
            change.endClaim(TaskState.SUCCEEDED, now);
        });
    }

    /**
     * By its worker: RUNNING → RETRY_WAIT or FAILED.
     *
     * @param pause until the next attempt; null when there shall be none
     */
    public static TaskRecord markFailed(TaskRecord task, Instant now, TaskFailure why, @Nullable Duration pause) {
        requireState(task, TaskState.RUNNING);
        TaskAttempt.End how =
                why.kind() == TaskFailure.Kind.TIMED_OUT ? TaskAttempt.End.TIMED_OUT : TaskAttempt.End.FAILED;
        return edit(task, change -> {
            change.finishAttempt(now, how, why.message());
            change.failure = why;
            change.failures = task.failures() + 1;
            boolean again = pause != null && change.failures < task.maxAttempts() && !task.cancelRequested();
            change.endClaim(again ? TaskState.RETRY_WAIT : TaskState.FAILED, again ? now.plus(pause) : now);
        });
    }

    /**
     * By its worker, when an error of the engine has hidden the outcome: RUNNING → RETRY_WAIT or FAILED. This uses up an attempt,
     * because the same error may occur in every attempt.
     */
    static TaskRecord markOutcomeUnknown(TaskRecord task, Instant now, String why) {
        return markFailed(
                task,
                now,
                new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, why, null),
                TaskRuns.rerunsOnNodeLoss(task) ? Duration.ZERO : null);
    }

    /** By its worker, when the engine has stopped the attempt: RUNNING → PENDING, or FAILED with {@link NodeLoss#FAIL}. */
    public static TaskRecord markInterrupted(TaskRecord task, Instant now, String why) {
        requireState(task, TaskState.RUNNING);
        return edit(task, change -> {
            change.finishAttempt(now, TaskAttempt.End.INTERRUPTED, why);
            continueOrFail(task, change, now, why);
        });
    }

    /**
     * By a supervisor when its worker is gone, or by a worker that stops while the method still runs or whose nested call has lost
     * its node: RUNNING → PENDING, FAILED or PARKED.
     *
     * @param why in words
     * @param deathsToPark with how many dead nodes a task is parked
     */
    public static TaskRecord markLost(TaskRecord task, Instant now, String why, int deathsToPark) {
        requireState(task, TaskState.RUNNING);
        boolean counts = !Objects.requireNonNull(TaskRuns.lastAttempt(task)).excused();
        return edit(task, change -> {
            change.finishAttempt(now, TaskAttempt.End.LOST, why);
            change.nodeDeaths = task.nodeDeaths() + (counts ? 1 : 0);
            if (counts && change.nodeDeaths >= deathsToPark && !task.cancelRequested()) {
                change.failure = new TaskFailure(
                        TaskFailure.Kind.POISON,
                        change.nodeDeaths + " nodes died while they executed it or its calls, the last one in attempt "
                                + task.attempt() + ". Retry it when it is sure not to kill another.",
                        null);
                change.endClaim(TaskState.PARKED, now);
            } else {
                continueOrFail(task, change, now, why);
            }
        });
    }

    private static void continueOrFail(TaskRecord task, MutableRecord change, Instant now, String why) {
        if (task.cancelRequested()) {
            change.endClaim(TaskState.CANCELLED, now);
        } else if (TaskRuns.rerunsOnNodeLoss(task)) {
            change.endClaim(TaskState.PENDING, now);
        } else {
            change.failure = new TaskFailure(
                    TaskFailure.Kind.OUTCOME_UNKNOWN,
                    why + " It is not started again, because it has onNodeLoss = FAIL.",
                    null);
            change.endClaim(TaskState.FAILED, now);
        }
    }

    /**
     * Records that the task has not killed the node of this attempt: the node is shutting down, or has survived the loss of its lease. A
     * death that was already counted is taken back, and a task that was parked for it waits for a node again.
     *
     * @return this record if there is nothing to change
     */
    static TaskRecord excuseAttempt(TaskRecord task, int number) {
        TaskAttempt attempt = task.attempts().stream()
                .filter(each -> each.number() == number && number > task.attemptsBefore() && !each.excused())
                .filter(each -> each.end() == null || each.end() == TaskAttempt.End.LOST)
                .findFirst()
                .orElse(null);
        if (attempt == null || task.state().isFinal()) {
            return task;
        }
        return edit(task, change -> {
            change.attempts.set(task.attempts().indexOf(attempt), asExcused(attempt));
            change.nodeDeaths = task.nodeDeaths() - (attempt.end() == null ? 0 : 1);
            if (task.state() == TaskState.PARKED
                    && task.failure() != null
                    && task.failure().kind() == TaskFailure.Kind.POISON
                    && TaskRuns.rerunsOnNodeLoss(task)) {
                change.state = TaskState.PENDING;
                change.failure = null;
                change.failedAt = null;
            }
        });
    }

    /** Delays the attempt that continues an interrupted or lost one, if there is to be such an attempt. */
    static TaskRecord delayRerunUntil(TaskRecord task, Instant earliest) {
        return task.state() == TaskState.PENDING && TaskRuns.runAttempt(task) > 0 ? delayUntil(task, earliest) : task;
    }

    /** The same, but nobody begins it before this time. */
    static TaskRecord delayUntil(TaskRecord task, Instant earliest) {
        return task.dueAt().isBefore(earliest) ? edit(task, change -> change.dueAt = earliest) : task;
    }

    /** By its worker, when a running attempt ended as it was asked to: RUNNING → CANCELLED. */
    public static TaskRecord markCancelled(TaskRecord task, Instant now) {
        requireState(task, TaskState.RUNNING);
        return edit(task, change -> {
            change.finishAttempt(now, TaskAttempt.End.CANCELLED, null);
            change.endClaim(TaskState.CANCELLED, now);
        });
    }

    /** By anyone: CANCELLED at once, or, where it runs, a request to its worker. */
    public static TaskRecord cancel(TaskRecord task, Instant now) {
        if (task.state().isFinal()) {
            throw new IllegalTransitionException("Task " + task.id() + " is " + task.state() + " already");
        }
        return edit(task, change -> {
            if (task.state() == TaskState.RUNNING) {
                change.cancelRequested = true;
            } else {
                change.endClaim(TaskState.CANCELLED, now);
            }
        });
    }

    /** By the {@link Housekeeper}: the time to live is over, PENDING or RETRY_WAIT → FAILED. */
    public static TaskRecord markExpired(TaskRecord task, Instant now) {
        requireState(task, TaskState.PENDING, TaskState.RETRY_WAIT);
        return edit(task, change -> {
            String last = task.failure() == null
                    ? ""
                    : ", the last with: " + task.failure().message();
            change.failure = new TaskFailure(
                    TaskFailure.Kind.EXPIRED,
                    "Its time to live was over before " + (task.attempt() == 0 ? "it began" : "its next attempt") + " ("
                            + task.attempt() + " attempts made" + last + ").",
                    null);
            change.endClaim(TaskState.FAILED, now);
        });
    }

    /** By its worker, which cannot make the attempt and sees that no other can: LEASED or RUNNING → PARKED. */
    public static TaskRecord park(TaskRecord task, Instant now, String why) {
        requireState(task, TaskState.LEASED, TaskState.RUNNING);
        return edit(task, change -> {
            change.discardAttempt();
            change.failure = new TaskFailure(TaskFailure.Kind.UNRUNNABLE, why, null);
            change.endClaim(task.cancelRequested() ? TaskState.CANCELLED : TaskState.PARKED, now);
        });
    }

    /** By an operator: FAILED or PARKED → PENDING, with all its attempts anew. */
    public static TaskRecord retry(TaskRecord task, Instant now) {
        requireState(task, TaskState.FAILED, TaskState.PARKED);
        return edit(task, change -> {
            change.state = TaskState.PENDING;
            change.dueAt = now;
            change.expiresAt = null;
            change.attemptsBefore = task.attempt();
            change.failures = 0;
            change.nodeDeaths = 0;
            change.failure = null;
            change.endedAt = null;
            change.cancelRequested = false;
        });
    }

    /** By its worker: nobody could begin the schedule in time, and this run is left out. LEASED or RUNNING → PENDING. */
    public static TaskRecord skipRun(TaskRecord task, Instant now) {
        requireState(task, TaskState.LEASED, TaskState.RUNNING);
        return edit(task, change -> {
            change.discardAttempt();
            change.endClaim(TaskState.CANCELLED, now);
        });
    }

    /** By a node whose application says so, or an operator: the schedule is another one, also when it had been ended. */
    public static TaskRecord withRecurrence(
            TaskRecord task, Recurrence newRecurrence, String newSignature, int newMaxAttempts) {
        return edit(task, change -> {
            change.signature = newSignature;
            change.maxAttempts = newMaxAttempts;
            change.setRecurrence(newRecurrence);
        });
    }

    /** Changes the recurrence and keeps all other settings. */
    static TaskRecord withRecurrence(TaskRecord task, Recurrence newRecurrence) {
        return edit(task, change -> change.setRecurrence(newRecurrence));
    }

    /** Makes the schedule due now, for an operator. Unless a run waits for a node or another attempt, this adds a run for the time. */
    public static TaskRecord triggerRun(TaskRecord task, Instant time, Instant now) {
        requireState(task, TaskState.PENDING, TaskState.RETRY_WAIT);
        return edit(task, change -> {
            if (!TaskRuns.hasRunInProgress(task)) {
                change.recurrence = Recurrence.of(task).withManualRun(time);
            }
            change.dueAt = now;
        });
    }

    /** Stops the schedule and keeps its state. */
    static TaskRecord makeDormant(TaskRecord task) {
        return edit(task, change -> {
            change.signature =
                    task.hasDormantSignature() ? task.signature() : TaskRecord.DORMANT_PREFIX + task.signature();
            change.dueAt = Recurrence.NEVER;
        });
    }

    /** Lets a dormant schedule continue. */
    static TaskRecord reactivate(TaskRecord task, Instant now) {
        if (!task.hasDormantSignature() || task.recurrence() == null) {
            return task;
        }
        Instant due =
                TaskRuns.hasRunInProgress(task) ? now : Recurrence.of(task).dueAt();
        return edit(task, change -> {
            change.signature = task.signature().substring(TaskRecord.DORMANT_PREFIX.length());
            change.dueAt = due;
        });
    }

    /** Returns this record, under its own id and name, with the state of another one. */
    static TaskRecord withStateOf(TaskRecord task, TaskRecord other) {
        MutableRecord change = new MutableRecord(other);
        change.version = task.version();
        return change.toRecord(task);
    }

    /** By whoever no longer wants the schedule; a run in hand may end. PENDING, PARKED or RETRY_WAIT → CANCELLED. */
    public static TaskRecord endSchedule(TaskRecord task, Instant now) {
        if (task.state().isFinal()) {
            throw new IllegalTransitionException("Task " + task + " is over already");
        }
        return edit(task, change -> {
            change.recurrence = null;
            if (!task.state().isHeld()) {
                change.endClaim(TaskState.CANCELLED, now);
            }
        });
    }

    /** By its worker: what the running attempt says of itself. */
    public static TaskRecord withProgress(
            TaskRecord task, @Nullable String newProgress, @Nullable String newCheckpoint) {
        requireState(task, TaskState.RUNNING);
        return edit(task, change -> {
            change.progress = newProgress != null && newProgress.length() > TaskRecord.MAX_PROGRESS
                    ? newProgress.substring(0, TaskRecord.MAX_PROGRESS)
                    : newProgress;
            change.checkpoint = newCheckpoint;
        });
    }

    /** Resolves the failure on an operator's command. The state and the error stay. */
    public static TaskRecord dismissFailure(TaskRecord task) {
        if (task.failedAt() == null) {
            throw new IllegalTransitionException("Task " + task + " has no unresolved failure");
        }
        return edit(task, change -> change.failedAt = null);
    }

    private static TaskAttempt asExcused(TaskAttempt attempt) {
        return new TaskAttempt(
                attempt.number(),
                attempt.nodeId(),
                attempt.epoch(),
                attempt.startedAt(),
                attempt.endedAt(),
                attempt.end(),
                attempt.error(),
                attempt.onNodeLoss(),
                true);
    }

    private static void requireState(TaskRecord task, TaskState first, TaskState... others) {
        EnumSet<TaskState> allowed = EnumSet.of(first, others);
        if (!allowed.contains(task.state())) {
            throw new IllegalTransitionException(
                    "Task " + task + " cannot make this step: it would have to be one of " + allowed);
        }
    }

    private static TaskRecord edit(TaskRecord task, Consumer<MutableRecord> edit) {
        MutableRecord change = new MutableRecord(task);
        edit.accept(change);
        return change.toRecord(task);
    }

    /** What may change of a record; lives as long as one change takes. */
    private static final class MutableRecord {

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

        MutableRecord(TaskRecord before) {
            version = before.version();
            signature = before.signature();
            maxAttempts = before.maxAttempts();
            state = before.state();
            dueAt = before.dueAt();
            expiresAt = before.expiresAt();
            attemptsBefore = before.attemptsBefore();
            failures = before.failures();
            nodeDeaths = before.nodeDeaths();
            lease = before.lease();
            cancelRequested = before.cancelRequested();
            attempts = new ArrayList<>(before.attempts());
            progress = before.progress();
            checkpoint = before.checkpoint();
            result = before.result();
            failure = before.failure();
            endedAt = before.endedAt();
            failedAt = before.failedAt();
            recurrence = Recurrence.ofNullable(before);
        }

        void finishAttempt(Instant now, TaskAttempt.End how, @Nullable String words) {
            int last = attempts.size() - 1;
            attempts.set(last, attempts.get(last).ended(now, how, words));
        }

        /** The one under way, if there is one, was not made. */
        void discardAttempt() {
            if (state == TaskState.RUNNING) {
                attempts.remove(attempts.size() - 1);
            }
        }

        /** Nobody has it in hand any more. */
        void endClaim(TaskState next, Instant at) {
            lease = null;
            boolean coversFailure = failedAt == null || recurrence == null || recurrence.coversFailedRun();
            if (next == TaskState.FAILED || next == TaskState.PARKED) {
                failedAt = at;
                if (recurrence != null && coversFailure) {
                    recurrence = recurrence.withFailedRun();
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
            recurrence = now.withRunCounted(began, lastAttemptNumber() > attemptsBefore, failed)
                    .afterRun(began, at);
            attemptsBefore = lastAttemptNumber();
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

        private int lastAttemptNumber() {
            return attempts.isEmpty() ? 0 : attempts.get(attempts.size() - 1).number();
        }

        /** Whoever has it in hand, or tries it again, first ends what he does. */
        void setRecurrence(Recurrence next) {
            boolean isDueElsewhen =
                    recurrence == null || state.isFinal() || !next.dueAt().equals(recurrence.dueAt());
            recurrence = next;
            if (state.isFinal()) {
                state = TaskState.PENDING;
                attemptsBefore = lastAttemptNumber();
                failures = 0;
                nodeDeaths = 0;
                result = null;
                failure = null;
                endedAt = null;
            }
            if (state == TaskState.PENDING && isDueElsewhen && !next.isManualRun()) {
                dueAt = next.dueAt();
            }
        }

        TaskRecord toRecord(TaskRecord before) {
            return new TaskRecord(
                    before.id(),
                    version,
                    before.task(),
                    signature,
                    before.arguments(),
                    state,
                    before.submittedAt(),
                    before.submittedBy(),
                    before.key(),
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
                    recurrence == null ? null : recurrence.toStored());
        }
    }
}
