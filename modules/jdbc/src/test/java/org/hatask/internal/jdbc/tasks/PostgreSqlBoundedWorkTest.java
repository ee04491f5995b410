package org.hatask.internal.jdbc.tasks;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Objects;
import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlBoundedWorkTest extends BoundedWorkConformanceTest {

    PostgreSqlBoundedWorkTest(DatabaseServer server) {
        super(server, Database.POSTGRESQL);
    }

    @Test
    void aPlanForFewIdempotencyKeysAlsoSuitsMany() {
        createTables();
        jdbc.execute("INSERT INTO ha_task_key VALUES ('shop', 'mail', 'first', 'first')");
        analyze();

        measure("small submissions and a large one", 3 * 2000, store -> {
            // The driver and the server keep a plan after ten executions.
            for (int i = 0; i < 15; i++) {
                store.submit(withIdempotencyKeys(store, "small" + i, 2));
            }
            store.submit(withIdempotencyKeys(store, "large", 2000));
        });
        softly.assertAll();
    }

    @Override
    long rowsRead() {
        // A session publishes its counters at the latest when it ends.
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(10))
                .until(() ->
                        number("SELECT COUNT(*) FROM pg_stat_activity WHERE backend_type = 'client backend'") == 1);
        return number("SELECT (SELECT SUM(seq_tup_read) FROM pg_stat_user_tables)"
                + " + (SELECT SUM(idx_tup_read) FROM pg_stat_user_indexes)");
    }

    private long number(String query) {
        return Objects.requireNonNull(jdbc.queryForObject(query, Long.class));
    }

    @Override
    String numbers(int count) {
        return "generate_series(1, " + count + ") n";
    }

    @Override
    void disableAutomaticStatistics(String table) {
        jdbc.execute("ALTER TABLE " + table + " SET (autovacuum_enabled = false)");
    }

    @Override
    void analyze() {
        jdbc.execute("ANALYZE");
    }
}
