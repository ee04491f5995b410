package org.hatask.internal.jdbc.rows;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.text.KeyHash;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.SqlParameterValue;
import org.springframework.util.CollectionUtils;

/**
 * Maps a part of a {@link TaskRecord} to a column of the task table. The inserts and updates of the task store are
 * generated from the lists in this class. Statements bind the value to a parameter that has the name of the column.
 *
 * @param value returns the unencrypted value that is written for a task, or null
 */
public record Column(String name, ColumnType kind, Function<TaskRecord, @Nullable Object> value) {

    /** The column of the position. A record has no position, so {@code TaskInsertion} supplies the value. */
    public static final String POSITION = "place";

    /**
     * The column of the submitter's context. The other {@link #ENCRYPTED} columns are bound to its plain text in addition to
     * {@link #boundTo}. So the user cannot be removed, nor exchanged for the user of a call that the task has replaced.
     */
    public static final String CONTEXT = "caller_context";

    /** The columns that only a submission writes. */
    private static final List<Column> INSERT_ONLY_COLUMNS = List.of(
            text("id", TaskRecord::id),
            text("task", TaskRecord::task),
            time("submitted_at", TaskRecord::submittedAt),
            text("submitted_by", TaskRecord::submittedBy),
            text("idempotency_key", TaskRecord::idempotencyKey),
            text("failure_of", TaskRecord::failureOf),
            text("key_hash", task -> null),
            new Column("ordered", ColumnType.FLAG, task -> task.flow().ordered()),
            number(POSITION, task -> null),
            text("predecessor", task -> task.flow().predecessor()),
            text(
                    "schedule_id",
                    task -> task.schedule() == null ? null : task.schedule().scheduleId()),
            time(
                    "scheduled_for",
                    task -> task.schedule() == null ? null : task.schedule().scheduledFor()),
            text("batch_id", task -> task.batch() == null ? null : task.batch().batchId()),
            number(
                    "batch_index",
                    task -> task.batch() == null || task.batch().index() == null
                            ? null
                            : Long.valueOf(task.batch().index())),
            new Column(
                    "provisional",
                    ColumnType.FLAG,
                    task -> task.batch() == null ? null : task.batch().provisional()));

    /** The columns that an update may write. */
    static final List<Column> UPDATED_COLUMNS = List.of(
            text("state", task -> task.state().name()),
            number("claim_no", TaskRecord::claimNo),
            time("due_at", TaskRecord::dueAt),
            text("unreadable_on", Column::unreadableOn),
            number("unreadable_group", Column::unreadableGroup),
            text("failed_on", task -> NodeList.write(task.avoidance().failedOn())),
            time("avoid_until", task -> task.avoidance().until()),
            number("priority", task -> (long) task.flow().priority()),
            time("expires_at", TaskRecord::expiresAt),
            text("on_failure", TaskRecord::onFailure),
            number("max_attempts", task -> (long) task.maxAttempts()),
            number("attempts_before", task -> (long) task.attemptsBefore()),
            number("failures", task -> (long) task.failures()),
            number("node_deaths", task -> (long) task.nodeDeaths()),
            text(
                    "lost_advancing",
                    task -> task.lostAdvancing().isEmpty() ? null : TaskJson.toJson(task.lostAdvancing())),
            new Column("cancel_requested", ColumnType.FLAG, TaskRecord::cancelRequested),
            text("last_node_id", TaskRecord::lastNode),
            time("ended_at", TaskRecord::endedAt),
            time("failed_at", TaskRecord::failedAt),
            text(
                    "attempts",
                    task -> task.endedAttempts().isEmpty()
                            ? TaskRows.NO_ATTEMPTS
                            : TaskJson.writeAttempts(task.endedAttempts())),
            text("arguments", TaskRecord::arguments),
            text(CONTEXT, task -> task.context().isEmpty() ? null : task.context()),
            text("task_key", task -> task.flow().key()),
            text(EncryptedColumns.KEY_ID, task -> null),
            text("progress", TaskRecord::progress),
            text("result", TaskRecord::result),
            text("failure", task -> TaskJson.writeFailure(task.failure())),
            text("worker_id", task -> task.lease() == null ? null : task.lease().worker()),
            text("running_attempt", Column::runningAttempt));

