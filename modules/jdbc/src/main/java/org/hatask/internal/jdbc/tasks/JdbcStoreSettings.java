package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import org.hatask.internal.jdbc.Schema;

/**
 * How a {@link JdbcTaskStore} works.
 *
 * @param dataSourceName what messages call the data source
 * @param table name of the table of tasks, with its schema before a dot where it needs one; the names of the other tables
 *     begin with it
 * @param cluster name of the cluster; the store reads and changes only the rows of this cluster
 * @param maxPayload most characters of arguments, of a result and of a checkpoint
 * @param statementTimeout how long one statement may take
 * @param createTables whether to create missing tables; H2 always gets them
 * @param encryption whether values are encrypted, and with which keys
 */
public record JdbcStoreSettings(
        String dataSourceName,
        String table,
        String cluster,
        int maxPayload,
        Duration statementTimeout,
        boolean createTables,
        Encryption encryption) {

    /** Name of the table, unless configured. */
    public static final String DEFAULT_TABLE = "ha_task";

    /** Rejects a cluster name that cannot be written into a statement. */
    public JdbcStoreSettings {
        if (!cluster.matches("[A-Za-z0-9.:_-]{1,255}")) {
            throw new IllegalArgumentException(
                    "The cluster name '" + cluster
                            + "' cannot be stored with tasks. Set ha.cluster to at most 255 letters, digits, '.', ':', '_' or '-'.");
        }
    }

    /** Creates settings without encryption. */
    public JdbcStoreSettings(
            String dataSourceName,
            String table,
            String cluster,
            int maxPayload,
            Duration statementTimeout,
            boolean createTables) {
        this(dataSourceName, table, cluster, maxPayload, statementTimeout, createTables, Encryption.NONE);
    }

    /** Returns the schema of the task tables. */
    public Schema schema() {
        return new Schema("org/hatask/durable/jdbc", DEFAULT_TABLE, table);
    }
}
