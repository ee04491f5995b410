package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** An application turns on {@code ha.task-store.encrypt} and changes its key while tasks wait. */
@Extended
class EncryptedTasksTest {

    private static final String SECRET = "IBAN-DE02";
    private static final String ENCRYPT = "ha.task-store.encrypt=true";
    private static final String NEW_KEY = "ha.security.key=q0Zr8n1xT5cV7yBd3LwKf9HsUe2JmAo6PgRi4XtNvEY=";
    private static final List<String> PAID = new CopyOnWriteArrayList<>();

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(url, "sa", ""));
    private TestNodes nodes;

    @SpringBootConfiguration
    @WithoutLogin
    static class Application {

        @Bean
        Bank bank() {
            return new Bank();
        }
    }

    static class Bank {

        @HaTask(delivery = Delivery.DURABLE, onFailure = "bank.refund")
        public void charge(String account) {}

        @HaTask(delivery = Delivery.DURABLE)
        public void close(@TaskKey String account) {}

        @HaTask(delivery = Delivery.DURABLE)
        public void refund(FailedTask failed) {
            PAID.add("refund " + failed.arguments());
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void pay(String account) {
            TaskContext.current().reportProgress("paying " + account);
            TaskContext.current().saveCheckpoint(account);
            TaskContext.current().step("check", String.class, () -> account);
            PAID.add(account);
            if (account.endsWith("closed")) {
                throw new IllegalStateException("Account " + account);
            }
        }
    }

    @BeforeEach
    void prepare() throws Exception {
        PAID.clear();
        nodes = new TestNodes(
                Application.class,
                "spring.autoconfigure.exclude=",
                "spring.datasource.url=" + url,
                "spring.datasource.username=sa",
                "ha.coordination.type=jdbc");
    }

    @AfterEach
    void stop() throws Exception {
        nodes.close();
    }

    private HaTasks start(String... properties) {
        return nodes.start("n1", properties).getBean(HaTasks.class);
    }

    private String tables() {
        return jdbc.queryForList("SELECT * FROM ha_task") + "" + jdbc.queryForList("SELECT * FROM ha_task_history")
                + jdbc.queryForList("SELECT * FROM ha_schedule");
    }

    @Test
    void aFailedTaskIsReadableOnlyThroughTheApplication() {
        HaTasks tasks = start(ENCRYPT);

        String id = tasks.prepare("bank.pay", SECRET + "-closed").submit().id();

        assertThatException()
                .isThrownBy(() -> tasks.result(id, Void.class).get(60, TimeUnit.SECONDS))
                .withRootCauseInstanceOf(IllegalStateException.class)
                .withMessageContaining(SECRET);
        assertThat(tasks.list("bank.pay", Set.of(TaskState.FAILED), 10).toString())
                .contains("Account " + SECRET);
        assertThat(tables()).contains(id).doesNotContain(SECRET);
    }

    @Test
    void theTasksOfAnEncryptedKeyAreCancelledAndDeleted() {
        HaTasks tasks = start(ENCRYPT);
        String longKey = SECRET.repeat(100);
        List<String> ids = Stream.of(SECRET, longKey, longKey + "2")
                .map(key -> tasks.prepare("bank.close", key)
                        .startAfter(Duration.ofDays(1))
                        .submit()
                        .id())
                .toList();

        for (String key : List.of(SECRET, longKey)) {
            assertThat(tasks.cancelByKey("bank.close", key).changed()).isOne();
            assertThat(tasks.deleteByKey("bank.close", key).changed()).isOne();
        }

        assertThat(tables()).contains(ids.get(2)).doesNotContain(ids.get(0), ids.get(1), SECRET);
    }

    @Test
    void valuesAreShownOnRequestAndStayEncryptedInTheTable() {
        ConfigurableApplicationContext node = nodes.start(
                "n1", ENCRYPT, "management.endpoints.web.exposure.include=ha", "ha.console.show-values=true");
        HaTasks tasks = node.getBean(HaTasks.class);
        TaskOperator operator = new TaskOperator(node);
        String id = tasks.prepare("bank.pay", SECRET + "-closed").submit().id();
        await().until(() -> tasks.find(id).orElseThrow().state() == TaskState.FAILED);

        for (String path : List.of("/values/arguments", "/values/checkpoint", "/steps/0/result")) {
            assertThat(operator.detail("durable", id).at(path).asText())
                    .as(path)
                    .contains(SECRET);
        }
        String waiting = submitForTomorrow(tasks, "bank.pay");
        assertThat(operator.read("durable", "search=" + SECRET).get("tasks").findValuesAsText("id"))
                .containsExactlyInAnyOrder(id, waiting);
        assertThat(jdbc.queryForObject("SELECT content FROM ha_task_checkpoint", String.class))
                .doesNotContain(SECRET, "steps");

        jdbc.update("UPDATE ha_task_checkpoint SET children = 1");
        assertThat(operator.detail("durable", id).get("steps"))
                .as("steps that cannot be decrypted")
                .isEmpty();
    }

    @Test
    void theHistoryOfCommandsHidesKeys() {
        new TaskOperator(nodes.start("n1", ENCRYPT, "management.endpoints.web.exposure.include=ha"))
                .command("durable", "cancel", "key=" + SECRET);

        await().untilAsserted(() -> assertThat(jdbc.queryForObject("SELECT records FROM ha_coordination", String.class))
                .contains("CANCEL")
                .doesNotContain(SECRET));
    }

    private static String submitForTomorrow(HaTasks tasks, String task) {
        return tasks.prepare(task, SECRET)
                .startAfter(Duration.ofDays(1))
                .submit()
                .id();
    }

    @Test
    void aWriterOfTheTableCannotRunAFailureHandler() {
        HaTasks tasks = start(ENCRYPT);
        submitForTomorrow(tasks, "bank.charge");
        String refund = jdbc.queryForObject("SELECT on_failure FROM ha_task", String.class);
        String id = submitForTomorrow(tasks, "bank.pay");

        jdbc.update("UPDATE ha_task SET on_failure = ?, expires_at = submitted_at WHERE id = ?", refund, id);

        await().until(() -> jdbc.queryForList("SELECT id FROM ha_task WHERE state = 'PENDING' AND id = ?", id)
                .isEmpty());
        assertThat(tasks.list("bank.refund", Set.of(TaskState.values()), 10)).isEmpty();
        assertThat(PAID).isEmpty();
    }

    @Test
    void aTaskRunsAgainEncryptedUnlessAWriterHasChangedIt() {
        TaskOperator operator =
                new TaskOperator(nodes.start("n1", ENCRYPT, "management.endpoints.web.exposure.include=ha"));
        HaTasks tasks = operator.node().getBean(HaTasks.class);
        String intact = submitForTomorrow(tasks, "bank.pay");
        String forged = submitForTomorrow(tasks, "bank.charge");
        List.of(intact, forged).forEach(tasks::cancel);
        jdbc.update("UPDATE ha_task_history SET task = 'bank.pay'");

        assertThat(operator.tryCommand("durable", "rerun", "id=" + forged).status())
                .isEqualTo(409);
        operator.command("durable", "rerun", "id=" + intact);

        await().untilAsserted(() -> assertThat(PAID).containsExactly(SECRET));
        assertThat(tables()).doesNotContain(SECRET);
    }

    @Test
    void aWriterOfTheTableCannotReportSuccess() {
        HaTasks tasks = start(ENCRYPT);
        String awaited = submitForTomorrow(tasks, "bank.pay");
        String found = submitForTomorrow(tasks, "bank.pay");
        String listed = submitForTomorrow(tasks, "bank.pay");
        List.of(awaited, found, listed).forEach(tasks::cancel);

        jdbc.update("UPDATE ha_task_history SET state = 'SUCCEEDED'");

        assertThatException()
                .isThrownBy(() -> tasks.result(awaited, Void.class).get(60, TimeUnit.SECONDS))
                .withMessageContaining(awaited + " was not found");
        assertThat(tasks.find(found)).isEmpty();
        assertThat(tasks.list("bank.pay", Set.of(TaskState.SUCCEEDED), 10)).isEmpty();
    }

    @Test
    @Proof
    void waitingTasksAndSchedulesSurviveAMistakeTheMigrationAndANewKey() {
        start().prepare("bank.pay", SECRET + "-once")
                .startAfter(Duration.ofDays(30))
                .submit();
        nodes.bean("n1", HaSchedules.class)
                .put("bank.pay", "rent", Timing.fixedRate(Duration.ofDays(30)), SECRET + "-rent");
        nodes.stop("n1");
        assertThat(tables()).contains(SECRET);

        start(ENCRYPT);
        await().untilAsserted(() -> assertThat(
                        nodes.bean("n1", HaEndpoint.class).report().status().toString())
                .contains("At least 2 durable tasks are not encrypted with a key of this node"));
        nodes.stop("n1");

        start(ENCRYPT, "ha.task-store.accept-unencrypted=true");
        await().untilAsserted(() -> assertThat(tables()).doesNotContain(SECRET));
        nodes.stop("n1");

        String oldId = jdbc.queryForObject("SELECT DISTINCT encryption_key FROM ha_task", String.class);
        start(ENCRYPT, NEW_KEY, TestNodes.KEY.replace("security.key", "security.accepted-keys"));
        await().untilAsserted(() -> assertThat(tables()).doesNotContain(oldId));
        nodes.stop("n1");

        jdbc.update("UPDATE ha_task SET due_at = submitted_at");
        start(ENCRYPT, NEW_KEY);
        nodes.bean("n1", TaskManager.class).schedules().run("bank.pay", "rent", null);
        await().untilAsserted(() -> assertThat(PAID).containsExactlyInAnyOrder(SECRET + "-once", SECRET + "-rent"));
    }
}
