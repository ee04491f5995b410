package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.Arrays;
import org.hatask.HaException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NodeLoss;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskOutcomeUnknownException.Reason;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.Verdict;

/**
 * Decides whether one {@link Execution} gets another attempt. A <em>rerun</em> is a repeated attempt that does not count towards {@code
 * maxAttempts}. All retry rules of direct calls are in this class:
 *
 * <ul>
 *   <li>Not sent or refused: the method did not run, so the same attempt goes to another node until its deadline.
 *       With {@code retry}, a call that has lost its time in one node's queue gets a new deadline for the other nodes, once.
 *   <li>Failed or unknown: another attempt follows only if the task's {@code retry} allows one. A retry away from a lost or excluded node
 *       is free, and a success on another node refunds the retry.
 *   <li>Interrupted by a shutdown or a demotion: like unknown, but the attempt is a rerun.
 *   <li>Interrupted or lost with {@code onNodeLoss = FAIL}: the call fails.
 *   <li>Lost in two crashes: the call itself may kill its nodes, so {@link LostNodes} keeps it from the last node that could run it.
 * </ul>
 *
 * <p>Not thread-safe.
 */
final class RetryRules {

    /**
     * The maximum number of reruns of one call. Later interruptions count towards {@code maxAttempts}, so that a call
     * ends even if the master keeps changing.
     */
    static final int MAX_RERUNS = 10;

    /** States what follows an attempt without a result. */
    sealed interface Decision {

        Throwable error();

        /** Another attempt follows after the pause. The caller gets the error if no node accepts that attempt. */
        record Retry(Duration pause, Throwable error) implements Decision {}

        record Fail(Throwable error) implements Decision {}
    }

    /** States whether the current attempt was charged to the {@link RetryBudget}. */
    private enum Cost {
        FREE,
        PAID
    }

    private enum Renewal {
        AVAILABLE,
        USED
    }

    private final Call call;
    private final Target target;
    private final NodeSelector selector;
    private final AttemptHistory history;
    private final RetryBudget budget;
    private int reruns;
    private Cost cost = Cost.FREE;
    private Renewal renewal = Renewal.AVAILABLE;

    RetryRules(Call call, Target target, NodeSelector selector, AttemptHistory history, RetryBudget budget) {
        this.call = call;
        this.target = target;
        this.selector = selector;
        this.history = history;
        this.budget = budget;
    }

    void onSuccess(Node node) {
        history.addSuccess();
        if (cost == Cost.PAID && !history.hasTried(node)) {
            budget.refund();
        }
    }

    /** @param leftNanos the time until the deadline of the whole call */
    Decision onFailure(Node node, Outcome.Failed failed, long leftNanos) {
        history.addFailure(node, CallResult.FAILED);
        return call.retry().covers(failed)
                ? retryAfterPause(node, failed.error(), leftNanos)
                : new Decision.Fail(failed.error());
    }

    /** @param leftNanos the time until the deadline of the whole call */
    Decision onUnknown(Node node, Outcome.Unknown unknown, long leftNanos) {
        HaException error = unknownError(node, unknown, /* callerTimedOut= */ leftNanos <= 0);
        reruns += isRerun(unknown) ? 1 : 0;
        history.addFailure(node, CallResult.UNKNOWN);
        if (!mayRepeat(unknown, error)) {
            return new Decision.Fail(error);
        }
        if (unknown.timedOut()) {
            return retryAfterPause(node, error, leftNanos);
        }
        // The node was lost or has stopped. The retry only moves the work, so it needs no pause and no budget.
        cost = Cost.FREE;
        return allowsRetry(Duration.ZERO, leftNanos)
                ? new Decision.Retry(Duration.ZERO, error)
                : new Decision.Fail(error);
    }

    private Decision retryAfterPause(Node node, Throwable error, long leftNanos) {
        Duration pause = call.retry().pauseAfter(history.count() - reruns);
        if (!allowsRetry(pause, leftNanos)) {
            return new Decision.Fail(error);
        }
        cost = selector.ask(node, target.possibleNodes()) == Verdict.Answer.RUN ? Cost.PAID : Cost.FREE;
        if (cost == Cost.PAID && !budget.tryAcquire()) {
            explain(
                    error,
                    new HaException(call.label() + " was not retried after attempt "
                            + history.count() + ": the retry budget of this node (" + budget
                            + ") is exhausted. To allow more retries, raise ha.dispatch.retry-budget."));
            return new Decision.Fail(error);
        }
        return new Decision.Retry(pause, error);
    }