    public static final List<Column> ALL = Stream.concat(INSERT_ONLY_COLUMNS.stream(), UPDATED_COLUMNS.stream())
            .toList();

    /** The columns of the history table, which holds finished tasks and so needs neither a position nor a worker. */
    public static final List<Column> IN_HISTORY = ALL.stream()
            .filter(column -> !List.of(POSITION, "unreadable_group", "worker_id", "running_attempt")
                    .contains(column.name))
            .toList();

    /** The columns that hold the application's data. The context comes first, because it is needed to decrypt the others. */
    public static final List<String> ENCRYPTED =
            List.of(CONTEXT, "arguments", "task_key", "attempts", "progress", "result", "failure");

    /**
     * The unencrypted columns that determine which code runs, and for whom. Decryption fails if one of them has changed since the
     * encryption, so a write that changes one of them must also write all {@link #ENCRYPTED} columns. Nodes of all
     * versions must use this list, so never change it.
     */
    static final List<Column> AUTHENTICATED = Stream.of(
                    "id",
                    "task",
                    "submitted_at",
                    "submitted_by",
                    "idempotency_key",
                    "ordered",
                    "max_attempts",
                    "expires_at",
                    "on_failure",
                    "failure_of",
                    "schedule_id",
                    "scheduled_for",
                    "batch_id",
                    "batch_index",
                    "provisional")
            .map(Column::named)
            .toList();

    /** The type of a column's parameter. */
    public enum ColumnType {
        TEXT(Types.VARCHAR),
        NUMBER(Types.BIGINT),
        TIME(Types.TIMESTAMP),
        FLAG(Types.BOOLEAN);

        @SuppressWarnings("ImmutableEnumChecker") // Nothing changes the value.
        private final Object absent;

        ColumnType(int sqlType) {
            absent = SqlSession.nullable(null, sqlType);
        }
    }

