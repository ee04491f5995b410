package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that a call which may kill its nodes leaves the last node alive. */
class ExecutionLostNodesTest extends ExecutionFixture {

    @BeforeEach
    void letEveryLostNodeRefuseConnections() {
        refusing.addAll(List.of(n1, n2, n3));
    }

    private void elect(Node master, Node... members) {
        view = view(new Master(master.id(), master.incarnation(), view.lastEpoch() + 1, Instant.EPOCH, ""), members);
    }

    private static void lose(Execution execution, Node node) {
        assertThat(tried(execution.next()).node()).isEqualTo(node);
        execution.onOutcome(node, DIED);
    }

    @Test
    void aCallThatWasLostOnTwoNodesDoesNotStartOnTheLastOne() {
        Execution execution = execution("retried");

        assertThat(allEndWith(execution, DIED)).containsExactly("n1", "n2");

        assertThat(thrown(execution.next()))
                .hasMessageContainingAll("retried", "lost on the nodes n1 and n2", "only node n3")
                .isInstanceOfSatisfying(
                        TaskOutcomeUnknownException.class,
                        error -> assertThat(error.reason()).isEqualTo(TaskOutcomeUnknownException.Reason.LOST));
    }

    @Test
    void aMasterCallEndsWithoutWaitingForTheLastPossibleMaster() {
        Execution execution = execution("retriedOnMaster");
        lose(execution, n1);
        elect(n2, n2, n3);
        lose(execution, n2);

        assertThat(thrown(execution.next())).hasMessageContaining("only node n3");
    }

    @Test
    void aMasterCallContinuesIfTwoOtherNodesCanBecomeMaster() {
        Execution execution = execution("retriedOnMaster");
        lose(execution, n1);
        elect(n2, n2, n3, n4);
        lose(execution, n2);
        elect(n3, n3, n4);

        assertThat(tried(execution.next()).node()).isEqualTo(n3);
    }

    @Test
    void aWaitingCallDoesNotKillTheFirstNodeThatReturns() {
        elect(n2, n2, n3);
        Execution execution = execution("retried");
        lose(execution, n2);
        lose(execution, n3);
        view = view(null);
        assertThat(execution.next()).isInstanceOf(Action.Wait.class);

        view = view(null, aNode("n2", "n2-b").build());

        assertThat(thrown(execution.next())).hasMessageContaining("only node n2");
    }

    @Test
    void aTaskWhoseCallHasSparedTheLastNodeIsNotRetried() {
        Execution inner = execution("retried");
        allEndWith(inner, DIED);
        Execution outer = execution("retried");

        assertThat(allEndWith(outer, Outcome.Failed.of(new CompletionException(thrown(inner.next())))))
                .hasSize(1);
    }

    @Test
    void theNodesThatTheCallsOfATaskLoseCountForTheTask() {
        Execution outer = execution("retriedOnMaster");
        for (String lost : List.of("n2", "n3")) {
            Action action = outer.next();
            if (action instanceof Action.Wait) {
                pass(action);
                action = outer.next();
            }
            var error = new TaskOutcomeUnknownException(
                    "lost", "inner", "t2", lost, TaskOutcomeUnknownException.Reason.LOST, null);
            Execution inner = execution("any");
            allEndWith(inner, DIED);
            Stream.of(thrown(inner.next()).getSuppressed()).forEach(error::addSuppressed);
            outer.onOutcome(tried(action).node(), Outcome.Failed.of(error));
        }

        assertThat(thrown(outer.next())).hasMessageContainingAll("n2 and n3", "only node n1");
    }

    @Test
    void nodesThatPauseOrWhoseConnectionsBreakHaveNotCrashed() {
        refusing.clear();

        assertThat(allEndWith(execution("retried"), DIED)).containsExactly("n1", "n2", "n3");
    }

    @Test
    void aNodeThatHasAnnouncedItsShutdownHasNotCrashed() {
        leaving.add(n2);

        assertThat(allEndWith(execution("retried"), DIED)).containsExactly("n1", "n2", "n3");
    }

    @ParameterizedTest
    @CsvSource({"UP, false", "DRAINING, true", "DRAINED, true"})
    void aKilledNodeHasCrashedUnlessItWasDraining(NodeState state, boolean continues) {
        Execution execution = execution("retried");
        lose(execution, n1);
        assertThat(tried(execution.next()).node()).isEqualTo(n2);
        view = view(null, n2.withState(state), n3);

        execution.onOutcome(n2, BROKE);
        view = view(null, n3);

        assertThat(execution.next()).isInstanceOf(continues ? Action.SendAttempt.class : Action.Throw.class);
    }

    @Test
    void theBrokenLinksOfTheCallsOfATaskDoNotCountForTheTask() {
        refusing.clear();
        Execution outer = execution("retried");
        for (Node lost : List.of(n2, n3)) {
            Execution inner = execution("any");
            inner.next();
            inner.onOutcome(lost, DIED);
            Action action = outer.next();
            if (action instanceof Action.Wait) {
                pass(action);
                action = outer.next();
            }
            outer.onOutcome(tried(action).node(), Outcome.Failed.of(thrown(inner.next())));
        }

        assertThat(outer.next()).isNotInstanceOf(Action.Throw.class);
    }

    @Test
    void allOtherRetriesReachTheLastNode() {
        for (Outcome second : List.of(TIMED_OUT, INTERRUPTED, Outcome.Failed.of(new IllegalStateException()))) {
            Execution execution = execution("retried");
            lose(execution, n1);

            assertThat(allEndWith(execution, second)).startsWith("n2", "n3");
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theCallerNamesTheTaskBeforeTheRetryAndOnlyOnceAMinute(CapturedOutput log) {
        Execution execution = execution("retried");

        lose(execution, n1);
        assertThat(log).contains("retried (t1) lost its attempt on node n1: the node died");

        lose(execution, n2);
        assertThat(log).containsOnlyOnce("lost its attempt");
    }
}
