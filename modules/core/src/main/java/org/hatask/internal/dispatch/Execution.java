package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.CancellationException;
import org.hatask.HaException;
import org.hatask.NoNodeAvailableException;
import org.hatask.TaskResultException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver.CallObserver;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one call of a task, on the calling node. This class only decides; {@link Dispatcher} performs the actions. The
 * dispatcher gets each action from {@link #next()}, and passes the outcome of an {@link Action.NodeRequest} to {@link #onOutcome}. If the
 * caller stops waiting, the dispatcher calls {@link #abandon}.
 *
 * <ol>
 *   <li>An ordered call waits for its {@link KeyTurn}.
 *   <li>A {@link NodeSearch} offers the attempt to the nodes of the {@link Target}, until one node accepts it. Meanwhile the
 *       call may wait in a {@link CallQueue} for a free slot.
 *   <li>If only the connection breaks, an {@link OutcomeQuery} asks the node for the outcome.
 *   <li>A success or a cancellation finishes the call. Otherwise, the {@link RetryRules} decide whether another search follows.
 * </ol>
 *
 * <p>Not thread-safe. Only one thread at a time uses an instance and its parts.
 */
final class Execution {

    private final Call call;
    private final Target target;
    private final CallEnvironment environment;
    private final AttemptHistory history = new AttemptHistory();
    private final NodeSelector selector;
    private final RetryRules retries;
    private final LostNodes lostNodes;
    private final CallReporter reporter;
    private final long startedNanos;

    /** Null unless the task is ordered. */
    private final @Nullable KeyTurn turn;

    private NodeSearch search;
    private @Nullable OutcomeQuery query;

    /** The error of the attempt that is being retried. */
    private @Nullable Throwable lastError;

    /** The action that returns the result or throws the error; null while the call is unfinished. */
    private @Nullable Action finalAction;

    /** The time at which the current action started. The clock is read once per action. */
    private long now;

    Execution(Call call, Target target, CallObserver observer, CallEnvironment environment) {
        this.call = call;
        this.target = target;
        this.environment = environment;
        this.now = environment.nanoTime().getAsLong();
        this.startedNanos = now - call.memoryWait().toNanos();
        this.selector = new NodeSelector(
                call.task(), target, history, environment.routing().verdict());
        this.retries = new RetryRules(
                call, target, selector, history, environment.routing().budget());
        this.lostNodes = new LostNodes(call, environment);
        this.reporter = new CallReporter(call, target, observer, environment);
        this.turn = call.task().flow().isOrdered() ? new KeyTurn(call, environment, startedNanos) : null;
        startSearch(now, deadlineFrom(startedNanos), startedNanos);
    }

    /** Returns whether the execution is one part of an {@link AllNodesCall}. */
    boolean isPinned() {
        return target instanceof PinnedTarget;
    }

    /** Returns whether the method has returned normally. */
    boolean hasSucceeded() {
        return finalAction instanceof Action.Return && history.lastResult() == CallResult.SUCCEEDED;
    }

    /** Returns how many attempts were or may have been started. */
    int startedAttempts() {
        return history.count();
    }

    /** Returns the time at which the last action started. */
    long lastActionNanos() {
        return now;
    }

    /** Returns the time from the start of the call to the start of the last action. */
    long tookNanos() {
        return now - startedNanos;
    }

    Action next() {
        if (finalAction != null) {
            return finalAction;
        }
        readClock();
        if (query != null) {
            return nextQueryAction(query);
        }
        HaException tooRisky = lostNodes.protectLastNode(environment.view().get());
        if (tooRisky != null) {
            return end(new Action.Throw(tooRisky), CallResult.UNKNOWN);
        }
        Action action = nextActionBeforeAttempt();
        return switch (action) {
            case Action.Throw(var error) -> failUndispatched(error);
            case Action.Return _ -> end(action, CallResult.NOT_RUN);
            case Action.NodeRequest _, Action.Wait _ -> action;
        };
    }

    private Action nextActionBeforeAttempt() {
        if (environment.stopped().getAsBoolean()) {
            return new Action.Throw(new NoNodeAvailableException(
                    call.label() + " was not executed: this node has stopped.",
                    call.task().name(),
                    call.id()));
        }
        if (turn != null && !turn.isGranted()) {
            long deadline = search.window().deadline();
            Action action = turn.next(deadline, now);
            if (action != null) {
                return action;
            }
            startSearch(now, deadline, now);
        }
        return search.next(history.currentNumber(), reporter, now);
    }

    private Action nextQueryAction(OutcomeQuery pending) {
        ClusterView view = environment.view().get();
        Outcome outcome = pending.outcomeIfFutile(view, environment.stopped().getAsBoolean(), now);
        if (outcome == null) {
            return pending.next(view, now);
        }
        query = null;
        decide(pending.node(), outcome);
        return next();
    }

    /** Processes the outcome of the last {@link Action.NodeRequest}. */
    void onOutcome(Node node, Outcome outcome) {
        readClock();
        target.refresh();
        CallReporter.RunningAttempt running = reporter.running();
        OutcomeQuery pending = query;
        if (pending == null && outcome instanceof Outcome.Unknown) {
            lostNodes.onLoss(node);
        }
        // A call id means that only the connection broke, so the node may still have the outcome.
        if (outcome instanceof Outcome.Unknown unknown && unknown.callId() != 0 && running != null) {
            // If a retry is allowed, the query is sent only once, because a retry is faster than a reconnect.
            Duration timeout = retries.wouldRepeat(node, unknown) ? Duration.ZERO : OutcomeQuery.TIMEOUT;
            query = new OutcomeQuery(node, running.attempt(), unknown, now, now + timeout.toNanos());
        } else if (pending == null) {
            decide(node, outcome);
        } else {
            query = pending.repeatAfter(outcome, now);
            if (query == null) {
                decide(pending.node(), pending.outcome(outcome));
            }
        }
    }

    private void decide(Node node, Outcome outcome) {
        CallReporter.RunningAttempt running = reporter.running();
        if (turn != null && running != null) {
            turn.recordAttempt(outcome, now - running.sinceNanos(), now);
        }
        reporter.finishAttempt(node, outcome, now);
        if (target.excuses(outcome)) {
            if (outcome instanceof Outcome.Unknown) {
                history.addFailure(node, CallResult.UNKNOWN);
            }
            end(new Action.Return(null), CallResult.NOT_RUN);
            return;
        }
        switch (outcome) {
            case Outcome.Succeeded succeeded -> onSuccess(node, succeeded);
            case Outcome.Failed failed -> follow(retries.onFailure(node, failed, call.deadline(startedNanos) - now));
            case Outcome.Unknown unknown -> {
                reporter.warnIfLost(node, unknown, now);
                RetryRules.Decision decision = retries.onUnknown(node, unknown, call.deadline(startedNanos) - now);
                lostNodes.markIfCrashed(node, decision.error());
                follow(decision);
            }
            case Outcome.NotSent notSent -> search.onNotSent(node, notSent);
            case Outcome.Refused refused -> {
                if (retries.tryRenewDeadline(node, refused, search.window().deadline() - now)) {
                    // A hand-over takes time, so the call continues when it would have timed out on the master.
                    long start =
                            selector.isFailingMaster(node) ? search.window().deadline() : now;
                    startSearch(start, deadlineFrom(start), search.window().waitingSince());
                }
                search.onRefusal(node, refused, now);
            }
            case Outcome.Cancelled _ -> {
                String message = call.label() + " was cancelled after it was dispatched to node " + node.id();
                end(new Action.Throw(new CancellationException(message)), CallResult.CANCELLED);
            }
            // The dispatcher decodes each outcome, and only stored work can snooze.
            case Outcome.Undecoded _, Outcome.Snoozed _ ->
                throw new IllegalStateException(call.label() + " has the unexpected outcome " + outcome);
        }
    }

    /** Finishes the call. A method that has returned is never retried, even if its result cannot be delivered. */
    private void onSuccess(Node node, Outcome.Succeeded outcome) {
        retries.onSuccess(node);
        Throwable lost = outcome.resultError();
        if (lost == null) {
            end(new Action.Return(outcome.value()), CallResult.SUCCEEDED);
        } else {
            // The codec that reported the loss has neither the id of the call nor the node.
            HaException error = new TaskResultException(
                    String.valueOf(lost.getMessage()), call.task().name(), call.id(), node.id(), lost.getCause());
            end(new Action.Throw(error), CallResult.FAILED);
        }
    }

    private void follow(RetryRules.Decision decision) {
        switch (decision) {
            case RetryRules.Decision.Retry(var pause, var error) -> {
                lastError = error;
                Outcome.Failed.of(error).causes().forEach(lostNodes::record);
                long start = now + pause.toNanos();
                selector.startRetry(start, retries.isLastChance(call.deadline(startedNanos) - start));
                startSearch(start, deadlineFrom(start), start);
            }
            case RetryRules.Decision.Fail(var error) -> end(new Action.Throw(error), history.lastResult());
        }
    }

    private void startSearch(long start, long deadline, long waitingSince) {
        selector.startRound();
        search = new NodeSearch(
                call,
                target,
                selector,
                environment,
                new NodeSearch.Window(startedNanos, start, deadline, waitingSince));
    }

    /** Returns the deadline of an attempt whose search starts at this time. */
    private long deadlineFrom(long start) {
        return start + Math.min(call.task().direct().timeout().toNanos(), call.deadline(startedNanos) - start);
    }

    /** Ends the call because the caller has stopped waiting. Has no effect on a finished call. */
    void abandon() {
        if (finalAction == null) {
            leaveQueues();
            readClock();
            reporter.abandonAttempt(now);
            reporter.finishCall(CallResult.CANCELLED, null, tookNanos());
        }
    }

    /**
     * Fails the call because no node accepts the attempt. The error of an earlier attempt, if there is one, is more
     * useful to the caller and is thrown instead.
     */
    private Action failUndispatched(Throwable error) {
        if (lastError != null) {
            RetryRules.explain(lastError, error);
        }
        return end(new Action.Throw(lastError == null ? error : lastError), history.lastResult());
    }

    private Action end(Action lastAction, CallResult result) {
        leaveQueues();
        finalAction = lastAction;
        reporter.finishCall(result, lastAction instanceof Action.Throw failure ? failure.error() : null, tookNanos());
        return lastAction;
    }

    private void leaveQueues() {
        search.close();
        if (turn != null) {
            turn.leave();
        }
    }

    private void readClock() {
        now = environment.nanoTime().getAsLong();
    }
}
