package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.Recurrence;
import org.hatask.internal.durable.TaskJson;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskAttempt;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;

/** The rows that a statement returned: those that can be read, and those that cannot. For one thread. */
final class TaskRows {

    /** Before the former state of a row that cannot be read and is left alone. */
    static final String SET_ASIDE = "UNREADABLE:";

    /** The attempts of a task that has not been begun. */
    static final String NO_ATTEMPTS = "[]";

    /** No task is changed this often. A row with a higher version is quarantined before the version can overflow. */
    static final long MAX_VERSION = Long.MAX_VALUE / 2;

    private final List<TaskRecord> tasks = new ArrayList<>();
    private final List<Unreadable> unreadable = new ArrayList<>();

    /** A row that was found unreadable just now. */
    record Unreadable(String id, long version, String task, String state, String why) {}

    /** Runs the statement, which selects all columns in the order of {@link TaskTables}. */
    static TaskRows of(Statements statements, String statement, Statements.Binder binder) throws SQLException {
        TaskRows rows = new TaskRows();
        statements.query(statement, binder, row -> rows.add(row, true, statements.sql().sealed));
        return rows;
    }

    /** The tasks with these ids, whichever table they are in. */
    static TaskRows find(Statements statements, Collection<String> ids) throws SQLException {
        return find(statements, ids, true);
    }

    /** Finds the tasks with these ids, without reading their payloads. */
    static TaskRows summaries(Statements statements, Collection<String> ids) throws SQLException {
        return find(statements, ids, false);
    }

    /** Runs a statement that selects the columns of summaries. */
    static TaskRows summaries(Statements statements, String statement, Statements.Binder binder) throws SQLException {
        TaskRows rows = new TaskRows();
        statements.query(statement, binder, row -> rows.add(row, false, statements.sql().sealed));
        List<Unreadable> doubtful = List.copyOf(rows.unreadable);
        rows.unreadable.clear();
        for (Unreadable row : doubtful) {
            // The prefix of a column may have been too short. Only the whole row shows that it is corrupt.
            rows.addAll(find(statements, List.of(row.id())));
        }
        return rows.map(TaskRecord::summary);
    }

    private static TaskRows find(Statements statements, Collection<String> ids, boolean payloads) throws SQLException {
        TaskRows rows = new TaskRows();
        for (List<String> some : Lists.parts(ids.stream().distinct().toList(), TaskTables.MAX_LIST)) {
            List<String> padded = Lists.padded(some);
            String statement = statements.sql().find(padded.size(), payloads);
            Statements.Binder binder = parameters -> parameters.texts(padded).texts(padded);
            rows.addAll(payloads ? of(statements, statement, binder) : summaries(statements, statement, binder));
        }
        // A restored or planted row may have the id of a row in the other table.
        Set<String> seen = new HashSet<>();
        rows.tasks.removeIf(task -> !seen.add(task.id()));
        return rows;
    }

    /** Empty when the name is that of no state. */
    static Optional<TaskState> state(String name) {
        return Stream.of(TaskState.values())
                .filter(state -> state.name().equals(name))
                .findFirst();
    }

    TaskRows map(UnaryOperator<TaskRecord> change) {
        TaskRows changed = new TaskRows();
        tasks.stream().map(change).forEach(changed.tasks::add);
        changed.unreadable.addAll(unreadable);
        return changed;
    }

    List<TaskRecord> tasks() {
        return tasks;
    }

    List<Unreadable> unreadable() {
        return unreadable;
    }

    void addAll(TaskRows others) {
        tasks.addAll(others.tasks);
        unreadable.addAll(others.unreadable);
    }

    private boolean add(ResultSet row, boolean payloads, SealedColumns sealed) throws SQLException {
        String state = row.getString("state");
        // A row without an accepted key is not corrupt, so it is not quarantined. KeyScan reports it.
        if (state.startsWith(SET_ASIDE) || !sealed.accepts(row)) {
            return false;
        }
        try {
            return tasks.add(read(row, payloads, sealed));
        } catch (IllegalArgumentException e) {
            return unreadable.add(new Unreadable(
                    row.getString("id"),
                    row.getLong("version"),
                    row.getString("task"),
                    state,
                    String.valueOf(e.getMessage())));
        }
    }

