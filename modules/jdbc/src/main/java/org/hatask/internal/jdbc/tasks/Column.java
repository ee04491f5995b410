package org.hatask.internal.jdbc.tasks;

import java.sql.Types;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.KeyHash;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.jspecify.annotations.Nullable;

/**
 * Maps a part of a {@link TaskRecord} to a column of the task table. The inserts and updates of the task store are
 * generated from the lists in this class. Statements bind the value to a parameter that has the name of the column.
 *
 * @param value returns the unencrypted value that is written for a task, or null
 */
record Column(String name, ColumnType kind, Function<TaskRecord, @Nullable Object> value) {

    /** The column of the {@linkplain LaneSignals position}. A record has no position, so {@link TaskInsertion} supplies the value. */
    static final String POSITION = "place";

    /**
     * The columns that only a submission writes. Here and in the updated columns, the id of the encryption key is null,
     * because {@link EncryptedColumns#write} supplies it.
     */
    private static final List<Column> INSERT_ONLY_COLUMNS = List.of(
            text("id", TaskRecord::id),
            text("task", TaskRecord::task),
            number("submitted_at", task -> millis(task.submittedAt())),
            text("submitted_by", TaskRecord::submittedBy),
            text("idempotency_key", TaskRecord::key),
            text("key_hash", task -> KeyHash.of(task.flow())),
            text(KeyText.COLUMN, task -> KeyText.write(task.flow().key())),
            new Column("ordered", ColumnType.FLAG, task -> task.flow().ordered()),
            number(POSITION, task -> null),
            text("predecessor", task -> task.flow().predecessor()),
            text(
                    "schedule_id",
                    task -> task.schedule() == null ? null : task.schedule().scheduleId()),
            number(
                    "scheduled_for",
                    task -> task.schedule() == null
                            ? null
                            : millis(task.schedule().scheduledFor())),
            text("batch_id", task -> task.batch() == null ? null : task.batch().batchId()),
            number(
                    "batch_index",
                    task -> task.batch() == null || task.batch().index() == null
                            ? null
                            : Long.valueOf(task.batch().index())),
            new Column(
                    "provisional",
                    ColumnType.FLAG,
                    task -> task.batch() == null ? null : task.batch().provisional()),
            text("arguments", TaskRecord::arguments),
            text(EncryptedColumns.ARGUMENTS_KEY, task -> null));

    /** The columns that every update writes. Writing a task increments its version. */
    static final List<Column> UPDATED_COLUMNS = List.of(
            number("version", task -> task.version() + 1),
            text("signature", TaskRecord::signature),
            text("state", task -> task.state().name()),
            number("claim_no", TaskRecord::claimNo),
            number("due_at", task -> millis(task.dueAt())),
            number("priority", task -> (long) task.flow().priority()),
            number("expires_at", task -> millis(task.expiresAt())),
            text("on_failure", TaskRecord::onFailure),
            number("max_attempts", task -> (long) task.maxAttempts()),
            number("attempts_before", task -> (long) task.attemptsBefore()),
            number("failures", task -> (long) task.failures()),
            number("node_deaths", task -> (long) task.nodeDeaths()),
            new Column("cancel_requested", ColumnType.FLAG, TaskRecord::cancelRequested),
            text("last_node_id", TaskRecord::lastNode),
            number("ended_at", task -> millis(task.endedAt())),
            number("failed_at", task -> millis(task.failedAt())),
            text(
                    "attempts",
                    task -> task.endedAttempts().isEmpty()
                            ? TaskRows.NO_ATTEMPTS
                            : TaskJson.writeAttempts(task.endedAttempts())),
            text("progress", TaskRecord::progress),
            text("checkpoint", TaskRecord::checkpoint),
            text("result", TaskRecord::result),
            text("failure", task -> TaskJson.writeFailure(task.failure())),
            text(EncryptedColumns.UPDATE_KEY, task -> null),
            text("lane", LaneTables::laneColumn),
            text("worker", task -> task.lease() == null ? null : task.lease().worker()),
            text("running_attempt", Column::runningAttempt));

    static final List<Column> ALL = Stream.concat(INSERT_ONLY_COLUMNS.stream(), UPDATED_COLUMNS.stream())
            .toList();

    /** The columns of the history table, which holds finished tasks and so needs no columns for the claiming worker. */
    static final List<Column> IN_HISTORY = ALL.stream()
            .filter(column -> !List.of("lane", "worker", "running_attempt").contains(column.name))
            .toList();

    /** The type of a column's parameter. */
    enum ColumnType {
        TEXT(Types.VARCHAR, "text", String[]::new),
        NUMBER(Types.BIGINT, "int8", Long[]::new),
        TIME(Types.TIMESTAMP, "timestamptz", Instant[]::new),
        FLAG(Types.BOOLEAN, "bool", Boolean[]::new);

        private final int sqlType;
        private final String postgreSqlType;
        private final IntFunction<Object[]> newArray;

        ColumnType(int sqlType, String postgreSqlType, IntFunction<Object[]> newArray) {
            this.sqlType = sqlType;
            this.postgreSqlType = postgreSqlType;
            this.newArray = newArray;
        }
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

    private static @Nullable Long millis(@Nullable Instant time) {
        return time == null ? null : time.toEpochMilli();
    }

    /** Returns a comma-separated list with one SQL expression for each column. */
    static String join(List<Column> columns, Function<Column, String> expression) {
        return columns.stream().map(expression).collect(Collectors.joining(", "));
    }

    /**
     * Returns the SQL that selects the column for a {@linkplain TaskRecord#summary summary}, which omits the large
     * serialized values. In a failure that value comes last, so the start of the column is enough.
     */
    String summary() {
        return switch (name) {
            case "arguments" -> "'' AS arguments";
            case "result" -> "NULL AS result";
            case "checkpoint" -> "CASE WHEN checkpoint IS NOT NULL THEN '' END AS checkpoint";
            case "failure", KeyText.COLUMN -> "SUBSTRING(" + name + ", 1, 4000) AS " + name;
            default -> name;
        };
    }

    /** Returns the SQL for this column's parameter in {@link #arrays}. */
    String arrayParameter() {
        return "CAST(:" + name + " AS " + kind.postgreSqlType + "[])";
    }

    /** Returns the parameters that write these columns of one task, and its {@code id} and {@code oldVersion}. */
    static Map<String, Object> values(List<Column> columns, TaskRecord task, EncryptedColumns encrypted) {
        Map<String, Object> values = new HashMap<>(Map.of("id", task.id(), "oldVersion", task.version()));
        for (Column column : columns) {
            values.put(column.name, SqlSession.nullable(encrypted.write(column, task), column.kind.sqlType));
        }
        return values;
    }

    /** Returns the parameters of {@link #values} for many tasks, as one PostgreSQL array each. */
    static Map<String, Object> arrays(List<Column> columns, List<TaskRecord> tasks, EncryptedColumns encrypted) {
        Map<String, Object> arrays = new HashMap<>();
        arrays.put("id", tasks.stream().map(TaskRecord::id).toArray(String[]::new));
        arrays.put("oldVersion", tasks.stream().map(TaskRecord::version).toArray(Long[]::new));
        for (Column column : columns) {
            Object[] values =
                    tasks.stream().map(task -> encrypted.write(column, task)).toArray(column.kind.newArray);
            // Half of the columns are usually empty, and unnest pads a short array with nulls.
            arrays.put(column.name, Stream.of(values).allMatch(Objects::isNull) ? Arrays.copyOf(values, 0) : values);
        }
        return arrays;
    }
}