    private boolean allowsRetry(Duration pause, long leftNanos) {
        return call.retry().allowsAnother(history.count() - reruns) && leftNanos > pause.toNanos();
    }

    /**
     * Returns whether a refused attempt gets a new deadline, and uses up the renewal. The queue of a hanging node must not fail a call that
     * would have been retried after a timeout there. A master on which the task has just failed may be about to hand over.
     *
     * @param leftNanos the time until the deadline of the attempt
     */
    boolean tryRenewDeadline(Node node, Outcome.Refused refused, long leftNanos) {
        boolean renews = refused.retryAfter().toNanos() > leftNanos
                && renewal == Renewal.AVAILABLE
                && allowsAttemptAfterCurrent()
                && (target.possibleNodes().size() > 1 || selector.isFailingMaster(node));
        if (renews) {
            renewal = Renewal.USED;
        }
        return renews;
    }

    /** Returns whether the settings would allow another attempt, if the outcome of the current one stayed unknown. */
    boolean wouldRepeat(Node node, Outcome.Unknown unknown) {
        return isRerun(unknown)
                || (allowsAttemptAfterCurrent()
                        && mayRepeat(unknown, unknownError(node, unknown, /* callerTimedOut= */ false)));
    }

    /**
     * Returns whether the call would fail if the current attempt ended like the one before it.
     *
     * @param leftNanos the time until the deadline of the whole call
     */
    boolean isLastChance(long leftNanos) {
        return !allowsAttemptAfterCurrent()
                || (history.lastResult() == CallResult.UNKNOWN
                        && leftNanos / 2 <= call.task().direct().timeout().toNanos());
    }

    private boolean allowsAttemptAfterCurrent() {
        return call.retry().allowsAnother(history.currentNumber() - reruns);
    }

    private boolean hasRetry() {
        return call.retry().allowsAnother(1);
    }

    private boolean isRerun(Outcome.Unknown unknown) {
        return unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED
                && hasRetry()
                && call.task().retry().onNodeLoss() == NodeLoss.RERUN
                && reruns < MAX_RERUNS;
    }

    /** Returns whether the settings allow a retry after this unknown outcome, if attempts remain. */
    private boolean mayRepeat(Outcome.Unknown unknown, HaException error) {
        return (unknown.timedOut() || call.task().retry().onNodeLoss() == NodeLoss.RERUN)
                && call.retry().coversUnknownOutcome(error);
    }

    private HaException unknownError(Node node, Outcome.Unknown unknown, boolean callerTimedOut) {
        TaskDefinition task = call.task();
        String timeout = callerTimedOut ? "the timeout of the calling task" : "its timeout";
        String message = "Task " + task + " (" + call.id() + ", attempt " + history.currentNumber() + ") "
                + (unknown.timedOut() ? "timed out" : "has an unknown outcome") + " on node " + node.id()
                + " and may have run: " + unknown.reason()
                + (!unknown.timedOut() && task.retry().onNodeLoss() == NodeLoss.FAIL
                        ? ". The task is not retried, because it has onNodeLoss = FAIL."
                        : hasRetry() ? "." : ". The task is not retried, because retry is not configured.")
                + (unknown.timedOut() ? " If the task needs more time, raise " + timeout + " in @HaTask." : "");
        return switch (unknown.cause()) {
            case TIMED_OUT -> new HaTaskTimeoutException(message, task.name(), call.id(), node.id(), null);
            case LOST -> new TaskOutcomeUnknownException(message, task.name(), call.id(), node.id(), Reason.LOST, null);
            case INTERRUPTED ->
                new TaskOutcomeUnknownException(message, task.name(), call.id(), node.id(), Reason.INTERRUPTED, null);
        };
    }

    /**
     * Shows the user why no retry has followed an error. Adds at most one suppressed exception, because the application may throw the same
     * exception object repeatedly.
     */
    static void explain(Throwable error, Throwable whyNotRetried) {
        if (Arrays.stream(error.getSuppressed()).noneMatch(HaException.class::isInstance)) {
            error.addSuppressed(whyNotRetried);
        }
    }
}
