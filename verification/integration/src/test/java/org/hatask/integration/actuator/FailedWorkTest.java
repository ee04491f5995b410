package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Failed work appears in the log and in the status of every node, until it succeeds or an operator dismisses it. */
@TasksInH2
@HaClusterTest(nodes = 2, classes = FailedWorkTest.Application.class, properties = "ha.durable.poll-interval=50ms")
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
class FailedWorkTest {

    private static volatile boolean broken;
    private static volatile boolean tickBroken;
    private static volatile boolean durableTickBroken;

    private HaTestCluster cluster;

    static class Jobs {

        @HaTask(name = "mail", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void mail(String to) {
            if (broken) {
                throw new IllegalStateException("no mailbox " + to);
            }
        }

        @HaTask(name = "quote", retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void quote() {
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("no quote", new IOException("the partner is unreachable"));
            }
        }

        @HaTask(name = "order", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void order() {
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("no order");
            }
        }

        @Scheduled(cron = "0 0 2 29 2 *")
        @HaTask(name = "yearly")
        public void yearly() {
            if (broken) {
                throw new IllegalStateException("the books do not balance");
            }
        }

        @Scheduled(fixedDelay = 50)
        @HaTask(name = "tick")
        public void tick() {
            if (tickBroken) {
                throw new IllegalStateException("the clock stands");
            }
        }

        @Scheduled(fixedDelay = 100)
        @HaTask(name = "durableTick", delivery = Delivery.DURABLE)
        public void durableTick() {
            if (durableTickBroken) {
                throw new IllegalStateException("the bell is silent");
            }
        }

        @HaTask(name = "once", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once() throws InterruptedException {
            new CountDownLatch(1).await();
        }

        @HaTask(name = "again", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        public void again() throws InterruptedException {
            if (TaskContext.current().attempt() == 1) {
                new CountDownLatch(1).await();
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    static class Application {

        @Bean
        Jobs jobs() {
            return new Jobs();
        }
    }

    @BeforeEach
    void start(HaTestCluster started) {
        cluster = started;
        broken = true;
        tickBroken = false;
        durableTickBroken = false;
    }

    private ApplicationContext node(String id) {
        return cluster.node(id).context();
    }

    private HaTasks tasks() {
        return node("n1").getBean(HaTasks.class);
    }

    private int order(String action, String... parameters) {
        return new TaskOperator(node("n2"))
                .tryCommand("durable", action, parameters)
                .status();
    }

    private List<String> concerns(String node) {
        return Operator.read(node(node), "status").get("concerns").findParents("runbook").stream()
                .filter(concern -> concern.get("runbook").asText().equals("tasks-failed"))
                .map(concern -> concern.get("text").asText())
                .toList();
    }

    private void awaitConcerns(String... texts) {
        for (String node : List.of("n1", "n2")) {
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(concerns(node)).containsExactly(texts));
        }
    }

    private static List<String> lines(CapturedOutput output, String level, String text) {
        return output.getAll()
                .lines()
                .filter(line -> line.contains(" " + level + " ") && line.contains(text))
                .toList();
    }

    @Test
    @Extended
    void theExceptionThatASuccessfulRetryDiscardsIsLoggedOnceOnEachNode(CapturedOutput output) {
        Jobs jobs = node("n1").getBean(Jobs.class);
        for (int i = 0; i < 4; i++) {
            jobs.quote();
        }
        jobs.order();

        assertThat(output).contains("Caused by: java.io.IOException: the partner is unreachable", "Jobs.quote(");
        assertThat(lines(output, "WARN", "Task quote ")).hasSizeBetween(1, 2);
        await().untilAsserted(() -> assertThat(output).containsOnlyOnce("Jobs.order("));
    }

    @Test
    void aFailedTaskAndAFailedScheduledRunAreLoggedOnceAndReportedUntilTheySucceed(CapturedOutput output) {
        TaskOperator operator = new TaskOperator(node("n1"));
        String id = tasks().prepare("mail", "bob").submit().id();
        await().until(() ->
                operator.tryCommand("schedules", "run", "task=yearly").status() == 200);

        awaitConcerns(
                "Task mail has 1 failed, parked or lost run: java.lang.IllegalStateException: no mailbox bob",
                "Task yearly has 1 failed, parked or lost run: java.lang.IllegalStateException: the books do not balance");
        assertThat(Operator.read(node("n2"), "status").get("level").asText()).isEqualTo("DEGRADED");
        // A failure is logged after it is stored, so the status can show it first.
        await().untilAsserted(() ->
                assertThat(output).containsPattern(" ERROR .*no mailbox bob").contains("Jobs.yearly("));
        assertThat(lines(output, "WARN", "no mailbox bob")).hasSize(1);
        assertThat(lines(output, "ERROR", "no mailbox bob")).hasSize(1);
        assertThat(lines(output, "ERROR", "the books do not balance")).hasSize(1);
        assertThat(output)
                .containsPattern(" ERROR .*no mailbox bob\\s+.*no mailbox bob\\s+at .*Jobs.mail\\(")
                .containsOnlyOnce("Jobs.yearly(");

        broken = false;
        assertThat(order("retry", "id=" + id)).isEqualTo(200);
        operator.command("schedules", "run", "task=yearly");
        awaitConcerns();
    }

    @Test
    @Extended
    void aDismissalSurvivesARestartAndANewFailureIsReportedAgain() {
        String first = tasks().prepare("mail", "bob").submit().id();
        await().until(() -> tasks().find(first).orElseThrow().state() == TaskState.FAILED);
        tasks().prepare("mail", "eve").submit();
        awaitConcerns(
                "Task mail has 2 failed, parked or lost runs, such as: java.lang.IllegalStateException: no mailbox eve");

        assertThat(order("dismiss", "id=" + first)).isEqualTo(200);
        assertThat(order("dismiss", "id=" + first)).isEqualTo(409);
        assertThat(order("dismiss", "id=unknown")).isEqualTo(404);
        assertThat(order("dismiss", "id=", "task=mail")).isEqualTo(400);
        cluster.stop("n1");
        cluster.restart("n1");
        awaitConcerns("Task mail has 1 failed, parked or lost run: java.lang.IllegalStateException: no mailbox eve");

        assertThat(order("dismiss", "task=mail")).isEqualTo(200);
        assertThat(concerns("n2")).isEmpty();
        awaitConcerns();

        assertThat(order("retry", "id=" + first)).isEqualTo(200);
        awaitConcerns("Task mail has 1 failed, parked or lost run: java.lang.IllegalStateException: no mailbox bob");
    }

    @Test
    @Extended
    void aLostRunIsReportedOnlyIfItIsNotRepeated(CapturedOutput output) {
        for (String task : List.of("again", "once")) {
            String id = tasks().prepare(task).submit().id();
            await().until(() -> !cluster.runsOf(task).isEmpty());
            String victim = cluster.runsOf(task).get(0).node();
            cluster.kill(victim);
            cluster.restart(victim);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> tasks().find(id).orElseThrow().state().isFinished());
        }
        await().untilAsserted(() -> assertThat(concerns("n1"))
                .anyMatch(text -> text.startsWith("Task once has 1"))
                .noneMatch(text -> text.startsWith("Task again")));
        assertThat(lines(output, "ERROR", "Durable task once")).hasSize(1);
        assertThat(lines(output, "ERROR", "Durable task again")).isEmpty();
    }

    @Test
    @Extended
    void aFailedRunOfAFrequentScheduleIsReported(CapturedOutput output) {
        String master = cluster.master().id();
        tickBroken = true;
        await().untilAsserted(() ->
                assertThat(concerns(master)).singleElement().asString().contains("the clock stands"));
        await().untilAsserted(() ->
                assertThat(lines(output, "ERROR", "Scheduled run")).isNotEmpty());
        assertThat(output).contains("the clock stands", "Jobs.tick(");

        tickBroken = false;
        await().until(() -> concerns(master).isEmpty());
    }

    @Test
    @Proof
    void aLaterRunResolvesTheFailedRunsOfADurableTask() {
        durableTickBroken = true;
        await().untilAsserted(() ->
                assertThat(concerns("n1")).singleElement().asString().contains("the bell is silent"));
        durableTickBroken = false;
        awaitConcerns();
    }
}
