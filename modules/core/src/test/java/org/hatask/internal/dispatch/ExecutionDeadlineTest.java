package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.hatask.HaTaskTimeoutException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.junit.jupiter.api.Test;

/** Tests how much time an {@link Execution} gives to each attempt. */
class ExecutionDeadlineTest extends ExecutionFixture {

    @Test
    void everyAttemptGetsTheFullTimeout() {
        Execution execution = execution("retried");
        Action.SendAttempt first = tried(execution.next());
        nanos += Duration.ofSeconds(10).toNanos();
        execution.onOutcome(first.node(), TIMED_OUT);
        pass(execution.next());

        Action.SendAttempt second = tried(execution.next());

        assertThat(second.attempt().number()).isEqualTo(2);
        assertThat(second.attempt().deadlineNanos() - nanos)
                .isEqualTo(Duration.ofSeconds(10).toNanos());
    }

    @Test
    void theWaitForMemoryCountsTowardsTheTimeout() {
        memoryWait = Duration.ofSeconds(3);

        assertThat(timeLeft(tried(execution("any").next()))).hasSeconds(7);
        assertThat(timeLeft(tried(execution("any", false, Duration.ofSeconds(4)).next())))
                .hasSeconds(1);
    }

    @Test
    void noAttemptOutlivesTheTaskThatCalls() {
        Execution execution = execution("retried", false, Duration.ofSeconds(4));
        Action.SendAttempt first = tried(execution.next());

        assertThat(first.attempt().deadlineNanos() - nanos)
                .isEqualTo(Duration.ofSeconds(4).toNanos());
        nanos += Duration.ofSeconds(4).toNanos();
        execution.onOutcome(first.node(), TIMED_OUT);
        assertThat(thrown(execution.next())).isInstanceOf(HaTaskTimeoutException.class);
    }

    @Test
    void aCallNestedInATaskWithoutATimeoutKeepsItsOwnTimeout() {
        Action.SendAttempt nested =
                tried(execution("any", false, TaskDefinition.NO_LIMIT).next());

        assertThat(Duration.ofNanos(nested.attempt().deadlineNanos() - nanos)).hasSeconds(10);
    }

    @Test
    void aRetryGetsOnlyTheRemainingTimeOfTheCallingTask() {
        Execution execution = execution("retried", false, Duration.ofSeconds(4));
        Node first = tried(execution.next()).node();
        nanos += Duration.ofSeconds(1).toNanos();

        execution.onOutcome(first, DIED);

        assertThat(timeLeft(tried(execution.next()))).hasSeconds(3);
    }

    @Test
    void aFailureIsNotRetriedIfThePauseOutlastsTheCallingTask() {
        IOException error = new IOException();
        Execution execution = execution("retried", false, Duration.ofSeconds(4));
        Node first = tried(execution.next()).node();
        nanos += Duration.ofMillis(3950).toNanos();

        execution.onOutcome(first, Outcome.Failed.of(error));

        assertThat(thrown(execution.next())).isSameAs(error);
    }

    @Test
    void aBrieflyBusyNodeDoesNotRenewTheDeadline() {
        Execution execution = execution("retried");
        Node first = tried(execution.next()).node();
        nanos += Duration.ofSeconds(1).toNanos();

        execution.onOutcome(first, busy(Duration.ofMillis(10)));

        assertThat(timeLeft(tried(execution.next()))).hasSeconds(9);
    }

    @Test
    void theWaitForAnOrderedKeyCountsTowardsTheTimeout() {
        Execution first = execution("ordered");
        Execution second = execution("ordered");
        tried(first.next());
        assertThat(second.next()).isInstanceOf(Action.Wait.class);
        nanos += Duration.ofSeconds(1).toNanos();

        first.onOutcome(n1, new Outcome.Succeeded(null));

        assertThat(timeLeft(tried(second.next()))).hasSeconds(7);
    }

    @Test
    void aRetryReturnsToANodeThatTimedOutOnlyIfTheCallerHasTimeForTwoMoreTimeouts() {
        assertThat(nodeOfALateRetry(Duration.ofSeconds(35))).isEqualTo(n1);
        assertThat(nodeOfALateRetry(Duration.ofSeconds(25))).isEqualTo(n2);
    }

    /** Lets the first attempt time out on n1, and sends the second after the five seconds in which a retry prefers other nodes. */
    private Node nodeOfALateRetry(Duration callerRemaining) {
        Execution execution = execution("retried", false, callerRemaining);
        assertThat(tried(execution.next()).node()).isEqualTo(n1);
        nanos += Duration.ofSeconds(10).toNanos();
        execution.onOutcome(n1, TIMED_OUT);
        nanos += Duration.ofSeconds(6).toNanos();
        return tried(execution.next()).node();
    }

    private Duration timeLeft(Action.SendAttempt sent) {
        return Duration.ofNanos(sent.attempt().deadlineNanos() - nanos);
    }
}
