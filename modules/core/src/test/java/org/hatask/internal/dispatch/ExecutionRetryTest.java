package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NoNodeAvailableException;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

/** Tests which outcomes an {@link Execution} retries, on which node, and at what cost to the retry budget. */
class ExecutionRetryTest extends ExecutionFixture {

    @Test
    void aBurstOnABadNodeIsRetriedBeyondTheBudget() {
        budget = new RetryBudget(0, 1, () -> nanos);
        List<Execution> calls =
                Stream.generate(() -> execution("retried")).limit(100).toList();
        calls.forEach(call -> assertThat(tried(call.next()).node()).isEqualTo(n1));

        for (Execution call : calls) {
            Outcome failed = Outcome.Failed.of(new IOException());
            verdict.recordRun(Tasks.call(Tasks.of(Desk.class, "retried"), "t1"), failed, 0);
            call.onOutcome(n1, failed);
        }
        pass(calls.get(0).next());
        calls.forEach(call -> call.onOutcome(tried(call.next()).node(), new Outcome.Succeeded("x")));

        assertThat(budget.denied()).isZero();
        assertThat(budget.available()).as("only the paid retries are refunded").isBetween(29.8, 30.2);
    }

    @Test
    void withoutRetryACallWithAnUnknownOutcomeIsNotRepeated() {
        Execution execution = execution("any");

        List<String> tried = allEndWith(execution, DIED);

        assertThat(tried).containsExactly("n1");
        assertThat(thrown(execution.next())).isInstanceOfSatisfying(TaskOutcomeUnknownException.class, error -> {
            assertThat(error.node()).isEqualTo("n1");
            assertThat(error.taskId()).isEqualTo("t1");
            assertThat(error).isNotInstanceOf(HaTaskTimeoutException.class);
        });
    }

    @Test
    void aTimedOutCallThrowsHaTaskTimeoutException() {
        Execution execution = execution("any");

        allEndWith(execution, TIMED_OUT);

        assertThat(thrown(execution.next())).isInstanceOf(HaTaskTimeoutException.class);
    }

    @Test
    void withoutRetryTheCallerGetsTheOriginalException() {
        IllegalStateException error = new IllegalStateException("x");
        Execution execution = execution("any");

        List<String> tried = allEndWith(execution, Outcome.Failed.of(error));

        assertThat(tried).containsExactly("n1");
        assertThat(thrown(execution.next())).isSameAs(error);
    }

    @Test
    void withRetryEveryAttemptGoesToANodeNotTriedBefore() {
        Execution execution = execution("retried");

        assertThat(allEndWith(execution, DIED)).containsExactly("n1", "n2", "n3");
        assertThat(execution.startedAttempts()).isEqualTo(3);
    }

    @Test
    void aRetryWithoutSlotsReturnsToATriedNodeAfterFiveSeconds() {
        view = view(null, n1, n2);
        Execution execution = execution("retried");
        execution.onOutcome(tried(execution.next()).node(), Outcome.Failed.of(new IOException()));
        long failedAt = nanos;

        for (Action action = execution.next();
                !(action instanceof Action.SendAttempt send && send.node().equals(n1));
                action = execution.next()) {
            if (action instanceof Action.SendAttempt) {
                execution.onOutcome(n2, new Outcome.Refused(Refusal.BUSY, "busy", Duration.ofSeconds(1)));
            } else {
                pass(action);
            }
        }

        assertThat(Duration.ofNanos(nanos - failedAt)).isBetween(Duration.ofSeconds(5), Duration.ofSeconds(6));
    }

    @Test
    void aRetryReturnsToATriedNodeWhenAllNodesHaveBeenTried() {
        view = view(null, n1, n2);

        assertThat(allEndWith(execution("retried"), Outcome.Failed.of(new IOException())))
                .hasSize(3)
                .contains("n1", "n2");
    }

