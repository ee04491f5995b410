package org.hatask.internal.jdbc.statements;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.hatask.SchemaException;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SqlTemplates;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.rows.StoreTime;
import org.springframework.util.StringUtils;

/**
 * Defines the {@linkplain SqlTemplates placeholders} that the statements of the task store share. {@link TaskDialect#indexConditions}
 * has further ones.
 *
 * <p>Every statement that finds rows is restricted to this node's cluster, because several clusters can share the
 * tables. Statements that change a row by its id are not restricted, because ids are unique across clusters and the id
 * comes from a restricted statement.
 *
 * <p>Every query is bounded: the query scans one index in index order, and stops at a limit. A lower bound such as {@code >= {earliest}} is true for every time, and only keeps a scan from
 * reading the index entries that are null.
 */
final class TaskTables {

    private TaskTables() {}

    /**
     * Returns the templates for the database of the connection.
     *
     * @param prefix the start of the table names in the statements
     * @throws SchemaException if the store does not support the database or its version
     */
    static SqlTemplates templates(Connection connection, JdbcStoreSettings settings, String prefix, StoreTime time)
            throws SQLException {
        TaskDialect dialect = (TaskDialect) Dialects.require(connection, settings.dataSourceName());
        String table = prefix + "task";
        // JdbcStoreSettings allows only characters that need no escaping.
        String cluster = "'" + settings.cluster() + "'";
        String now = time.sql(dialect);
        EncryptedColumns encrypted = new EncryptedColumns(settings);
        Map<String, String> placeholders = new HashMap<>(dialect.indexConditions());
        placeholders.putAll(Map.ofEntries(
                Map.entry("schema", prefix + "schema"),
                Map.entry("schedules", prefix + "schedule"),
                Map.entry("indexPrefix", StringUtils.unqualify(settings.prefix())),
                Map.entry("tasks", table),
                Map.entry("history", table + "_history"),
                Map.entry("secrets", table + "_secret"),
                Map.entry("keys", table + "_key"),
                Map.entry("checkpoints", table + "_checkpoint"),
                Map.entry("steps", table + "_step"),
                Map.entry("progress", table + "_progress"),
                Map.entry("markers", table + "_marker"),
                Map.entry("workers", prefix + "worker"),
                Map.entry("workerMayClaim", workerMayClaim(dialect.serverId(), prefix + "worker", cluster)),
                Map.entry("control", prefix + "control"),
                Map.entry("keyLocks", table + "_lock"),
                Map.entry("lanes", table + "_lane"),
                Map.entry("signals", table + "_signal"),
                Map.entry("rates", table + "_rate"),
                Map.entry("batches", prefix + "batch"),
                Map.entry("activity", table + "_activity"),
                Map.entry("primaryKey", dialect.primaryKeyHint()),
                Map.entry("cluster", cluster),
                Map.entry("now", now),
                Map.entry("databaseTime", dialect.currentTime()),
                Map.entry("earliest", SqlTimes.literal(SqlTimes.MIN, dialect)),
                Map.entry("columns", "cluster, " + Column.join(Column.IN_HISTORY, Column::name)),
                Map.entry("summaryColumns", "cluster, " + Column.join(Column.IN_HISTORY, Column::summary)),
                Map.entry("decryptable", encrypted.condition()),
                Map.entry("decryptableContext", encrypted.condition(Column.CONTEXT)),
                Map.entry("running", placeholders.get("byState") + " AND state = 'RUNNING'"),
                // A PENDING task that has run was interrupted, and continues despite its time to live.
                Map.entry(
                        "outdated",
                        "COALESCE(expires_at <= " + now
                                + " AND (state = 'RETRY_WAIT' OR last_node_id IS NULL), FALSE)")));
        return new SqlTemplates(dialect, placeholders);
    }

    /** Returns the condition that the worker is active, and that all active workers have confirmed their claims on this server. */
    private static String workerMayClaim(String serverId, String workers, String cluster) {
        return """
                (SELECT COUNT(CASE WHEN w.id = :worker THEN 1 END) > 0 AND COUNT(CASE WHEN w.server_id <> %s THEN 1 END) = 0 \
                FROM %s w WHERE w.cluster = %s AND w.recover_after IS NULL)\
                """.formatted(serverId, workers, cluster);
    }
}
