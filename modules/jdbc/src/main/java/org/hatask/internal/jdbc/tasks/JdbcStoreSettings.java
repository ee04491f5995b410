package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.util.Map;
import org.hatask.internal.jdbc.Schema;

/**
 * The settings of a {@link JdbcTaskStore}.
 *
 * @param dataSourceName the name of the data source, for log and error messages
 * @param table the name of the task table, optionally as {@code schema.table}; also the prefix of the other table names
 * @param cluster the cluster name; the store reads and changes only the rows of this cluster
 * @param maxPayload the maximum length, in characters, of the arguments, of a result and of a checkpoint
 * @param statementTimeout the timeout of one statement
 * @param createTables whether to create missing tables; in H2 they are always created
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

    /** The default name of the task table. */
    public static final String DEFAULT_TABLE = "ha_task";

    /**
     * Rejects a cluster name that would need escaping, because the name is inserted into SQL statements as a literal.
     */
    public JdbcStoreSettings {
        if (!cluster.matches("[A-Za-z0-9.:_-]{1,255}")) {
            throw new IllegalArgumentException(
                    "The cluster name '" + cluster
                            + "' cannot be stored with tasks. Set ha.cluster to at most 255 letters, digits, '.', ':', '_' or '-'.");
        }
    }

    /** Returns the definition of the task tables, which can create and check them. */
    public Schema schema() {
        return new Schema("org/hatask/jdbc", DEFAULT_TABLE, table, Map.of("ha_", prefix()));
    }

    /** Returns the text that replaces {@code ha_} in the names of the tables. */
    String prefix() {
        return table.replaceFirst("_task$", "") + "_";
    }
}
