package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.sql.Types;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes batches, and writes and reads their chunks. Every change starts with the row of its batch, so the lock on that row orders the
 * changes of a batch. The statements are templates with the placeholders of {@link TaskTables}. Thread-safe.
 */
record BatchTables(TaskStoreConnections connections, TaskUpdates updates) {

    private static final Logger log = LoggerFactory.getLogger(BatchTables.class);

    private static final String INSERT = """
            INSERT INTO {batches} (cluster, id, version, state, owner, created_at, check_at, details, encryption_key)
            VALUES ({cluster}, :id, 1, :state, :owner, :createdAt, :checkAt, :details, :key)
            {postgresql ON CONFLICT (id) DO NOTHING}
            """;

    private static final String UPDATE = """
            UPDATE {batches}
            SET version = version + 1, state = :state, owner = :owner, check_at = :checkAt, details = :details, encryption_key = :key
            WHERE id = :id AND version = :version
            """;

    private static final String DELETE = "DELETE FROM {batches} WHERE id = :id AND version = :version";

    private static final String INSERT_CHUNK =
            "INSERT INTO {chunks} (cluster, id, version, details, encryption_key) VALUES ({cluster}, :id, :version, :details, :key)";

    private static final String DELETE_CHUNK = "DELETE FROM {chunks} WHERE id = :id";

    private static final String SELECT_CHUNK =
            "SELECT id, details, encryption_key FROM {chunks} WHERE id = :id AND CONCAT(cluster, '') = {cluster}";

    /** Returns false, and writes nothing, if the stored batch has another version. */
    boolean change(BatchChange change) {
        if (change.equals(BatchChange.of(change.batch()))) {
            // Without a transaction, a node that freezes keeps no lock.
            return connections.runReadCommitted(session -> write(session, change.batch()));
        }
        return connections.runInTransaction(session -> {
            if (!write(session, change.batch())) {
                return false;
            }
            writeChunks(session, change);
            new TaskInsertion(change.submitted(), connections.encryptedColumns(), ids -> List.of()).write(session);
            updates.replace(session, change.replaced());
            TaskHistory.deleteFinished(session, change.deletedTasks());
            return true;
        });
    }

    /** Inserts or updates the row of a batch. Returns false if the stored batch has another version. */
    boolean write(SqlSession session, BatchRecord batch) throws SQLException {
        Map<String, Object> values = values(batch.id(), batch.version(), batch.details());
        values.put("state", batch.state().name());
        values.put("owner", SqlSession.nullable(batch.owner(), Types.VARCHAR));
        values.put("createdAt", batch.createdAt().toEpochMilli());
        values.put("checkAt", batch.checkAt().toEpochMilli());
        try {
            return session.update(batch.version() == 0 ? INSERT : UPDATE, values) > 0;
        } catch (SQLException e) {
            // The id exists. MySQL's ON DUPLICATE KEY would not report that, because the drivers count found rows as
            // changed.
            if (batch.version() == 0
                    && session.database() != Database.POSTGRESQL
                    && SqlStates.isConstraintViolation(e)) {
                return false;
            }
            throw e;
        }
    }

    private void writeChunks(SqlSession session, BatchChange change) throws SQLException {
        String batchId = change.batch().id();
        List<Integer> outdated = Stream.concat(change.chunks().keySet().stream(), change.deletedChunks().stream())
                .toList();
        session.batch(DELETE_CHUNK, outdated, number -> Map.of("id", chunkId(batchId, number)));
        for (Map.Entry<Integer, String> chunk : change.chunks().entrySet()) {
            // One statement for each chunk, because several chunks may exceed MySQL's packet size.
            if (!change.deletedChunks().contains(chunk.getKey())) {
                session.update(
                        INSERT_CHUNK,
                        values(chunkId(batchId, chunk.getKey()), change.batch().version(), chunk.getValue()));
            }
        }
    }

    private Map<String, Object> values(String id, long version, String details) {
        Map<String, Object> values = new HashMap<>();
        values.put("details", connections.encryptedColumns().seal(id, "details", details));
        values.put("key", SqlSession.nullable(connections.encryptedColumns().keyForWriting(), Types.VARCHAR));
        values.putAll(Map.of("id", id, "version", version));
        return values;
    }

    private static String chunkId(String batchId, int number) {
        return batchId + "/" + number;
    }

    void delete(BatchRecord batch) {
        connections.runReadCommitted(
                session -> session.update(DELETE, Map.of("id", batch.id(), "version", batch.version())));
    }

    /**
     * Returns the text of a chunk; empty if the chunk is missing or corrupt.
     *
     * @throws TaskStoreException if this node lacks the key, because another node can still release the children
     */
    Optional<String> chunk(String batchId, int number) {
        String id = chunkId(batchId, number);
        EncryptedColumns columns = connections.encryptedColumns();
        String table = connections.settings().table() + "_chunk";
        try {
            return connections.queryOne(SELECT_CHUNK, Map.of("id", id), row -> {
                if (!columns.accepts(row.getString(EncryptedColumns.KEY_ID))) {
                    throw new TaskStoreException(
                            "The row " + id + " in the table " + table
                                    + " is unencrypted, or encrypted with a key that this node"
                                    + " does not have, so this node cannot release its children. Add the key to"
                                    + " ha.security.accepted-keys, or set ha.task-store.accept-unencrypted=true.",
                            null);
                }
                return Objects.requireNonNull(columns.open(id, "details", row));
            });
        } catch (IllegalArgumentException e) {
            log.error(
                    "The row {} in the table {} cannot be read: {}. Its children do not run",
                    id,
                    table,
                    e.getMessage());
            return Optional.empty();
        }
    }
}
