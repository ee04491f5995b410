package org.hatask.internal.jdbc.rows;

import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.Sealer;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.Encryption.Mode;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the columns that hold the application's data, in all tables. An encrypted value is <em>bound</em> to its cluster, its
 * column and some plain columns of its row. If one of them changes, the value can no longer be decrypted. Thread-safe.
 *
 * <p>An encrypted value is stored as {@code enc:<key id>:<Base64>}. Each value names its key, because nodes with different keys may write
 * different columns of a row. An unencrypted value is stored as it is, unless it starts with the same prefix or contains the character
 * NUL, which PostgreSQL rejects. Such a value is stored in Base64 with the key id {@code none}.
 */
public final class EncryptedColumns {

    /** The column with the id of the key with which a row was last written as a whole. Statements skip rows with an unknown key. */
    public static final String KEY_ID = "encryption_key";

    /** The length at which the summary of a task key is cut. A code point can take two characters. */
    static final int SUMMARY_KEY_LENGTH = 2 * TaskFlow.MAX_SUMMARY_KEY;

    private static final String PREFIX = "enc:";
    private static final String NO_KEY = "none";

    /**
     * The large columns that a list reads. A short summary is encrypted separately and stored before the value, with a space between
     * them. The start of the column is thus enough to authenticate the row.
     */
    private static final Map<String, UnaryOperator<String>> SUMMARIES = Map.of(
            "arguments", value -> "",
            "result", value -> "",
            "failure", TaskJson::failureWithoutError,
            "task_key", value -> value.substring(0, Math.min(value.length(), SUMMARY_KEY_LENGTH)));

    private final Mode mode;
    private final Sealer sealer;
    private final KeyHashSecret hashSecret = new KeyHashSecret();

    public EncryptedColumns(JdbcStoreSettings settings) {
        mode = settings.encryption().mode();
        sealer = new Sealer(settings.encryption().keys(), settings.cluster());
    }

    /** Loads the secret of {@link #keyHash}. */
    public void refreshHashSecret(SqlSession session) throws SQLException {
        hashSecret.refresh(session, this);
    }

    /** Returns the short form of a task key, which the indexes use. Ordered tasks without a key share the empty key. */
    public String keyHash(@Nullable String key) {
        return hashSecret.hash(Objects.requireNonNullElse(key, ""));
    }

    /** Returns the id of the key of new values; null if this node does not encrypt. */
    public @Nullable String keyForWriting() {
        return mode == Mode.OFF ? null : sealer.keyIds().get(0);
    }

    /** Returns the key id of a stored value, or of its first 20 characters; null if the value is unencrypted. */
    public static @Nullable String keyOf(String stored) {
        return stored.startsWith(PREFIX) && !stored.startsWith(PREFIX + NO_KEY) ? stored.split(":", 3)[1] : null;
    }

    /** Returns whether this node reads values with this key id. Null stands for unencrypted values. */
    public boolean accepts(@Nullable String keyId) {
        return keyId == null ? mode != Mode.ON : sealer.keyIds().contains(keyId);
    }

    /** Returns the SQL condition that this node {@linkplain #accepts accepts} the {@link #KEY_ID} of a row. */
    public String condition() {
        return Stream.concat(sealer.keyIds().stream(), mode == Mode.ON ? Stream.of() : Stream.of(NO_KEY))
                .collect(Collectors.joining("', '", "COALESCE(" + KEY_ID + ", 'none') IN ('", "')"));
    }

    /** Returns the SQL condition that a column is null, or has a value whose key this node {@linkplain #accepts accepts}. */
    public String condition(String column) {
        Stream<String> plain = mode == Mode.ON
                ? Stream.of()
                : Stream.of(column + " NOT LIKE '" + PREFIX + "%'", hasKey(column, NO_KEY));
        return Stream.concat(sealer.keyIds().stream().map(keyId -> hasKey(column, keyId)), plain)
                .collect(Collectors.joining(" OR ", "(" + column + " IS NULL OR ", ")"));
    }

