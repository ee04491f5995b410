package org.hatask.integration.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alibaba.druid.pool.DruidDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Extended;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.support.TransactionTemplate;

/** Shows that requests do not use the connections of the worker: the requests finish while the test holds all of those connections. */
@Extended
class WorkerConnectionsTest {

    private static final Duration DAY = Duration.ofDays(1);

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Printer.class)
    static class Application {}

    static class Printer {
        @HaTask(name = "print", delivery = Delivery.DURABLE, limit = @Limit(concurrency = 1))
        public void print() {}
    }

    @ParameterizedTest
    @ValueSource(classes = {HikariDataSource.class, DruidDataSource.class})
    void noRequestNeedsAConnectionOfTheWorker(Class<?> pool) throws Exception {
        try (TestNodes nodes = new TestNodes(
                Application.class,
                "spring.autoconfigure.exclude=",
                "spring.datasource.type=" + pool.getName(),
                "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1",
                "ha.task-store.type=jdbc")) {
            ApplicationContext node = nodes.start("n1");
            TransactionTemplate transaction = node.getBean(TransactionTemplate.class);
            CompletableFuture<Void> release = new CompletableFuture<>();
            try {
                holdWorkerConnections(node, pool == HikariDataSource.class ? 2 : 1, release);

                actAsApplication(node, "anna");
                transaction.executeWithoutResult(status -> actAsApplication(node, "bert"));
                actAsOperator(node);
            } finally {
                release.complete(null);
            }
        }
    }

    private static void holdWorkerConnections(ApplicationContext node, int count, CompletableFuture<Void> release) {
        TaskStore worker = node.getBean(TaskStore.class).reserved();
        List<CompletableFuture<Void>> held = new ArrayList<>();
        List<String> ids = new ArrayList<>();
        while (ids.size() < count) {
            ids.add(submit(node));
        }
        for (String id : ids) {
            CompletableFuture<Void> holds = new CompletableFuture<>();
            held.add(holds);
            new Thread(() -> worker.change(id, task -> {
                        holds.complete(null);
                        release.join();
                        return task;
                    }))
                    .start();
        }
        await().until(() -> held.stream().allMatch(CompletableFuture::isDone));
    }

    private static String submit(ApplicationContext node) {
        return node.getBean(HaTasks.class)
                .prepare("print")
                .startAfter(DAY)
                .submit()
                .id();
    }

    private static void actAsApplication(ApplicationContext node, String customer) {
        // After a second, the store reads the clock of the database again.
        TaskStore store = node.getBean(TaskStore.class);
        Instant afterRefresh = store.now().plusMillis(1100);
        await().pollInSameThread().until(() -> store.now().isAfter(afterRefresh));

        HaTasks tasks = node.getBean(HaTasks.class);
        String id = submit(node);
        assertThat(tasks.list("print", Set.of(TaskState.PENDING), null, 10)).isNotEmpty();
        assertThat(tasks.find("print", customer)).isEmpty();
        assertThat(tasks.cancel(id)).isTrue();

        HaSchedules schedules = node.getBean(HaSchedules.class);
        schedules.put("print", customer, Timing.fixedRate(DAY));
        schedules.remove("print", customer);
        assertThat(schedules.list("print", null, 10)).isEmpty();
    }

    private static void actAsOperator(ApplicationContext node) {
        ClusterLimits limits = node.getBean(TaskManager.class).limits();
        limits.change("print", new LimitOverride(2, null));

        assertThat(limits.overrideOf("print")).contains(new LimitOverride(2, null));
        assertThat(Operator.read(node, "limits").toString()).contains("print");
    }
}
