package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.balance.NodeLoads;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.FakeHealthGate;
import org.hatask.internal.dispatch.RetryBudget;
import org.hatask.internal.dispatch.Routing;
import org.hatask.internal.dispatch.ValueCopier;
import org.hatask.internal.dispatch.WaitRules;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.health.Verdict;
import org.hatask.support.net.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Breaks real connections between two running nodes during a call without {@code retry}. The task must run once, and the result must
 * reach the caller.
 */
@Timeout(120)
class OutcomeQueryTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private TestNode a;
    private TestNode b;
    private TcpProxy proxy;
    private Node behindProxy;
    private ClusterState state;
    private Dispatcher dispatcher;

    /** The outcome of the task, which the test completes. */
    private final CompletableFuture<Outcome> ending = new CompletableFuture<>();

    @BeforeEach
    void start() {
        a = keep(TestNode.start("a", TestNode.withLongHeartbeatTimeout(Duration.ofSeconds(3))));
        b = keep(TestNode.start("b"));
        proxy = keep(new TcpProxy(b.port()));
        behindProxy = b.advertisePort(proxy.port());
        b.tasks.behaviours.put("echo", (attempt, argument) -> ending);
        state = new ClusterState(a.node(), threads);
        state.setMembers(List.of(behindProxy), OperatorCommands.NONE);
        dispatcher = new Dispatcher(
                state,
                a.tasks.executor,
                a.transport,
                new Routing(
                        (task, key, candidates) -> Optional.of(candidates.get(0)),
                        new Verdict(state::view, new FakeHealthGate(), System::nanoTime),
                        new RetryBudget(1, 1000, System::nanoTime)),
                WaitRules.of(state, a.transport, Duration.ofSeconds(5), false),
                new NodeLoads(a::node, a.tasks.executor::inFlight, Duration.ofSeconds(1), System::nanoTime),
                new Callbacks(threads, getClass().getClassLoader(), new NoContext(), TaskObserver.NONE),
                TaskObserver.NONE,
                new ValueCopier(new TestTasks.Codec()),
                Long.MAX_VALUE);
        // Wait for an open link. On a busy machine, class loading for the first link may exceed the connect timeout.
        await().until(() -> TestTasks.get(a.transport.send(
                        behindProxy,
                        TestTasks.attempt(TestTasks.task("none", "()"), "t", Duration.ofSeconds(9)),
                        TestTasks.bytes("x"),
                        new CompletableFuture<>()))
                instanceof Outcome.Refused);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
        threads.shutdownNow();
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    private CompletableFuture<Object> call(String argument) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return dispatcher.call(TestTasks.ECHO, new Object[] {argument}, Set.of());
                    } catch (RuntimeException e) {
                        throw e;
                    } catch (Throwable e) {
                        throw new IllegalStateException(e);
                    }
                },
                threads);
    }

    private CompletableFuture<Object> callAsync(String argument) {
        return dispatcher.callAsync(TestTasks.ECHO, new Object[] {argument}, Set.of());
    }

    private void awaitExecuted(int times) {
        await().until(() -> b.tasks.executed.size() == times);
    }

    /** Cuts the connection and waits until the outcome query has arrived over a new connection, which then carries the response. */
    private void cutAndAwaitQuestion() {
        Set<Instant> before = b.transport.links().stream().map(LinkInfo::since).collect(Collectors.toSet());
        proxy.cut();
        await().until(() ->
                b.transport.links().stream().anyMatch(link -> link.serving() == 1 && !before.contains(link.since())));
    }

    /** Finishes the task and breaks the connection while the response, which is larger than the heartbeats, is in transit. */
    private void endAndLoseTheAnswer(Outcome outcome) {
        proxy.hold();
        ending.complete(outcome);
        await().until(() -> proxy.heldBytes() > 4000);
        proxy.resume();
        proxy.cut();
    }

    @Test
    void aCallSucceedsAndRunsOnceIfItsConnectionBreaksWhileTheTaskRuns() {
        for (boolean sync : List.of(true, false)) {
            int before = b.tasks.executed.size();
            CompletableFuture<Outcome> running = new CompletableFuture<>();
            b.tasks.behaviours.put("echo", (attempt, argument) -> running);
            CompletableFuture<Object> result = sync ? call("x") : callAsync("x");
            awaitExecuted(before + 1);

            cutAndAwaitQuestion();
            running.complete(new Outcome.Succeeded("done"));

            assertThat(result).succeedsWithin(SOON).isEqualTo("done");
            assertThat(b.tasks.executed).hasSize(before + 1);
        }
    }

    @Test
    void aCallSucceedsAndRunsOnceIfItsConnectionBreaksRepeatedly() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        for (int i = 0; i < 5; i++) {
            cutAndAwaitQuestion();
        }
        ending.complete(new Outcome.Succeeded("done"));

        assertThat(result).succeedsWithin(SOON).isEqualTo("done");
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void aResultThatWasUnderWayWhenTheConnectionBrokeIsFetched() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        String done = "done".repeat(1500);
        endAndLoseTheAnswer(new Outcome.Succeeded(done));

        assertThat(result).succeedsWithin(SOON).isEqualTo(done);
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void anExceptionThatWasLostWithTheConnectionIsFetched() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        endAndLoseTheAnswer(Outcome.Failed.of(new IllegalArgumentException("no such thing".repeat(500))));

        assertThat(result).failsWithin(SOON).withThrowableThat().withMessageContaining("b: no such thing");
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void aCallThatHadNotArrivedAsAWholeIsSentAgain() {
        ending.complete(new Outcome.Succeeded("done"));
        proxy.hold();
        CompletableFuture<Object> result = call("x".repeat(4 * Outbox.FRAGMENT_SIZE));
        await().until(() -> proxy.heldBytes() > Outbox.FRAGMENT_SIZE);

        proxy.resume();
        proxy.cut();

        assertThat(result).succeedsWithin(SOON).isEqualTo("done");
        assertThat(b.tasks.executed)
                .singleElement()
                .satisfies(attempt -> assertThat(attempt.number()).isOne());
    }

    @Test
    void aCallThatArrivesAfterItsOutcomeQueryIsNotStarted() {
        String argument = "x".repeat(20_000);
        proxy.hold();
        CompletableFuture<Object> result = call(argument);
        await().until(() -> proxy.heldBytes() > argument.length());
        proxy.resume();
        proxy.cutClients();
        // The query reported "not received", so the call was sent again.
        awaitExecuted(1);
        LinkInfo old = b.transport.links().stream()
                .min(Comparator.comparing(LinkInfo::since))
                .orElseThrow();

        proxy.releaseHeld();

        await().until(() -> b.transport.links().stream()
                .anyMatch(link -> link.since().equals(old.since())
                        && link.lastSeen().isAfter(old.lastSeen().plusMillis(1))));
        await().during(Duration.ofMillis(300)).until(() -> b.tasks.executed.size() == 1);
        ending.complete(new Outcome.Succeeded("done"));
        assertThat(result).succeedsWithin(SOON).isEqualTo("done");
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void aResultTooLargeToBeKeptIsReportedAsUnknown() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        endAndLoseTheAnswer(new Outcome.Succeeded("x".repeat(ServedCalls.MAX_RESPONSE_SIZE)));

        assertThat(result)
                .failsWithin(SOON)
                .withThrowableThat()
                .withCauseInstanceOf(TaskOutcomeUnknownException.class)
                .withMessageContaining("too large to be cached");
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void noOutcomeQueryIsSentForAProcessThatIsGone() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        proxy.close();
        b.closeSockets();

        assertThat(result)
                .failsWithin(SOON)
                .withThrowableThat()
                .withCauseInstanceOf(TaskOutcomeUnknownException.class)
                .withMessageContaining("no connection to b");
    }

    @Test
    void reconnectingEndsWithAnUnknownOutcomeWhenTheNodeLeavesTheCluster() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        proxy.freeze();
        proxy.cut();
        state.setMembers(List.of(), OperatorCommands.NONE);

        assertThat(result)
                .failsWithin(SOON)
                .withThrowableThat()
                .withCauseInstanceOf(TaskOutcomeUnknownException.class)
                .withMessageContaining("has left the cluster");
    }

    @Test
    void aCancellationReachesTheTaskAfterTheConnectionHasBroken() {
        CompletableFuture<Object> result = callAsync("x");
        awaitExecuted(1);
        cutAndAwaitQuestion();

        result.cancel(true);

        assertThat(catchThrowable(result::join)).isInstanceOf(CancellationException.class);
        await().until(() -> b.tasks.cancelled.size() == 1);
    }

    @Test
    void aTaskContinuesWithoutALinkUntilItsCallerHasLeftTheCluster() {
        b.transport.setMembers(List.of(a.node(), b.node()));
        call("x");
        awaitExecuted(1);

        a.transport.close();
        await().until(() -> b.transport.links().isEmpty());
        await().during(Duration.ofSeconds(1)).until(() -> b.tasks.abandoned.isEmpty());
        b.transport.setMembers(List.of(b.node(), TestNode.node("a", 1)));

        await().until(() -> !b.tasks.abandoned.isEmpty());
        assertThat(b.tasks.abandoned).allMatch(attempt -> attempt.endsWith("#1"));
        assertThat(b.tasks.cancelled).isEmpty();
    }

    @Test
    void aTaskOfADepartedCallerContinuesWhileItsLinkIsOpen() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);

        b.transport.setMembers(List.of(b.node()));
        await().during(Duration.ofSeconds(1)).until(() -> b.tasks.abandoned.isEmpty());
        ending.complete(new Outcome.Succeeded("done"));

        assertThat(result).succeedsWithin(SOON).isEqualTo("done");
    }

    @Test
    void aStoppingNodeStillAnswersAnOutcomeQuery() {
        CompletableFuture<Object> result = call("x");
        awaitExecuted(1);
        b.transport.goAway();
        await().until(() -> !a.transport.isReachable(behindProxy));

        cutAndAwaitQuestion();
        ending.complete(new Outcome.Succeeded("done"));

        assertThat(result).succeedsWithin(SOON).isEqualTo("done");
    }
}