    private static TaskRecord read(ResultSet row, boolean payloads, SealedColumns sealed) throws SQLException {
        long version = row.getLong("version");
        if (version < 0 || version > MAX_VERSION) {
            throw new IllegalArgumentException("its version is out of range");
        }
        TaskState state =
                state(row.getString("state")).orElseThrow(() -> new IllegalArgumentException("its state is unknown"));
        List<TaskAttempt> attempts = attempts(Objects.requireNonNull(sealed.read(row, "attempts", payloads)));
        String failure = sealed.read(row, "failure", payloads);
        String recurrence = sealed.read(row, "recurrence", payloads);
        return new TaskRecord(
                row.getString("id"),
                version,
                row.getString("task"),
                row.getString("signature"),
                Objects.requireNonNull(sealed.read(row, "arguments", payloads)),
                state,
                Objects.requireNonNull(time(row, "submitted_at")),
                row.getString("submitted_by"),
                row.getString("idempotency_key"),
                Objects.requireNonNull(time(row, "due_at")),
                time(row, "expires_at"),
                row.getInt("max_attempts"),
                row.getInt("attempts_before"),
                row.getInt("failures"),
                row.getInt("node_deaths"),
                lease(row),
                row.getBoolean("cancel_requested"),
                attempts,
                sealed.read(row, "progress", payloads),
                sealed.read(row, "checkpoint", payloads),
                sealed.read(row, "result", payloads),
                failure == null ? null : require(TaskJson.readFailure(failure), "its failure"),
                time(row, "ended_at"),
                time(row, "failed_at"),
                recurrence == null
                        ? null
                        : require(TaskJson.readRecurrence(recurrence).map(Recurrence::stored), "when it is due again"));
    }

    private static List<TaskAttempt> attempts(String json) {
        return json.equals(NO_ATTEMPTS) ? List.of() : require(TaskJson.readAttempts(json), "its attempts");
    }

    private static <T> T require(Optional<T> value, String what) {
        return value.orElseThrow(() -> new IllegalArgumentException(what + " cannot be read"));
    }

    private static @Nullable Lease lease(ResultSet row) throws SQLException {
        String worker = row.getString("worker");
        String node = row.getString("node_id");
        return worker == null || node == null ? null : new Lease(worker, node);
    }

    private static @Nullable Instant time(ResultSet row, String column) throws SQLException {
        long millis = row.getLong(column);
        return row.wasNull() ? null : Instant.ofEpochMilli(millis);
    }

    /** Sets the parameters of {@link TaskTables#insert}. */
    static void bindInsert(Parameters parameters, TaskRecord task) throws SQLException {
        for (Column column : Column.ALL) {
            column.bind(parameters, task);
        }
    }

    /** Sets the parameters of {@link TaskTables#insertAll}. */
    static void bindInserts(Parameters parameters, List<TaskRecord> tasks, Set<String> varying) throws SQLException {
        for (Column column : Column.ALL) {
            if (varying.contains(column.name())) {
                parameters.array(column.kind(), tasks.stream().map(task -> parameters.stored(column, task)));
            } else {
                column.bind(parameters, tasks.get(0));
            }
        }
    }

    /** Sets the parameters of {@link TaskTables#update}. */
    static void bindUpdate(Parameters parameters, TaskRecord task) throws SQLException {
        for (Column column : Column.CHANGING) {
            column.bind(parameters, task);
        }
        parameters.text(task.id()).number(task.version());
    }

    /** Sets the parameters of {@link TaskTables#updateAll}. */
    static void bindUpdates(Parameters parameters, List<TaskRecord> tasks) throws SQLException {
        parameters
                .array(Column.Kind.TEXT, tasks.stream().map(TaskRecord::id))
                .array(Column.Kind.NUMBER, tasks.stream().map(TaskRecord::version));
        for (Column column : Column.CHANGING) {
            // Half of the columns are empty, and unnest fills short arrays up with nulls.
            List<@Nullable Object> values = new ArrayList<>();
            tasks.forEach(task -> values.add(parameters.stored(column, task)));
            parameters.array(
                    column.kind(), values.stream().allMatch(Objects::isNull) ? Stream.empty() : values.stream());
        }
    }
}
