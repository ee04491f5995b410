package org.hatask.internal.jdbc.tasks;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.hatask.internal.jdbc.Database;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;

/** An idempotency key with the name of its task. Ordered, since who locks several of them must do so in one order. */
record IdempotencyKey(String task, String key) implements Comparable<IdempotencyKey> {

    private static final Comparator<IdempotencyKey> ORDER =
            Comparator.comparing(IdempotencyKey::task).thenComparing(IdempotencyKey::key);

    static Optional<IdempotencyKey> of(TaskRecord task) {
        return of(task.task(), task.key());
    }

    static Optional<IdempotencyKey> of(String task, @Nullable String key) {
        return key == null ? Optional.empty() : Optional.of(new IdempotencyKey(task, key));
    }

    /** From a row of name and key. */
    static IdempotencyKey read(ResultSet row, Database database) throws SQLException {
        String key = isBytes(database) ? new String(row.getBytes(2), StandardCharsets.UTF_8) : row.getString(2);
        return new IdempotencyKey(row.getString(1), key);
    }

    Parameters bind(Parameters parameters, Database database) throws SQLException {
        return parameters.text(task).object(isBytes(database) ? key.getBytes(StandardCharsets.UTF_8) : key);
    }

    /** There, texts that differ in spaces at the end are equal. */
    private static boolean isBytes(Database database) {
        return database == Database.MYSQL;
    }

    static void bindAll(Parameters parameters, Database database, List<IdempotencyKey> keys) throws SQLException {
        for (IdempotencyKey key : keys) {
            key.bind(parameters, database);
        }
    }

    @Override
    public int compareTo(IdempotencyKey other) {
        return ORDER.compare(this, other);
    }
}
