package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.support.Documentation;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the queries of {@code docs/database.md} on rows that the store has written. */
@Extended
class DocumentedQueriesTest {

    private static final TaskFailure FAILURE = new TaskFailure(TaskFailure.Kind.THREW, "no paper", null);

    @Nested
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    class PostgreSql {

        @Test
        void eachQueryFindsOnlyItsTask(DatabaseServer server) throws IOException {
            check(server, "SET TIME ZONE 'Asia/Tokyo'");
        }

        @Test
        void theTasksOfOneOrderAreFound(DatabaseServer server) throws IOException {
            checkOrders(server, "pgsql");
        }
    }

    @Nested
    @NeedsDatabase(DatabaseKind.MARIADB)
    class MariaDb {

        @Test
        void eachQueryFindsOnlyItsTask(DatabaseServer server) throws IOException {
            check(server, "SET time_zone = '+00:00'");
        }

        @Test
        void theTasksOfOneOrderAreFound(DatabaseServer server) throws IOException {
            checkOrders(server, "mysql");
        }
    }

    @Nested
    @NeedsDatabase(DatabaseKind.MYSQL)
    class MySql {

        @Test
        void theTasksOfOneOrderAreFound(DatabaseServer server) throws IOException {
            checkOrders(server, "mysql");
        }
    }

    static class Shop {

        @HaTask(delivery = Delivery.DURABLE)
        public void ship(long orderId, String note) {}
    }

    private static void checkOrders(DatabaseServer server, String language) throws IOException {
        try (HikariDataSource pool = JdbcTaskStoreFixture.newPool(server.dataSource(""))) {
            try (TaskStore store = open(pool)) {
                store.submit(List.of(
                        ship("waiting", 4711, ""),
                        ship("finished", 4711, ""),
                        ship("nul", 4711, "\0"),
                        ship("surrogate", 4711, "\uD83D"),
                        ship("backslash", 4711, "\\u0000 \\uD83D"),
                        ship("other", 47110, "4711"),
                        ship("encrypted", 4711, "")));
                store.change(List.of("finished"), task -> Transitions.cancel(task, store.now()));
            }
            JdbcTemplate jdbc = new JdbcTemplate(pool);
            jdbc.update("UPDATE ha_task SET arguments = 'enc:0123456789abcdef:AAAA' WHERE id = 'encrypted'");
            assertThat(jdbc.queryForList("SELECT id FROM ha_task_history", String.class))
                    .contains("finished");

            String query = Documentation.samples(language).stream()
                    .map(Documentation.Sample::text)
                    .filter(text -> text.contains("arguments"))
                    .findFirst()
                    .orElseThrow();
            assertThat(jdbc.queryForList(query))
                    .extracting(row -> row.get("id"))
                    .containsExactlyInAnyOrder("waiting", "finished", "nul", "surrogate", "backslash");
        }
    }

    private static TaskRecord ship(String id, long orderId, String note) {
        byte[] json = Tasks.CODEC.writeArguments(Tasks.of(Shop.class, "ship"), new Object[] {orderId, note});
        return task(id, Instant.now()).edit(draft -> {
            draft.task = "ship";
            draft.arguments = new String(json, StandardCharsets.UTF_8);
            draft.context = "\tann\ntraceparent: 00";
        });
    }

    /** Opens a store with empty tables. */
    private static TaskStore open(HikariDataSource pool) {
        JdbcTaskStore store = new JdbcTaskStore(
                pool,
                new JdbcStoreSettings(
                        "ledger",
                        "ha_",
                        "shop",
                        1000,
                        Duration.ofSeconds(30),
                        Schema.Mode.CREATE,
                        Encryption.NONE,
                        false));
        store.afterPropertiesSet();
        new JdbcTemplate(pool).batchUpdate("DELETE FROM ha_task", "DELETE FROM ha_task_history");
        return store;
    }

    private static void check(DatabaseServer server, String setZone) throws IOException {
        try (HikariDataSource pool = JdbcTaskStoreFixture.newPool(server.dataSource(""))) {
            pool.setConnectionInitSql(setZone);
            try (TaskStore store = open(pool)) {
                fill(store);
            }

            List<Map<String, Object>> rows = Documentation.samples("sql").stream()
                    .filter(sample -> sample.page().endsWith("docs/database.md")
                            && sample.text().contains("\nSELECT"))
                    .map(sample -> new JdbcTemplate(pool).queryForMap(sample.text()))
                    .toList();

            assertThat(rows).extracting(row -> row.get("task")).containsExactly("due", "failed");
            assertThat(rows.get(1).get("failure")).asString().contains("no paper");
        }
    }

    private static void fill(TaskStore store) {
        Instant now = store.now();
        Instant old = now.minus(Duration.ofDays(2));
        store.submit(List.of(task("due", old), task("later", now.plusSeconds(600))));
        run(store, "running", task -> task);
        run(store, "failed", task -> Transitions.markFailed(task, now, FAILURE, null));
        run(store, "failedLongAgo", task -> Transitions.markFailed(task, old, FAILURE, null));
        run(store, "retried", task -> Transitions.markFailed(task, now, FAILURE, Duration.ofHours(1)));
        run(store, "succeeded", task -> Transitions.markSucceeded(task, now, "1"));
        run(store, "cancelled", task -> Transitions.markCancelled(task, now));
    }

    private static void run(TaskStore store, String name, UnaryOperator<TaskRecord> end) {
        Instant start = store.now().minus(Duration.ofDays(3));
        store.submit(List.of(task(name, start)));
        store.change(
                List.of(name), task -> end.apply(task.claimedBy(new Lease("w.1", "n2"), start, 0, NodeLoss.RERUN)));
    }

    private static TaskRecord task(String name, Instant dueAt) {
        return TaskRecord.draft(name, name, "[]", dueAt, "n1", null, Duration.ZERO, null, 3)
                .toRecord();
    }
}
