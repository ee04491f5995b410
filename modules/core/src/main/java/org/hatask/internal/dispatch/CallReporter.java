package org.hatask.internal.dispatch;

import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver.AttemptObserver;
import org.hatask.internal.attempt.TaskObserver.CallObserver;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the attempts and the end of one {@link Execution} to the circuit breakers, the {@link Verdict},
 * {@link MissingMasters}, the {@link CallQueue} and the observers. Not thread-safe.
 */
final class CallReporter {

    private static final Logger log = LoggerFactory.getLogger(CallReporter.class);

    /** The attempt in progress, with the objects that must be notified of its outcome. */
    record RunningAttempt(
            Attempt attempt,
            NodeHealthGate.AttemptPermit permit,
            CallQueue.@Nullable Place place,
            AttemptObserver observer,
            long sinceNanos) {

        private void freePlace(Outcome outcome, long now) {
            if (place != null) {
                place.finish(outcome, now);
            }
        }
    }

    private enum End {
        UNREPORTED,
        REPORTED,
        /** The execution is one part of an {@link AllNodesCall}, whose end the {@link Dispatcher} reports. */
        REPORTED_ELSEWHERE
    }

    private final Call call;
    private final CallEnvironment environment;
    private final CallObserver observer;
    private @Nullable RunningAttempt running;
    private End end;

    CallReporter(Call call, Target target, CallObserver observer, CallEnvironment environment) {
        this.call = call;
        this.environment = environment;
        this.observer = observer;
        this.end = target instanceof PinnedTarget ? End.REPORTED_ELSEWHERE : End.UNREPORTED;
    }

    /** Reports the start of an attempt, and returns the action that sends the attempt. */
    Action.SendAttempt startAttempt(
            Node node,
            NodeHealthGate.AttemptPermit permit,
            CallQueue.@Nullable Place place,
            Attempt attempt,
            Node self,
            long now) {
        AttemptObserver attemptObserver = observer.attemptStarted(node, attempt, node.isSameProcessAs(self));
        Attempt traced = attempt.observedBy(attemptObserver.trace(), place);
        running = new RunningAttempt(traced, permit, place, attemptObserver, now);
        return new Action.SendAttempt(node, traced);
    }

    @Nullable
    RunningAttempt running() {
        return running;
    }

    void finishAttempt(Node node, Outcome outcome, long now) {
        RunningAttempt finished = running;
        if (finished != null) {
            running = null;
            finished.permit().complete(outcome, now);
            environment.routing().verdict().recordCall(node, call.task(), outcome, now - finished.sinceNanos());
            // After the health is updated, so that the next call avoids a node that this outcome has excluded.
            finished.freePlace(outcome, now);
            environment.waits().missingMasters().onOutcome(finished.attempt(), outcome);
            finished.observer().finished(outcome, now - finished.sinceNanos());
        }
    }

    /** Names the task before a retry starts. If the call kills its nodes, neither they nor this node may be able to log it later. */
    void warnIfLost(Node node, Outcome.Unknown outcome, long now) {
        if (outcome.cause() == Outcome.Unknown.Cause.LOST
                && environment.lossWarnings().allows(call.task().name(), "", now)) {
            log.warn(
                    "{} lost its attempt on node {}: {}. The task's retry and onNodeLoss settings decide whether it runs again."
                            + " If nodes keep failing during this task, check whether the task kills them, for example by using too"
                            + " much memory. This warning appears at most once a minute for each task",
                    call.label(),
                    node.id(),
                    outcome.reason());
        }
    }

    /** Ends an attempt without an outcome. Such an attempt does not affect its node's health. */
    void abandonAttempt(long now) {
        RunningAttempt abandoned = running;
        if (abandoned != null) {
            running = null;
            abandoned.permit().abandon();
            abandoned.freePlace(new Outcome.Cancelled(), now);
            abandoned.observer().finished(new Outcome.Cancelled(), now - abandoned.sinceNanos());
        }
    }

    /** Reports the end of the call, at most once. */
    void finishCall(CallResult result, @Nullable Throwable error, long tookNanos) {
        if (end == End.UNREPORTED) {
            end = End.REPORTED;
            observer.finished(result, error, tookNanos);
        }
    }
}
