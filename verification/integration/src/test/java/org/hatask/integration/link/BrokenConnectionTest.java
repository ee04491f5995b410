package org.hatask.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.HaTask;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.node.Engine;
import org.hatask.support.Proof;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Tests a calling node and an executing node while a proxy breaks their connections. Both nodes keep running, and no task has {@code
 * retry}.
 */
@Timeout(120)
@Proof
class BrokenConnectionTest {

    static class Desk {

        static final Map<String, Integer> RUNS = new ConcurrentHashMap<>();
        static final Map<String, CountDownLatch> LATCHES = new ConcurrentHashMap<>();

        @HaTask
        public String hold(String name) throws InterruptedException {
            RUNS.merge(name, 1, Integer::sum);
            LATCHES.computeIfAbsent(name, key -> new CountDownLatch(1)).await();
            return name + " done";
        }

        @HaTask
        public String quick(String name) throws InterruptedException {
            RUNS.merge(name, 1, Integer::sum);
            new CountDownLatch(1).await(name.hashCode() & 7, TimeUnit.MILLISECONDS);
            return name + " done";
        }

        @HaTask
        public CompletableFuture<String> later(String name) {
            RUNS.merge(name, 1, Integer::sum);
            return CompletableFuture.completedFuture(name + " done");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {
        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    private static final ExecutorService CALLERS = Executors.newCachedThreadPool();
    private static TestNodes nodes;
    private static TcpProxy proxy;
    private static Desk desk;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(Application.class);
        int port = FreePorts.one();
        proxy = new TcpProxy(port);
        nodes.start("n1", "ha.executor.threads=2", "ha.link.port=" + port, "ha.link.announced-port=" + proxy.port());
        // Without a web server, the caller accepts no link that would bypass the proxy.
        nodes.start("caller", "ha.node.accepts-tasks=false", "spring.main.web-application-type=none");
        nodes.awaitAgreement();
        desk = nodes.bean("caller", Desk.class);
    }

    @AfterAll
    static void stop() throws Exception {
        CALLERS.shutdownNow();
        nodes.close();
        proxy.close();
    }

    private interface Task {
        Object run() throws Exception;
    }

    private static CompletableFuture<Object> call(Task task) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return task.run();
                    } catch (RuntimeException e) {
                        throw e;
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                },
                CALLERS);
    }

    @Test
    void tasksThatRunOrWaitForAThreadSurviveACutAndRunOnce() {
        List<String> names = List.of("first", "second", "waiting");
        List<CompletableFuture<Object>> results = new ArrayList<>();
        names.forEach(name -> results.add(call(() -> desk.hold(name))));
        TaskExecutor executor = nodes.bean("n1", Engine.class).executor();
        await().until(() -> executor.inFlight() == 3);

        proxy.cut();
        names.forEach(name ->
                Desk.LATCHES.computeIfAbsent(name, key -> new CountDownLatch(1)).countDown());

        for (int i = 0; i < names.size(); i++) {
            assertThat(results.get(i)).succeedsWithin(TestNodes.TIMEOUT).isEqualTo(names.get(i) + " done");
            assertThat(Desk.RUNS.get(names.get(i))).isOne();
        }
    }

    @Test
    void noneOfManyCallsIsLostOrDoubledByConnectionsThatBreakAllTheTime() {
        CountDownLatch allDone = new CountDownLatch(1);
        AtomicInteger cuts = new AtomicInteger();
        CompletableFuture<Void> cutting = CompletableFuture.runAsync(() -> cutEveryLink(allDone, cuts), CALLERS);
        AtomicInteger calls = new AtomicInteger();
        List<CompletableFuture<Void>> callers = new ArrayList<>();
        for (int caller = 0; caller < 8; caller++) {
            int who = caller;
            callers.add(CompletableFuture.runAsync(
                    () -> {
                        // On a fast machine, forty calls may finish before any link is broken.
                        for (int i = 0; i < 40 || cuts.get() <= 3; i++) {
                            String name = "call " + who + "-" + i;
                            calls.incrementAndGet();
                            assertThat(
                                            i % 2 == 0
                                                    ? call(() -> desk.quick(name))
                                                            .join()
                                                    : desk.later(name).join())
                                    .isEqualTo(name + " done");
                        }
                    },
                    CALLERS));
        }

        callers.forEach(caller -> assertThat(caller).succeedsWithin(TestNodes.TIMEOUT.multipliedBy(3)));
        allDone.countDown();

        assertThat(cutting).succeedsWithin(TestNodes.TIMEOUT);
        assertThat(Desk.RUNS.entrySet())
                .filteredOn(run -> run.getKey().startsWith("call "))
                .hasSize(calls.get())
                .allMatch(run -> run.getValue() == 1);
    }

    /** Breaks each link soon after the link is established, so that reconnecting never fails for long. */
    private static void cutEveryLink(CountDownLatch end, AtomicInteger cuts) {
        LinkTransport transport = nodes.bean("caller", Engine.class).transport();
        Instant lastCut = Instant.EPOCH;
        try {
            while (!end.await(30, TimeUnit.MILLISECONDS)) {
                Instant newest = transport.links().stream()
                        .map(LinkInfo::since)
                        .max(Comparator.naturalOrder())
                        .orElse(lastCut);
                if (newest.isAfter(lastCut)) {
                    proxy.cut();
                    lastCut = newest;
                    cuts.incrementAndGet();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
