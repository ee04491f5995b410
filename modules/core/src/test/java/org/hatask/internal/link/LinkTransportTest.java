package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.TaskArgumentException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.support.Extended;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests real connections between nodes in one JVM, each with its own link port. */
@Timeout(120)
class LinkTransportTest {

    private static final LinkSettings QUICK = TestNode.settings(Duration.ofSeconds(1), 32);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened); // Close the proxies first, because a closing node would wait for a frozen proxy.
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
    }

    private TestNode start(String id) {
        return keep(TestNode.start(id));
    }

    private TestNode start(String id, LinkSettings settings) {
        return keep(TestNode.start(id, settings));
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    @Test
    void callReachesTheOtherNodeAndItsResultComesBack() {
        TestNode a = start("a");
        TestNode b = start("b");
        long before = System.nanoTime();

        assertThat(TestTasks.get(a.call(b, "hello"))).isEqualTo(new Outcome.Succeeded("hello"));

        assertThat(b.tasks.executed).singleElement().satisfies(attempt -> {
            assertThat(attempt.callerNode()).isEqualTo("a");
            assertThat(attempt.number()).isEqualTo(1);
            assertThat(attempt.epoch()).isEqualTo(7);
            assertThat(Duration.ofNanos(attempt.deadlineNanos() - before)).isGreaterThan(Duration.ofSeconds(29));
            assertThat(Duration.ofNanos(attempt.deadlineNanos() - System.nanoTime()))
                    .isLessThan(Duration.ofSeconds(31));
        });
    }

    @Test
    void aPeerThatCallsBackOpensItsOwnLink() {
        TestNode a = start("a");
        TestNode b = start("b");
        TestTasks.get(a.call(b, "hello"));

        assertThat(TestTasks.get(b.call(a, "back"))).isEqualTo(new Outcome.Succeeded("back"));

        await().untilAsserted(() ->
                assertThat(b.transport.links()).extracting(LinkInfo::dialled).containsExactlyInAnyOrder(true, false));
        assertThat(TestTasks.get(b.call(a, "again"))).isEqualTo(new Outcome.Succeeded("again"));
        assertThat(TestTasks.get(a.call(b, "again"))).isEqualTo(new Outcome.Succeeded("again"));
        assertThat(b.transport.links()).hasSize(2);
    }

    @Test
    void aNodeThatHasClosedItsPortGoesOnCalling() {
        TestNode a = start("a");
        TestNode b = start("b");
        TestTasks.get(a.call(b, "hello"));
        TestTasks.get(b.call(a, "back"));

        b.transport.closeAccepted();

        assertThatThrownBy(() -> new RawClient(b.port())).isInstanceOf(ConnectException.class);

        await().untilAsserted(() ->
                assertThat(b.transport.links()).extracting(LinkInfo::dialled).containsExactly(true));
        assertThat(TestTasks.get(b.call(a, "again"))).isEqualTo(new Outcome.Succeeded("again"));
    }

    @Test
    void everyOutcomeOfTheExecutorReachesTheCallerUnchanged() {
        TestNode a = start("a");
        TestNode b = start("b");
        AtomicReference<Outcome> there = new AtomicReference<>();
        b.tasks.behaviours.put("echo", (attempt, argument) -> CompletableFuture.completedFuture(there.get()));

        for (Outcome outcome : List.of(
                new Outcome.Refused(Refusal.BUSY, "queue is full", Duration.ofMillis(1234)),
                new Outcome.Refused(Refusal.STALE_EPOCH, "epoch 8"),
                new Outcome.Unknown("interrupted at its deadline", true),
                new Outcome.Cancelled())) {
            there.set(outcome);
            assertThat(TestTasks.get(a.call(b, "x"))).isEqualTo(outcome);
        }
        there.set(Outcome.Failed.of(new IllegalArgumentException("no such thing")));
        assertThat(TestTasks.get(a.call(b, "x")))
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.error()).hasMessage("b: no such thing"));
    }

    @Test
    void aResultThatIsSlowToDecodeBlocksNoOtherCall() {
        TestNode a = start("a");
        TestNode b = start("b");
        CompletableFuture<Outcome> slow = a.call(b, "slow to read");
        Thread reader = new Thread(() -> TestTasks.get(slow));
        reader.start();
        await().atMost(Duration.ofSeconds(20))
                .until(() -> reader.getState() == Thread.State.TIMED_WAITING && slow.isDone());

        assertThat(TestTasks.get(a.call(b, "hello"))).isEqualTo(new Outcome.Succeeded("hello"));
        reader.interrupt();
    }

    @ParameterizedTest
    @ValueSource(strings = {"result", "answer"})
    void anErrorInTheCodeOfATypeLeavesNoCallWithoutAnAnswer(String where) {
        TestNode a = start("a");
        TestNode b = start("b");

        Outcome outcome = TestTasks.get(a.call(b, "error in " + where));

        switch (where) {
            case "result" -> assertThat(outcome).isInstanceOf(Outcome.Unknown.class);
            default ->
                assertThat(outcome)
                        .isInstanceOfSatisfying(
                                Outcome.Succeeded.class,
                                succeeded -> assertThat(succeeded.resultError())
                                        .hasMessageContaining("could not be deserialized"));
        }
        assertThat(TestTasks.get(a.call(b, "hello"))).isEqualTo(new Outcome.Succeeded("hello"));
        assertThat(b.transport.links())
                .allSatisfy(link -> assertThat(link.serving()).isZero());
    }

    @Test
    void aCallThatCannotBeExecutedIsRefusedAndNotStarted() {
        TestNode a = start("a");
        TestNode b = start("b");

        assertThat(TestTasks.get(a.transport.send(
                        b.node(),
                        TestTasks.attempt(TestTasks.task("other", "x"), "t", Duration.ofSeconds(5)),
                        TestTasks.bytes("x"),
                        new CompletableFuture<>())))
                .isInstanceOfSatisfying(
                        Outcome.Refused.class, r -> assertThat(r.refusal()).isEqualTo(Refusal.UNKNOWN_TASK));
        assertThat(TestTasks.get(a.transport.send(
                        b.node(),
                        TestTasks.attempt(TestTasks.task("echo", "int(int)"), "t", Duration.ofSeconds(5)),
                        TestTasks.bytes("x"),
                        new CompletableFuture<>())))
                .isInstanceOfSatisfying(
                        Outcome.Refused.class, r -> assertThat(r.refusal()).isEqualTo(Refusal.UNKNOWN_TASK));
        assertThat(TestTasks.get(a.transport.send(
                        b.node(),
                        TestTasks.attempt(TestTasks.ECHO, "t", Duration.ofSeconds(-5)),
                        TestTasks.bytes("x"),
                        new CompletableFuture<>())))
                .isInstanceOfSatisfying(
                        Outcome.Refused.class, r -> assertThat(r.refusal()).isEqualTo(Refusal.TOO_LATE));
        assertThat(b.tasks.executed).isEmpty();
    }

    @Test
    void thousandConcurrentCallsFindTheirOwnAnswersOverOneLink() {
        TestNode a = start("a");
        TestNode b = start("b");
        b.tasks.behaviours.put(
                "echo", (attempt, argument) -> CompletableFuture.supplyAsync(() -> new Outcome.Succeeded(argument)));

        List<CompletableFuture<Outcome>> calls = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            calls.add(a.call(b, "value " + i));
        }

        for (int i = 0; i < 1000; i++) {
            assertThat(TestTasks.get(calls.get(i))).isEqualTo(new Outcome.Succeeded("value " + i));
        }
        await().untilAsserted(() -> {
            assertThat(a.transport.links())
                    .singleElement()
                    .satisfies(link -> assertThat(link.pending()).isZero());
            assertThat(b.transport.links())
                    .singleElement()
                    .satisfies(link -> assertThat(link.serving()).isZero());
        });
    }

    @Test
    void anOversizedMessageFailsWithTheNameOfTheLimitAndTheLinkSurvives() {
        TestNode a = start("a");
        TestNode b = start("b");
        String tooLarge = "x".repeat(16 * 1024 * 1024);

        assertThat(a.call(b, tooLarge))
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(TaskArgumentException.class)
                .withMessageContaining("ha.link.max-message-size");

        b.tasks.behaviours.put("echo", (attempt, argument) -> TestTasks.succeeded(tooLarge));
        assertThat(TestTasks.get(a.call(b, "x")))
                .isInstanceOfSatisfying(
                        Outcome.Succeeded.class,
                        succeeded ->
                                assertThat(succeeded.resultError()).hasMessageContaining("ha.link.max-message-size"));
        b.tasks.behaviours.put("echo", (attempt, argument) -> TestTasks.succeeded(argument));
        assertThat(TestTasks.get(a.call(b, "x"))).isEqualTo(new Outcome.Succeeded("x"));
    }

    @Test
    void cancelledCallIsCancelledOnTheOtherNode() {
        TestNode a = start("a");
        TestNode b = start("b");
        b.tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        CompletableFuture<Outcome> call = a.transport.send(
                b.node(), TestTasks.attempt("task-1"), TestTasks.bytes("x"), new CompletableFuture<>());
        await().until(() -> b.tasks.executed.size() == 1);

        call.cancel(true);

        await().untilAsserted(() -> assertThat(b.tasks.cancelled).containsExactly("task-1#1"));
        assertThat(a.transport.links().get(0).pending()).isZero();
    }

    @Test
    @Extended
    void anInterruptedCallingOrRespondingThreadDoesNotBreakTheLink() {
        TestNode a = start("a");
        TestNode b = start("b");
        b.tasks.behaviours.put("echo", (attempt, argument) -> {
            CompletableFuture<Outcome> outcome = new CompletableFuture<>();
            new Thread(() -> {
                        Thread.currentThread().interrupt();
                        outcome.complete(new Outcome.Succeeded(argument));
                    })
                    .start();
            return outcome;
        });
        TestTasks.get(a.call(b, "x"));

        for (int i = 0; i < 20; i++) {
            Thread.currentThread().interrupt();
            CompletableFuture<Outcome> call = a.call(b, "y");
            assertThat(Thread.interrupted()).isTrue();
            assertThat(TestTasks.get(call)).isEqualTo(new Outcome.Succeeded("y"));
        }
        assertThat(a.transport.links()).hasSize(1);
    }

    @Test
    void pendingCallIsUnknownAtOnceWhenTheOtherServerStops() {
        // The failure must be detected long before a heartbeat timeout.
        TestNode a = start("a", TestNode.withLongConnectTimeout(Duration.ofSeconds(20), 3));
        TestNode b = start("b", TestNode.withLongConnectTimeout(Duration.ofSeconds(20), 3));
        b.tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        CompletableFuture<Outcome> call = a.call(b, "x");
        await().until(() -> b.tasks.executed.size() == 1);

        b.closeSockets();

        assertThat(call.orTimeout(15, TimeUnit.SECONDS).join()).isInstanceOf(Outcome.Unknown.class);
        awaitAvoided(a, b.node());
        assertThat(b.tasks.cancelled).isEmpty();
    }

    @Test
    void pendingCallIsUnknownAtOnceWhenTheOtherNodeCloses() {
        TestNode a = start("a");
        TestNode b = start("b");
        b.tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        CompletableFuture<Outcome> call = a.call(b, "x");
        await().until(() -> b.tasks.executed.size() == 1);

        b.transport.close();

        assertThat(TestTasks.get(call)).isInstanceOf(Outcome.Unknown.class);
    }

    @Test
    @Extended
    void aSilentPeerIsUnreachableAfterThreeMissedHeartbeats() {
        // Leave enough time for two large calls between the last heartbeat and the timeout.
        TestNode a = start("a", TestNode.withLongConnectTimeout(Duration.ofSeconds(2), 3));
        TestNode b = start("b");
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node behindProxy = b.advertisePort(proxy.port());
        b.tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        CompletableFuture<Outcome> sent = a.call(behindProxy, "x");
        await().until(() -> b.tasks.executed.size() == 1);

        CompletableFuture<Boolean> reachable = sent.thenApply(outcome -> a.transport.isReachable(behindProxy));
        String large = "x".repeat(12 * 1024 * 1024);

        proxy.freeze();
        CompletableFuture<Outcome> halfSent = a.call(behindProxy, large);
        CompletableFuture<Outcome> queued = a.call(behindProxy, large);

        assertThat(TestTasks.get(sent)).isEqualTo(new Outcome.Unknown("no heartbeat from b for 6s", false, 1));
        assertThat(TestTasks.get(halfSent)).isInstanceOf(Outcome.Unknown.class);
        assertThat(TestTasks.get(queued)).isEqualTo(new Outcome.NotSent("no heartbeat from b for 6s"));
        assertThat(reachable.join()).isFalse();
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    @Extended
    @ExtendWith(OutputCaptureExtension.class)
    void aSilentPeerIsUnreachableEvenIfItHasOpenedItsOwnLink(CapturedOutput output) {
        TestNode a = start("a", QUICK);
        TestNode b = start("b", QUICK);
        TcpProxy toB = keep(new TcpProxy(b.port()));
        TcpProxy toA = keep(new TcpProxy(a.port()));
        Node behindProxy = b.advertisePort(toB.port());
        Node behindAnother = a.advertisePort(toA.port());
        // On a busy machine, one link may already have timed out when the other link opens.
        await().until(() -> {
            TestTasks.get(b.call(behindAnother, "x"));
            TestTasks.get(a.call(behindProxy, "x"));
            return a.transport.links().size() == 2;
        });

        // A member is redialled repeatedly, so it stays unreachable for longer than one backoff.
        a.transport.setMembers(List.of(behindProxy));
        toA.freeze();
        toB.freeze();

        await().untilAsserted(() -> {
            assertThat(a.transport.isReachable(behindProxy)).isFalse();
            assertThat(a.transport.links()).isEmpty();
        });
        await().untilAsserted(() -> assertThat(output).contains("No heartbeat from node b for 3s"));
    }

    @Test
    @Extended
    void aMemberThatWasSilentIsReconnectedWithoutACall() {
        TestNode a = start("a", QUICK);
        TestNode b = start("b", QUICK);
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node behindProxy = b.advertisePort(proxy.port());
        a.transport.setMembers(List.of(a.node(), behindProxy));
        a.awaitLink(behindProxy);
        proxy.freeze();
        await().until(() -> !a.transport.isReachable(behindProxy));
        assertThat(a.transport.links()).isEmpty();

        proxy.resume();

        await().until(() -> a.transport.links().size() == 1);
        assertThat(a.transport.isReachable(behindProxy)).isTrue();
    }

    @Test
    @Extended
    void aSilentPeerStaysUnreachableAfterTheBackoff() {
        TestNode a = start("a", QUICK);
        TestNode b = start("b", QUICK);
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node behindProxy = b.advertisePort(proxy.port());
        a.awaitLink(behindProxy);
        proxy.freeze();
        // This call returns after the backoff has started. The link closes slightly earlier.
        TestTasks.get(a.call(behindProxy, "in vain"));
        await().until(() -> a.transport.links().isEmpty());

        // Well after the backoff, when a call would have to wait for the next dial.
        await().during(Duration.ofSeconds(2)).until(() -> !a.transport.isReachable(behindProxy));
    }

    @Test
    void aCallWaitsNoLongerForAConnectionToANodeThatHasLeft() {
        TestNode a = start("a");
        TestNode b = start("b");
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node frozen = b.advertisePort(proxy.port());
        proxy.freeze();
        a.transport.setMembers(List.of(frozen));
        CompletableFuture<Outcome> waiting = a.call(frozen, "x");

        a.transport.setMembers(List.of());

        assertThat(waiting).isCompletedWithValue(new Outcome.NotSent("b has left the cluster"));
    }

    @Test
    void aFullQueueMeansABusyNode() {
        TestNode a = start("a", TestNode.withLongConnectTimeout(Duration.ofSeconds(5), 6));
        TestNode b = start("b");
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node behindProxy = b.advertisePort(proxy.port());
        TestTasks.get(a.call(behindProxy, "x"));
        proxy.freeze();
        String large = "x".repeat(14 * 1024 * 1024);

        List<CompletableFuture<Outcome>> calls = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            calls.add(a.call(behindProxy, large));
        }

        assertThat(TestTasks.get(calls.get(5)))
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(Refusal.BUSY));
    }

    @Test
    @Extended
    void aStoppingNodeWaitsSecondsForAPeerToReadItsResults() {
        TestNode a = start("a");
        TestNode b = start("b");
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        CompletableFuture<Outcome> running = new CompletableFuture<>();
        b.tasks.behaviours.put("echo", (attempt, argument) -> running);
        a.call(b.advertisePort(proxy.port()), "x");
        await().until(() -> running.getNumberOfDependents() == 1);
        proxy.freeze();
        running.complete(new Outcome.Succeeded("x".repeat(15 << 20)));
        long start = System.nanoTime();

        b.transport.closeAccepted();

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(4));
    }

    @Test
    void processThatWasPausedItselfDoesNotBlameItsPeers() {
        TestNode a = start("a");
        // Prevent heartbeats, which would be stamped with the real time, a minute before the simulated tick.
        TestNode b = start("b", TestNode.withLongConnectTimeout(Duration.ofHours(1), 3));
        TestTasks.get(a.call(b, "x"));

        a.transport.tick(System.nanoTime() + Duration.ofSeconds(60).toNanos());

        assertThat(a.transport.links()).hasSize(1);
        assertThat(TestTasks.get(a.call(b, "y"))).isEqualTo(new Outcome.Succeeded("y"));
    }

    @Test
    @Extended
    void heartbeatsCarryTheNodesReportAndKeepAnIdleLinkOpen() {
        TestNode a = start("a", TestNode.withLongConnectTimeout(Duration.ofSeconds(1), 3));
        TestNode b = start("b", TestNode.withLongConnectTimeout(Duration.ofMillis(500), 6));
        TestTasks.get(a.call(b, "x"));
        LinkInfo first = a.transport.links().get(0);

        await().untilAsserted(() -> {
            LinkInfo link = a.transport.links().get(0);
            assertThat(link.report()).isNotNull();
            assertThat(link.report().inFlight()).isEqualTo(1);
            assertThat(Duration.between(first.since(), link.lastSeen())).isGreaterThan(Duration.ofSeconds(4));
            assertThat(link.since()).isEqualTo(first.since());
        });
    }

    @Test
    void aRefusedConnectionSendsNothingAndIsNotRetriedForAWhile() {
        TestNode a = start("a");
        Node nobody = TestNode.node("b", 1);
        assertThat(a.transport.isReachable(nobody)).isTrue();

        assertThat(TestTasks.get(a.call(nobody, "x"))).isInstanceOf(Outcome.NotSent.class);

        awaitAvoided(a, nobody);
        assertThat(a.transport.isGone(nobody)).isTrue();
        assertThat(a.transport.hasCrashed(nobody))
                .as("the address may be wrong")
                .isFalse();
    }

    /** Makes another failing call, because the backoff may be over, and then expects the node to be avoided. */
    private static void awaitAvoided(TestNode caller, Node target) {
        await().untilAsserted(() -> {
            assertThat(TestTasks.get(caller.call(target, "x"))).isInstanceOf(Outcome.NotSent.class);
            assertThat(caller.transport.isReachable(target)).isFalse();
            assertThat(caller.call(target, "x")).isCompletedWithValueMatching(o -> o instanceof Outcome.NotSent);
        });
    }

    @Test
    void anUnansweredDialTimesOutForAllWaitingCalls() throws IOException {
        TestNode a = start("a", QUICK);
        ServerSocket mute = keep(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        Node silent = TestNode.node("b", mute.getLocalPort());

        CompletableFuture<Outcome> first = a.call(silent, "x");
        CompletableFuture<Outcome> second = a.call(silent, "x");
        CompletableFuture<Boolean> reachable = second.thenApply(outcome -> a.transport.isReachable(silent));

        assertThat(first).succeedsWithin(Duration.ofSeconds(20)).isInstanceOf(Outcome.NotSent.class);
        assertThat(second).succeedsWithin(Duration.ofSeconds(20)).isInstanceOf(Outcome.NotSent.class);
        assertThat(reachable.join()).isFalse();
        assertThat(a.transport.isGone(silent)).isFalse();
    }

    @Test
    void aCallThatMeetsTheLastMomentOfADyingProcessFindsThatProcessGone() throws Exception {
        TestNode a = start("a", TestNode.settings(Duration.ofHours(1), 32));
        TestNode b = start("b");
        TcpProxy proxy = keep(new TcpProxy(b.port()));
        Node target = b.advertisePort(proxy.port());
        assertThat(TestTasks.get(a.call(target, "x"))).isEqualTo(new Outcome.Succeeded("x"));
        proxy.cut();
        await().until(() -> !a.transport.hasLink(target));
        ServerSocket dying = keep(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        dying.setSoTimeout(30_000);

        CompletableFuture<Boolean> gone = a.call(TestNode.node(target, dying.getLocalPort()), "x")
                .thenApply(outcome -> a.transport.hasCrashed(target));
        try (Socket accepted = dying.accept()) {
            accepted.setSoLinger(true, 0);
            dying.close();
        }

        assertThat(gone).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(true);
    }

    /** A dying process closes its sockets one by one, and the listening socket may be the last. */
    @Test
    void aWatchedProcessThatResetsAndThenRefusesConnectionsIsReportedBeforeTheNextTick() throws Exception {
        TestNode a = start("a", TestNode.settings(Duration.ofHours(1), 32));
        ServerSocket dying = keep(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        dying.setSoTimeout(30_000);
        Node target = TestNode.node("b", dying.getLocalPort());
        CompletableFuture<Node> gone = new CompletableFuture<>();

        a.transport.watch(List.of(target), new LinkTransport.PeerWatcher() {
            @Override
            public void onConnectionRefused(Node found) {
                gone.complete(found);
            }

            @Override
            public void onConnected(Node found) {
                gone.completeExceptionally(new AssertionError("reached"));
            }
        });
        for (int dial = 0; dial < 2; dial++) {
            Socket accepted = dying.accept();
            accepted.setSoLinger(true, 0);
            accepted.close();
        }
        dying.close();

        assertThat(gone).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(target);
    }

    /** After a kill, the link that the dead process has opened may close just after the watcher has seen it open. */
    @Test
    void aDialHasEndedWhenItsRefusalIsReportedSoThatAClosingLinkStartsTheNext() {
        TestNode a = start("a", TestNode.settings(Duration.ofHours(1), 32));
        Node target = TestNode.node("b", FreePorts.one());
        CompletableFuture<Boolean> hadEnded = new CompletableFuture<>();

        a.transport.watch(List.of(target), new LinkTransport.PeerWatcher() {
            @Override
            public void onConnectionRefused(Node found) {
                hadEnded.complete(a.transport.isGone(found));
            }

            @Override
            public void onConnected(Node found) {}
        });

        assertThat(hadEnded).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(true);
    }

    @Test
    void nodesMeetInEveryStepOfAChangeOfKeys() {
        byte[] old = TestNode.KEY;
        byte[] next = "the key that comes after the first one".getBytes(StandardCharsets.US_ASCII);
        // The last pair skips a round: one node no longer accepts the old key, which the other node still uses.
        List<List<List<byte[]>>> steps = List.of(
                List.of(List.of(old), List.of(old, next)),
                List.of(List.of(old, next), List.of(next, old)),
                List.of(List.of(next, old), List.of(next)));
        int id = 0;
        for (List<List<byte[]>> step : steps) {
            TestNode one = startWith("k" + id++, step.get(0));
            TestNode other = startWith("k" + id++, step.get(1));
            assertThat(TestTasks.get(other.call(one, "x"))).isEqualTo(new Outcome.Succeeded("x"));
            assertThat(TestTasks.get(one.call(other, "y"))).isEqualTo(new Outcome.Succeeded("y"));
        }
    }

    private TestNode startWith(String id, List<byte[]> keys) {
        return keep(TestNode.start(id, "test", new ClusterKeys(keys), TestNode.LONG_TIMEOUTS, new TestTasks()));
    }

    @Test
    void nodesWithAWrongClusterKeyClusterNameOrIdentityGetNoLink() {
        TestNode a = start("a");
        byte[] otherKey = "another key of at least thirty-two bytes".getBytes(StandardCharsets.US_ASCII);
        TestNode wrongKey =
                keep(TestNode.start("b", "test", ClusterKeys.of(otherKey), TestNode.LONG_TIMEOUTS, new TestTasks()));
        TestNode wrongCluster = keep(
                TestNode.start("c", "else", ClusterKeys.of(TestNode.KEY), TestNode.LONG_TIMEOUTS, new TestTasks()));
        Node formerSelf = TestNode.node("a", start("e").port());

        for (Node target : List.of(wrongKey.node(), wrongCluster.node(), formerSelf)) {
            awaitAvoided(a, target);
        }
        for (TestNode target : List.of(wrongKey, wrongCluster)) {
            assertThat(TestTasks.get(target.call(a, "x"))).isInstanceOf(Outcome.NotSent.class);
            assertThat(target.tasks.executed).isEmpty();
        }
        assertThat(a.tasks.executed).isEmpty();
        assertThat(a.transport.links()).isEmpty();
    }

    @Test
    void nodeThatCannotBeReachedIsCalledOverTheLinkThatItOpened() {
        TestNode a = start("a");
        TestNode b = start("b");
        TestTasks.get(b.call(a, "x"));
        Node unreachable = TestNode.node(b.node(), 1);

        assertThat(TestTasks.get(a.call(unreachable, "y"))).isEqualTo(new Outcome.Succeeded("y"));
        assertThat(TestTasks.get(a.call(unreachable, "z"))).isEqualTo(new Outcome.Succeeded("z"));
        assertThat(a.transport.isReachable(unreachable)).isTrue();
    }

    @Test
    void callsSucceedWhenTwoNodesDialEachOtherAtTheSameTime() {
        TestNode a = start("a");
        TestNode b = start("b");

        List<CompletableFuture<Outcome>> calls = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            calls.add(CompletableFuture.supplyAsync(() -> a.call(b, "x")).thenCompose(c -> c));
            calls.add(CompletableFuture.supplyAsync(() -> b.call(a, "x")).thenCompose(c -> c));
        }

        calls.forEach(call -> assertThat(TestTasks.get(call)).isEqualTo(new Outcome.Succeeded("x")));
        assertThat(a.transport.links()).hasSizeBetween(1, 2);
        assertThat(TestTasks.get(a.call(b, "y"))).isEqualTo(new Outcome.Succeeded("y"));
        assertThat(TestTasks.get(b.call(a, "y"))).isEqualTo(new Outcome.Succeeded("y"));
    }

    @Test
    void aStoppingNodeGetsNoNewCallsAndFinishesItsRunningCalls() {
        TestNode a = start("a");
        TestNode b = start(
                "b",
                TestNode.withLongHeartbeatTimeout(TestNode.LONG, Duration.ofSeconds(1), 32, Duration.ofSeconds(10)));
        CompletableFuture<Outcome> result = new CompletableFuture<>();
        b.tasks.behaviours.put("echo", (attempt, argument) -> result);
        CompletableFuture<Outcome> running = a.call(b, "x");
        await().until(() -> b.tasks.executed.size() == 1);

        b.transport.goAway();

        await().until(() -> !a.transport.isReachable(b.node()));
        assertThat(TestTasks.get(a.call(b, "y"))).isEqualTo(new Outcome.NotSent("b is about to stop"));
        assertThat(TestTasks.get(b.call(a, "still allowed"))).isEqualTo(new Outcome.Succeeded("still allowed"));
        result.complete(new Outcome.Succeeded("done"));
        b.transport.close();
        assertThat(TestTasks.get(running)).isEqualTo(new Outcome.Succeeded("done"));
        assertThat(b.tasks.executed).hasSize(1);
    }

    @Test
    void theLinkToADepartedProcessClosesAfterItsLastCallHasFinished() {
        TestNode a = start("a", TestNode.withLongConnectTimeout(Duration.ofSeconds(1), 30));
        TestNode b = start("b", TestNode.withLongConnectTimeout(Duration.ofSeconds(1), 30));
        CompletableFuture<Outcome> result = new CompletableFuture<>();
        b.tasks.behaviours.put("echo", (attempt, argument) -> result);
        CompletableFuture<Outcome> running = a.call(b, "x");
        await().until(() -> b.tasks.executed.size() == 1);

        a.transport.setMembers(List.of(a.node()));
        await().pollDelay(Duration.ofMillis(700))
                .until(() -> a.transport.links().size() == 1);
        result.complete(new Outcome.Succeeded("done"));

        assertThat(TestTasks.get(running)).isEqualTo(new Outcome.Succeeded("done"));
        await().until(() -> a.transport.links().isEmpty());
        await().until(() -> b.transport.links().isEmpty());
    }
}
