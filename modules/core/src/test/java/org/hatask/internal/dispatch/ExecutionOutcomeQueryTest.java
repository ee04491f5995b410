package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import org.hatask.HaTaskTimeoutException;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.NodeState;
import org.junit.jupiter.api.Test;

/** Tests how an {@link Execution} queries the outcome of an attempt after a broken connection. */
class ExecutionOutcomeQueryTest extends ExecutionFixture {

    private static Action.QueryOutcome asked(Action action) {
        assertThat(action).isInstanceOf(Action.QueryOutcome.class);
        return (Action.QueryOutcome) action;
    }

    /** Returns an execution whose first attempt was on n1 when the connection broke. */
    private Execution broken(String method) {
        Execution execution = execution(method);
        execution.onOutcome(tried(execution.next()).node(), BROKE);
        return execution;
    }

    @Test
    void afterABrokenConnectionTheNodeIsAskedAndItsAnswerIsTheOutcome() {
        Execution succeeded = execution("any");
        Action.SendAttempt first = tried(succeeded.next());
        succeeded.onOutcome(first.node(), BROKE);

        assertThat(succeeded.next()).isEqualTo(new Action.QueryOutcome(first.node(), first.attempt(), 77));
        succeeded.onOutcome(n1, new Outcome.Succeeded("x"));
        assertThat(succeeded.next()).isEqualTo(new Action.Return("x"));
        assertThat(succeeded.startedAttempts()).isOne();

        Execution failed = broken("any");
        IllegalStateException error = new IllegalStateException("x");
        failed.onOutcome(asked(failed.next()).node(), Outcome.Failed.of(error));
        assertThat(thrown(failed.next())).isSameAs(error);
    }

    @Test
    void aCallThatTheNodeNeverReceivedMovesOnAsTheSameAttemptWithoutRetry() {
        Execution execution = broken("any");

        execution.onOutcome(asked(execution.next()).node(), new Outcome.Refused(Refusal.NOT_RECEIVED, "never seen"));

        Action.SendAttempt second = tried(execution.next());
        assertThat(second.node()).isEqualTo(n2);
        assertThat(second.attempt().number()).isOne();
        execution.onOutcome(second.node(), new Outcome.Succeeded("x"));
        assertThat(execution.next()).isEqualTo(new Action.Return("x"));
        assertThat(execution.startedAttempts()).isOne();
    }

    @Test
    void aCallThatTheOnlyNodeNeverReceivedIsSentThereAgain() {
        view = view(null, n1);
        Execution execution = broken("any");
        execution.onOutcome(asked(execution.next()).node(), new Outcome.Refused(Refusal.NOT_RECEIVED, "never seen"));

        pass(execution.next());

        assertThat(tried(execution.next()).node()).isEqualTo(n1);
    }

    @Test
    void aFailedQueryLeavesTheOutcomeUnknownWithBothReasons() {
        Execution execution = broken("any");

        execution.onOutcome(asked(execution.next()).node(), new Outcome.Unknown("it does not remember", false));

        assertThat(thrown(execution.next()))
                .isInstanceOf(TaskOutcomeUnknownException.class)
                .hasMessageContaining("the connection broke")
                .hasMessageContaining("it does not remember");
    }

    @Test
    void aSilentMemberIsAskedForTheOutcomeForHalfAMinute() {
        Execution execution = broken("patientWorker");
        long start = nanos;

        int asked = 0;
        for (Action action = execution.next(); !(action instanceof Action.Throw); action = execution.next()) {
            if (action instanceof Action.QueryOutcome ask) {
                asked++;
                execution.onOutcome(ask.node(), NOT_SENT);
            } else {
                assertThat(((Action.Wait) action).wake()).isSameAs(view.changed());
                pass(action);
            }
        }

        assertThat(asked).isBetween(120, 180);
        assertThat(Duration.ofNanos(nanos - start)).isBetween(Duration.ofSeconds(29), Duration.ofSeconds(30));
        assertThat(thrown(execution.next()))
                .isInstanceOf(TaskOutcomeUnknownException.class)
                .hasMessageContaining("connection refused");
    }

