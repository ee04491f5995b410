package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.Limit;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RecordingObserver;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests each retry rule of {@link Execution} with a manual clock. */
class ExecutionTest {

    private static final Duration ELECTION_WAIT = Duration.ofSeconds(30);
    private static final Outcome.Refused BUSY = new Outcome.Refused(Refusal.BUSY, "busy");
    private static final Outcome.Refused DRAINING = new Outcome.Refused(Refusal.DRAINING, "draining");
    private static final Outcome.NotSent NOT_SENT = new Outcome.NotSent("connection refused");
    private static final Outcome.Unknown DIED = new Outcome.Unknown("the node died", false);
    private static final Outcome.Unknown BROKE = new Outcome.Unknown("the connection broke", false, 77);
    private static final Outcome.Unknown INTERRUPTED = Outcome.Unknown.interrupted("the node stopped");
    private static final Outcome.Unknown TIMED_OUT = new Outcome.Unknown("no answer", true);

    @SuppressWarnings("unused")
    static class Desk {

        @HaTask(timeout = "10s")
        public void any() {}

        @HaTask(timeout = "10s", role = Role.WORKER)
        public void worker() {}

        @HaTask(timeout = "10m", role = Role.WORKER)
        public void patientWorker() {}

        @HaTask(timeout = "10m", role = Role.MASTER)
        public void master() {}

        @HaTask(timeout = "10m", role = Role.MASTER, group = "books")
        public void grouped() {}

        @HaTask(timeout = "10s", retry = @Retry(maxAttempts = 3, delay = "100ms", jitter = 0, multiplier = 2))
        public void retried() {}

        @HaTask(
                timeout = "10s",
                retry =
                        @Retry(
                                maxAttempts = 9,
                                delay = "0s",
                                retryFor = IOException.class,
                                noRetryFor = java.io.FileNotFoundException.class))
        public void choosy() throws IOException {}

        @HaTask(retry = @Retry(maxAttempts = 3, noRetryFor = TaskOutcomeUnknownException.class))
        public void onlyFailures() {}

        @HaTask(retry = @Retry(maxAttempts = 3), onNodeLoss = NodeLoss.FAIL)
        public void failsOnNodeLoss() {}

        @HaTask(role = Role.MASTER, timeout = "10s", retry = @Retry(maxAttempts = 3))
        public void retriedOnMaster() {}

        @HaTask(role = Role.ALL, timeout = "10s", retry = @Retry(maxAttempts = 3, delay = "0s"))
        public void all() {}

        @HaTask(role = Role.MASTER, timeout = "8s", limit = @Limit(ordered = true), retry = @Retry(maxAttempts = 2))
        public void ordered(@TaskKey String key) {}
    }

    private final Node n1 = node("n1");
    private final Node n2 = node("n2");
    private final Node n3 = node("n3");
    private final FakeHealthGate fitness = new FakeHealthGate();
    private ClusterView view = view(new Master("n1", "n1-a", 7, Instant.EPOCH, "first"), n1, n2, n3);
    private long nanos = 1_000_000;
    private final Verdict verdict = new Verdict(() -> view, fitness, () -> nanos);
    private RetryBudget budget = new RetryBudget(0, 1000, () -> nanos);
    private final RecordingObserver recorder = new RecordingObserver();
    private final KeyQueues keyQueues = new KeyQueues(2);
    private final WaitLimit keyWaitLimit = new WaitLimit();
    private final CallQueues callQueues = new CallQueues(fitness, () -> nanos);
    private final MissingMasters missingMasters = new MissingMasters(ELECTION_WAIT);
    private final List<Node> leaving = new ArrayList<>();
    private boolean stopped;
    private int depth;
    private boolean strategyWantsNone;

    private static Node node(String id) {
        return aNode(id, id + "-a").build();
    }

