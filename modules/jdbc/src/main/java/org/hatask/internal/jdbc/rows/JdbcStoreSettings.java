package org.hatask.internal.jdbc.rows;

import java.time.Duration;
import org.hatask.internal.jdbc.Schema;

/**
 * The settings of a {@code JdbcTaskStore}.
 *
 * @param dataSourceName the name of the data source, for log and error messages
 * @param prefix the start of all table names, optionally with a schema
 * @param cluster the cluster name; the store reads and changes only the rows of this cluster
 * @param maxPayload the maximum length, in characters, of the arguments, of a result and of a checkpoint
 * @param statementTimeout the timeout of one statement
 * @param schemaMode whether to create missing tables; in H2 they are always created
 * @param encryption whether values are encrypted, and with which keys
 * @param temporary whether the cluster name was generated for this store alone, so that the store deletes its rows when it closes
 */
public record JdbcStoreSettings(
        String dataSourceName,
        String prefix,
        String cluster,
        int maxPayload,
        Duration statementTimeout,
        Schema.Mode schemaMode,
        Encryption encryption,
        boolean temporary) {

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

    /** Describes {@link #maxPayload} for a message. Base64 takes four characters for three bytes, and the names need some room. */
    public String describeSizeLimit() {
        return "at most " + maxPayload + " (ha.task-store.max-payload), which is enough for a byte[] of "
                + (maxPayload - 256) / 4 * 3 + " bytes";
    }

    public JdbcStoreSettings withCluster(String other) {
        return new JdbcStoreSettings(
                dataSourceName, prefix, other, maxPayload, statementTimeout, schemaMode, encryption, false);
    }

    public Schema schema() {
        return new Schema(prefix, schemaMode);
    }

    /** Returns the name of the task table. */
    public String table() {
        return prefix + "task";
    }
}