    @Test
    void aRetryIsImmediateAfterANodeDeathAndWaitsLongerAfterEachException() {
        Execution died = execution("retried");
        died.onOutcome(tried(died.next()).node(), DIED);
        assertThat(died.next()).isInstanceOf(Action.SendAttempt.class);

        Execution failed = execution("retried");
        failed.onOutcome(tried(failed.next()).node(), Outcome.Failed.of(new IOException()));
        Action firstPause = failed.next();
        assertThat(((Action.Wait) firstPause).atMost()).isEqualTo(Duration.ofMillis(100));
        pass(firstPause);
        failed.onOutcome(tried(failed.next()).node(), Outcome.Failed.of(new IOException()));
        assertThat(((Action.Wait) failed.next()).atMost()).isEqualTo(Duration.ofMillis(200));
    }

    @Test
    void noRetryForOverridesRetryForAndUnlistedExceptionsAreNotRetried() {
        assertThat(allEndWith(execution("choosy"), Outcome.Failed.of(new IOException())))
                .hasSize(9);
        assertThat(allEndWith(execution("choosy"), Outcome.Failed.of(new java.io.FileNotFoundException())))
                .hasSize(1);
        assertThat(allEndWith(execution("choosy"), Outcome.Failed.of(new IllegalStateException())))
                .hasSize(1);
    }

    @Test
    void aRemoteExceptionIsRecognizedByTheNamesOfItsTypes() {
        Outcome.Failed remote = new Outcome.Failed(
                new org.hatask.RemoteTaskException("x", "task", "n2", List.of("com.acme.DiskException"), null),
                List.of("com.acme.DiskException", IOException.class.getName()));

        assertThat(allEndWith(execution("choosy"), remote)).hasSize(9);
    }

    @Test
    void anUnknownOutcomeIsRetriedUnlessExcludedByName() {
        view = view(view.master(), n1, n2);

        assertThat(allEndWith(execution("choosy"), DIED)).hasSize(9);
        assertThat(allEndWith(execution("onlyFailures"), DIED)).hasSize(1);
    }

    @Test
    void anEarlierUnknownOutcomeIsNotHiddenByALaterLackOfNodes() {
        Execution execution = execution("retried");
        execution.onOutcome(tried(execution.next()).node(), DIED);
        view = view(null);

        Action wait = execution.next();
        pass(wait);

        Throwable error = thrown(execution.next());
        assertThat(error).isInstanceOf(TaskOutcomeUnknownException.class);
        assertThat(((TaskOutcomeUnknownException) error).reason()).isEqualTo(TaskOutcomeUnknownException.Reason.LOST);
        assertThat(error.getSuppressed()).hasExactlyElementsOfTypes(NoNodeAvailableException.class);
    }

    @Test
    void aCancelledAttemptIsNotRetried() {
        Execution execution = execution("retried");

        execution.onOutcome(tried(execution.next()).node(), new Outcome.Cancelled());

        assertThat(thrown(execution.next())).isInstanceOf(CancellationException.class);
    }

    @Test
    void theRetryBudgetLimitsTheAttemptsWhenAllCallsFail() {
        budget = new RetryBudget(0.2, 3, () -> nanos);
        int calls = 2000;
        int attempts = 0;
        int explained = 0;
        long start = nanos;
        for (int i = 0; i < calls; i++) {
            budget.recordCall();
            Execution execution = execution("choosy");
            attempts += allEndWith(execution, Outcome.Failed.of(new IOException("down")))
                    .size();
            explained += thrown(execution.next()).getSuppressed().length;
            nanos += Duration.ofMillis(5).toNanos();
        }
        double seconds = (nanos - start) / 1e9;

        System.out.printf(
                "FIGURE retry budget: %d calls with maxAttempts = 9 in %.0f s, all failing: %d attempts (without a budget"
                        + " %d), %d calls ended for want of it%n",
                calls, seconds, attempts, 9 * calls, budget.denied());
        int freeUntilAllNodesAreMarked = 20;
        assertThat((double) attempts)
                .isBetween(calls * 1.19, calls * 1.2 + 3 * (seconds + 30) + freeUntilAllNodesAreMarked);
        assertThat(explained).isEqualTo((int) budget.denied()).isPositive();
    }

