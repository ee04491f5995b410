package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.hatask.internal.durable.Recurrence;
import org.hatask.internal.durable.TaskJson;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * A column of the table of tasks.
 *
 * @param value what stands in it when a task has become this, a value of the kind or null
 */
record Column(String name, Kind kind, Function<TaskRecord, @Nullable Object> value) {

    /** Those that stay as they were submitted. */
    private static final List<Column> FIXED = List.of(
            text("id", TaskRecord::id),
            text("task", TaskRecord::task),
            number("submitted_at", task -> millis(task.submittedAt())),
            text("submitted_by", TaskRecord::submittedBy),
            text("idempotency_key", TaskRecord::key),
            text("arguments", TaskRecord::arguments),
            text(SealedColumns.ARGUMENTS_KEY, task -> null));

    /** Those that change while a task goes its way. The version becomes one more. */
    static final List<Column> CHANGING = List.of(
            number("version", task -> task.version() + 1),
            text("signature", TaskRecord::signature),
            text("state", task -> task.state().name()),
            number("due_at", task -> millis(task.dueAt())),
            number("expires_at", task -> millis(task.expiresAt())),
            number("max_attempts", task -> (long) task.maxAttempts()),
            number("attempts_before", task -> (long) task.attemptsBefore()),
            number("failures", task -> (long) task.failures()),
            number("node_deaths", task -> (long) task.nodeDeaths()),
            new Column("cancel_requested", Kind.FLAG, TaskRecord::cancelRequested),
            text("last_node_id", TaskRecord::lastNode),
            number("ended_at", task -> millis(task.endedAt())),
            number("failed_at", task -> millis(task.failedAt())),
            text(
                    "attempts",
                    task -> task.attempts().isEmpty() ? TaskRows.NO_ATTEMPTS : TaskJson.writeAttempts(task.attempts())),
            text("progress", TaskRecord::progress),
            text("checkpoint", TaskRecord::checkpoint),
            text("result", TaskRecord::result),
            text("failure", task -> TaskJson.writeFailure(task.failure())),
            text("recurrence", task -> TaskJson.writeRecurrence(Recurrence.ofNullable(task))),
            text(SealedColumns.UPDATE_KEY, task -> null),
            text("worker", task -> worker(task.lease())),
            text("node_id", task -> nodeId(task.lease())));

    static final List<Column> ALL =
            Stream.concat(FIXED.stream(), CHANGING.stream()).toList();

    /** What is in a column; an INTEGER takes a number, too. */
    enum Kind {
        TEXT("text", String[]::new),
        NUMBER("int8", Long[]::new),
        FLAG("bool", Boolean[]::new);

        /** In PostgreSQL. */
        final String type;

        /** Its driver sends an array of the very type in binary, and any other as text that must be parsed. */
        final IntFunction<Object[]> array;

        Kind(String type, IntFunction<Object[]> array) {
            this.type = type;
            this.array = array;
        }
    }

    private static Column text(String name, Function<TaskRecord, @Nullable Object> value) {
        return new Column(name, Kind.TEXT, value);
    }

    private static Column number(String name, Function<TaskRecord, @Nullable Object> value) {
        return new Column(name, Kind.NUMBER, value);
    }

    private static @Nullable Long millis(@Nullable Instant time) {
        return time == null ? null : time.toEpochMilli();
    }

    private static @Nullable String worker(@Nullable Lease lease) {
        return lease == null ? null : lease.worker();
    }

    private static @Nullable String nodeId(@Nullable Lease lease) {
        return lease == null ? null : lease.nodeId();
    }

    /** Names of those in which these tasks differ, as new ones do in few; always with those in which they are expected to. */
    static Set<String> varying(List<TaskRecord> tasks, SealedColumns sealed) {
        Set<String> names = new HashSet<>(List.of("id", "arguments"));
        for (Column column : ALL) {
            if (names.contains(column.name)) {
                continue;
            }
            // Compares the stored values, because equal values differ once they are encrypted.
            Object first = sealed.write(column, tasks.get(0));
            if (tasks.stream().anyMatch(task -> !Objects.equals(first, sealed.write(column, task)))) {
                names.add(column.name);
            }
        }
        return names;
    }

    /** A parameter for the values of many tasks, in PostgreSQL. */
    String array() {
        return "CAST(? AS " + kind.type + "[])";
    }

    void bind(Parameters parameters, TaskRecord task) throws SQLException {
        Object column = parameters.stored(this, task);
        switch (kind) {
            case TEXT -> parameters.text((String) column);
            case NUMBER -> parameters.number((Long) column);
            case FLAG -> parameters.flag(Boolean.TRUE.equals(column));
        }
    }
}
