package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.tcp.TcpConnector;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what a link needs from its TCP connection. */
@Timeout(120)
class TcpLinkTest {

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
    }

    private TestNode keep(TestNode node) {
        opened.add(node);
        return node;
    }

    /** Creates a transport that makes calls but does not listen. */
    private LinkTransport caller(TestTasks tasks) {
        return caller(tasks, TestNode.LONG_TIMEOUTS);
    }

    private LinkTransport caller(TestTasks tasks, LinkSettings settings) {
        Node self = TestNode.node("a", 1);
        LinkTransport transport = new LinkTransport(
                "test",
                () -> self,
                ClusterKeys.of(TestNode.KEY),
                new TestTasks.Codec(),
                tasks.receiver,
                () -> NodeReport.capture(0, List.of()),
                settings,
                new TcpConnector(settings, TestNode.TLS),
                ReportListener.NONE,
                new IdleSleep());
        opened.add(transport);
        return transport;
    }

    private static Outcome call(LinkTransport from, Node to, String argument) {
        return TestTasks.get(start(from, to, argument));
    }

    private static CompletableFuture<Outcome> start(LinkTransport from, Node to, String argument) {
        return from.send(
                to,
                TestTasks.attempt(UUID.randomUUID().toString()),
                TestTasks.bytes(argument),
                new CompletableFuture<>());
    }

    @Test
    void smallAndLargeCallsAndResultsArriveOverOneLink() {
        TestNode b = keep(TestNode.start("b"));
        LinkTransport a = caller(new TestTasks());

        for (int size : new int[] {1, 125, 126, 4096, 65_535, 65_536, 70_000, 5_000_000}) {
            String argument = "x".repeat(size);
            assertThat(call(a, b.node(), argument)).as("%d bytes", size).isEqualTo(new Outcome.Succeeded(argument));
        }
        assertThat(a.links()).hasSize(1);
    }

    @Test
    @Extended
    void theThreadsOfCallersKeepNoDirectMemory() throws Exception {
        TestNode b = keep(TestNode.start("b"));
        LinkTransport a = caller(new TestTasks());
        String argument = "x".repeat(30_000);
        call(a, b.node(), argument);
        ExecutorService callers = Executors.newFixedThreadPool(100);
        opened.add(callers::shutdownNow);
        long before = directMemory();

        for (int i = 0; i < 100; i++) {
            assertThat(callers.submit(() -> call(a, b.node(), argument)).get())
                    .isEqualTo(new Outcome.Succeeded(argument));
        }

        assertThat(directMemory() - before).isLessThan(1_000_000);
    }

    private static long directMemory() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    /** Serializing an exception calls the application's code. */
    @Test
    void theLinkThreadDoesNotSerializeTheOutcomeOfATaskThatFinishesAtOnce() {
        TestNode b = keep(TestNode.start("b"));
        Outcome failed = Outcome.Failed.of(new IllegalStateException() {
            @Override
            public String getMessage() {
                return Thread.currentThread().getName();
            }
        });
        doAnswer(submit -> {
                    Thread task = new Thread(
                            () -> submit.<Consumer<Outcome>>getArgument(2).accept(failed), "the task's thread");
                    task.start();
                    task.join();
                    return null;
                })
                .when(b.tasks.executor)
                .submitRemote(any(), any(), any());

        assertThat(call(caller(new TestTasks()), b.node(), "x")).asString().contains("the task's thread");
    }

    /** On a busy node, the thread may need seconds to encrypt a burst of large calls. */
    @Test
    void aLinkStaysOpenWhileItsThreadIsTooBusyToReadHeartbeats() {
        Duration heartbeat = Duration.ofMillis(250);
        LinkSettings settings = TestNode.withLongConnectTimeout(heartbeat, 6);
        TestNode b = keep(TestNode.start("b", TestNode.withLongConnectTimeout(heartbeat, 120)));
        LinkTransport a = caller(new TestTasks(), settings);
        CompletableFuture<Outcome> response = new CompletableFuture<>();
        doAnswer(submit -> response.thenAccept(submit.<Consumer<Outcome>>getArgument(2)))
                .when(b.tasks.executor)
                .submitRemote(any(), any(), any());

        CompletableFuture<Void> busy = start(a, b.node(), "x").thenRun(() -> {
            assertThat(Thread.currentThread().getName()).startsWith("ha-link-io");
            Instant established = a.links().get(0).since();
            await().during(settings.heartbeatTimeout().plusSeconds(1))
                    .untilAsserted(() ->
                            assertThat(a.links()).extracting(LinkInfo::since).contains(established));
        });
        response.complete(new Outcome.Succeeded("x"));

        assertThat(busy).succeedsWithin(TestNode.LONG);
    }

    /** Reads the socket options, because timing cannot detect Nagle's algorithm on a busy machine. */
    @Test
    void bothSocketsOfALinkUseTcpNoDelay() {
        assumeTrue(SocketOptions.canBeRead(), "the options of sockets can be read only on Linux for x86-64");
        TestNode b = keep(TestNode.start("b"));

        call(caller(new TestTasks()), b.node(), "x");

        // A table that changes while it is read may lack a line.
        await().untilAsserted(() -> assertThat(SocketOptions.noDelay(b.port())).containsExactly(true, true));
    }

    /** Returns the peer of the node's only link. That peer does not listen. */
    private static Node callerOf(TestNode b) {
        LinkInfo link = b.transport.links().get(0);
        return TestNode.node(aNode(link.nodeId(), link.incarnation()).build(), 1);
    }

    private static void connect(LinkTransport from, TestNode to) {
        assertThat(call(from, to.node(), "hello")).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void theServerCallsAnUnreachableCallerOverTheInboundLink() {
        TestNode b = keep(TestNode.start("b"));
        LinkTransport a = caller(new TestTasks());
        connect(a, b);
        Node caller = callerOf(b);

        String large = "x".repeat(3_000_000);

        assertThat(call(b.transport, caller, large)).isEqualTo(new Outcome.Succeeded(large));
    }

    /** A blocking channel would close when the thread that writes to it is interrupted. */
    @Proof
    @Timeout(600) // A hundred calls in a row, each with a limit of its own, and up to 2 s long on a busy machine.
    @Test
    void interruptedCallersOnAnInboundLinkBreakNeitherTheLinkNorAnyCall() throws Exception {
        TestNode b = keep(TestNode.start("b"));
        TestTasks tasks = new TestTasks();
        LinkTransport a = caller(tasks);
        connect(a, b);
        Node caller = callerOf(b);
        call(b.transport, caller, "first");
        tasks.executed.clear();
        List<LinkInfo> before = b.transport.links();
        List<Thread> threads = new ArrayList<>();
        List<Outcome> outcomes = Collections.synchronizedList(new ArrayList<>());
        for (int i = 0; i < 6; i++) {
            // Alternate between a frame with two fragments and a tiny frame.
            String argument = "x".repeat(i % 2 == 0 ? Outbox.FRAGMENT_SIZE + 1000 : 10);
            Thread thread = new Thread(() -> {
                for (int n = 0; n < 100; n++) {
                    Thread.interrupted();
                    outcomes.add(call(b.transport, caller, argument));
                }
            });
            threads.add(thread);
            thread.start();
        }

        List<Thread> victims = threads.subList(0, 4);
        while (victims.stream().anyMatch(Thread::isAlive)) {
            victims.forEach(Thread::interrupt);
            LockSupport.parkNanos(10_000);
        }
        for (Thread thread : threads) {
            thread.join();
        }

        assertThat(outcomes)
                .hasSize(600)
                .allSatisfy(outcome -> assertThat(outcome).isInstanceOf(Outcome.Succeeded.class));
        assertThat(tasks.executed).extracting(Attempt::taskId).hasSize(600).doesNotHaveDuplicates();
        assertThat(b.transport.links())
                .extracting(LinkInfo::since)
                .containsExactly(before.get(0).since());
    }

    @Test
    void aServerThatDiesIsNoticedAtOnce() {
        TestNode b = keep(TestNode.start("b"));
        LinkTransport a = caller(new TestTasks());
        connect(a, b);
        b.tasks.behaviours.put("echo", (attempt, argument) -> new CompletableFuture<>());
        b.tasks.executed.clear();
        CompletableFuture<Outcome> pending = start(a, b.node(), "for ever");
        await().atMost(Duration.ofSeconds(20)).until(() -> !b.tasks.executed.isEmpty());

        b.closeSockets();

        assertThat(TestTasks.get(pending)).isInstanceOf(Outcome.Unknown.class);
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(call(a, b.node(), "once more"))
                        .isInstanceOfSatisfying(
                                Outcome.NotSent.class,
                                outcome -> assertThat(outcome.reason()).contains("connection refused")));
    }

    @Test
    void aLinkThatIsClosedEndsAtBothEnds() {
        TestNode b = keep(TestNode.start("b"));
        LinkTransport a = caller(new TestTasks());
        connect(a, b);

        a.close();

        await().atMost(Duration.ofSeconds(20)).until(() -> b.transport.links().isEmpty());
    }

    @Test
    void aPeerWithAnotherKeyGetsNoLinkButAReason() {
        TestNode b = keep(
                TestNode.start("b", "test", ClusterKeys.of(new byte[32]), TestNode.LONG_TIMEOUTS, new TestTasks()));

        assertThat(call(caller(new TestTasks()), b.node(), "hello"))
                .isInstanceOfSatisfying(
                        Outcome.NotSent.class,
                        outcome -> assertThat(outcome.reason()).contains("refused the handshake"));
        assertThat(b.tasks.executed).isEmpty();
    }

    @Test
    void anUnresponsiveServerTimesOut() throws IOException {
        try (ServerSocket silent = new ServerSocket(0)) {
            LinkTransport hasty = caller(new TestTasks(), TestNode.withLongHeartbeatTimeout(Duration.ofMillis(500)));
            assertThat(call(hasty, TestNode.node("c", silent.getLocalPort()), "x"))
                    .isInstanceOfSatisfying(
                            Outcome.NotSent.class,
                            outcome -> assertThat(outcome.reason()).containsAnyOf("no response", "timed out"));
        }
    }
}
