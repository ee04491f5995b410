package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes the values that operators have set for limits. Thread-safe. */
final class OverrideTable {

    private static final Logger log = LoggerFactory.getLogger(OverrideTable.class);

    private static final String SELECT =
            "SELECT limit_name, concurrency, rate_count, rate_period FROM {overrides} WHERE cluster = {cluster}";

    private static final String UPSERT =
            """
            {postgresql INSERT}{mysql INSERT}{h2 MERGE} INTO {overrides} (cluster, limit_name, concurrency, rate_count, rate_period)
            VALUES ({cluster}, :name, :concurrency, :count, :period)
            {postgresql ON CONFLICT (cluster, limit_name) DO UPDATE SET {values}} {mysql ON DUPLICATE KEY UPDATE {values}}
            """.replace("{values}", "concurrency = :concurrency, rate_count = :count, rate_period = :period");

    private static final String DELETE = "DELETE FROM {overrides} WHERE cluster = {cluster} AND limit_name = :name";

    private final TaskStoreConnections connections;
    private final AtomicBoolean corruptRowLogged = new AtomicBoolean();

    OverrideTable(TaskStoreConnections connections) {
        this.connections = connections;
    }

    Map<String, LimitOverride> read() {
        Map<String, LimitOverride> overrides = new HashMap<>();
        connections.query(SELECT, Map.of(), row -> add(row, overrides));
        return overrides;
    }

    /** Adds the row unless it is corrupt, and returns whether the row was added. */
    private boolean add(ResultSet row, Map<String, LimitOverride> overrides) throws SQLException {
        String name = OneLine.of(row.getString("limit_name"));
        Integer count = row.getObject("rate_count", Integer.class);
        try {
            Rate rate = count == null ? null : new Rate(count, Duration.ofMillis(row.getLong("rate_period")));
            overrides.put(name, new LimitOverride(row.getObject("concurrency", Integer.class), rate));
            return true;
        } catch (IllegalArgumentException e) {
            if (!corruptRowLogged.getAndSet(true)) {
                log.warn(
                        "The row of limit {} in the table {}_override is invalid: {}. The declared values apply. Change or restore the limit.",
                        name,
                        connections.settings().table(),
                        e.getMessage());
            }
            return false;
        }
    }

    void write(String name, @Nullable LimitOverride override) {
        if (override == null) {
            connections.runReadCommitted(session -> session.update(DELETE, Map.of("name", name)));
            return;
        }
        Rate rate = override.rate();
        Map<String, ?> values = Map.of(
                "name", name,
                "concurrency", SqlSession.nullable(override.concurrency(), Types.INTEGER),
                "count", SqlSession.nullable(rate == null ? null : rate.count(), Types.INTEGER),
                "period",
                        SqlSession.nullable(rate == null ? null : rate.period().toMillis(), Types.BIGINT));
        connections.runReadCommitted(session -> session.update(UPSERT, values));
    }
}
