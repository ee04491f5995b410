package org.hatask.internal.jdbc.statements;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the rows of task names and limits: whether a task is paused, its retention, and the values that operators have set for a limit. A row
 * is never deleted, because the row is also a lock. Thread-safe.
 */
public final class ControlTable {

    private static final Logger log = LoggerFactory.getLogger(ControlTable.class);

    public static final String SELECT_PAUSED_NAMES =
            "SELECT name AS task FROM {control} WHERE cluster = {cluster} AND paused";

    private static final String EXISTING = "SELECT name FROM {control} WHERE cluster = {cluster} AND name IN (:names)";

    private static final String CREATE = """
            INSERT INTO {control} (cluster, name) VALUES ({cluster}, :name)
            {skipDuplicate cluster, name}
            """;

    private static final String SET_PAUSED =
            "UPDATE {control} SET paused = :paused WHERE cluster = {cluster} AND name = :name";

    private static final String OVERRIDES = """
            SELECT name, concurrency, rate_count, rate_period_ms FROM {control}
            WHERE cluster = {cluster} AND (concurrency IS NOT NULL OR rate_count IS NOT NULL)
            """;

    private static final String SET_OVERRIDE = """
            UPDATE {control} SET concurrency = :concurrency, rate_count = :count, rate_period_ms = :period
            WHERE cluster = {cluster} AND name = :name
            """;

    private static final String RETENTIONS =
            "SELECT name, retention_ms FROM {control} WHERE cluster = {cluster} AND retention_ms > 0";
    private static final String SET_RETENTION =
            "UPDATE {control} SET retention_ms = :millis WHERE cluster = {cluster} AND name = :name";

    private final TaskStoreConnections connections;
    private final AtomicBoolean corruptRowLogged = new AtomicBoolean();

    public ControlTable(TaskStoreConnections connections) {
        this.connections = connections;
    }

    /** Returns the names that have no row. Unlike an insert, this read does not wait for a locked row. */
    public static Set<String> missing(SqlSession session, Set<String> names) throws SQLException {
        Set<String> missing = new HashSet<>(names);
        missing.removeAll(selectNames(session, EXISTING, names));
        return missing;
    }

    /** Returns the names that a query finds among its parameter {@code :names}. */
    public static Set<String> selectNames(SqlSession session, String query, Set<String> names) throws SQLException {
        return session.query(query, Map.of("names", List.copyOf(names)), row -> row.getString("name")).stream()
                // MySQL also finds a corrupt row whose name has trailing spaces.
                .map(name -> names.contains(name) ? name : name.stripTrailing())
                .collect(Collectors.toSet());
    }

    private void createIfMissing(String name) {
        create(connections.runAutoCommit(session -> missing(session, Set.of(name))));
    }

    public void create(Set<String> missing) {
        for (String name : missing) {
            connections.runInTransaction(session -> {
                session.insertIfAbsent(CREATE, Map.of("name", name));
                return name;
            });
        }
    }

    public void setPaused(String task, boolean paused) {
        createIfMissing(task);
        connections.update(SET_PAUSED, Map.of("name", task, "paused", paused));
    }

    public Map<String, Duration> retentions() {
        return connections.queryMap(RETENTIONS, Map.of(), row -> Duration.ofMillis(row.getLong(2)));
    }

    public void setRetention(String task, @Nullable Duration retention) {
        createIfMissing(task);
        Object millis = SqlSession.nullable(retention == null ? null : retention.toMillis(), Types.BIGINT);
        connections.update(SET_RETENTION, Map.of("name", task, "millis", millis));
    }

    public Map<String, LimitOverride> overrides() {
        Map<String, LimitOverride> overrides = new HashMap<>();
        connections.query(OVERRIDES, Map.of(), row -> add(row, overrides));
        return overrides;
    }

    /** Adds the row unless it is corrupt, and returns whether the row was added. */
    private boolean add(ResultSet row, Map<String, LimitOverride> overrides) throws SQLException {
        String name = OneLine.of(row.getString("name"));
        Integer count = row.getObject("rate_count", Integer.class);
        try {
            Rate rate = count == null ? null : new Rate(count, Duration.ofMillis(row.getLong("rate_period_ms")));
            overrides.put(name, new LimitOverride(row.getObject("concurrency", Integer.class), rate));
            return true;
        } catch (IllegalArgumentException e) {
            if (!corruptRowLogged.getAndSet(true)) {
                log.warn(
                        "The row of limit {} in the table {}control is invalid: {}. The declared values apply. Change or restore the limit.",
                        name,
                        connections.settings().prefix(),
                        e.getMessage());
            }
            return false;
        }
    }

    public void setOverride(String name, @Nullable LimitOverride override) {
        createIfMissing(name);
        Rate rate = override == null ? null : override.rate();
        Map<String, ?> values = Map.of(
                "name", name,
                "concurrency", SqlSession.nullable(override == null ? null : override.concurrency(), Types.INTEGER),
                "count", SqlSession.nullable(rate == null ? null : rate.count(), Types.INTEGER),
                "period",
                        SqlSession.nullable(rate == null ? null : rate.period().toMillis(), Types.BIGINT));
        connections.update(SET_OVERRIDE, values);
    }
}
