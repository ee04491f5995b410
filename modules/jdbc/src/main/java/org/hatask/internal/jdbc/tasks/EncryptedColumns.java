package org.hatask.internal.jdbc.tasks;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.Sealer;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.tasks.Encryption.Mode;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts the columns of the task table that hold the application's data. Each value is bound to its
 * cluster, its {@link RowIdentity} and its column, so a value that is copied elsewhere cannot be decrypted. Values are
 * stored in Base64. Thread-safe.
 *
 * <p>Two columns hold the ids of the encryption keys of a row, or are null for unencrypted values: one for the
 * arguments and the task key, which only a submission writes, and one for the values that every update writes. With these columns, a statement
 * can skip rows that this node cannot read. Such rows stay unchanged for a node that has the key.
 */
final class EncryptedColumns {

    static final String ARGUMENTS_KEY = "arguments_key";
    static final String UPDATE_KEY = "update_key";

    /** The id of the key of the column {@code details}, which is the only encrypted column of a batch and of a chunk. */
    static final String DETAILS_KEY = "details_key";

    /** The columns that are encrypted. */
    static final List<String> NAMES =
            List.of("arguments", KeyText.COLUMN, "attempts", "progress", "checkpoint", "result", "failure");

    /**
     * Separates the two encrypted parts of a failure or task key: first a summary of limited size,
     * then the whole value. A list of tasks thus needs only the start of the column.
     */
    private static final char SUMMARY_END = ':';

    private static final String SUMMARY_COLUMN_SUFFIX = " summary";

    /** The immutable columns of a row that identify the task to which a value belongs. */
    record RowIdentity(
            String id,
            String task,
            @Nullable String idempotencyKey,
            @Nullable ScheduledRun schedule) {

        static RowIdentity of(ResultSet row) throws SQLException {
            return new RowIdentity(
                    row.getString("id"),
                    row.getString("task"),
                    row.getString("idempotency_key"),
                    TaskRows.schedule(row));
        }

        /**
         * Returns the associated data that binds a value to this task and column. The lengths make the concatenation
         * unambiguous.
         */
        String associatedData(String column) {
            String run =
                    schedule == null ? "" : TaskJson.toJson(List.of(schedule.scheduleId(), schedule.scheduledFor()));
            return run + column + "/" + id.length() + "/" + task.length() + "/" + id + task
                    + (idempotencyKey == null ? "" : "/" + idempotencyKey);
        }
    }

    private final Mode mode;
    private final Sealer sealer;

    EncryptedColumns(JdbcStoreSettings settings) {
        mode = settings.encryption().mode();
        sealer = new Sealer(settings.encryption().keys(), settings.cluster());
    }

    /** Returns the id of the key with which this node encrypts. The node must have a key. */
    String currentKey() {
        return sealer.keyIds().get(0);
    }

    /** Returns whether this node reads values with this key id. Null stands for unencrypted values. */
    boolean accepts(@Nullable String keyId) {
        return keyId == null ? mode != Mode.ON : sealer.keyIds().contains(keyId);
    }

    /** Returns whether this node can read the row. */
    boolean accepts(ResultSet row) throws SQLException {
        return accepts(row.getString(ARGUMENTS_KEY)) && accepts(row.getString(UPDATE_KEY));
    }

    /** Returns the SQL condition that this node {@linkplain #accepts(String) accepts} the key ids in these columns. */
    String condition(String... keyColumns) {
        String ids = Stream.concat(sealer.keyIds().stream(), mode == Mode.ON ? Stream.of() : Stream.of("none"))
                .collect(Collectors.joining("', '", "('", "')"));
        return Stream.of(keyColumns)
                .map(column -> "COALESCE(" + column + ", 'none') IN " + ids)
                .collect(Collectors.joining(" AND "));
    }

    /** Returns whether accepted values with this key id must be re-encrypted with the current key. */
    boolean isOutdated(@Nullable String keyId) {
        return keyId == null ? mode != Mode.OFF : !keyId.equals(currentKey());
    }

    /** Returns the value to store in a column of the task. */
    @Nullable
    Object write(Column column, TaskRecord task) {
        Object value = column.value().apply(task);
        if (mode == Mode.OFF) {
            return value;
        } else if (column.name().equals(ARGUMENTS_KEY) || column.name().equals(UPDATE_KEY)) {
            return currentKey();
        }
        return NAMES.contains(column.name())
                ? encrypt(new RowIdentity(task.id(), task.task(), task.key(), task.schedule()), column.name(), (String)
                        value)
                : value;
    }

