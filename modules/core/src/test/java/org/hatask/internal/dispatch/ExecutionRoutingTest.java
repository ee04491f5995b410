package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeBuilder;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

/** Tests which node an {@link Execution} selects, and what happens if no node can execute the task. */
class ExecutionRoutingTest extends ExecutionFixture {

    private Execution pinnedTo(Node member) {
        Call call = call(Tasks.of(Desk.class, "all"), false, null);
        CallEnvironment environment = environment();
        return new Execution(
                call,
                new PinnedTarget(call, member, environment),
                recorder.callStarted(call.task(), "t1"),
                environment);
    }

    @Test
    void aPinnedExecutionRetriesOnItsMemberDespiteBreakerAndBalancer() {
        fitness.unhealthy.add("n2");
        fitness.denying.add("n2");
        strategyWantsNone = true;

        assertThat(allEndWith(pinnedTo(n2), Outcome.Failed.of(new IOException())))
                .containsExactly("n2", "n2", "n2");
    }

    @Test
    void aPinnedExecutionGivesUpOnAnUnreachableMemberWithinSeconds() {
        Execution execution = pinnedTo(n2);
        long start = nanos;

        assertThat(allEndWith(execution, NOT_SENT)).containsOnly("n2");
        assertThat(thrown(execution.next())).hasMessageContaining("connection refused");
        assertThat(Duration.ofNanos(nanos - start)).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void aPinnedExecutionExcusesItsMemberOnlyForAGracefulShutdown() {
        Execution stopping = pinnedTo(n2);
        Execution crashing = pinnedTo(n3);
        tried(stopping.next());
        tried(crashing.next());
        leaving.add(n2);
        view = view(null, n1);

        stopping.onOutcome(n2, DIED);
        crashing.onOutcome(n3, DIED);

        assertThat(stopping.next()).isInstanceOf(Action.Return.class);
        assertThat(stopping.hasSucceeded()).isFalse();
        assertThat(thrown(crashing.next())).isInstanceOf(TaskOutcomeUnknownException.class);
    }

    @Test
    void aSuccessfulAttemptEndsTheCallWithItsResult() {
        Execution execution = execution("any");

        execution.onOutcome(tried(execution.next()).node(), new Outcome.Succeeded("x"));

        assertThat(execution.next()).isEqualTo(new Action.Return("x"));
        assertThat(execution.startedAttempts()).isOne();
    }

    @Test
    void anUnsentOrRefusedCallMovesOnAsTheSameAttempt() {
        Execution execution = execution("any");

        Action.SendAttempt first = tried(execution.next());
        execution.onOutcome(first.node(), NOT_SENT);
        Action.SendAttempt second = tried(execution.next());
        execution.onOutcome(second.node(), BUSY);
        Action.SendAttempt third = tried(execution.next());

        assertThat(List.of(first.node(), second.node(), third.node())).containsExactly(n1, n2, n3);
        assertThat(List.of(first, second, third)).allSatisfy(action -> {
            assertThat(action.attempt().number()).isOne();
            assertThat(action.attempt().taskId()).isEqualTo("t1");
            assertThat(action.attempt().deadlineNanos())
                    .isEqualTo(first.attempt().deadlineNanos());
        });
    }

    @Test
    void aCallIsSentToANodeWithTheRoleOfItsTask() {
        assertThat(tried(execution("master").next()).node()).isEqualTo(n1);
        assertThat(tried(execution("master").next()).attempt().epoch()).isEqualTo(7);
        assertThat(tried(execution("worker").next()).node()).isEqualTo(n2);
        assertThat(tried(execution("worker").next()).attempt().epoch()).isZero();
        assertThat(tried(execution("any").next()).node()).isEqualTo(n1);
    }

    @Test
    void nodesThatDrainOrTakeNoTasksAreNoCandidates() {
        Node dispatcher = aNode("n2", "n2-a").at(n2.uri()).acceptsTasks(false).build();
        view = view(null, n1.withState(NodeState.DRAINING), dispatcher, n3);

        assertThat(tried(execution("any").next()).node()).isEqualTo(n3);
    }

    @Test
    void nodesThatAreNotFitComeLast() {
        fitness.unhealthy.add("n1");
        assertThat(tried(execution("any").next()).node()).isEqualTo(n2);

        fitness.unhealthy.addAll(List.of("n2", "n3"));
        assertThat(tried(execution("any").next()).node()).isEqualTo(n1);
    }

    @Test
    void aRetryGoesToAFitNodeThatWasTriedRatherThanToOneThatIsNotFit() {
        fitness.unhealthy.addAll(List.of("n2", "n3"));
        Execution execution = execution("retried");
        execution.onOutcome(tried(execution.next()).node(), DIED);

        assertThat(tried(execution.next()).node()).isEqualTo(n1);
    }

    @Test
    void aNodeThatGetsNoPermitIsSkippedUnlessItIsTheLastCandidate() {
        fitness.denying.addAll(List.of("n1", "n2"));
        assertThat(tried(execution("any").next()).node()).isEqualTo(n3);

        fitness.denying.add("n3");
        assertThat(tried(execution("any").next()).node()).isEqualTo(n3);
    }

    @Test
    void aCallThatTimesOutBeforeANodeIsSelectedReportsThat() {
        strategyWantsNone = true;
        Execution unchosen = execution("any", false, Duration.ofSeconds(1));
        while (unchosen.next() instanceof Action.Wait wait) {
            nanos += wait.atMost().toNanos();
        }
        assertThat(thrown(unchosen.next())).hasMessageContaining("the load balancer selected no node.");

        strategyWantsNone = false;
        assertThat(thrown(execution("any", false, Duration.ZERO).next()))
                .hasMessageContaining("the timeout expired before any node was tried.");
    }

    @Test
    void theOutcomeOfEveryAttemptIsReportedOnce() {
        Execution execution = execution("retried");

        execution.onOutcome(tried(execution.next()).node(), BUSY);
        execution.onOutcome(tried(execution.next()).node(), DIED);
        execution.onOutcome(tried(execution.next()).node(), new Outcome.Succeeded("x"));

        assertThat(fitness.events)
                .containsExactly(
                        "begin n1",
                        "ended n1 Refused",
                        "begin n2",
                        "ended n2 Unknown",
                        "begin n1",
                        "ended n1 Succeeded");
    }

    @Test
    void aLocalOnlyCallIsNeverSentToAnotherNode() {
        Execution execution = execution("any", true, null);

        assertThat(allEndWith(execution, DRAINING)).containsOnly("n1");
        assertThat(thrown(execution.next())).isInstanceOf(NoNodeAvailableException.class);
    }

    @Test
    void aWorkerTaskWithoutWorkersReportsThat() {
        view = view(new Master("n1", "n1-a", 7, Instant.EPOCH, "first"), n1);
        Execution execution = execution("worker");

        // The task's timeout is shorter than the wait for an election.
        assertThat(((Action.Wait) execution.next()).atMost()).isEqualTo(Duration.ofSeconds(10));
        pass(execution.next());

        assertThat(thrown(execution.next()))
                .isInstanceOf(NoNodeAvailableException.class)
                .hasMessageContaining("No worker");
    }

    @Test
    void nodesThatCannotRunTheTaskAreNotAskedAgain() {
        Execution execution = execution("any");

        List<String> tried =
                allEndWith(execution, new Outcome.Refused(Refusal.UNKNOWN_TASK, "no such task on the node"));

        assertThat(tried).containsExactly("n1", "n2", "n3");
        assertThat(thrown(execution.next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("no such task");
    }

    private static Node with(Node node, String method) {
        TaskDefinition task = Tasks.of(Desk.class, method);
        return node.withTasks(NodeTasks.of(Map.of(task.name(), task.signature().text())));
    }

    private static Node withOtherSignature(Node node, String method) {
        return node.withTasks(NodeTasks.of(Map.of("bean." + method, "(int)int")));
    }

    @Test
    void nodesWhoseRecordsLackTheTaskAreNeverTried() {
        view = view(null, withOtherSignature(n1, "any"), n2.withTasks(Map.of()), with(n3, "any"));

        assertThat(allEndWith(execution("any"), NOT_SENT)).containsOnly("n3");
    }

    @Test
    void aNodeWhoseRecordHasNoTaskListIsTried() {
        view = view(null, n1.withTasks(Map.of()), n2);

        assertThat(tried(execution("any").next()).node()).isEqualTo(n2);
    }

    @Test
    void aMasterThatLacksTheTaskEndsTheCallAtOnceAndIsNamed() {
        Master master = new Master("n1", "n1-a", 7, Instant.EPOCH, "first");
        view = view(master, n1.withTasks(Map.of()), with(n2, "master"));
        assertThat(thrown(execution("master").next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("bean.master")
                .hasMessageContaining("the master n1 has no such task")
                .hasMessageContaining("same version");

        view = view(master, withOtherSignature(n1, "master"), with(n2, "master"));
        assertThat(thrown(execution("master").next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("the master n1 has another signature");
    }

    @Test
    void whenNoNodeOfTheRoleCanRunTheTaskAllAreNamedWithTheirReasons() {
        view = view(
                new Master("n1", "n1-a", 7, Instant.EPOCH, "first"),
                with(n1, "worker"),
                n2.withTasks(Map.of()),
                withOtherSignature(n3, "worker"));

        assertThat(thrown(execution("worker").next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("role WORKER")
                .hasMessageContaining("node n2 has no such task, node n3 has another signature");
    }

    @Test
    void incompatibilitiesAndRefusalsAreReportedTogether() {
        view = view(null, n1, n2.withTasks(Map.of()));
        Execution execution = execution("any");

        List<String> tried = allEndWith(execution, new Outcome.Refused(Refusal.UNKNOWN_TASK, "n1 has it not"));

        assertThat(tried).containsExactly("n1");
        assertThat(thrown(execution.next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("node n2 has no such task; n1 has it not");
    }

    @Test
    void onAStoppedNodeACallEndsInsteadOfWaiting() {
        view = view(null);
        Execution execution = execution("any");
        assertThat(execution.next()).isInstanceOf(Action.Wait.class);

        stopped = true;

        assertThat(thrown(execution.next()))
                .isInstanceOf(NoNodeAvailableException.class)
                .hasMessageContaining("has stopped");
    }

    @Test
    void theLastNodeStillExecutesItsOwnAnyCallsWhileItStopsButNoMasterCalls() {
        Node stopping = n1.withState(NodeState.DRAINING);
        view = new ClusterView(
                stopping,
                List.of(stopping),
                null,
                null,
                null,
                7,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());

        assertThat(tried(execution("any").next()).node()).isEqualTo(stopping);
        assertThat(thrown(execution("master").next()))
                .isInstanceOf(NoMasterException.class)
                .hasMessageContaining("This node is stopping");
    }

    @Test
    void aCallWaitsLongerForAWorkerThatRestarts() {
        view = view(new Master("n1", "n1-a", 7, Instant.EPOCH, "elected"), n1);
        lastStop = nanos;
        Execution execution = execution("patientWorker");

        nanos += ELECTION_WAIT.multipliedBy(3).toNanos();
        assertThat(execution.next()).isInstanceOf(Action.Wait.class);
        nanos += ELECTION_WAIT.toNanos();
        assertThat(thrown(execution.next())).isInstanceOf(NoNodeAvailableException.class);
    }

    @Test
    void aNestedCallOnAStoppingNodeWaitsForTheInterruptOfItsParentInsteadOfFailing() {
        Node stopping = n1.withState(NodeState.DRAINING);
        view = new ClusterView(
                stopping,
                List.of(stopping),
                null,
                null,
                null,
                7,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
        depth = 1;

        assertThat(execution("master").next()).isInstanceOf(Action.Wait.class);
    }

    @Test
    void aNodeThatStopsSendsItsOwnCallsElsewhereWhileThereIsAnother() {
        Node stopping = n1.withState(NodeState.DRAINING);
        view = new ClusterView(
                stopping,
                List.of(stopping, n2),
                null,
                null,
                null,
                7,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());

        assertThat(tried(execution("any").next()).node()).isEqualTo(n2);
    }

    @Test
    void aCallWaitsForABusyNodeRatherThanDialAnUnreachableOne() {
        fitness.unreachable.addAll(List.of("n1", "n3"));
        fitness.unhealthy.addAll(List.of("n1", "n3"));

        assertThat(allEndWith(execution("any"), busy(Duration.ofSeconds(1)))).containsOnly("n2");
    }

    @Test
    void theChoiceAmongNodesThatAllFailTakesLinearTime() {
        assertThat(viewReadsOfOneChoice(100)).isLessThan(15 * viewReadsOfOneChoice(10));
    }

    private int viewReadsOfOneChoice(int nodes) {
        NodeMarks failing = new NodeMarks(false, null, Map.of("bean.any", "fails"), null, false, Map.of(), List.of());
        view = view(
                null,
                IntStream.range(0, nodes)
                        .mapToObj(
                                i -> NodeBuilder.aNode("m" + i, "m" + i).build().withMarks(failing))
                        .toArray(Node[]::new));
        viewReads = 0;
        tried(execution("any").next());
        return viewReads;
    }
}
