package org.hatask.integration.durable.bulk;

import static org.hatask.Delivery.DURABLE;

import java.util.List;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.integration.EngineAlone;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Has the tasks of the tests of {@code bulk}. Each run inserts one row for each item, and then calls the current {@link Script}. */
@Configuration(proxyBeanMethods = false)
@EngineAlone
@EnableTransactionManagement
@Import({BulkApplication.Tasks.class, BulkApplication.Current.class, BulkApplication.Older.class})
class BulkApplication {

    static volatile Script script = new Script();

    @Bean
    JdbcTransactionManager transactionManager(DataSource dataSource) {
        return new JdbcTransactionManager(dataSource);
    }

    @Bean
    JdbcTemplate jdbc(DataSource dataSource) {
        return new JdbcTemplate(dataSource);
    }

    private static void handle(JdbcTemplate jdbc, List<Integer> items) throws Exception {
        Script current = script;
        jdbc.batchUpdate(
                "INSERT INTO bulk_effect VALUES (?)",
                items.stream().map(item -> new Object[] {item}).toList());
        current.run(items);
    }

    static class Tasks {
        private final JdbcTemplate jdbc;

        Tasks(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @HaTask(
                name = "index",
                delivery = DURABLE,
                bulk = 100,
                timeout = "1m",
                retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional
        public void index(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }

        @HaTask(name = "timed", delivery = DURABLE, bulk = 100, timeout = "2s", retry = @Retry(maxAttempts = 1))
        @Transactional
        public void timed(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }

        @HaTask(name = "oneSlot", delivery = DURABLE, bulk = 20, slots = 1, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void oneSlot(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }

        @HaTask(
                name = "twoSlots",
                delivery = DURABLE,
                bulk = 100,
                slots = 2,
                timeout = "2s",
                retry = @Retry(maxAttempts = 1))
        @Transactional
        public void twoSlots(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }

        @HaTask(
                name = "withoutTransaction",
                delivery = DURABLE,
                bulk = 100,
                retry = @Retry(maxAttempts = 2, delay = "100ms"))
        public void withoutTransaction(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }

        @HaTask(name = "other", delivery = DURABLE)
        public void other() {}

        @HaTask(name = "then", delivery = DURABLE)
        public void then(BatchResult result) {
            script.batches.add("%d succeeded, %d failed, %d effects"
                    .formatted(
                            result.succeeded(),
                            result.failed(),
                            jdbc.queryForObject("SELECT COUNT(*) FROM bulk_effect", Integer.class)));
        }
    }

    @ConditionalOnProperty(name = "older", havingValue = "false", matchIfMissing = true)
    static class Current {
        private final JdbcTemplate jdbc;

        Current(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @HaTask(name = "upgraded", delivery = DURABLE, bulk = 20, slots = 1, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void upgraded(List<Integer> items) throws Exception {
            handle(jdbc, items);
        }
    }

    /** The version of {@link Current} from before {@code bulk}. */
    @ConditionalOnProperty("older")
    static class Older {
        private final JdbcTemplate jdbc;

        Older(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @HaTask(name = "upgraded", delivery = DURABLE, slots = 1, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void upgraded(List<Integer> items) throws Exception {
            script.olderNodeRuns.complete(null);
            script.joined.get();
            handle(jdbc, items);
        }
    }
}