    /** Encrypts the value of one of the columns in {@link #NAMES} with the current key. */
    @Nullable
    String encrypt(RowIdentity owner, String column, @Nullable String value) {
        if (value == null || column.equals("attempts") && value.equals(TaskRows.NO_ATTEMPTS)) {
            return value;
        }
        String whole = encrypt(owner.associatedData(column), value);
        return hasSummary(column)
                ? encrypt(owner.associatedData(column + SUMMARY_COLUMN_SUFFIX), summary(column, value))
                        + SUMMARY_END
                        + whole
                : whole;
    }

    private String encrypt(String associatedData, String value) {
        return Base64.getEncoder().encodeToString(sealer.seal(associatedData, value.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Returns the decrypted value of one of the columns in {@link #NAMES}, from a row that this node accepts.
     *
     * @param whole false if the statement selected the columns of a summary
     * @throws IllegalArgumentException if the value fails authentication
     */
    @Nullable
    String read(ResultSet row, String column, boolean whole) throws SQLException {
        String stored = row.getString(column);
        String keyId =
                row.getString(column.equals("arguments") || column.equals(KeyText.COLUMN) ? ARGUMENTS_KEY : UPDATE_KEY);
        if (stored == null || !whole && (column.equals("arguments") || column.equals("checkpoint"))) {
            return stored;
        } else if (keyId == null) {
            return whole || !hasSummary(column) ? stored : summary(column, stored);
        } else if (column.equals("attempts") && hasNoMessages(stored)) {
            return stored; // The claim statement of PostgreSQL writes the first attempt, and cannot encrypt.
        }
        int split = hasSummary(column) ? stored.indexOf(SUMMARY_END) : -1;
        boolean summary = !whole && split >= 0;
        String associatedData = RowIdentity.of(row).associatedData(summary ? column + SUMMARY_COLUMN_SUFFIX : column);
        return decrypt(
                keyId, associatedData, column, summary ? stored.substring(0, split) : stored.substring(split + 1));
    }

    /** Returns the parameters {@code details} and {@code key} for the batch or chunk with this id. */
    Map<String, Object> writeDetails(String id, String details) {
        return mode == Mode.OFF
                ? Map.of(
                        "details",
                        Objects.requireNonNull(KeyText.write(details)),
                        "key",
                        SqlSession.nullable(null, Types.VARCHAR))
                : Map.of("details", encrypt("details/" + id, details), "key", currentKey());
    }

    /**
     * Returns the details of a batch or chunk whose key id this node accepts.
     *
     * @throws IllegalArgumentException if the value fails authentication
     */
    String readDetails(ResultSet row) throws SQLException {
        String stored = row.getString("details");
        String keyId = row.getString(DETAILS_KEY);
        return keyId == null
                ? Objects.requireNonNull(KeyText.read(stored))
                : decrypt(keyId, "details/" + row.getString("id"), "details", stored);
    }

    /** Returns the id of the key of new values; null if this node does not encrypt. */
    @Nullable
    String keyForWriting() {
        return mode == Mode.OFF ? null : currentKey();
    }

    /** Returns the parameter for a text, encrypted if this node encrypts. */
    Object seal(String associatedData, @Nullable String value) {
        return mode == Mode.OFF || value == null
                ? SqlSession.nullable(value, Types.VARCHAR)
                : encrypt(associatedData, value);
    }

    /** @throws IllegalArgumentException if the value fails authentication */
    String decrypt(String keyId, String associatedData, String column, String base64) {
        return sealer.open(keyId, associatedData, decode(base64))
                .map(value -> new String(value, StandardCharsets.UTF_8))
                .orElseThrow(() -> new IllegalArgumentException(
                        "its column " + column + " was changed or copied without the encryption key"));
    }

    private static byte[] decode(String base64) {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            return new byte[0]; // Fails the authentication, like any other change.
        }
    }

    /** Returns whether the attempts are plain JSON without error messages, and so contain no application data. */
    private static boolean hasNoMessages(String attempts) {
        return attempts.equals(TaskRows.NO_ATTEMPTS)
                || attempts.startsWith("[")
                        && TaskJson.readAttempts(attempts)
                                .filter(all -> all.stream().allMatch(attempt -> attempt.error() == null))
                                .isPresent();
    }

    private static boolean hasSummary(String column) {
        return column.equals("failure") || column.equals(KeyText.COLUMN);
    }

    private static String summary(String column, String value) {
        return column.equals("failure") ? TaskJson.failureWithoutError(value) : KeyText.summary(value);
    }
}
