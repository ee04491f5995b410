package org.hatask.internal.actuator.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.status.Finding;
import org.hatask.internal.actuator.status.NodePhase;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Diagnosis;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.test.util.ReflectionTestUtils;

/** Runs a sender against a chat that refuses the word "casino" as DingTalk does, and that can limit the rate as Slack does. */
@Timeout(60)
class AlertSenderTest {

    private record Post(int second, String body) {}

    private final List<Post> posts = new CopyOnWriteArrayList<>();
    private final AtomicInteger second = new AtomicInteger();
    private final AtomicReference<String> nextRetryAfter = new AtomicReference<>();
    private final AtomicInteger nextStatus = new AtomicInteger(200);
    private HttpServer chat;
    private AlertSender sender;

    @BeforeEach
    void start() throws IOException {
        chat = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        chat.createContext("/", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            posts.add(new Post(second.get(), body));
            String retryAfter = nextRetryAfter.getAndSet(null);
            if (retryAfter != null) {
                exchange.getResponseHeaders().add("Retry-After", retryAfter);
            }
            exchange.sendResponseHeaders(retryAfter == null ? nextStatus.getAndSet(200) : 429, 0);
            exchange.getResponseBody().write((body.contains("casino") ? "{\"errcode\":430102}" : "ok").getBytes(UTF_8));
            exchange.close();
        });
        chat.start();
        sender = new AlertSender(
                new Webhook("http://127.0.0.1:" + chat.getAddress().getPort(), "{\"text\":\"{text}\"}"),
                new AlertFormat("shop", false),
                new ClusterState(aNode("n1", "a").build(), Runnable::run),
                () -> {},
                () -> Duration.ofSeconds(second.get()).toNanos());
        sender.start();
    }

    @AfterEach
    void stop() {
        sender.stop();
        chat.stop(0);
    }

    private static Finding failed(String task, String error) {
        return new Finding(
                Runbook.TASKS_FAILED,
                Finding.Cause.GENERAL,
                null,
                Severity.CRITICAL,
                null,
                Subject.ofTask(task, null),
                error,
                Instant.EPOCH,
                null,
                Set.of());
    }

    private void during(int seconds, Finding... findings) throws Exception {
        Status status = new Status(Set.of(), List.of(findings), NodePhase.RUNNING, Diagnosis.NONE, Set.of());
        for (int end = second.get() + seconds; second.get() < end; second.addAndGet(5)) {
            sender.onStatus(status);
            ((Future<?>) ReflectionTestUtils.getField(sender, "lastCheck")).get();
        }
    }

    @Test
    void aRefusedMessageIsRepeatedWithOnlyTheNamesAndTheNextOneIsComplete() throws Exception {
        Finding mail = failed("mail", "casino");
        Finding bill = failed("bill", "no account");

        during(100, mail, bill);
        during(100, mail, bill, failed("ship", "no address"));

        assertThat(posts).map(Post::second).containsExactly(30, 45, 130);
        assertThat(posts.get(1).body()).contains("task mail", "task bill").doesNotContain("casino");
        assertThat(posts.get(2).body()).contains("no address");
    }

    @ParameterizedTest
    @CsvSource({"502", "503", "504"})
    void theCompleteMessageIsRepeatedAfterAnOutageOfTheChat(int status) throws Exception {
        nextStatus.set(status);

        during(100, failed("mail", "no mailbox"));

        assertThat(posts).hasSize(2);
        assertThat(posts.get(1).body()).contains("no mailbox");
    }

    @ParameterizedTest
    @CsvSource({"120, 120", "119.5, 120", "1, 15", "-7, 15", "soon, 15", "99999999999999999999, 3600"})
    void theCompleteMessageIsRepeatedAfterRetryAfter(String header, int pause) throws Exception {
        nextRetryAfter.set(header);

        during(pause + 60, failed("mail", "no mailbox"));

        assertThat(posts).map(Post::second).containsExactly(30, 30 + pause);
        assertThat(posts.get(1).body()).contains("no mailbox");
    }

    @Test
    void theStopEndsAPostThatTheChatNeverAnswers() throws Exception {
        CountDownLatch posted = new CountDownLatch(1);
        chat.removeContext("/");
        chat.createContext("/", _ -> posted.countDown());
        Finding mail = failed("mail", "no mailbox");
        during(30, mail);
        sender.onStatus(new Status(Set.of(), List.of(mail), NodePhase.RUNNING, Diagnosis.NONE, Set.of()));
        posted.await();
        HttpClient client = (HttpClient) ReflectionTestUtils.getField(sender, "http");

        sender.stop();

        assertThat(client.awaitTermination(Duration.ofSeconds(30))).isTrue();
        ((Future<?>) ReflectionTestUtils.getField(sender, "lastCheck")).get();
    }

    @Test
    void anAcceptedAlertIsPostedOnceWhileTheCommonPoolIsBusy() throws Exception {
        int threads = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch busy = new CountDownLatch(threads);
        Semaphore end = new Semaphore(0);
        try {
            for (int i = 0; i < threads; i++) {
                ForkJoinPool.commonPool().execute(() -> {
                    busy.countDown();
                    end.acquireUninterruptibly();
                });
            }
            busy.await();

            during(50, failed("mail", "no mailbox"));
        } finally {
            end.release(threads);
        }

        assertThat(posts).map(Post::second).containsExactly(30);
    }

    @Test
    void retryAfterMayBeADate() throws Exception {
        nextRetryAfter.set(DateTimeFormatter.RFC_1123_DATE_TIME.format(
                Instant.now().plusSeconds(600).atOffset(ZoneOffset.UTC)));

        during(700, failed("mail", "no mailbox"));

        assertThat(posts).hasSize(2);
        assertThat(posts.get(1).second()).isBetween(560, 630);
    }
}
