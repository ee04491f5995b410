package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import jakarta.annotation.PostConstruct;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.Timing;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.DailyCron;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TestNodes;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests how scheduled methods may be called, and what their failed attempts commit. */
@HaClusterTest(nodes = 0, classes = ScheduledMethodsTest.Application.class)
@Timeout(120)
@Extended
class ScheduledMethodsTest {

    private static final String WITH_STORE = "ha.task-store.type=jdbc";
    private static final DataSource BOOKS = new DriverManagerDataSource("jdbc:h2:mem:books;DB_CLOSE_DELAY=-1");
    private static final JdbcTemplate JDBC = new JdbcTemplate(BOOKS);

    static class Jobs {

        @Scheduled(cron = "${book.cron:-}", zone = "UTC")
        @HaTask(name = "book", retry = @Retry(retryFor = IOException.class, delay = "1ms"))
        @Transactional
        public void book() throws IOException {
            int attempt = TaskContext.current().attempt();
            JDBC.update("INSERT INTO booking VALUES (?)", attempt);
            if (attempt < 3) {
                throw new IOException();
            }
        }

        @Scheduled(cron = "${book.cron:-}", zone = "UTC")
        @HaTask(name = "late", timeout = "1s", retry = @Retry(delay = "1ms"))
        @Transactional
        public void late() {
            int attempt = TaskContext.current().attempt();
            JDBC.update("INSERT INTO booking VALUES (?)", 10 * attempt);
            if (attempt == 1) {
                catchThrowable(new CountDownLatch(1)::await);
            }
        }

        @Scheduled(cron = "${book.cron:-}", zone = "UTC")
        @HaTask(name = "pending", retry = @Retry(delay = "1ms"))
        @Transactional
        public CompletableFuture<Void> pending() {
            JDBC.update("INSERT INTO booking VALUES (?)", -TaskContext.current().attempt());
            CompletableFuture<Void> result = new CompletableFuture<>();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    result.completeExceptionally(new IOException());
                }
            });
            return result;
        }

        @Scheduled(cron = "@daily")
        @HaTask(name = "count")
        public void count() {}
    }

    static class DurableJobs {

        @Scheduled(cron = "@daily")
        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {}
    }

    record EarlyCaller(DurableJobs jobs, HaSchedules schedules, List<Throwable> errors) {

        @PostConstruct
        void start() {
            Stream.<ThrowingCallable>of(jobs::close, this::put, () -> schedules.list(null, 1))
                    .forEach(call -> errors.add(catchThrowable(call)));
        }

        void put() {
            schedules.put("close", "shop", Timing.cron("@daily", ZoneOffset.UTC));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @EnableTransactionManagement(proxyTargetClass = true)
    @Boot.ImportDataSource
    @ImportAutoConfiguration(HaTaskStoreAutoConfiguration.class)
    @Import(Jobs.class)
    static class Application {

        @Bean
        @ConditionalOnProperty(name = "ha.task-store.type", havingValue = "jdbc")
        DurableJobs durableJobs() {
            return new DurableJobs();
        }

        @Bean
        JdbcTransactionManager transactions() {
            return new JdbcTransactionManager(BOOKS);
        }

        @Bean
        @ConditionalOnProperty("early")
        EarlyCaller earlyCaller(DurableJobs jobs, HaSchedules schedules) {
            return new EarlyCaller(jobs, schedules, new ArrayList<>());
        }

        @Bean
        @ConditionalOnProperty("early")
        ApplicationRunner runner(EarlyCaller caller) {
            return arguments -> {
                caller.jobs().close();
                caller.put();
            };
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void failedAttemptsRollBackWithoutATaskStoreButADirectCallFollowsSpring(HaTestCluster cluster, CapturedOutput log) {
        JDBC.execute("CREATE TABLE booking (attempt INT)");
        HaTestNode node = cluster.add("n1", "ha.task-store.type=none", "book.cron=" + DailyCron.EXPRESSION);

        cluster.moveClock(Duration.ofDays(1));
        await().atMost(TestNodes.TIMEOUT)
                .until(() -> bookings().contains(3) && bookings().stream().anyMatch(attempt -> attempt > 10));
        await().atMost(TestNodes.TIMEOUT).until(() -> log.toString().contains("would repeat its changes"));
        assertThat(bookings()).contains(-1).doesNotContain(1, 2, 10, -2);

        assertThat(catchThrowable(node.bean(Jobs.class)::book)).isNull();
        assertThat(bookings()).contains(1, 2);
    }

    private static List<Integer> bookings() {
        return JDBC.queryForList("SELECT attempt FROM booking", Integer.class);
    }

    @Test
    void aDirectCallCannotBypassTheLimitOfAScheduledTask(HaTestCluster cluster) {
        HaTestNode node = cluster.add(
                "n1",
                WITH_STORE,
                "ha.tasks.count.limit.name=one",
                "ha.tasks.close.limit.name=other",
                "ha.limits.one.concurrency=1",
                "ha.limits.other.concurrency=1");

        assertThatThrownBy(node.bean(Jobs.class)::count)
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContainingAll("runNow(\"count\")", "DURABLE");
        assertThat(cluster.runsOf("count")).isEmpty();

        node.bean(HaSchedules.class).runNow("count", "", null);
        node.bean(DurableJobs.class).close();
        await().atMost(TestNodes.TIMEOUT)
                .until(() -> Stream.of("count", "close")
                        .noneMatch(task -> cluster.runsOf(task).isEmpty()));
    }

    @Test
    void aCallInPostConstructFailsAndTheErrorRecommendsAnApplicationRunner(HaTestCluster cluster) {
        HaTestNode node = cluster.add("n1", WITH_STORE, "early=true");

        assertThat(node.bean(EarlyCaller.class).errors())
                .hasSize(3)
                .allSatisfy(error -> assertThat(error).hasMessageContainingAll("@PostConstruct", "ApplicationRunner"));
        assertThat(node.bean(HaSchedules.class).find("close", "shop")).isPresent();
        await().atMost(TestNodes.TIMEOUT).until(() -> !cluster.runsOf("close").isEmpty());
    }
}
