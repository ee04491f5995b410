package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.HaTaskRejectedException;
import org.hatask.TaskOutcome;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.junit.jupiter.api.Test;

/** Tests the calls of a task without slots for which no node has room. */
class ExecutionOverloadTest extends ExecutionFixture {

    private void assertRejected(Execution execution) {
        assertThat(thrown(execution.next()))
                .isInstanceOfSatisfying(
                        HaTaskRejectedException.class,
                        error -> assertThat(error.outcome()).isEqualTo(TaskOutcome.NOT_RUN));
    }

    @Test
    void aCallThatExpiresOnItsNodeBeforeItStartsIsRejected() {
        Execution execution = execution("any", false, Duration.ofMillis(500));
        Action.SendAttempt send = tried(execution.next());
        nanos = send.attempt().deadlineNanos();

        execution.onOutcome(send.node(), new Outcome.Refused(Refusal.TOO_LATE, "timed out before it could start"));

        assertRejected(execution);
        assertThat(fitness.rejectingNodes).containsExactly(send.node().id());
    }

    @Test
    void aCallThatExpiresBeforeItIsSentIsRejectedAndBlamesNoNode() {
        Execution execution = execution("any", false, Duration.ofMillis(500));
        nanos += Duration.ofMillis(500).toNanos();

        assertRejected(execution);
        assertThat(fitness.rejectingNodes).isEmpty();
    }

    @Test
    void aCallWithRetryIsOfferedToEachOverloadedNodeAtMostTwice() {
        view = view(null, n1, n2);
        Execution execution = execution("retried");
        List<String> offers = new ArrayList<>();

        for (Action action = execution.next(); !(action instanceof Action.Throw); action = execution.next()) {
            if (action instanceof Action.SendAttempt send) {
                offers.add(send.node().id());
                // The node refuses the call when half of its time is over, as its watchdog would.
                long half = (send.attempt().deadlineNanos() - nanos) / 2;
                nanos += half;
                Duration delay = Duration.ofNanos(half).plusSeconds(1);
                execution.onOutcome(send.node(), new Outcome.Refused(Refusal.BUSY, "overloaded", delay));
            } else {
                pass(action);
            }
        }

        assertThat(offers).contains("n1", "n2").hasSizeLessThanOrEqualTo(4);
        assertThat(execution.startedAttempts()).isZero();
        assertRejected(execution);
        assertThat(fitness.rejectingNodes).containsExactlyInAnyOrder("n1", "n2");
    }
}