    private ClusterView view(@Nullable Master master, Node... members) {
        return new ClusterView(
                node("n1"),
                List.of(members),
                master,
                null,
                null,
                master == null ? 7 : master.epoch(),
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
    }

    private @Nullable Long lastStop;

    private Execution execution(String method) {
        return execution(method, false, null);
    }

    private Execution execution(String method, boolean onlyHere, @Nullable Duration callerRemaining) {
        return execution(Tasks.of(Desk.class, method), onlyHere, callerRemaining);
    }

    private Execution execution(TaskDefinition task, boolean onlyHere, @Nullable Duration callerRemaining) {
        Call call = call(task, onlyHere, callerRemaining);
        CallEnvironment environment = environment();
        return new Execution(
                call, new BalancedTarget(call, environment), recorder.callStarted(task, "t1"), environment);
    }

    private Call call(TaskDefinition task, boolean onlyHere, @Nullable Duration callerRemaining) {
        return new Call(
                task,
                "t1",
                RetryPolicy.forCalls(task.retry()),
                "",
                onlyHere,
                null,
                CallKeys.NONE,
                depth,
                1,
                callerRemaining);
    }

    private CallEnvironment environment() {
        return new CallEnvironment(
                () -> view,
                (which, key, candidates) -> strategyWantsNone ? Optional.empty() : Optional.of(candidates.get(0)),
                verdict,
                MasterWaitPolicy.ELECTED,
                missingMasters,
                () -> stopped,
                ELECTION_WAIT,
                () -> lastStop,
                any -> false,
                node -> leaving.contains(node),
                () -> nanos,
                budget,
                keyQueues,
                keyWaitLimit,
                callQueues);
    }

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
    void anOrderedCallKeepsItsPlaceDuringARetryAndTheQueueIsBounded() {
        Execution first = execution("ordered");
        Execution second = execution("ordered");
        tried(first.next());
        Action.Wait wait = (Action.Wait) second.next();
        assertThat(execution("ordered").next()).isInstanceOf(Action.Wait.class);
        assertThat(thrown(execution("ordered").next())).hasMessageContaining("ha.executor.queue-capacity");

        first.onOutcome(n1, Outcome.Failed.of(new IOException()));
        assertThat(wait.wake()).isNotDone();
        pass(first.next());
        first.onOutcome(tried(first.next()).node(), new Outcome.Succeeded(null));

        assertThat(wait.wake()).isDone();
        tried(second.next());
    }

    @Test
    void anOrderedCallThatWaitsTooLongIsRejectedAsNotStarted() {
        tried(execution("ordered").next());
        Execution waiting = execution("ordered");
        long start = nanos;

        pass(waiting.next());

        assertThat(thrown(waiting.next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("same key");
        assertThat(Duration.ofNanos(nanos - start)).isEqualTo(Duration.ofSeconds(6));
    }

    private static Action.SendAttempt tried(Action action) {
        assertThat(action).isInstanceOf(Action.SendAttempt.class);
        return (Action.SendAttempt) action;
    }

    private static Throwable thrown(Action action) {
        assertThat(action).isInstanceOf(Action.Throw.class);
        return ((Action.Throw) action).error();
    }

    private void pass(Action action) {
        assertThat(action).isInstanceOf(Action.Wait.class);
        nanos += ((Action.Wait) action).atMost().toNanos();
    }

    /** Ends every attempt with this outcome until the execution finishes. Returns the nodes that were tried. */
    private List<String> allEndWith(Execution execution, Outcome outcome) {
        List<String> nodes = new ArrayList<>();
        for (Action action = execution.next(); !(action instanceof Action.Throw); action = execution.next()) {
            if (action instanceof Action.SendAttempt next) {
                nodes.add(next.node().id());
                if (next.node().equals(n1)) {
                    verdict.recordRun(next.attempt(), outcome, 0); // As the executor does.
                }
                execution.onOutcome(next.node(), outcome);
            } else {
                pass(action);
            }
            assertThat(nodes).hasSizeLessThan(10_000);
        }
        return nodes;
    }

    /** Returns how long a call takes to fail if all its attempts have this outcome. */
    private Duration timeToFail(Execution execution, Outcome outcome) {
        long start = nanos;
        allEndWith(execution, outcome);
        return Duration.ofNanos(nanos - start);
    }

    private void assertThatAMasterCallWaits() {
        assertThat(timeToFail(execution("master"), NOT_SENT)).isEqualTo(ELECTION_WAIT);
    }

    @Test
    void afterAWaitInVainMasterCallsTryOnceUntilNoCallComesForThatTime() {
        assertThatAMasterCallWaits();

        for (Outcome outcome : List.of(
                NOT_SENT,
                new Outcome.Refused(Refusal.NOT_MASTER, "no lease"),
                new Outcome.Refused(Refusal.STALE_EPOCH, "stale"))) {
            nanos += ELECTION_WAIT.toNanos() - 1;
            Execution execution = execution("master");
            execution.onOutcome(tried(execution.next()).node(), outcome);
            assertThat(thrown(execution.next()))
                    .isInstanceOf(NoMasterException.class)
                    .hasMessageContaining("Did not wait");
        }
        view = view(null, n1, n2);
        assertThat(thrown(execution("master").next())).isInstanceOf(NoMasterException.class);

        nanos += ELECTION_WAIT.toNanos();
        assertThatAMasterCallWaits();
    }

    @Test
    void aMissingMasterDoesNotShortenTheWaitOfEarlierCallsOtherRolesOrNestedCalls() {
        Execution first = execution("master");
        nanos += ELECTION_WAIT.toNanos() / 2;
        Execution second = execution("master");
        allEndWith(first, NOT_SENT);

        assertThat(timeToFail(second, NOT_SENT)).isEqualTo(ELECTION_WAIT.dividedBy(2));
        depth = 1;
        assertThatAMasterCallWaits();
        depth = 0;
        assertThat(timeToFail(execution("patientWorker"), NOT_SENT)).isEqualTo(ELECTION_WAIT);
    }

    @Test
    void onlyAResponseOfTheMasterLetsCallsWaitAgain() {
        assertThatAMasterCallWaits();
        Execution other = execution("worker");
        other.onOutcome(tried(other.next()).node(), new Outcome.Succeeded("x"));
        assertThat(timeToFail(execution("master"), NOT_SENT)).isZero();

        for (Outcome response : List.of(
                new Outcome.Succeeded("x"),
                Outcome.Failed.of(new IOException()),
                new Outcome.Refused(Refusal.BUSY, "busy"))) {
            Execution execution = execution("master");
            execution.onOutcome(tried(execution.next()).node(), response);
            assertThatAMasterCallWaits();
        }
    }

    @Test
    void callsWaitForANewMasterEvenIfAnEarlierWaitEndsInItsEpoch() {
        Execution first = execution("master");
        nanos += ELECTION_WAIT.toNanos() / 2;
        Execution second = execution("master");
        second.onOutcome(tried(second.next()).node(), NOT_SENT);
        pass(second.next());
        allEndWith(first, NOT_SENT);

        view = view(new Master("n2", "n2-a", 8, Instant.EPOCH, "next"), n1, n2);
        allEndWith(second, NOT_SENT);

        assertThatAMasterCallWaits();
    }

    @Test
    void aBusyMasterOrAShortTimeoutDoesNotMakeTheMasterMissing() {
        allEndWith(execution("retriedOnMaster"), NOT_SENT);
        assertThatAMasterCallWaits();

        assertThat(timeToFail(execution("master"), new Outcome.Refused(Refusal.BUSY, "busy")))
                .hasMinutes(10);
        Execution queued = execution("master");
        Node master = tried(queued.next()).node();
        nanos += 2 * ELECTION_WAIT.toNanos();
        queued.onOutcome(master, new Outcome.Refused(Refusal.NOT_MASTER, "hands over"));
        pass(queued.next());

        assertThatAMasterCallWaits();
    }

    @Test
    void theMissingMasterOfAGroupDoesNotAffectOtherMasters() {
        assertThat(timeToFail(execution("grouped"), NOT_SENT)).isEqualTo(ELECTION_WAIT);
        assertThat(timeToFail(execution("grouped"), NOT_SENT)).isZero();

        assertThatAMasterCallWaits();
    }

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
    void aCallWaitsForABusyNodeButUsesAnUnfitNodeAsTheLastResort() {
        Node unfit = n2.withMarks(new NodeMarks(false, "it is broken", Map.of(), null, false, Map.of(), List.of()));
        view = view(null, unfit, n3);
        Execution execution = execution("any");

        execution.onOutcome(
                tried(execution.next()).node(), new Outcome.Refused(Refusal.BUSY, "busy", Duration.ofMillis(5)));
        pass(execution.next());
        assertThat(tried(execution.next()).node()).isEqualTo(n3);
        execution.onOutcome(n3, NOT_SENT);

        assertThat(tried(execution.next()).node()).isEqualTo(unfit);
    }

    @Test
    void aSuccessIsTheEnd() {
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
    void withoutRetryAnUnknownOutcomeIsNeverASecondRun() {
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
    void aTimeoutIsItsOwnException() {
        Execution execution = execution("any");

        allEndWith(execution, TIMED_OUT);

        assertThat(thrown(execution.next())).isInstanceOf(HaTaskTimeoutException.class);
    }

    @Test
    void withoutRetryAFailureReachesTheCallerAsItIs() {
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
    void whenAllHaveBeenTriedTheyAreTriedAgain() {
        view = view(null, n1, n2);

        assertThat(allEndWith(execution("retried"), Outcome.Failed.of(new IOException())))
                .hasSize(3)
                .contains("n1", "n2");
    }

    @Test
    void aDeadNodeIsLeftAtOnceAndAFailureAfterAPauseThatGrows() {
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
    void everyAttemptHasItsOwnTime() {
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
    void noRetryForWinsOverRetryForAndOthersAreNotRetried() {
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
        assertThat(allEndWith(execution("choosy"), DIED)).hasSize(9);
        assertThat(allEndWith(execution("onlyFailures"), DIED)).hasSize(1);
    }

    @Test
    void tasksGoWhereTheirRoleIs() {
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
    void aNodeThatTakesNoWorkAfterAllIsNotChosenUnlessItIsTheLast() {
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
    void onlyHereMeansThisNodeAlone() {
        Execution execution = execution("any", true, null);

        assertThat(allEndWith(execution, DRAINING)).containsOnly("n1");
        assertThat(thrown(execution.next())).isInstanceOf(NoNodeAvailableException.class);
    }

    @Test
    void aCallForTheMasterWaitsForTheElectionAndGoesOnWhenThereIsOne() {
        view = view(null, n1, n2);
        ClusterView before = view;
        Execution execution = execution("master");

        Action action = execution.next();

        assertThat(action).isInstanceOfSatisfying(Action.Wait.class, wait -> {
            assertThat(wait.wake()).isSameAs(before.changed());
            assertThat(wait.atMost()).isEqualTo(ELECTION_WAIT);
        });
        view = view(new Master("n2", "n2-a", 8, Instant.EPOCH, "next"), n1, n2);
        Action.SendAttempt next = tried(execution.next());
        assertThat(next.node()).isEqualTo(n2);
        assertThat(next.attempt().epoch()).isEqualTo(8);
    }

    @Test
    void withoutAMasterTheCallFailsAfterTheWaitAndListsTheMembers() {
        view = view(null, n1, n2);
        Execution execution = execution("master");

        pass(execution.next());

        assertThat(thrown(execution.next()))
                .isInstanceOf(NoMasterException.class)
                .hasMessageContaining("bean.master")
                .hasMessageContaining("n2 (worker")
                .hasMessageContaining("Waited 30s.");
    }

    @Test
    void aMasterThatRefusesIsAskedAgainUntilThereIsAnother() {
        Execution execution = execution("master");
        execution.onOutcome(tried(execution.next()).node(), DRAINING);

        Action wait = execution.next();
        assertThat(wait).isInstanceOfSatisfying(Action.Wait.class, action -> {
            assertThat(action.wake()).isSameAs(view.changed());
            assertThat(action.atMost()).isLessThan(Duration.ofSeconds(1));
        });
        view = view(new Master("n3", "n3-a", 8, Instant.EPOCH, "hand-over"), n1, n2, n3);
        assertThat(tried(execution.next()).node()).isEqualTo(n3);
    }

    @Test
    void aNewMasterThatIsNotReadyYetIsAskedAgainSoonHoweverOftenTheOldOneWasTriedInVain() {
        Execution execution = execution("master");
        Action.Wait wait = tryInVain(execution);
        while (wait.atMost().toMillis() < 250) {
            pass(wait);
            wait = tryInVain(execution);
        }
        view = view(null, n2, n3);
        assertThat(execution.next()).isInstanceOf(Action.Wait.class);

        view = view(new Master("n2", "n2-a", 8, Instant.EPOCH, "next"), n2, n3);
        Action.SendAttempt next = tried(execution.next());
        assertThat(next.node()).isEqualTo(n2);
        execution.onOutcome(n2, new Outcome.Refused(Refusal.NOT_MASTER, "is being promoted"));

        Action.Wait soon = (Action.Wait) execution.next();
        assertThat(soon.atMost()).isEqualTo(Duration.ofMillis(5));
        pass(soon);
        assertThat(tried(execution.next()).node()).isEqualTo(n2);
    }

    private static Action.Wait tryInVain(Execution execution) {
        execution.onOutcome(tried(execution.next()).node(), NOT_SENT);
        return (Action.Wait) execution.next();
    }

    @Test
    void aMasterThatIsNotThereIsWaitedForOnlyAsLongAsForAnElection() {
        Execution execution = execution("master");
        long start = nanos;

        allEndWith(execution, NOT_SENT);

        assertThat(thrown(execution.next())).isInstanceOf(NoMasterException.class);
        assertThat(Duration.ofNanos(nanos - start)).isEqualTo(ELECTION_WAIT);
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
    void busyNodesAreAskedAgainWhileTimeAllowsThenTheCallIsRejected() {
        Execution execution = execution("any");
        long start = nanos;

        List<String> tried = allEndWith(execution, BUSY);

        assertThat(tried).hasSizeGreaterThan(6).startsWith("n1", "n2", "n3");
        assertThat(thrown(execution.next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("busy");
        assertThat(Duration.ofNanos(nanos - start)).isEqualTo(Duration.ofSeconds(10));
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
    void withRetryANodeThatIsNotReachedAtOnceIsLeftForAnother() {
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
    void aConnectionThatBreaksAgainWhileTheAnswerIsWaitedForIsAskedOverTheNextOne() {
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
    void theTimeOfTheAttemptHoldsForAskingToo() {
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
    void neitherATimeoutNorADeathIsAskedAbout() {
        Execution timedOut = execution("any");
        timedOut.onOutcome(tried(timedOut.next()).node(), TIMED_OUT);
        assertThat(thrown(timedOut.next())).isInstanceOf(HaTaskTimeoutException.class);

        Execution died = execution("any");
        died.onOutcome(tried(died.next()).node(), DIED);
        assertThat(thrown(died.next())).isInstanceOf(TaskOutcomeUnknownException.class);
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
    void cancelledIsTheEndAlsoWithRetry() {
        Execution execution = execution("retried");

        execution.onOutcome(tried(execution.next()).node(), new Outcome.Cancelled());

        assertThat(thrown(execution.next())).isInstanceOf(CancellationException.class);
    }

    private static Outcome busy(Duration comeBackAfter) {
        return new Outcome.Refused(Refusal.BUSY, "busy", comeBackAfter);
    }

    @Test
    void whenAllNodesAreBusyTheCallWaitsForTheShortestRetryDelay() {
        Execution execution = execution("any");
        execution.onOutcome(tried(execution.next()).node(), busy(Duration.ofSeconds(3)));
        execution.onOutcome(tried(execution.next()).node(), busy(Duration.ofSeconds(1)));
        execution.onOutcome(tried(execution.next()).node(), busy(Duration.ofSeconds(2)));

        Action.Wait first = (Action.Wait) execution.next();
        assertThat(first.atMost()).isEqualTo(Duration.ofSeconds(1));
        // A cluster change does not shorten the wait for a busy node.
        nanos += Duration.ofMillis(400).toNanos();
        Action.Wait second = (Action.Wait) execution.next();
        assertThat(second.atMost()).isEqualTo(Duration.ofMillis(600));
        pass(second);
        assertThat(tried(execution.next()).node()).isEqualTo(n2);
    }

    @Test
    void aNestedCallWaitsForABusyNodeUntilItsTimeout() {
        depth = 1;

        assertThat(timeUntilFailure(execution("master"), BUSY, HaTaskRejectedException.class))
                .hasMinutes(10);
    }

    private Duration timeUntilFailure(Execution execution, Outcome ofEachOffer, Class<?> error) {
        long start = nanos;
        allEndWith(execution, ofEachOffer);
        assertThat(thrown(execution.next())).isInstanceOf(error);
        return Duration.ofNanos(nanos - start);
    }

    @Test
    void theElectionWaitDoesNotLimitTheWaitForABusyNewMaster() {
        Execution execution = execution("master");
        execution.onOutcome(tried(execution.next()).node(), DRAINING);

        assertThat(timeUntilFailure(execution, BUSY, HaTaskRejectedException.class))
                .hasMinutes(10);
    }

    @Test
    void theElectionWaitStartsAfterTheTimeInAQueue() {
        Execution execution = execution("master");
        tried(execution.next());
        nanos += Duration.ofMinutes(1).toNanos();
        execution.onOutcome(n1, DRAINING);

        assertThat(timeUntilFailure(execution, DRAINING, NoMasterException.class))
                .isEqualTo(ELECTION_WAIT);
    }

    @Test
    void theElectionWaitStartsAfterTheTimeAtABusyNode() {
        Execution execution = execution("master");
        execution.onOutcome(tried(execution.next()).node(), busy(Duration.ofMinutes(1)));
        pass(execution.next());

        assertThat(timeUntilFailure(execution, NOT_SENT, NoMasterException.class))
                .isEqualTo(ELECTION_WAIT);
    }

    @Test
    void noWaitForABusyNodeOutlivesTheDeadline() {
        Execution execution = execution("any");
        long start = nanos;

        List<String> tried = allEndWith(execution, busy(Duration.ofMinutes(1)));

        assertThat(tried).containsExactly("n1", "n2", "n3");
        assertThat(thrown(execution.next())).isInstanceOf(HaTaskRejectedException.class);
        assertThat(Duration.ofNanos(nanos - start)).isEqualTo(Duration.ofSeconds(10));
    }

    @Test
    void aBusyNodeIsNotAskedAgainWhenItsRefusalCouldMissTheDeadline() {
        Execution execution = execution("master");
        Action.SendAttempt sent = tried(execution.next());
        nanos = sent.attempt().deadlineNanos() - Duration.ofMillis(50).toNanos();

        execution.onOutcome(n1, busy(Duration.ofMillis(10)));
        pass(execution.next());

        assertThat(thrown(execution.next())).isInstanceOf(HaTaskRejectedException.class);
    }

    @Test
    void aCallWithRetryThatLostItsTimeInAQueueGetsOneNewDeadlineForTheOtherNodes() {
        Execution execution = execution("retried");
        List<Long> allottedSeconds = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Action.SendAttempt sent = tried(execution.next());
            allottedSeconds.add(
                    Duration.ofNanos(sent.attempt().deadlineNanos() - nanos).toSeconds());
            nanos = sent.attempt().deadlineNanos() - Duration.ofSeconds(1).toNanos();
            execution.onOutcome(sent.node(), busy(Duration.ofMinutes(1)));
        }
        pass(execution.next());

        assertThat(allottedSeconds).containsExactly(10L, 10L, 1L);
        assertThat(thrown(execution.next()))
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("Waited 19s.");
    }

    @Test
    void aCallWithRetryGetsANewDeadlineFromAHangingMasterButNotFromAFullOne() {
        assertThat(secondsUntilTheMasterRejects()).isEqualTo(10);

        verdict.recordRun(
                Tasks.call(Tasks.of(Desk.class, "retriedOnMaster"), "t1"),
                TIMED_OUT,
                Duration.ofSeconds(10).toNanos());

        assertThat(secondsUntilTheMasterRejects()).isEqualTo(20);
    }

    private long secondsUntilTheMasterRejects() {
        long start = nanos;
        Execution execution = execution("retriedOnMaster");
        Node master = tried(execution.next()).node();
        nanos += Duration.ofSeconds(9).toNanos();
        execution.onOutcome(master, busy(Duration.ofMinutes(1)));
        Action action = execution.next();
        for (; action instanceof Action.Wait; action = execution.next()) {
            pass(action);
        }
        assertThat(thrown(action)).isInstanceOf(HaTaskRejectedException.class);
        return Duration.ofNanos(nanos - start).toSeconds();
    }

    @Test
    void anOrderedCallIsRejectedIfItsTurnComesTooLateToFinish() {
        Execution waiting = null;
        for (int i = 0; i < 3; i++) {
            Execution running = execution("ordered");
            tried(running.next());
            if (i == 2) {
                waiting = execution("ordered");
                assertThat(waiting.next()).isInstanceOf(Action.Wait.class);
            }
            nanos += Duration.ofSeconds(5).toNanos();
            running.onOutcome(n1, new Outcome.Succeeded(null));
        }

        assertThat(thrown(waiting.next())).isInstanceOf(HaTaskRejectedException.class);
        tried(execution("ordered").next());
    }

    @Test
    void inAMeltdownRetriesDoNotMultiplyTheLoad() {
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
    void movingOnWithoutARunCostsNoBudget() {
        budget = new RetryBudget(0, 0, () -> nanos);
        Execution execution = execution("any");
        execution.onOutcome(tried(execution.next()).node(), NOT_SENT);
        execution.onOutcome(tried(execution.next()).node(), BUSY);

        assertThat(tried(execution.next()).node()).isEqualTo(n3);
        assertThat(budget.denied()).isZero();
    }

    @Test
    void theLastNodeThatStopsExecutesWhatItsOwnRequestsStillCall() {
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
    void anObserverIsNotifiedOfEveryTryAndOnceOfTheEnd() {
        Execution execution = execution("retried");
        execution.onOutcome(tried(execution.next()).node(), NOT_SENT);
        execution.onOutcome(tried(execution.next()).node(), DIED);
        execution.onOutcome(tried(execution.next()).node(), new Outcome.Succeeded("x"));
        execution.next();
        execution.abandon();

        assertThat(recorder.events)
                .containsExactly(
                        "called t1",
                        "try n1#1 here",
                        "NOT_SENT n1#1",
                        "try n2#1",
                        "UNKNOWN n2#1",
                        "try n1#2 here",
                        "SUCCEEDED n1#2",
                        "ended SUCCEEDED");
    }

    @Test
    void anObserverIsNotifiedHowLongTriesAndTheCallTook() {
        Execution execution = execution("retried");
        nanos += 1;
        Node first = tried(execution.next()).node();
        nanos += 2;
        execution.onOutcome(first, NOT_SENT);
        nanos += 4;
        Node second = tried(execution.next()).node();
        nanos += 8;
        execution.onOutcome(second, new Outcome.Succeeded("x"));

        assertThat(recorder.tookNanos).containsExactly(2L, 8L, 15L);
        assertThat(execution.tookNanos()).isEqualTo(15);
    }

    @Test
    void anObserverIsNotifiedOfTheDurationOfAnAsynchronousCall() {
        Execution execution = execution("any");
        nanos += 1;
        tried(execution.next());
        nanos += 2;

        execution.abandon();

        assertThat(recorder.tookNanos).containsExactly(2L, 3L);
    }

    @Test
    void anObserverIsNotifiedHowACallEnded() {
        assertThat(endingOf("any", new Outcome.Failed(new IOException(), List.of("x"))))
                .isEqualTo("ended FAILED IOException");
        assertThat(endingOf("any", DIED)).isEqualTo("ended UNKNOWN TaskOutcomeUnknownException");
        assertThat(endingOf("retried", DIED)).isEqualTo("ended UNKNOWN TaskOutcomeUnknownException");
        assertThat(endingOf("any", NOT_SENT)).isEqualTo("ended NOT_RUN NoNodeAvailableException");
        assertThat(endingOf("any", new Outcome.Cancelled())).isEqualTo("ended CANCELLED CancellationException");
    }

    private String endingOf(String method, Outcome outcome) {
        recorder.events.clear();
        allEndWith(execution(method), outcome);
        assertThat(recorder.events).filteredOn(told -> told.startsWith("ended")).hasSize(1);
        return recorder.events.get(recorder.events.size() - 1);
    }

    @Test
    void aCallWhoseRetryIsNotAcceptedEndsLikeItsFirstAttempt() {
        Execution execution = execution("retried");
        execution.onOutcome(tried(execution.next()).node(), Outcome.Failed.of(new IOException()));

        allEndWith(execution, NOT_SENT);

        assertThat(recorder.events).endsWith("ended FAILED IOException");
    }

    @Test
    void anObserverIsNotifiedOfAnAsynchronousCall() {
        Execution execution = execution("any");
        tried(execution.next());

        execution.abandon();
        execution.abandon();

        assertThat(recorder.events).containsExactly("called t1", "try n1#1 here", "CANCELLED n1#1", "ended CANCELLED");
    }

    @Test
    void anAttemptThatIsAskedForIsOneForAnObserver() {
        Execution execution = execution("any");
        Node node = tried(execution.next()).node();
        execution.onOutcome(node, BROKE);
        assertThat(execution.next()).isInstanceOf(Action.QueryOutcome.class);
        execution.onOutcome(node, new Outcome.Succeeded("x"));

        assertThat(recorder.events).containsExactly("called t1", "try n1#1 here", "SUCCEEDED n1#1", "ended SUCCEEDED");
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
    void withFailRetryAppliesOnlyToExceptionsAndTimeouts() {
        assertThat(allEndWith(execution("failsOnNodeLoss"), INTERRUPTED)).hasSize(1);
        assertThat(allEndWith(execution("failsOnNodeLoss"), DIED)).hasSize(1);
        assertThat(allEndWith(execution("failsOnNodeLoss"), TIMED_OUT)).hasSize(3);
    }

    @Test
    void aTaskWithoutATimeoutGivesItsNestedCallsTheirOwn() {
        Action.SendAttempt nested =
                tried(execution("any", false, TaskDefinition.NO_LIMIT).next());

        assertThat(Duration.ofNanos(nested.attempt().deadlineNanos() - nanos)).hasSeconds(10);
    }
}