    @Test
    void aFailedOutcomeQueryStartsARetryOnAnotherNodeWhileAttemptsRemain() {
        Execution execution = broken("retried");
        execution.onOutcome(asked(execution.next()).node(), NOT_SENT);

        Action.SendAttempt second = tried(execution.next());
        assertThat(second.node()).isEqualTo(n2);
        assertThat(second.attempt().number()).isEqualTo(2);
        execution.onOutcome(n2, BROKE);
        execution.onOutcome(asked(execution.next()).node(), NOT_SENT);

        // No fourth attempt is allowed, so the execution keeps querying the outcome of the third.
        execution.onOutcome(tried(execution.next()).node(), BROKE);
        execution.onOutcome(asked(execution.next()).node(), NOT_SENT);
        pass(execution.next());
        assertThat(asked(execution.next()).attempt().number()).isEqualTo(3);
        execution.onOutcome(n3, new Outcome.Succeeded("x"));
        assertThat(execution.next()).isEqualTo(new Action.Return("x"));
        assertThat(execution.startedAttempts()).isEqualTo(3);
    }

    @Test
    void anOutcomeQueryIsRepeatedWhenItsConnectionBreaks() {
        Execution execution = broken("any");
        for (int i = 0; i < 10; i++) {
            nanos += Duration.ofMillis(900).toNanos();
            execution.onOutcome(asked(execution.next()).node(), BROKE);
        }

        execution.onOutcome(asked(execution.next()).node(), new Outcome.Succeeded("x"));

        assertThat(execution.next()).isEqualTo(new Action.Return("x"));
    }

    @Test
    void aNodeThatHasLeftOrWasStartedAnewIsNotAsked() {
        Execution left = broken("any");
        view = view(null, n2, n3);
        assertThat(thrown(left.next()))
                .isInstanceOf(TaskOutcomeUnknownException.class)
                .hasMessageContaining("has left the cluster");

        view = view(null, n1, n2);
        Execution restarted = broken("any");
        view = view(null, aNode("n1", "n1-b").at(n1.uri()).build(), n2);
        assertThat(thrown(restarted.next())).isInstanceOf(TaskOutcomeUnknownException.class);
    }

    @Test
    void aDrainingNodeIsStillAsked() {
        Execution execution = broken("any");
        view = view(null, n1.withState(NodeState.DRAINING), n2);

        assertThat(asked(execution.next()).node()).isEqualTo(n1);
    }

    @Test
    void theTimeoutOfAnAttemptAlsoLimitsItsOutcomeQuery() {
        Execution late = broken("any");
        nanos += Duration.ofSeconds(10).toNanos();
        assertThat(thrown(late.next())).isInstanceOf(TaskOutcomeUnknownException.class);

        Execution noAnswer = broken("any");
        noAnswer.onOutcome(asked(noAnswer.next()).node(), TIMED_OUT);
        assertThat(thrown(noAnswer.next())).isInstanceOf(HaTaskTimeoutException.class);
    }

    @Test
    void aStoppedNodeSendsNoQueryAndDoesNotReportTheCallAsNotRun() {
        Execution execution = broken("any");

        stopped = true;

        assertThat(thrown(execution.next()))
                .isInstanceOf(TaskOutcomeUnknownException.class)
                .hasMessageContaining("this node has stopped");
    }

    @Test
    void noOutcomeQueryFollowsATimeoutOrANodeDeath() {
        Execution timedOut = execution("any");
        timedOut.onOutcome(tried(timedOut.next()).node(), TIMED_OUT);
        assertThat(thrown(timedOut.next())).isInstanceOf(HaTaskTimeoutException.class);

        Execution died = execution("any");
        died.onOutcome(tried(died.next()).node(), DIED);
        assertThat(thrown(died.next())).isInstanceOf(TaskOutcomeUnknownException.class);
    }
}