    @Test
    void anExhaustedBudgetIsNamedInTheException() {
        budget = new RetryBudget(0, 0, () -> nanos);
        IOException error = new IOException("down");
        Execution execution = execution("choosy");

        assertThat(allEndWith(execution, Outcome.Failed.of(error))).hasSize(1);

        assertThat(thrown(execution.next())).isSameAs(error);
        assertThat(error.getSuppressed())
                .singleElement()
                .satisfies(why -> assertThat(why)
                        .hasMessageContaining("retry budget")
                        .hasMessageContaining("ha.dispatch.retry-budget"));
    }

    @Test
    void theLossOfANodeNeedsNoBudgetButATimeoutDoes() {
        budget = new RetryBudget(0, 0, () -> nanos);
        long start = nanos;

        assertThat(allEndWith(execution("retried"), DIED)).containsExactly("n1", "n2", "n3");
        assertThat(allEndWith(execution("retried"), INTERRUPTED)).hasSize(RetryRules.MAX_RERUNS + 3);
        assertThat(nanos).as("no retry has waited").isEqualTo(start);
        assertThat(allEndWith(execution("retried"), TIMED_OUT)).hasSize(1);
    }

    @Test
    void resendingAnUnsentOrRefusedCallUsesNoRetryBudget() {
        budget = new RetryBudget(0, 0, () -> nanos);
        Execution execution = execution("any");
        execution.onOutcome(tried(execution.next()).node(), NOT_SENT);
        execution.onOutcome(tried(execution.next()).node(), BUSY);

        assertThat(tried(execution.next()).node()).isEqualTo(n3);
        assertThat(budget.denied()).isZero();
    }

    @Test
    void withoutRetryAnInterruptedCallHasAnUnknownOutcome() {
        Execution execution = execution("any");

        assertThat(allEndWith(execution, INTERRUPTED)).hasSize(1);
        assertThat(thrown(execution.next())).isInstanceOf(TaskOutcomeUnknownException.class);
    }

    @Test
    void aTaskThatFailsWithTheErrorOfItsCallCountsAsInterruptedOrLostOnAnyNode() {
        TaskCodec codec = new TaskCodec(1024 * 1024, List.of(), value -> false, List.of());
        TaskDefinition outer = Tasks.of(Desk.class, "any");
        for (Outcome.Unknown unknown : List.of(INTERRUPTED, DIED, TIMED_OUT)) {
            Execution inner = execution("any");
            allEndWith(inner, unknown);
            Throwable error = thrown(inner.next());

            byte[] sent = codec.writeError(outer, Outcome.Failed.of(new IllegalStateException(error)));
            Outcome.Failed received = codec.readError(outer, sent, "n2");

            assertThat(error).hasNoSuppressedExceptions();
            assertThat(received.isInterruptedCall()).isEqualTo(unknown.equals(INTERRUPTED));
            assertThat(received.isLostCall()).isEqualTo(unknown.equals(DIED));
        }
    }

    @Test
    void withRetryAnInterruptionBypassesRetryForAndUsesUpNoAttempt() {
        Execution execution = execution("choosy");
        execution.onOutcome(tried(execution.next()).node(), INTERRUPTED);

        assertThat(allEndWith(execution, Outcome.Failed.of(new IOException()))).hasSize(9);
    }

    @Test
    void endlessInterruptionsEndTheCall() {
        assertThat(allEndWith(execution("retried"), INTERRUPTED)).hasSize(RetryRules.MAX_RERUNS + 3);
    }

    @Test
    void withOnNodeLossFailATimeoutIsRetriedButAnInterruptionOrANodeDeathIsNot() {
        assertThat(allEndWith(execution("failsOnNodeLoss"), INTERRUPTED)).hasSize(1);
        assertThat(allEndWith(execution("failsOnNodeLoss"), DIED)).hasSize(1);
        assertThat(allEndWith(execution("failsOnNodeLoss"), TIMED_OUT)).hasSize(3);
    }
}
