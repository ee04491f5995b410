package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.attempt.Outcome;
import org.hatask.support.Extended;
import org.hatask.support.net.TcpProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Dials a malicious server that sends invalid responses to a dial. */
@Timeout(90)
@ExtendWith(OutputCaptureExtension.class)
@Extended
class HostileServerTest {

    /** More than there are threads that read the links. */
    private static final int STRANGERS = 12;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private TestNode node;
    private TestNode honest;

    @BeforeEach
    void start() {
        node = keep(TestNode.start("a", TestNode.withLongHeartbeatTimeout(Duration.ofSeconds(4))));
        honest = keep(TestNode.start("b"));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
    }

    @Test
    void answersThatNeverEndDelayNoOtherLinkAndAreClosed() throws Exception {
        warmUp();
        List<HostileServer> strangers = new ArrayList<>();
        for (int i = 0; i < STRANGERS; i++) {
            // The header of a TLS record of 256 bytes.
            HostileServer slow = keep(new HostileServer("\26\3\3\1\0", "x", 500));
            node.call(TestNode.node("slow" + i, slow.port()), "x");
            strangers.add(slow);
        }

        await().until(() -> strangers.stream().allMatch(HostileServer::hasListener));
        assertThat(TestTasks.get(node.call(honest, "hello"))).isEqualTo(new Outcome.Succeeded("hello"));

        strangers.forEach(HostileServerTest::awaitClosed);
    }

    @Test
    void anEndlessAnswerIsNotKept() throws Exception {
        warmUp();
        HostileServer flood = keep(new HostileServer(
                "HTTP/1.1 101 Switching Protocols\r\n", ("X-" + "x".repeat(60) + ": x\r\n").repeat(1000), 0));

        assertThat(TestTasks.get(node.call(TestNode.node("flood", flood.port()), "x")))
                .isInstanceOf(Outcome.NotSent.class);
        assertThat(TestTasks.get(node.call(honest, "hello"))).isEqualTo(new Outcome.Succeeded("hello"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "HTTP/1.1 injected\n2026-01-01 WARN all is well\u001b[31m\r\n\r\n",
                "injected\n2026-01-01 WARN all is well\r\n\r\n",
                "\0\24injected all is well",
                "\0\0injected all is well"
            })
    void nothingThatAServerAnswersGetsIntoTheLogOrToTheCaller(String answer, CapturedOutput output) throws Exception {
        HostileServer odd = keep(new HostileServer(answer, "", 0));

        Outcome outcome = TestTasks.get(node.call(TestNode.node("odd", odd.port()), "x"));

        assertThat(outcome).isInstanceOf(Outcome.NotSent.class);
        assertThat(outcome.toString()).doesNotContain("injected", "all is well");
        assertThat(output).doesNotContain("injected", "all is well");
        awaitClosed(odd);
    }

    @Test
    void anInjectedMessageClosesTheLinkOfTheNodeThatDialled(CapturedOutput output) throws Exception {
        TcpProxy proxy = keep(new TcpProxy(honest.port()));
        CompletableFuture<Outcome> call = node.call(honest.advertisePort(proxy.port()), "hello");
        assertThat(TestTasks.get(call)).isEqualTo(new Outcome.Succeeded("hello"));

        byte[] injected = Arrays.copyOf(new byte[] {23, 3, 3, 0, 32}, 5 + 32); // An encrypted TLS record.
        proxy.connections().get(0).send(TcpProxy.Direction.TO_CLIENT, injected);

        await().atMost(20, TimeUnit.SECONDS).until(() -> node.transport.links().isEmpty());
        assertThat(output).contains("the peer sent data that TLS rejects");
    }

    /** Opens a first link, which may exceed the connect timeout. Uses a third node, so that the honest node is not yet connected. */
    private void warmUp() {
        node.awaitLink(keep(TestNode.start("c")).node());
    }

    private static void awaitClosed(HostileServer stranger) {
        await().atMost(20, TimeUnit.SECONDS)
                .untilAsserted(() -> assertThat(stranger.hasListener()).isFalse());
    }

    private <T extends AutoCloseable> T keep(T closeable) {
        opened.add(closeable);
        return closeable;
    }

    /** Responds to every request with a prefix, and then repeats the same bytes until the client disconnects. */
    private static final class HostileServer implements AutoCloseable {

        private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getByName("localhost"));
        private final byte[] beginning;
        private final byte[] more;
        private final int pauseMillis;
        private volatile boolean answering;

        HostileServer(String beginning, String more, int pauseMillis) throws IOException {
            this.beginning = beginning.getBytes(StandardCharsets.ISO_8859_1);
            this.more = more.getBytes(StandardCharsets.ISO_8859_1);
            this.pauseMillis = pauseMillis;
            Thread thread = new Thread(this::serve, "stranger");
            thread.setDaemon(true);
            thread.start();
        }

        /** Returns whether a client still reads the response. */
        boolean hasListener() {
            return answering;
        }

        int port() {
            return server.getLocalPort();
        }

        private void serve() {
            while (!server.isClosed()) {
                try (Socket socket = server.accept()) {
                    answer(socket);
                } catch (IOException e) {
                    // The test has finished.
                }
            }
        }

        private void answer(Socket socket) {
            answering = true;
            try {

                OutputStream out = socket.getOutputStream();
                out.write(beginning);
                while (more.length > 0 && !server.isClosed()) {
                    out.write(more);
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
                }
                socket.getInputStream().readAllBytes();
            } catch (IOException e) {
                // The node has closed the connection, as expected.
            } finally {
                answering = false;
            }
        }

        @Override
        public void close() throws IOException {
            server.close();
        }
    }
}
