package org.hatask.integration.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.util.ReflectionTestUtils.invokeMethod;

import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.RemovalResult;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.hatask.support.GuideCode;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Removes tenants from a running node with default settings, also with the code of {@code docs/durable/manage.md}. */
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class TenantRemovalTest {

    /** A report runs until its tenant's future is complete, even if the task is interrupted. */
    private static final Map<String, CompletableFuture<Void>> REPORTS = new ConcurrentHashMap<>();

    private static ConfigurableApplicationContext node;
    private static HaTasks tasks;

    @WithoutLogin
    static class Application {
        @Bean
        Work work() {
            return new Work();
        }
    }

    static class Work {
        @HaTask(name = "files.import", delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void importFile(@TaskKey String tenant, long file) {
            if (file < 0) {
                throw new IllegalArgumentException("No such file");
            }
        }

        @HaTask(name = "reports.daily", delivery = Delivery.DURABLE)
        public void report(@TaskKey String tenant) {
            REPORTS.computeIfAbsent(tenant, key -> new CompletableFuture<>()).join();
        }
    }

    @BeforeAll
    static void start(DatabaseServer server, @TempDir Path folder) throws Exception {
        new JdbcTemplate(server.dataSource("")).execute("CREATE DATABASE tenant_removal");
        String code = new GuideCode("docs/durable/manage.md").sampleWith("class TenantRemoval");
        node = TestNodes.application(Application.class)
                .sources(GuideCode.compile(code, MethodHandles.lookup(), folder).toArray(Class<?>[]::new))
                .properties(
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=jdbc:postgresql://127.0.0.1:" + server.port() + "/tenant_removal",
                        "spring.datasource.username=" + server.user(),
                        "ha.jdbc.initialize-schema=always",
                        "ha.standalone=true",
                        "ha.task-store.type=jdbc")
                .run();
        tasks = node.getBean(HaTasks.class);
    }

    @AfterAll
    static void stop() {
        REPORTS.values().forEach(report -> report.complete(null));
        node.close();
    }

    @Test
    void theExampleRemovesTheScheduleAndWaitsForTheRunningTask() {
        HaSchedules schedules = node.getBean(HaSchedules.class);
        schedules.put("reports.daily", "ann", Timing.cron("0 0 6 * * *", ZoneOffset.UTC), "ann");
        schedules.runNow("reports.daily", "ann", null);
        await().until(() -> REPORTS.containsKey("ann"));
        submitDelayedImports("ann", 3);
        submitDelayedImports("bob", 3);

        node.getBean(TransactionTemplate.class)
                .executeWithoutResult(status -> invokeMethod(node.getBean("tenantRemoval"), "remove", "ann"));

        await().until(() -> removal().state() == TaskState.RETRY_WAIT);
        assertThat(schedules.find("reports.daily", "ann")).isEmpty();
        assertThat(list("files.import", "ann")).isEmpty();
        assertThat(list("reports.daily", "ann")).extracting(DurableTask::state).containsExactly(TaskState.RUNNING);
        assertThat(tasks.cancelByKey("reports.daily", "ann")).isEqualTo(RemovalResult.of(0, 1, Set.of()));

        REPORTS.get("ann").complete(null);
        await().until(() -> !tasks.runNow(removal().id()) && removal().state() == TaskState.SUCCEEDED);
        assertThat(list("reports.daily", "ann")).isEmpty();
        assertThat(list("files.import", "bob"))
                .extracting(DurableTask::state)
                .hasSize(3)
                .containsOnly(TaskState.PENDING);
    }

    @Test
    void oneCallHandlesThousandsOfTasksBehindAFailureAndStartsNone() {
        String failed = tasks.prepare("files.import", "cleo", -1).submit().id();
        await().until(() -> tasks.find(failed).orElseThrow().state() == TaskState.FAILED);
        tasks.submitAll(IntStream.range(1, 3000)
                .mapToObj(file -> tasks.prepare("files.import", "cleo", file))
                .toList());
        submitDelayedImports("dan", 3000);

        assertThat(tasks.deleteByKey("files.import", "cleo")).isEqualTo(RemovalResult.of(0, 3000, Set.of()));
        assertThat(tasks.cancelByKey("files.import", "cleo")).isEqualTo(RemovalResult.of(3000, 0, Set.of()));
        assertThat(tasks.listByKey("files.import", "cleo", Set.of(TaskState.SUCCEEDED), null, 1))
                .isEmpty();
        assertThat(tasks.deleteByKey("files.import", "cleo")).isEqualTo(RemovalResult.of(3000, 0, Set.of()));

        assertThat(tasks.deleteByKey("files.import", "dan")).isEqualTo(RemovalResult.of(0, 3000, Set.of()));
    }

    private static void submitDelayedImports(String tenant, int count) {
        tasks.submitAll(IntStream.range(0, count)
                .mapToObj(file -> tasks.prepare("files.import", tenant, file).startAfter(Duration.ofDays(1)))
                .toList());
    }

    private static List<DurableTask> list(String task, String tenant) {
        return tasks.listByKey(task, tenant, Set.of(), null, 10);
    }

    private static DurableTask removal() {
        return tasks.list("tenants.remove", Set.of(), 1).get(0);
    }
}
