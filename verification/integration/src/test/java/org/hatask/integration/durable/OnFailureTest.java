package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.hatask.DurableTask;
import org.hatask.FailedTask;
import org.hatask.FailedTask.Reason;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests {@code onFailure} and the default handler in running applications. */
@TasksInH2
@HaClusterTest(nodes = 0, classes = OnFailureTest.Application.class)
@Timeout(120)
class OnFailureTest {

    private static final Duration LONG = Duration.ofSeconds(40);
    static final List<FailedTask> HANDLED = new CopyOnWriteArrayList<>();
    private static final List<FailedTask> ALERTS = new CopyOnWriteArrayList<>();
    private static final Map<String, Boolean> STARTED = new ConcurrentHashMap<>();

    record Order(long id, List<String> items) {}

    static class SoldOut extends RuntimeException {
        final long order;

        SoldOut(long order) {
            super("sold out");
            this.order = order;
        }
    }

    static class Jobs {

        private final ObjectProvider<HaTasks> tasks;

        Jobs(ObjectProvider<HaTasks> tasks) {
            this.tasks = tasks;
        }

        @HaTask(name = "ship", delivery = DURABLE, onFailure = "failed", retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void ship(Order order, String note) {
            throw new SoldOut(order.id());
        }

        @HaTask(name = "slow", delivery = DURABLE, onFailure = "failed", timeout = "100ms")
        public void slow() throws InterruptedException {
            new CountDownLatch(1).await();
        }

        @HaTask(name = "charge", delivery = DURABLE, onFailure = "failed", onNodeLoss = NodeLoss.FAIL)
        public void charge() throws InterruptedException {
            STARTED.put("charge", true);
            new CountDownLatch(1).await();
        }

        @HaTask(name = "render", delivery = DURABLE, onFailure = "failed", requires = "gpu")
        public void render() {}

        @HaTask(name = "nightly", onFailure = "failed")
        @Scheduled(cron = "${nightly:-}")
        public void nightly() {
            throw new SoldOut(0);
        }

        @HaTask(name = "late", onFailure = "failed", timeout = "100ms")
        @Scheduled(cron = "${late:-}")
        public void late() throws InterruptedException {
            new CountDownLatch(1).await();
        }

        @HaTask(name = "mail", delivery = DURABLE)
        public void mail() {
            throw new IllegalStateException("The mail server is down");
        }

        @HaTask(name = "failed", delivery = DURABLE)
        public void failed(FailedTask failed) {
            HANDLED.add(failed);
        }

        @HaTask(name = "alert", delivery = DURABLE)
        public void alert(FailedTask failed) {
            ALERTS.add(failed);
            tasks.getObject().prepare("mail").submit();
            throw new IllegalStateException("The pager is down");
        }

        @HaTask(name = "alertAll", delivery = DURABLE)
        public void alertAll(FailedTask failed) {
            tasks.getObject()
                    .batch("mail", () -> tasks.getObject().prepare("mail").submit());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Import(Jobs.class)
    static class Application {}

    @BeforeEach
    void reset() {
        HANDLED.clear();
        ALERTS.clear();
        STARTED.clear();
    }

    static FailedTask awaitHandled(String task) {
        return await().atMost(LONG)
                .until(
                        () -> HANDLED.stream()
                                .filter(failed -> failed.task().equals(task))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    @Test
    void everyKindOfFailureReachesTheHandlerOnceWithDefaultSettings(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1").bean(HaTasks.class);
        Order order = new Order(7, List.of("tea"));

        DurableTask ship =
                tasks.prepare("ship", order, null).idempotencyKey("order-7").submit();
        tasks.prepare("slow").submit();
        tasks.prepare("render").timeToLive(Duration.ofMillis(1)).submit();
        tasks.cancel(tasks.prepare("render").submit().id());
        tasks.prepare("charge").submit();
        await().atMost(LONG).until(() -> STARTED.containsKey("charge"));

        FailedTask thrown = awaitHandled("ship");
        assertThat(thrown)
                .extracting(
                        FailedTask::id,
                        FailedTask::idempotencyKey,
                        FailedTask::reason,
                        FailedTask::attempts,
                        FailedTask::node)
                .containsExactly(ship.id(), "order-7", Reason.THREW, 2, "n1");
        assertThat(thrown.arguments()).containsExactly(order, null);
        assertThat(thrown.exception())
                .isInstanceOfSatisfying(SoldOut.class, e -> assertThat(e.order).isEqualTo(7));
        assertThat(awaitHandled("slow").reason()).isEqualTo(Reason.TIMED_OUT);
        assertThat(awaitHandled("render").reason()).isEqualTo(Reason.EXPIRED);

        await().atMost(LONG)
                .until(() -> tasks.list("failed", Set.of(TaskState.SUCCEEDED), null, 10)
                                .size()
                        == 3);
        HaTasks survivor = cluster.add("n2").bean(HaTasks.class);
        cluster.kill("n1");

        assertThat(awaitHandled("charge"))
                .extracting(FailedTask::reason, FailedTask::node)
                .containsExactly(Reason.OUTCOME_UNKNOWN, "n1");
        assertThat(survivor.list("failed", Set.of(), null, 10)).hasSize(4);
    }

    @Test
    @Extended
    void storedSchedulesKeepTheirHandlerAndReportThePlannedTime(HaTestCluster cluster) {
        HaTestNode node = cluster.add("n1", "nightly=* * * * * *");
        node.bean(HaSchedules.class)
                .put("ship", "daily", Timing.cron("* * * * * *", ZoneOffset.UTC), new Order(1, List.of()), "x");

        FailedTask nightly = awaitHandled("nightly");

        assertThat(node.bean(HaTasks.class).find(nightly.id()))
                .map(DurableTask::state)
                .contains(TaskState.FAILED);
        assertThat(nightly.exception()).isInstanceOf(SoldOut.class);
        assertThat(awaitHandled("ship").arguments()).containsExactly(new Order(1, List.of()), "x");
        assertThat(node.bean(HaSchedules.class).list(null, 100))
                .extracting(HaSchedule::task)
                .containsExactlyInAnyOrder("nightly", "ship");
        for (String task : List.of("nightly", "ship")) {
            Instant first = awaitHandled(task).scheduledTime();
            await("a later run of " + task + " reaches the handler")
                    .atMost(LONG)
                    .until(() -> HANDLED.stream()
                            .anyMatch(failed -> failed.task().equals(task)
                                    && failed.scheduledTime().isAfter(first)));
        }
    }

    @Test
    void theDefaultHandlerDoesNotLoopWhenItOrItsTasksFail(HaTestCluster cluster) {
        HaTestNode node = cluster.add("n1", "ha.durable.on-failure=alert");
        HaTasks tasks = node.bean(HaTasks.class);

        String first = tasks.prepare("mail").submit().id();

        await().atMost(LONG)
                .until(() ->
                        tasks.list(null, Set.of(TaskState.FAILED), null, 10).size() >= 3);
        assertThat(tasks.list(null, Set.of(), null, 10))
                .extracting(DurableTask::task)
                .containsExactlyInAnyOrder("mail", "alert", "mail");
        assertThat(ALERTS).extracting(FailedTask::id).containsExactly(first);

        // A handler is also an ordinary task.
        node.bean(Jobs.class).failed(ALERTS.get(0));
        assertThat(awaitHandled("mail").exception()).hasMessage("The mail server is down");
    }

    @Test
    void theDefaultHandlerDoesNotLoopWhenTheTasksOfItsBatchFail(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1", "ha.durable.on-failure=alertAll").bean(HaTasks.class);

        tasks.prepare("mail").submit();

        // The first task, the child and the then task fail.
        await().atMost(LONG)
                .until(() ->
                        tasks.list("mail", Set.of(TaskState.FAILED), null, 10).size() >= 3);
        assertThat(tasks.list("alertAll", Set.of(), null, 10)).hasSize(1);
    }
}