    /** Returns the SQL condition that the value of a column has this key id, which must be one of this node. */
    public static String hasKey(String column, String keyId) {
        return column + " LIKE '" + PREFIX + keyId + ":%'";
    }

    /** Returns whether accepted values with this key id must be written again. */
    public boolean isOutdated(@Nullable String keyId) {
        return keyId == null ? mode != Mode.OFF : !keyId.equals(sealer.keyIds().get(0));
    }

    /**
     * Returns the text to store for a value.
     *
     * @param boundTo the identity of the row, and the plain values to authenticate
     */
    public @Nullable String seal(String boundTo, String column, @Nullable String value) {
        return seal(() -> boundTo, column, value);
    }

    /** Works like {@link #seal(String, String, String)}, but builds the bound values only if this node encrypts. */
    public @Nullable String seal(Supplier<String> boundTo, String column, @Nullable String value) {
        if (value == null || (mode == Mode.OFF && !value.startsWith(PREFIX) && value.indexOf('\0') < 0)) {
            return value;
        }
        String bound = mode == Mode.OFF ? "" : boundTo.get();
        String whole = encode(bound, column, value);
        UnaryOperator<String> summary = SUMMARIES.get(column);
        return summary == null ? whole : encode(bound, column + " summary", summary.apply(value)) + " " + whole;
    }

    /**
     * Returns the value of a column.
     *
     * @throws IllegalArgumentException if the value fails authentication
     */
    public @Nullable String open(String boundTo, String column, ResultSet row) throws SQLException {
        return open(_ -> boundTo, column, row);
    }

    /** Works like {@link #open(String, String, ResultSet)}, but builds the bound values only for a value that is not plain. */
    public @Nullable String open(SqlCallback<ResultSet, String> boundTo, String column, ResultSet row)
            throws SQLException {
        String stored = row.getString(column);
        if (stored == null || isPlain(stored)) {
            return stored;
        }
        return decode(boundTo.run(row), column, stored.substring(stored.indexOf(' ') + 1));
    }

    /** Works like {@link #open}, but returns the summary of a large column, and needs only the start of such a column. */
    @Nullable
    String openSummary(SqlCallback<ResultSet, String> boundTo, String column, ResultSet row) throws SQLException {
        String stored = row.getString(column);
        UnaryOperator<String> summary = SUMMARIES.get(column);
        if (stored == null || summary == null) {
            return open(boundTo, column, row);
        }
        return isPlain(stored)
                ? summary.apply(stored)
                : decode(boundTo.run(row), column + " summary", stored.split(" ", 2)[0]);
    }

    /** Returns a function that builds the bound values at most once, for all columns of one row. */
    static SqlCallback<ResultSet, String> once(SqlCallback<ResultSet, String> boundTo) {
        return new SqlCallback<>() {
            private @Nullable String built;

            @Override
            public String run(ResultSet row) throws SQLException {
                if (built == null) {
                    built = boundTo.run(row);
                }
                return built;
            }
        };
    }

    private boolean isPlain(String stored) {
        return accepts(null) && !stored.startsWith(PREFIX);
    }

    private String encode(String boundTo, String column, String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        String keyId = keyForWriting();
        byte[] stored = keyId == null ? bytes : sealer.seal(column + "/" + boundTo, bytes);
        return PREFIX + (keyId == null ? NO_KEY : keyId) + ":"
                + Base64.getEncoder().encodeToString(stored);
    }

    private String decode(String boundTo, String column, String stored) {
        String keyId = keyOf(stored);
        if (!accepts(keyId)) {
            throw new IllegalArgumentException("its column " + column + " is not encrypted with a key of this node");
        }
        byte[] bytes = Base64.getDecoder().decode(stored.substring(stored.lastIndexOf(':') + 1));
        if (keyId != null) {
            bytes = sealer.open(keyId, column + "/" + boundTo, bytes)
                    .orElseThrow(() -> new IllegalArgumentException("its column " + column
                            + " or a plain column was changed or copied without the encryption key"));
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
