package org.hatask.internal.jdbc.coordination;

import java.time.Duration;
import org.hatask.internal.jdbc.Schema;

/**
 * How a {@link JdbcStore} works.
 *
 * @param cluster name of the cluster; nodes with the same name and the same database belong together
 * @param nodeId this node, for people who look into the table of sessions
 * @param dataSourceName what messages call the data source
 * @param address where the database is, for people
 * @param table name of the table of clusters, with its schema before a dot where it needs one; that of the sessions begins with it
 * @param sessionTimeout after which a silent node has lost its session
 * @param createTables whether to create missing tables; H2 always gets them
 */
public record JdbcCoordinationSettings(
        String cluster,
        String nodeId,
        String dataSourceName,
        String address,
        String table,
        Duration sessionTimeout,
        boolean createTables) {

    /** Name of the table, unless configured. */
    public static final String DEFAULT_TABLE = "ha_coordination";

    /** The shortest session: a statement can be limited to whole seconds only, and must leave time for another one. */
    public static final Duration MIN_SESSION = Duration.ofSeconds(2);

    /** Returns the schema of the coordination tables. */
    public Schema schema() {
        return new Schema("org/hatask/coordination/jdbc", DEFAULT_TABLE, table);
    }
}
