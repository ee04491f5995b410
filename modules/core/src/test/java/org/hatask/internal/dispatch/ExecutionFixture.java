package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RecordingObserver;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;

/** Creates an {@link Execution} for three nodes and a manual clock. Each subclass tests one subject. */
abstract class ExecutionFixture {

    static final Duration ELECTION_WAIT = Duration.ofSeconds(30);
    static final Outcome.Refused BUSY = new Outcome.Refused(Refusal.BUSY, "busy");
    static final Outcome.Refused DRAINING = new Outcome.Refused(Refusal.DRAINING, "draining");
    static final Outcome.NotSent NOT_SENT = new Outcome.NotSent("connection refused");
    static final Outcome.Unknown DIED = new Outcome.Unknown("the node died", false);
    static final Outcome.Unknown BROKE = new Outcome.Unknown("the connection broke", false, 77);
    static final Outcome.Unknown INTERRUPTED = Outcome.Unknown.interrupted("the node stopped");
    static final Outcome.Unknown TIMED_OUT = new Outcome.Unknown("no answer", true);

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

    final Node n1 = node("n1");
    final Node n2 = node("n2");
    final Node n3 = node("n3");
    final Node n4 = node("n4");
    final FakeHealthGate fitness = new FakeHealthGate();
    ClusterView view = view(new Master("n1", "n1-a", 7, Instant.EPOCH, "first"), n1, n2, n3);

    /**
     * The clock. It overflows after five seconds, as {@link System#nanoTime} may. Near zero, a time would equal a duration, and a
     * comparison of two times would work without their difference.
     */
    long nanos = Long.MAX_VALUE - Duration.ofSeconds(5).toNanos();

    /** Counts the work of the verdict, which reads the view for each mark. */
    int viewReads;

    final Verdict verdict = new Verdict(
            () -> {
                viewReads++;
                return view;
            },
            fitness,
            () -> nanos);
    RetryBudget budget = new RetryBudget(0, 1000, () -> nanos);
    final RecordingObserver recorder = new RecordingObserver();
    private final KeyQueues keyQueues = new KeyQueues(2);
    private final WaitLimit keyWaitLimit = new WaitLimit();
    private final CallQueues callQueues = new CallQueues(fitness, () -> nanos);
    private final MissingMasters missingMasters = new MissingMasters(ELECTION_WAIT);
    final List<Node> leaving = new ArrayList<>();
    final List<Node> refusing = new ArrayList<>();
    boolean stopped;
    int depth;
    boolean strategyWantsNone;

    private static Node node(String id) {
        return aNode(id, id + "-a").build();
    }

    ClusterView view(@Nullable Master master, Node... members) {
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

    @Nullable
    Long lastStop;

    Duration memoryWait = Duration.ZERO;

    Execution execution(String method) {
        return execution(method, false, null);
    }

    Execution execution(String method, boolean onlyHere, @Nullable Duration callerRemaining) {
        return execution(Tasks.of(Desk.class, method), onlyHere, callerRemaining);
    }

    Execution execution(TaskDefinition task, boolean onlyHere, @Nullable Duration callerRemaining) {
        Call call = call(task, onlyHere, callerRemaining);
        CallEnvironment environment = environment();
        return new Execution(
                call, new BalancedTarget(call, environment), recorder.callStarted(task, "t1"), environment);
    }

    Call call(TaskDefinition task, boolean onlyHere, @Nullable Duration callerRemaining) {
        return new Call(
                task,
                "t1",
                RetryPolicy.forCalls(task.retry()),
                "",
                onlyHere,
                null,
                CallKeys.NONE,
                Set.of(),
                depth,
                1,
                callerRemaining,
                memoryWait);
    }

    CallEnvironment environment() {
        return new CallEnvironment(
                () -> view,
                new Routing(
                        (which, key, candidates) ->
                                strategyWantsNone ? Optional.empty() : Optional.of(candidates.get(0)),
                        verdict,
                        budget),
                new WaitRules(ELECTION_WAIT, MasterWaitPolicy.ELECTED, missingMasters, () -> lastStop, any -> false),
                () -> stopped,
                node -> leaving.contains(node),
                node -> !leaving.contains(node) && refusing.contains(node),
                () -> nanos,
                keyQueues,
                keyWaitLimit,
                callQueues,
                new LogThrottle<>(Duration.ofMinutes(1)));
    }

    static Action.SendAttempt tried(Action action) {
        assertThat(action).isInstanceOf(Action.SendAttempt.class);
        return (Action.SendAttempt) action;
    }

    static Throwable thrown(Action action) {
        assertThat(action).isInstanceOf(Action.Throw.class);
        return ((Action.Throw) action).error();
    }

    void pass(Action action) {
        assertThat(action).isInstanceOf(Action.Wait.class);
        nanos += ((Action.Wait) action).atMost().toNanos();
    }

    /** Ends every attempt with this outcome until the execution finishes. Returns the nodes that were tried. */
    List<String> allEndWith(Execution execution, Outcome outcome) {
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

    static Outcome busy(Duration comeBackAfter) {
        return new Outcome.Refused(Refusal.BUSY, "busy", comeBackAfter);
    }

    Duration timeUntilFailure(Execution execution, Outcome ofEachOffer, Class<?> error) {
        long start = nanos;
        allEndWith(execution, ofEachOffer);
        assertThat(thrown(execution.next())).isInstanceOf(error);
        return Duration.ofNanos(nanos - start);
    }
}