    public static Column named(String name) {
        return ALL.stream()
                .filter(column -> column.name.equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the columns that must be written for a change. */
    public static List<Column> changedBy(TaskChange change) {
        Predicate<Column> differs =
                column -> !Objects.equals(column.value.apply(change.before()), column.value.apply(change.after()));
        // All encrypted values are bound to the authenticated columns and the context.
        return AUTHENTICATED.stream().anyMatch(differs)
                        || !boundFlags(change.before()).equals(boundFlags(change.after()))
                        || !change.before().context().equals(change.after().context())
                ? UPDATED_COLUMNS
                : UPDATED_COLUMNS.stream().filter(differs).toList();
    }

    private static Column text(String name, Function<TaskRecord, @Nullable Object> value) {
        return new Column(name, ColumnType.TEXT, value);
    }

    private static Column number(String name, Function<TaskRecord, @Nullable Object> value) {
        return new Column(name, ColumnType.NUMBER, value);
    }

    private static @Nullable String runningAttempt(TaskRecord task) {
        List<TaskAttempt> running = task.attempts()
                .subList(task.endedAttempts().size(), task.attempts().size());
        return running.isEmpty() ? null : TaskJson.writeAttempts(running);
    }

    private static @Nullable String unreadableOn(TaskRecord task) {
        return task.unreadableOn().isEmpty() ? null : String.join(",", new TreeSet<>(task.unreadableOn()));
    }

    /** Returns a hash, because the list of incarnations may be too long for an index. */
    private static @Nullable Long unreadableGroup(TaskRecord task) {
        if (task.unreadableOn().isEmpty()) {
            return null;
        }
        return KeyHash.asLong(unreadableOn(task) + " " + task.task()) & TaskRows.MAX_COUNTER;
    }

    private static Column time(String name, Function<TaskRecord, @Nullable Object> value) {
        return new Column(name, ColumnType.TIME, value);
    }

    /** Returns a comma-separated list with one SQL expression for each column. */
    public static String join(List<Column> columns, Function<Column, String> expression) {
        return columns.stream().map(expression).collect(Collectors.joining(", "));
    }

    /**
     * Returns the SQL that selects the column for a {@linkplain TaskRecord#summary summary}, which omits the large
     * serialized values. The start of such a column is enough for {@link EncryptedColumns#openSummary}.
     */
    public String summary() {
        return switch (name) {
            case "arguments", "result" ->
                "CASE WHEN encryption_key IS NOT NULL THEN SUBSTRING(%1$s, 1, 100) END AS %1$s".formatted(name);
            case "failure", "task_key" -> "SUBSTRING(" + name + ", 1, 4000) AS " + name;
            default -> name;
        };
    }

    /** Returns the value to store for a task. Also supplies the values that depend on a secret, which a record does not have. */
    @Nullable
    Object stored(TaskRecord task, EncryptedColumns encrypted) {
        Object plain = switch (name) {
            case EncryptedColumns.KEY_ID -> encrypted.keyForWriting();
            case "key_hash" ->
                Lane.hasKey(task.flow()) ? encrypted.keyHash(task.flow().key()) : null;
            default -> value.apply(task);
        };
        if (plain instanceof String text && ENCRYPTED.contains(name)) {
            String context = name.equals(CONTEXT) ? "" : task.context();
            return encrypted.seal(() -> boundTo(task) + context, name, text);
        }
        return plain;
    }

    /** Returns the {@link #AUTHENTICATED} values of a task, whether the task has a key, and whether it is staged. */
    static String boundTo(TaskRecord task) {
        return TaskJson.toJson(AUTHENTICATED.stream()
                        .<@Nullable Object>map(column -> column.value.apply(task))
                        .toList())
                + boundFlags(task);
    }

    private static String boundFlags(TaskRecord task) {
        return String.valueOf(task.flow().key() != null) + (task.state() == TaskState.STAGED);
    }

    /** Returns the same text as {@link #boundTo(TaskRecord)} for a row. */
    public static String boundTo(ResultSet row) throws SQLException {
        List<@Nullable Object> values = new ArrayList<>();
        for (Column column : AUTHENTICATED) {
            Object value = switch (column.kind) {
                case TEXT -> row.getString(column.name);
                case NUMBER -> row.getLong(column.name);
                case TIME -> SqlTimes.read(row, column.name);
                case FLAG -> row.getBoolean(column.name);
            };
            values.add(row.wasNull() ? null : value);
        }
        return TaskJson.toJson(values)
                + (row.getString("task_key") != null)
                + TaskState.STAGED.name().equals(row.getString("state"));
    }

    /** Returns the parameters that write these columns of one task, and its {@code id}. */
    public static Map<String, Object> values(List<Column> columns, TaskRecord task, EncryptedColumns encrypted) {
        Map<String, Object> values = CollectionUtils.newHashMap(columns.size() + 1);
        values.put("id", task.id());
        for (Column column : columns) {
            values.put(column.name, Objects.requireNonNullElse(column.stored(task, encrypted), column.kind.absent));
        }
        return values;
    }

    /** Returns the number of characters in the text columns of a task, before any encryption. */
    public static long textLength(TaskRecord task) {
        long length = 0;
        for (Column column : ALL) {
            if (column.value.apply(task) instanceof String text) {
                length += text.length();
            }
        }
        return length;
    }

    /** Returns this column's value in a result of {@link #values}. */
    public @Nullable Object valueIn(Map<String, Object> row) {
        Object parameter = row.get(name);
        return parameter instanceof SqlParameterValue ? null : parameter;
    }
}
