package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.tcp.TcpConnector;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.support.Proof;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Floods a node that has 256 MiB of heap. An OutOfMemoryError would terminate the node's process. */
@Timeout(900)
@Proof
@EnabledOnOs(OS.LINUX)
class FloodTest {

    private static final int GREEDY = 2;

    /** The number of calls per flooding peer. Together they exceed the heap. */
    private static final int LARGE_CALLS = 40;

    private static final int SIZE = 4 << 20;

    private final List<LinkTransport> transports = new ArrayList<>();
    private final List<Thread> senders = new ArrayList<>();
    private final Queue<CompletableFuture<Outcome>> outcomes = new ConcurrentLinkedQueue<>();
    private JavaProcess process;
    private Node small;

    @BeforeEach
    void start() throws Exception {
        process = JavaProcess.mainClass(SmallNode.class.getName())
                .options("-Xmx256m", "-XX:+ExitOnOutOfMemoryError")
                .inheritErrors()
                .start();
        String[] said = process.process().inputReader().readLine().split(" ");
        small = TestNode.node(aNode("small", said[1]).build(), Integer.parseInt(said[0]))
                .withLinkFingerprint(said[2]);
    }

    @AfterEach
    void stop() throws Exception {
        transports.forEach(LinkTransport::close);
        process.stopByClosingInput(Duration.ofSeconds(20));
    }

    private LinkTransport caller(String id) {
        Node self = TestNode.node(id, 1);
        LinkTransport transport = new LinkTransport(
                "test",
                () -> self,
                ClusterKeys.of(TestNode.KEY),
                Tasks.CODEC,
                new TestTasks().receiver,
                () -> NodeReport.capture(0, List.of()),
                TestNode.settings(Duration.ofSeconds(5), 32),
                new TcpConnector(TestNode.LONG_TIMEOUTS, TestNode.TLS),
                ReportListener.NONE,
                new IdleSleep());
        transports.add(transport);
        return transport;
    }

    /** Sends large calls without waiting for responses. */
    private void flood(LinkTransport from) {
        byte[] arguments = Tasks.CODEC.writeArguments(SmallNode.HOLD, new Object[] {"x".repeat(SIZE)});
        for (int i = 0; i < LARGE_CALLS; ) {
            CompletableFuture<Outcome> outcome = from.send(
                    small, SmallNode.attempt(SmallNode.HOLD, "large-" + i), arguments, new CompletableFuture<>());
            if (outcome.getNow(null) instanceof Outcome.NotSent || outcome.getNow(null) instanceof Outcome.Refused) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200)); // Send as fast as the network allows.
            } else {
                i++;
                outcomes.add(outcome);
            }
        }
    }

    private void answers(LinkTransport honest, String text) {
        // Retry, because a busy machine can miss the connect timeout or a heartbeat.
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            Attempt attempt = SmallNode.attempt(SmallNode.ECHO, text);
            return TestTasks.get(honest.send(
                            small,
                            attempt,
                            Tasks.CODEC.writeArguments(SmallNode.ECHO, new Object[] {text}),
                            new CompletableFuture<>()))
                    .equals(new Outcome.Succeeded(text));
        });
        assertThat(process.isAlive()).isTrue();
    }

    @Test
    void aNodeKeepsAnsweringACallerWhileOtherPeersFloodIt() {
        LinkTransport honest = caller("honest");
        answers(honest, "before");
        for (int i = 0; i < GREEDY; i++) {
            LinkTransport greedy = caller("greedy-" + i);
            answers(greedy, "connected");
            Thread sender = new Thread(() -> flood(greedy));
            senders.add(sender);
            sender.start();
        }

        for (int i = 0; i < 20 || senders.stream().anyMatch(Thread::isAlive); i++) {
            answers(honest, "call " + i);
        }
        honest.send(
                small,
                SmallNode.attempt(SmallNode.RELEASE, "release"),
                Tasks.CODEC.writeArguments(SmallNode.RELEASE, new Object[0]),
                new CompletableFuture<>());

        List<Outcome> ended = outcomes.stream().map(TestTasks::get).toList();
        assertThat(ended).contains(new Outcome.Succeeded(SIZE));
        assertThat(ended)
                .anyMatch(outcome -> outcome instanceof Outcome.Refused refused && refused.refusal() == Refusal.BUSY);
        answers(honest, "after");
    }
}
