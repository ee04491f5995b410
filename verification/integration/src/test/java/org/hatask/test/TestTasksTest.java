package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.Timing;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.Transactional;

/** Checks {@link TestTasks} in a {@code @SpringBootTest}. */
@EachGeneration
@Extended
class TestTasksTest {

    @Nested
    class WithoutATransaction extends TestTasksContract {
        @Test
        void aTaskCanWaitForOtherTasks() {
            CompletableFuture<Integer> total = shop.total();

            assertThat(testTasks.runDue()).hasSize(3);
            assertThat(total).isCompletedWithValue(14);
        }

        @Test
        void theWorkOfAnotherClusterIsCheckedAndNotChanged(
                @Autowired JdbcTemplate jdbc, @Autowired HaSchedules schedules) {
            assertThatThrownBy(() -> testTasks.findUnreadable("production")).hasMessageContaining("has no rows");
            shop.book("a", 1);
            shop.mail("mail");
            schedules.put("shop.mail", "daily", Timing.fixedDelay(Duration.ofDays(1)), "mail");
            List<String> tables = List.of("ha_task", "ha_schedule");
            try {
                tables.forEach(table -> jdbc.update("UPDATE " + table + " SET cluster = 'production'"));
                assertThat(testTasks.findUnreadable("production")).isEmpty();

                tables.forEach(table ->
                        jdbc.update("UPDATE " + table + " SET arguments = REPLACE(arguments, '\"mail\"', '[1]')"));
                jdbc.update("UPDATE ha_task SET task = 'shop.renamed' WHERE task = 'shop.book'");
                List<Map<String, Object>> rows = jdbc.queryForList("SELECT * FROM ha_task");
                assertThat(testTasks.findUnreadable("production"))
                        .satisfiesExactly(
                                text -> assertThat(text).contains("waiting task shop.mail", "TaskMigration"),
                                text -> assertThat(text).contains("waiting task shop.renamed", "keep the old name"),
                                text -> assertThat(text).contains("schedule shop.mail 'daily'"));
                assertThat(jdbc.queryForList("SELECT * FROM ha_task")).isEqualTo(rows);
                assertThat(jdbc.queryForList("SELECT cluster FROM ha_task_secret", String.class))
                        .doesNotContain("production");

                jdbc.update("UPDATE ha_task SET encryption_key = 'other'");
                assertThatThrownBy(() -> testTasks.findUnreadable("production")).hasMessageContaining("another key");
            } finally {
                tables.forEach(table -> jdbc.update("DELETE FROM " + table + " WHERE cluster = 'production'"));
            }
        }

        @Nested
        class AfterATruncation {
            @Autowired
            private JdbcTemplate jdbc;

            @BeforeEach
            void truncateAllTables() {
                jdbc.queryForList(
                                "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC'",
                                String.class)
                        .forEach(table -> jdbc.execute("TRUNCATE TABLE " + table));
            }

            @Test
            void submittedTasksRunAfterAllTablesWereTruncated() {
                shop.book("a", 1);
                testTasks.runDue();
                truncateAllTables();
                shop.book("a", 2);
                shop.mail("mail");
                testTasks.runDue();

                assertThat(events).containsExactlyInAnyOrder("a1", "a2", "mail");
            }

            @Test
            void theDeclaredSchedulesExist(@Autowired HaSchedules schedules) {
                assertThat(schedules.find("shop.settle", "")).isPresent();
            }
        }
    }

    @Nested
    @Transactional
    class InATestTransaction extends TestTasksContract {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class SwitchedOff {
        @Scheduled(cron = "-")
        @HaTask(name = "off")
        public void run() {
            throw new IllegalStateException("has run");
        }
    }

    @MasterOnly
    static class BrokenFeed implements Lifecycle {
        @Scheduled(cron = "-")
        @HaTask(name = "poll", role = Role.MASTER)
        public void poll() {}

        @Override
        public void start() {
            throw new IllegalStateException("no broker");
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    @Nested
    @SpringBootTest(
            classes = {SwitchedOff.class, BrokenFeed.class},
            properties = "ha.task-store.type=jdbc")
    @AutoConfigureTestTasks
    @DirtiesContext
    class WithAllSchedulesSwitchedOff {
        @Test
        void runScheduleRunsTheScheduledMethod(@Autowired TestTasks tasks) {
            assertThatThrownBy(() -> tasks.runSchedule("off")).hasMessage("has run");
        }

        @Test
        void aScheduleThatTheNodeMayNotRunIsExplained(@Autowired TestTasks tasks) {
            assertThatThrownBy(() -> tasks.runSchedule("poll")).hasMessageContaining("@MasterOnly bean");
            assertThat(tasks.submitted()).isEmpty();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class Nightly {
        @Scheduled(cron = "-")
        @HaTask(name = "snoozing")
        public void snooze() {
            throw new SnoozeException(Duration.ofHours(1));
        }

        @Scheduled(cron = "0 0 2 * * *")
        @HaTask(name = "nightly")
        public void run() {
            throw new IllegalStateException(
                    "for " + TaskContext.current().scheduledTime().orElseThrow());
        }
    }

    @Nested
    @SpringBootTest(classes = Nightly.class, properties = "spring.main.lazy-initialization=true")
    @AutoConfigureTestTasks
    @DirtiesContext
    class WithoutATaskStore {
        @Test
        void aSnoozeIsNoFailure(@Autowired TestTasks tasks) {
            assertThatNoException().isThrownBy(() -> tasks.runSchedule("snoozing"));
        }

        @Test
        void runScheduleRunsTheScheduledMethod(@Autowired TestTasks tasks) {
            assertThatThrownBy(() -> tasks.runSchedule("nightly"))
                    .hasMessage("for " + tasks.clock().instant());
        }
    }
}
