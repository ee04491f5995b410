package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.protocol.Signal;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that in-memory links behave like real links, and fail when the test injects a fault. */
@Timeout(60)
class MemoryNetworkTest {

    private final MemoryNetwork network = new MemoryNetwork();
    private final List<LinkTransport> opened = new ArrayList<>();
    private final MemoryPort port = new MemoryPort(network);
    private final MemoryPort otherPort = new MemoryPort(network);
    private final TestTasks tasks = new TestTasks();
    private final Node other = TestNode.node("b", 2);
    private volatile Runnable whileTheOtherNodeChecksAGreeting = () -> {};
    private final LinkTransport a = transport(TestNode.node("a", 1), new TestTasks(), port);
    private final LinkTransport b = transport(other, tasks, otherPort);

    private LinkTransport transport(Node self, TestTasks executed, MemoryPort joined) {
        LinkTransport transport = new LinkTransport(
                "test",
                () -> {
                    if (joined == otherPort && Thread.currentThread().getName().startsWith("ha-link-memory")) {
                        whileTheOtherNodeChecksAGreeting.run();
                    }
                    return self;
                },
                network.keys(),
                new TestTasks.Codec(),
                executed.receiver,
                () -> NodeReport.capture(0, List.of()),
                TestNode.withLongHeartbeatTimeout(TestNode.LONG, Duration.ofSeconds(1), 32, Duration.ofSeconds(10)),
                joined,
                ReportListener.NONE,
                new IdleSleep());
        joined.serve(transport.acceptor());
        opened.add(transport);
        return transport;
    }

    @AfterEach
    void close() {
        opened.forEach(LinkTransport::close);
    }

    private CompletableFuture<Outcome> call(String argument) {
        return a.send(
                other,
                TestTasks.attempt("t" + argument.length()),
                TestTasks.bytes(argument),
                new CompletableFuture<>());
    }

    @Test
    void smallAndLargeCallsAndResultsArriveOverOneLink() {
        for (int size : new int[] {1, 70_000, 5_000_000}) {
            String argument = "x".repeat(size);
            assertThat(TestTasks.get(call(argument))).isEqualTo(new Outcome.Succeeded(argument));
        }
        assertThat(b.links()).hasSize(1);
    }

    @Test
    void theOutcomeOfACallIsAvailableAfterReconnecting() {
        CompletableFuture<Outcome> held = new CompletableFuture<>();
        tasks.behaviours.put("echo", (attempt, argument) -> held);
        CompletableFuture<Outcome> call = call("x");
        await().until(() -> !tasks.executed.isEmpty());

        otherPort.cut();

        Outcome.Unknown unknown = (Outcome.Unknown) TestTasks.get(call);
        held.complete(new Outcome.Succeeded("late"));
        assertThat(TestTasks.get(call("y"))).isInstanceOf(Outcome.NotSent.class);
        otherPort.restore();
        await().atMost(Duration.ofSeconds(30))
                .until(() -> TestTasks.get(a.queryOutcome(other, TestTasks.attempt("t1"), unknown.callId()))
                        .equals(new Outcome.Succeeded("late")));
    }

    @Test
    void theFirstSignalOpensALinkAndAnOversizedSignalIsDropped() {
        CompletableFuture<Signal> received = new CompletableFuture<>();
        b.setSignalListener(received::complete);
        Signal signal = new Signal(Signal.Kind.TASKS_DUE, "mail", 1);

        a.signal(other, new Signal(Signal.Kind.TASK_FINISHED, "x".repeat(2000), 1));
        a.signal(other, signal);

        assertThat(received).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(signal);
    }

    @Test
    void aDeadNodeRefusesConnections() {
        assertThat(TestTasks.get(call("x"))).isEqualTo(new Outcome.Succeeded("x"));

        otherPort.close();

        await().until(() -> TestTasks.get(call("x")) instanceof Outcome.NotSent && a.isGone(other));
    }

    /** The node stops reading briefly, so the call, and perhaps the end of the handshake, are in transit when the node stops. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCallThatCrossesAnOrderlyStopIsAnswered(boolean linkedBefore) {
        CompletableFuture<Void> reads = new CompletableFuture<>();
        Runnable stopReading = () -> otherPort.reader().execute(reads::join);
        if (linkedBefore) {
            TestTasks.get(call("x"));
            stopReading.run();
        } else {
            whileTheOtherNodeChecksAGreeting = stopReading;
        }
        CompletableFuture<Outcome> crossing = call("late");
        await().until(() -> a.links().stream().anyMatch(link -> link.pending() == 1));

        b.goAway();
        reads.completeOnTimeout(null, 50, TimeUnit.MILLISECONDS);
        b.closeAccepted();
        otherPort.close();

        assertThat(TestTasks.get(crossing)).isEqualTo(new Outcome.Succeeded("late"));
    }
}
