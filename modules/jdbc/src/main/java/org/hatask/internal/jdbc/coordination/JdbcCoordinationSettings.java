package org.hatask.internal.jdbc.coordination;

import java.time.Duration;
import org.hatask.internal.jdbc.Schema;

/**
 * The settings of a {@link JdbcCoordinationStore}.
 *
 * @param cluster the cluster name; nodes with the same cluster name and the same database form a cluster
 * @param nodeId the id of this node, which is written to the session table for diagnostics
 * @param dataSourceName the name of the data source, for log and error messages
 * @param address the address of the database, for log and error messages
 * @param table the name of the cluster table, optionally as {@code schema.table}; also the prefix of the other table
 *     names
 * @param sessionTimeout the time after which a session expires unless its node renews the session
 * @param createTables whether to create missing tables; in H2 they are always created
 */
public record JdbcCoordinationSettings(
        String cluster,
        String nodeId,
        String dataSourceName,
        String address,
        String table,
        Duration sessionTimeout,
        boolean createTables) {

    /** The default name of the cluster table. */
    public static final String DEFAULT_TABLE = "ha_coordination";

    /**
     * The minimum session timeout. JDBC statement timeouts are whole seconds, and a timed-out statement must leave time
     * for a retry.
     */
    public static final Duration MIN_SESSION = Duration.ofSeconds(2);

    /** Returns the definition of the coordination tables, which can create and check them. */
    public Schema schema() {
        return new Schema("org/hatask/coordination/jdbc", DEFAULT_TABLE, table);
    }
}
