package org.hatask.internal.durable.model;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/**
 * Defines the state machine of a durable task. Each method returns a new record, and is used as a rule of the
 * {@link TaskStore}. The store itself makes the transition {@link TaskRecord#claimedBy}.
 *
 * <p>A task waits as PENDING, or as RETRY_WAIT after a failed or snoozed attempt. A claim starts an attempt and makes the task
 * RUNNING. SUCCEEDED, FAILED and CANCELLED are final. A PARKED task waits for an operator. The <em>worker</em> is the node that has
 * claimed the task, and a <em>supervisor</em> is the {@code TaskSupervisor} of any node.
 */
public final class Transitions {

    /** Ends a task that advances a little in each attempt, and then crashes its node. */
    private static final int MAX_LOST_ADVANCING = 10;

    /** Lets the dead nodes return before a task that may have crashed two of them reaches a third. */
    private static final Duration WAIT_AFTER_SECOND_DEATH = Duration.ofMinutes(1);

    private Transitions() {}

    /**
     * Releases a task whose method was not called: RUNNING → PENDING or RETRY_WAIT, or CANCELLED if cancellation was requested.
     * Called by the worker.
     *
     * @param dueAgain the next due time, or the end of a cancelled task
     */
    public static TaskRecord release(TaskRecord task, Instant dueAgain) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.discardAttempt();
            // The state matters, because the store derives from the state whether the time to live applies.
            TaskAttempt last = draft.attempts.isEmpty() ? null : draft.attempts.get(draft.attempts.size() - 1);
            boolean isRetry = last != null
                    && (last.number() > task.attemptsBefore()
                            ? !last.wasInterruptedOrLost()
                            : task.expiresAt() != null);
            TaskState waiting = isRetry ? TaskState.RETRY_WAIT : TaskState.PENDING;
            draft.endClaim(task.cancelRequested() ? TaskState.CANCELLED : waiting, dueAgain);
            draft.avoidance = task.avoidance(); // The same attempt follows, so its wait does not start again.
        });
    }

    /** Works like {@link #release}, but the task keeps its place in its queue. A cause that lasts would make claims loop. */
    public static TaskRecord releaseInPlace(TaskRecord task, Instant now) {
        return release(task, task.cancelRequested() ? now : dueTimeInPlace(task, now));
    }

    /**
     * Returns the due time with which a claimed task is again first among the tasks that it has left waiting. Many of them can have the
     * same due time, such as the children of a batch, and PostgreSQL would sort the rewritten row behind those.
     */
    private static Instant dueTimeInPlace(TaskRecord task, Instant now) {
        return StoredTimes.later(Instant.EPOCH, StoredTimes.earlier(task.dueAt().minusMillis(1), now));
    }

    /** Stores the result of a successful attempt: RUNNING → SUCCEEDED. Called by the worker. */
    public static TaskRecord markSucceeded(TaskRecord task, Instant now, String json) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.SUCCEEDED, null);
            draft.result = json;
            draft.endClaim(TaskState.SUCCEEDED, now);
        });
    }

    /** Records a snooze: RUNNING → RETRY_WAIT, or CANCELLED if cancellation was requested. Called by the worker. */
    public static TaskRecord snooze(TaskRecord task, Instant now, Duration delay, String reason) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.SNOOZED, reason);
            draft.failure = null;
            if (task.cancelRequested()) {
                draft.endClaim(TaskState.CANCELLED, now);
            } else {
                draft.endClaim(TaskState.RETRY_WAIT, now.plus(delay));
            }
        });
    }

    /**
     * Records a failed attempt: RUNNING → RETRY_WAIT or FAILED, or CANCELLED if cancellation was requested. Called by the worker.
     *
     * @param retryDelay the delay before the next attempt; null if the failure is not to be retried
     */
    public static TaskRecord markFailed(
            TaskRecord task, Instant now, TaskFailure failure, @Nullable Duration retryDelay) {
        return markFailed(task, now, failure, retryDelay, task.maxAttempts());
    }

    /** Records a failed attempt, with another limit than the task's {@code maxAttempts}. */
    public static TaskRecord markFailed(
            TaskRecord task, Instant now, TaskFailure failure, @Nullable Duration retryDelay, int allowedFailures) {
        requireState(task, TaskState.RUNNING);
        TaskAttempt.End attemptEnd =
                failure.kind() == TaskFailure.Kind.TIMED_OUT ? TaskAttempt.End.TIMED_OUT : TaskAttempt.End.FAILED;
        return task.edit(draft -> {
            draft.finishAttempt(now, attemptEnd, failure.message());
            draft.failure = failure;
            draft.failures = task.failures() + 1;
            if (task.cancelRequested()) {
                draft.endClaim(TaskState.CANCELLED, now);
            } else if (retryDelay != null && draft.failures < allowedFailures) {
                draft.endClaim(TaskState.RETRY_WAIT, now.plus(retryDelay));
                draft.avoidance = draft.avoidance.forAttemptAt(draft.dueAt, draft.failures, allowedFailures);
            } else {
                draft.endClaim(TaskState.FAILED, now);
            }
        });
    }

    /**
     * Records an attempt whose outcome is unknown because of an engine error: RUNNING → RETRY_WAIT or FAILED. Called by the worker. This
     * counts as a failed attempt, because the same error may occur in every attempt.
     */
    public static TaskRecord markOutcomeUnknown(TaskRecord task, Instant now, String reason) {
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, reason, null);
        return markFailed(task, now, failure, task.rerunsOnNodeLoss() ? Duration.ZERO : null);
    }

    /**
     * Records that the engine has interrupted the attempt: RUNNING → PENDING, or FAILED with {@link NodeLoss#FAIL}. Called by the worker.
     */
    public static TaskRecord markInterrupted(TaskRecord task, Instant now, String reason) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.INTERRUPTED, reason);
            continueOrFail(task, draft, now, reason);
        });
    }

    /** Records that the fence has rejected a write of the attempt, like {@link #markInterrupted}. Called by the worker. */
    public static TaskRecord markFenced(TaskRecord task, Instant now) {
        requireState(task, TaskState.RUNNING);
        String reason = "The fence rejected the attempt, because the epoch of the master was stale.";
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.FENCED, reason);
            continueOrFail(task, draft, now, reason);
        });
    }

    /**
     * Records the attempt as lost with its node: RUNNING → PENDING, FAILED or PARKED. A supervisor calls this for a lost worker. A worker
     * calls this when stopping while the method is still running, or when the node of a nested call was lost.
     *
     * @param reason a full sentence for the history of the task
     * @param deathsToPark the number of node deaths after which the task is parked
     */
    public static TaskRecord markLost(TaskRecord task, Instant now, String reason, int deathsToPark) {
        requireState(task, TaskState.RUNNING);
        boolean countsAsDeath = !Objects.requireNonNull(task.lastAttempt()).excused();
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.LOST, reason);
            draft.nodeDeaths = task.nodeDeaths() + (countsAsDeath ? 1 : 0);
            if (countsAsDeath && draft.nodeDeaths >= deathsToPark && !task.cancelRequested()) {
                String message = (task.lostAdvancing().isEmpty() ? "" : "At least ") + draft.nodeDeaths
                        + " nodes died while executing this task or its nested calls, the last one in attempt "
                        + task.attempt() + ". Make sure that the task cannot crash a node, and then retry the task.";
                draft.failure = new TaskFailure(TaskFailure.Kind.PARKED, message, null);
                draft.endClaim(TaskState.PARKED, now);
            } else {
                continueOrFail(task, draft, now, reason);
                if (countsAsDeath
                        && draft.state == TaskState.PENDING
                        && (draft.nodeDeaths > 1 || followsUncountedLoss(task, now))) {
                    draft.endClaim(TaskState.PENDING, now.plus(WAIT_AFTER_SECOND_DEATH));
                }
            }
        });
    }

    /**
     * In a backlog of short tasks, the first attempt is claimed in advance. Its crash is excused, but the node is still dead. The record
     * does not show why a loss was excused, so this also matches a node that froze, or that was killed during its shutdown.
     */
    private static boolean followsUncountedLoss(TaskRecord task, Instant now) {
        return !task.lostAdvancing().contains(task.attempt())
                && task.attempts().stream()
                        .filter(each -> each.number() == task.attempt() - 1
                                && each.excused()
                                && each.end() == TaskAttempt.End.LOST)
                        .anyMatch(each -> now.minus(WAIT_AFTER_SECOND_DEATH).isBefore(each.endedAt()));
    }

    /**
     * Records the loss of an attempt that had changed the checkpoint or stored a step, like {@link #markLost}. The node death counts as
     * the task's first one. It still counts, so that the task stays apart from the tasks that one more death would park.
     */
    public static TaskRecord markLostAdvancing(TaskRecord task, Instant now, String reason, int deathsToPark) {
        requireState(task, TaskState.RUNNING);
        if (Objects.requireNonNull(task.lastAttempt()).excused()
                || task.lostAdvancing().size() >= MAX_LOST_ADVANCING) {
            return markLost(task, now, reason, deathsToPark);
        }
        TaskRecord forgiven = task.edit(draft -> {
            draft.nodeDeaths = 0;
            draft.lostAdvancing.add(task.attempt());
        });
        return markLost(forgiven, now, reason, deathsToPark);
    }

    private static void continueOrFail(TaskRecord task, TaskDraft draft, Instant now, String reason) {
        if (task.cancelRequested()) {
            draft.endClaim(TaskState.CANCELLED, now);
        } else if (task.rerunsOnNodeLoss()) {
            // The wait for another node starts now, but the task keeps its place in its queue.
            draft.endClaim(TaskState.PENDING, now);
            draft.dueAt = dueTimeInPlace(task, now);
        } else {
            String message = reason + " The task is not started again, because it has onNodeLoss = FAIL, or because its"
                    + " transaction has committed changes before its future was complete.";
            draft.failure = new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, message, null);
            draft.endClaim(TaskState.FAILED, now);
        }
    }

    /** Records that the attempt commits changes before its future is complete. Called in the transaction of the task. */
    public static TaskRecord failOnNodeLoss(TaskRecord task) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> draft.editLastAttempt(TaskAttempt::failingOnNodeLoss));
    }

    /** Returns whether the change ends a claim, and a further attempt or an operator's retry may follow. */
    public static boolean leavesWorkUndone(TaskChange change) {
        TaskState next = change.after().state();
        return change.before().state() == TaskState.RUNNING
                && (change.after().isWaiting() || next == TaskState.PARKED || next == TaskState.FAILED);
    }

    /**
     * Replaces the result of a change that {@linkplain #leavesWorkUndone leaves work undone} with FAILED, because the database has
     * committed a part of the attempt's transaction. Called by the store.
     */
    public static TaskRecord failAfterUnseenCommit(TaskChange change) {
        TaskRecord task = change.after();
        // A release has discarded the attempt.
        TaskAttempt last = Objects.requireNonNull(
                (task.attempt() == change.before().attempt() ? task : change.before()).lastAttempt());
        TaskFailure own = last.end() == TaskAttempt.End.FAILED || last.end() == TaskAttempt.End.TIMED_OUT
                ? Objects.requireNonNull(task.failure())
                : new TaskFailure(
                        TaskFailure.Kind.OUTCOME_UNKNOWN,
                        Objects.requireNonNullElse(last.error(), "The attempt did not finish."),
                        null);
        String message = FailureText.afterUnseenCommit(own.message());
        return task.edit(draft -> {
            draft.failure = new TaskFailure(own.kind(), message, own.error(), own.step());
            draft.unreadableOn.clear();
            draft.dueAt = change.before().dueAt();
            draft.endClaim(TaskState.FAILED, Objects.requireNonNullElse(last.endedAt(), last.startedAt()));
        });
    }

    /**
     * Records that the task did not kill the node of this attempt, because the node is shutting down or has survived the loss of its lease.
     * Reverts a node death that was already counted. A task that was parked for that death becomes PENDING again, and a
     * task that waits because of that death becomes due.
     *
     * @return the given record if there is nothing to change
     */
    public static TaskRecord excuseAttempt(TaskRecord task, int number) {
        TaskAttempt attempt = task.attempts().stream()
                .filter(each -> each.number() == number && number > task.attemptsBefore() && !each.excused())
                .filter(each -> each.end() == null || each.end() == TaskAttempt.End.LOST)
                .findFirst()
                .orElse(null);
        if (attempt == null || task.state().isFinished()) {
            return task;
        }
        return task.edit(draft -> {
            draft.attempts.set(task.attempts().indexOf(attempt), attempt.asExcused());
            if (attempt.end() != null) {
                draft.lostAdvancing.remove(Integer.valueOf(number));
                draft.nodeDeaths = task.lostAdvancing().isEmpty() ? task.nodeDeaths() - 1 : recountDeaths(draft);
            }
            Instant lostAt = Objects.requireNonNull(task.lastAttempt()).endedAt();
            boolean waitsAfterDeath = task.state() == TaskState.PENDING
                    && task.dueAt().minus(WAIT_AFTER_SECOND_DEATH).equals(lostAt);
            if (waitsAfterDeath && draft.nodeDeaths <= 1) {
                draft.endClaim(TaskState.PENDING, Objects.requireNonNull(lostAt));
            }
            if (task.state() == TaskState.PARKED
                    && draft.nodeDeaths < task.nodeDeaths()
                    && task.failure() != null
                    && task.failure().kind() == TaskFailure.Kind.PARKED
                    && task.rerunsOnNodeLoss()) {
                draft.state = TaskState.PENDING;
                draft.failure = null;
                draft.failedAt = null;
            }
        });
    }

    /** Counts the deaths in the attempts that are kept. An excused attempt may have started the count again, or may precede that start. */
    private static int recountDeaths(TaskDraft draft) {
        int first = draft.lostAdvancing.stream().reduce(draft.attemptsBefore + 1, Math::max);
        return (int) draft.attempts.stream()
                .filter(each -> each.number() >= first && each.end() == TaskAttempt.End.LOST && !each.excused())
                .count();
    }

    /**
     * Ends an attempt, and first forgets the earlier failures and their nodes if an attempt has committed a new step. The next attempt
     * then has only the usual wait for another node, because the task makes progress. Called by the worker.
     * The reset takes effect once: at the end of the step's attempt or, if that attempt was lost, of the next attempt that is not lost.
     *
     * @param attemptOfStep see {@link Checkpoint#attemptOfLastReset}
     */
    public static TaskRecord endWithReset(TaskRecord task, int attemptOfStep, UnaryOperator<TaskRecord> end) {
        boolean isPending = attemptOfStep > task.attemptsBefore()
                && task.endedAttempts().stream()
                        .allMatch(attempt -> attempt.number() < attemptOfStep || attempt.end() == TaskAttempt.End.LOST);
        if (!isPending) {
            return end.apply(task);
        }
        TaskRecord ended = end.apply(task.edit(draft -> {
            draft.failures = 0;
            draft.avoidance = Avoidance.NONE;
        }));
        return ended.edit(draft -> draft.avoidance = ended.avoidance().movedTo(ended.dueAt()));
    }

    /** Delays the attempt that follows an interrupted or lost attempt. Changes nothing if no such attempt follows. */
    public static TaskRecord delayRerunUntil(TaskRecord task, Instant earliest) {
        return task.state() == TaskState.PENDING ? withDueTime(task, earliest) : task;
    }

    /** Records that the attempt stopped after a cancellation request: RUNNING → CANCELLED. Called by the worker. */
    public static TaskRecord markCancelled(TaskRecord task, Instant now) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.finishAttempt(now, TaskAttempt.End.CANCELLED, null);
            draft.endClaim(TaskState.CANCELLED, now);
        });
    }

    /**
     * Cancels the task. A RUNNING task only gets a cancellation request for its worker. Any other unfinished task becomes CANCELLED, and
     * so does a FAILED task whose failure is unresolved.
     */
    public static TaskRecord cancel(TaskRecord task, Instant now) {
        if (!task.allowsCancel()) {
            throw new IllegalTransitionException("Task " + task.id() + " is " + task.state());
        }
        return task.edit(draft -> {
            draft.cancelRequested = true;
            if (task.state() != TaskState.RUNNING) {
                draft.endClaim(TaskState.CANCELLED, now);
            }
        });
    }

    /** Cancels a task that newer work replaces. No user has requested this, so the committed children of the task still run. */
    public static TaskRecord supersede(TaskRecord task, Instant now) {
        requireState(task, TaskState.PENDING, TaskState.RETRY_WAIT, TaskState.PARKED);
        return task.edit(draft -> draft.endClaim(TaskState.CANCELLED, now));
    }

    /**
     * Returns the row that stands for a new task while a transaction commits which the store cannot join. The placeholder has the id of the
     * task. It is PENDING but expires before it is due, so no node runs it or reports it before the deadline, not even an older version.
     * It has no keys, because a concurrent duplicate would otherwise merge into it, and vanish with its rollback.
     */
    public static TaskRecord placeholder(TaskRecord task, Instant deadline) {
        String message = "Node " + task.submittedBy()
                + " has not confirmed the commit of the transaction that submitted"
                + " this task. If the transaction has committed, retry the task. Otherwise cancel it."
                + (task.flow().key() == null ? "" : " A retry ignores the order and the limit of the task's key.")
                + (task.idempotencyKey() == null
                        ? ""
                        : " Also cancel it if another task has its idempotency key: " + task.idempotencyKey());
        return task.edit(draft -> {
            draft.idempotencyKey = null;
            draft.flow = new TaskFlow(null, task.flow().priority(), false, null);
            draft.expiresAt = deadline;
            draft.dueAt = StoredTimes.later(task.dueAt(), deadline);
            draft.failure = new TaskFailure(TaskFailure.Kind.PARKED, message, null);
        });
    }

    /** Parks a placeholder after its deadline: PENDING → PARKED. Called by the {@code Housekeeper}. */
    public static TaskRecord parkPlaceholder(TaskRecord task, Instant now) {
        requireState(task, TaskState.PENDING);
        return task.edit(draft -> draft.endClaim(TaskState.PARKED, now));
    }

    /** Fails a task whose time to live has expired: PENDING or RETRY_WAIT → FAILED. Called by the {@code Housekeeper}. */
    public static TaskRecord markExpired(TaskRecord task, Instant now) {
        String last = task.failure() == null
                ? ""
                : " The last error was: " + task.failure().message();
        String message = "The time to live expired before the "
                + (task.attempt() == 0
                        ? "first attempt."
                        : "next attempt, after " + Phrases.count(task.attempt(), "attempt", "attempts") + ".")
                + last;
        return failWithoutAttempt(task, now, new TaskFailure(TaskFailure.Kind.EXPIRED, message, null));
    }

    /** Fails a waiting task: PENDING or RETRY_WAIT → FAILED. */
    public static TaskRecord failWithoutAttempt(TaskRecord task, Instant now, TaskFailure failure) {
        requireState(task, TaskState.PENDING, TaskState.RETRY_WAIT);
        return task.edit(draft -> {
            draft.failure = failure;
            draft.endClaim(TaskState.FAILED, now);
        });
    }

    /**
     * Sets a waiting task aside, because the node with this incarnation cannot read a stored value. The task keeps its place in the order
     * of its key, but is not due until another node returns it to its queue. Changes nothing if the task does not wait.
     */
    public static TaskRecord setAside(TaskRecord task, String incarnation, String problem) {
        if (!task.isWaiting()) {
            return task;
        }
        return task.edit(draft -> {
            draft.dueAt = StoredTimes.NEVER;
            draft.unreadableOn.add(incarnation);
            draft.failure = new TaskFailure(TaskFailure.Kind.UNREADABLE, problem, null);
        });
    }

    /** Restarts a task with a new set of attempts: FAILED, PARKED or unreadable → PENDING. Called for an operator. */
    public static TaskRecord retry(TaskRecord task, Instant now) {
        if (!task.allowsRetry()) {
            throw new IllegalTransitionException("Task " + task + " is not FAILED, PARKED or unreadable");
        }
        return task.edit(draft -> {
            draft.unreadableOn.clear();
            draft.state = TaskState.PENDING;
            draft.dueAt = task.isPlaceholder() ? StoredTimes.later(now, task.dueAt()) : now;
            draft.avoidance = Avoidance.NONE;
            draft.expiresAt = null;
            draft.attemptsBefore = task.attempt();
            draft.failures = 0;
            draft.nodeDeaths = 0;
            draft.lostAdvancing.clear();
            draft.failure = null;
            draft.endedAt = null;
            draft.cancelRequested = false;
        });
    }

    /**
     * Returns the record that {@link TaskStore#replaceWaiting} writes: the changed owner if the owner waits, and otherwise the new task.
     * An owner that is due keeps its place in its queue, unless the new task has a delay.
     *
     * @param owner the task that has the idempotency key of the new task
     */
    public static TaskRecord replaceWaiting(TaskRecord owner, TaskRecord task) {

        // A successor that was cancelled before its start passes on its predecessor, which may still run.
        String inherited =
                owner.isWaiting() || owner.attempt() == 0 ? owner.flow().predecessor() : null;
        TaskFlow flow = task.flow();
        TaskRecord next = task.withFlow(new TaskFlow(
                flow.key(),
                flow.priority(),
                flow.ordered(),
                owner.state() == TaskState.RUNNING ? owner.id() : inherited));
        if (!owner.isWaiting()) {
            return next;
        }
        boolean staysDue = owner.isDue(task.submittedAt()) && task.isDue(task.submittedAt());
        return next.edit(draft -> {
            draft.id = owner.id();
            draft.dueAt = staysDue ? owner.dueAt() : task.dueAt();
            draft.submittedAt = owner.submittedAt();
            draft.submittedBy = owner.submittedBy();
            draft.claimNo = owner.claimNo();
            // The numbers of attempts keep rising,
            // because they distinguish an attempt from an earlier one that still runs.
            draft.attempts.addAll(owner.attempts());
            draft.attemptsBefore = owner.attempt();
            draft.failedAt = owner.failedAt();
            // After an attempt, the store applies the time to live only in RETRY_WAIT.
            draft.state = owner.attempt() == 0 ? TaskState.PENDING : TaskState.RETRY_WAIT;
        });
    }

    /**
     * Skips a claimed task without calling its method: RUNNING → CANCELLED. Called by the worker.
     */
    public static TaskRecord skipRun(TaskRecord task, Instant now) {
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> {
            draft.discardAttempt();
            draft.endClaim(TaskState.CANCELLED, now);
        });
    }

    /**
     * Makes a waiting task due. A task that is already due keeps its place in the queue, and stops waiting for another node. Changes no
     * other task.
     */
    public static TaskRecord runNow(TaskRecord task, Instant now) {
        if (!task.allowsRunNow(now)) {
            return task;
        }
        return task.isDue(now)
                ? task.edit(draft -> draft.avoidance = task.avoidance().ended())
                : withDueTime(task, now);
    }

    /** Changes the time at which a waiting task is due. */
    public static TaskRecord withDueTime(TaskRecord task, Instant time) {
        requireState(task, TaskState.PENDING, TaskState.RETRY_WAIT);
        return task.edit(draft -> {
            draft.dueAt = time;
            draft.avoidance = task.avoidance().movedTo(time);
        });
    }

    /** Sets the progress of the running attempt, unless the text is null. */
    public static TaskRecord withProgress(TaskRecord task, @Nullable String text) {
        if (text == null) {
            return task;
        }
        requireState(task, TaskState.RUNNING);
        return task.edit(draft -> draft.progress = text);
    }

    /** Resolves the failure on an operator's command. The state and the error stay. */
    public static TaskRecord dismissFailure(TaskRecord task) {
        if (task.failedAt() == null) {
            throw new IllegalTransitionException("Task " + task + " has no unresolved failure");
        }
        return task.edit(draft -> draft.failedAt = null);
    }

    private static void requireState(TaskRecord task, TaskState first, TaskState... others) {
        EnumSet<TaskState> allowed = EnumSet.of(first, others);
        if (!allowed.contains(task.state())) {
            throw new IllegalTransitionException(
                    "Task " + task + " cannot make this transition; its state must be one of " + allowed);
        }
    }
}
