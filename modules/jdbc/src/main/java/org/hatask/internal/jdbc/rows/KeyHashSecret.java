package org.hatask.internal.jdbc.rows;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.Sealer;
import org.hatask.internal.jdbc.SqlSession;
import org.jspecify.annotations.Nullable;

/**
 * Holds the random secret with which a cluster hashes task keys. The secret is stored like a value of a task, and so is encrypted if the
 * tasks are. It stays the same when the encryption changes, because order and limits need one hash for a key on all nodes. Thread-safe.
 */
final class KeyHashSecret {

    private static final int HASH_BYTES = 16;
    private static final String COLUMN = "key_hash_secret";

    private static final String SELECT = "SELECT key_hash_secret FROM {secrets} WHERE cluster = {cluster}";

    private static final String INSERT = """
            INSERT INTO {secrets} (cluster, key_hash_secret) VALUES ({cluster}, :new)
            {skipDuplicate cluster}
            """;

    private static final String REPLACE =
            "UPDATE {secrets} SET key_hash_secret = :new WHERE cluster = {cluster} AND key_hash_secret = :old";

    private static final String ANY_HASH =
            "SELECT 1 FROM {tasks} WHERE cluster = {cluster} AND key_hash IS NOT NULL LIMIT 1";

    private volatile @Nullable String secret;

    /** @param value null if this node cannot decrypt the stored text */
    private record Row(String stored, @Nullable String value) {}

    /** Reads the secret. Stores the secret first if it is missing, and stores it again if its encryption is outdated. */
    void refresh(SqlSession session, EncryptedColumns columns) throws SQLException {
        Row row = read(session, columns);
        String value = row != null && row.value() != null
                ? row.value()
                : Objects.requireNonNullElse(secret, UUID.randomUUID().toString());
        String sealed = Objects.requireNonNull(columns.seal("", COLUMN, value));
        if (row == null) {
            session.insertIfAbsent(INSERT, Map.of("new", sealed));
            row = read(session, columns);
        } else if (mustReplace(row, session, columns)) {
            session.update(REPLACE, Map.of("new", sealed, "old", row.stored()));
            row = read(session, columns);
        }
        if (row != null && row.value() != null) {
            secret = row.value();
        }
    }

    private static boolean mustReplace(Row row, SqlSession session, EncryptedColumns columns) throws SQLException {
        String keyId = EncryptedColumns.keyOf(row.stored());
        if (row.value() != null) {
            return columns.isOutdated(keyId);
        }
        // An attacker may have chosen an unencrypted secret. Without tasks, encryption can start with a new one.
        return keyId == null && !session.exists(ANY_HASH, Map.of());
    }

    private static @Nullable Row read(SqlSession session, EncryptedColumns columns) throws SQLException {
        return session
                .query(SELECT, Map.of(), row -> {
                    try {
                        return new Row(row.getString(COLUMN), columns.open("", COLUMN, row));
                    } catch (IllegalArgumentException e) {
                        return new Row(row.getString(COLUMN), null);
                    }
                })
                .stream()
                .findFirst()
                .orElse(null);
    }

    /** Returns the first 128 bits of the key's HMAC-SHA256 as 32 hexadecimal digits. */
    String hash(String key) {
        String known = secret;
        if (known == null) {
            throw new TaskStoreException(
                    "This node cannot decrypt its cluster's row in the table ha_task_secret, so it cannot store or find tasks with a"
                            + " @TaskKey. Add the former key to ha.security.accepted-keys, or set ha.task-store.accept-unencrypted=true"
                            + " if you are turning encryption on. If the key is lost, delete the row.",
                    null);
        }
        return HexFormat.of().formatHex(Sealer.hmac(known.getBytes(StandardCharsets.UTF_8), key), 0, HASH_BYTES);
    }
}
