package org.hatask.internal.console;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.OnNetty;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.admin.BulkChange;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.node.ClusterParts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * Base class for the tests that share a cluster with some history and constant traffic. The nodes n1 and n2 use servlets, and n3 is
 * reactive. Each test class gets a new cluster.
 */
abstract class DeskFixture extends ConsoleFixture {

    static final AtomicBoolean BOOKS_LOCKED = new AtomicBoolean();

    private static ScheduledExecutorService callers;

    @Component("desk")
    static class Desk {

        @HaTask(role = Role.WORKER)
        public double price(String contract) throws InterruptedException {
            if (contract.equals("stuck")) {
                released.await();
            }
            TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(2, 20));
            return contract.hashCode();
        }

        @HaTask(role = Role.MASTER)
        public String book(String trade) {
            return trade;
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public void settle(@TaskKey String account) {}

        @HaTask(role = Role.MASTER, group = "imports")
        public void load() {}

        @HaTask(retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public String rate(String currency) {
            if (ThreadLocalRandom.current().nextInt(5) == 0) {
                throw new IllegalStateException("no rate for " + currency);
            }
            return currency;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void confirm(String trade) {
            if (trade.startsWith("bad")) {
                throw new IllegalStateException("the counterparty does not know " + trade + " <b>at all</b>");
            }
        }

        // Runs as long as the whole test class, which must not degrade the status on a slow machine.
        @HaTask(delivery = Delivery.DURABLE, slowAfter = "2h")
        public void report(String day) throws InterruptedException {
            TaskContext.current().reportProgress("page 7 of 40");
            released.await();
        }

        @Scheduled(cron = "0 0 2 29 2 *", zone = "UTC")
        @HaTask(name = "close-books")
        public void closeBooks() {
            if (BOOKS_LOCKED.get()) {
                throw new IllegalStateException("the books are locked");
            }
        }
    }

    @Component("feed")
    @MasterOnly
    static class Feed {

        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.HOURS)
        void poll() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import({Desk.class, Feed.class})
    static class Application {}

    /** The same application on the other web stack. */
    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import({Desk.class, Feed.class, OnNetty.class})
    static class Reactive {}

    @BeforeAll
    static void startCluster() {
        nodes.startAll("n1", "n2");
        nodes.start(Reactive.class, "n3", "spring.main.web-application-type=reactive");
        nodes.awaitAgreement();
        // Create some history to display.
        nodes.makeMaster("n2");
        nodes.makeMaster("n1");
        HaTasks durable = nodes.bean("n1", HaTasks.class);
        for (int i = 0; i < 12; i++) {
            durable.prepare("desk.confirm", (i % 6 == 5 ? "bad-" : "t-") + i).submit();
        }
        await().until(() ->
                durable.list("desk.confirm", Set.of(TaskState.FAILED), 10).size() == 2);
        nodes.bean("n1", TaskManager.class)
                .commands()
                .changeAll(
                        BulkChange.Action.DISMISS,
                        new TaskFilter("desk.confirm", Set.of(TaskState.FAILED), null, null, false, null, null),
                        null);
        durable.prepare("desk.report", "2026-11-28").submit();
        callers = Executors.newScheduledThreadPool(3);
        Desk desk = nodes.bean("n1", Desk.class);
        callers.scheduleWithFixedDelay(() -> quietly(() -> desk.price("OPT-1")), 0, 90, TimeUnit.MILLISECONDS);
        callers.execute(() -> quietly(() -> desk.price("stuck")));
        callers.scheduleWithFixedDelay(() -> quietly(() -> desk.rate("EUR")), 0, 90, TimeUnit.MILLISECONDS);
    }

    @AfterAll
    static void stopCallers() {
        if (callers != null) {
            callers.shutdownNow();
        }
    }

    private interface Call {
        void run() throws Exception;
    }

    private static void quietly(Call call) {
        try {
            call.run();
        } catch (Exception e) {
            // Some calls are meant to fail, and others fail while nodes join and leave.
        }
    }

    static boolean isDrained(String node) {
        return nodes.bean("n1", ClusterParts.class).state().view().commands().isDrained(node);
    }

    /** Waits for stable group masters. After an outage, groups may go to the first node that returns and then be redistributed. */
    static void awaitLeaders() {
        await().until(() -> Stream.of("n1", "n2", "n3")
                        .map(id -> nodes.bean(id, HaCluster.class))
                        .allMatch(node -> IntStream.range(0, 100).anyMatch(key -> node.isMaster("accounts", key)))
                && Stream.of("n1", "n2", "n3")
                        .anyMatch(id -> nodes.bean(id, HaCluster.class).isMaster("imports", null)));
        ClusterState cluster = nodes.bean("n1", ClusterParts.class).state();
        await().during(Duration.ofMillis(500))
                .until(() -> cluster.view().assignment().groups().values().stream()
                        .flatMap(List::stream)
                        .allMatch(state -> state.next() == null));
    }
}
