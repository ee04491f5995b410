package org.hatask.internal.dispatch;

import java.time.Duration;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Queries a node for the outcome of an attempt whose connection broke.
 *
 * @param unknown the outcome to use if the query fails
 * @param notBefore the time at which the query may be sent
 * @param until the time after which no further reconnect is tried
 */
record OutcomeQuery(Node node, Attempt attempt, Outcome.Unknown unknown, long notBefore, long until) {

    /** How long to try to reconnect to the node, if the attempt cannot be retried elsewhere. A refused connection ends the query at once. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Duration PAUSE = Duration.ofMillis(200);

    /** Returns the outcome of the attempt if the query can no longer succeed, and otherwise null. */
    @Nullable
    Outcome outcomeIfFutile(ClusterView view, boolean hasStopped, long now) {
        if (hasStopped) {
            return stillUnknown("this node has stopped");
        }
        if (view.members().stream().noneMatch(node::isSameProcessAs)) {
            return stillUnknown("the node has left the cluster");
        }
        return attempt.deadlineNanos() - now <= 0 ? stillUnknown("the attempt timed out") : null;
    }

    Action next(ClusterView view, long now) {
        return notBefore - now > 0
                ? new Action.Wait(view.changed(), Duration.ofNanos(notBefore - now), null)
                : new Action.QueryOutcome(node, attempt, unknown.callId());
    }

    /** Returns the query to send after a pause, or null if the response ends the query. */
    @Nullable
    OutcomeQuery repeatAfter(Outcome response, long now) {
        long repeatAt = now + PAUSE.toNanos();
        return response instanceof Outcome.NotSent && until - repeatAt >= 0
                ? new OutcomeQuery(node, attempt, unknown, repeatAt, until)
                : null;
    }

    /** Returns the outcome of the attempt, given the last response to the query. */
    Outcome outcome(Outcome response) {
        return switch (response) {
            case Outcome.NotSent(var reason) -> stillUnknown(reason);
            case Outcome.Unknown(var reason, var cause, long _) ->
                cause == Outcome.Unknown.Cause.LOST ? stillUnknown(reason) : response;
            case Outcome.Succeeded _,
                    Outcome.Failed _,
                    Outcome.Refused _,
                    Outcome.Cancelled _,
                    Outcome.Snoozed _,
                    Outcome.Undecoded _ -> response;
        };
    }

    private Outcome stillUnknown(String reason) {
        return new Outcome.Unknown(
                unknown.reason() + "; the outcome could not be queried afterwards: " + reason, false);
    }
}
