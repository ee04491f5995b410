package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.HaTaskRejectedException;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.claim.LaneSignals;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.IdempotencyKey;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.jspecify.annotations.Nullable;

/**
 * Inserts new tasks, except those whose {@link IdempotencyKey} is already stored. The first task that was stored with a
 * key <em>owns</em> it, until a {@link TaskReplacement} stores another. The idempotency keys have their own table, which
 * enforces their uniqueness. An idempotency key stays there when its task moves to the {@linkplain TaskHistory history table}.
 */
final class TaskInsertion {

    /**
     * The maximum number of attempts to insert the idempotency keys. The periodic cleanup may delete a finished task
     * after its idempotency key was found, which is then inserted again.
     */
    static final int MAX_ATTEMPTS = 3;

    static final String INSERT_KEY = """
            INSERT INTO {keys} (cluster, task, idempotency_key, id) VALUES ({cluster}, :task, :key, :id)
            {skipDuplicate cluster, task, idempotency_key}
            """;

    private static final String DELETE_KEY =
            "DELETE FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key AND id = :id";

    private static final String SELECT_KEYS = "SELECT task, idempotency_key, id FROM {keys} {primaryKey}";
    private static final String ONE_KEY = "cluster = {cluster} AND task = :task# AND idempotency_key = :key#";

    /** Holds the outcome. A refusal is thrown only by {@link #get}, because an exception of the write would fail the application's transaction. */
    record Result(List<TaskRecord> stored, @Nullable HaTaskRejectedException refusal) {

        /** Returns the stored task for each submitted task: the task itself, or the owner of its idempotency key. */
        List<TaskRecord> get() {
            if (refusal != null) {
                throw refusal;
            }
            return stored;
        }

        TaskRecord single() {
            return get().getFirst();
        }
    }

    private final List<TaskRecord> tasks;
    private final EncryptedColumns encryptedColumns;
    private final DuplicateCheck check;
    private final @Nullable CorruptRowQuarantine committed;
    private final Map<IdempotencyKey, TaskRecord> firstByIdempotencyKey = new TreeMap<>();

    /**
     * Prepares the insertion.
     *
     * @param committed finds tasks that were committed after this transaction took its snapshot; null if the transaction sees all of them
     */
    TaskInsertion(
            List<TaskRecord> tasks,
            EncryptedColumns encrypted,
            DuplicateCheck check,
            @Nullable CorruptRowQuarantine committed) {
        this.tasks = tasks;
        this.encryptedColumns = encrypted;
        this.check = check;
        this.committed = committed;
        for (TaskRecord task : tasks) {
            IdempotencyKey.of(task)
                    .ifPresent(idempotencyKey -> firstByIdempotencyKey.putIfAbsent(idempotencyKey, task));
        }
    }

    boolean isOneStatement() {
        return firstByIdempotencyKey.isEmpty()
                && tasks.stream().noneMatch(task -> Lane.hasKey(task.flow()))
                && SqlSession.perStatement(tasks, Column::textLength).size() == 1;
    }

    Result write(SqlSession session) throws SQLException {
        if (firstByIdempotencyKey.isEmpty()) {
            insert(session, tasks, encryptedColumns);
            return new Result(tasks, null);
        }
        for (int attempt = 1; ; attempt++) {
            Map<IdempotencyKey, String> ids = acquireKeys(session);
            Map<IdempotencyKey, TaskRecord> owners = ids.isEmpty() ? Map.of() : findOwners(session, ids);
            Result result = insertUnlessRefused(session, owners);
            if (result != null) {
                return result;
            }
            if (attempt == MAX_ATTEMPTS) {
                if (ids.size() < firstByIdempotencyKey.size()) {
                    throw idempotencyKeyOutsideSnapshot();
                }
                throw unreadableOwner(earlierOwnerIds(ids), session);
            }
        }
    }

    /** Checks the duplicates, and inserts the other tasks. Returns null, and writes nothing, if an owner was deleted or cannot be read. */
    @SuppressWarnings("ReferenceEquality") // Of two equal tasks, only one owns the idempotency key.
    private @Nullable Result insertUnlessRefused(SqlSession session, Map<IdempotencyKey, TaskRecord> owners)
            throws SQLException {
        if (owners.size() < firstByIdempotencyKey.size()) {
            return null;
        }
        List<TaskRecord> stored = new ArrayList<>();
        List<TaskRecord> newTasks = new ArrayList<>();
        for (TaskRecord task : tasks) {
            TaskRecord owner = IdempotencyKey.of(task).map(owners::get).orElse(task);
            stored.add(owner);
            if (owner == task) {
                newTasks.add(task);
            } else if (check.mayRefuse(task, owner.context())) {
                TaskRecord whole = withValues(session, owner);
                if (whole == null) {
                    return null;
                }
                Optional<String> refusal = check.findRefusal(task, whole);
                if (refusal.isPresent()) {
                    releaseKeys(session, owners);
                    return new Result(List.of(), new HaTaskRejectedException(refusal.get(), task.task(), null));
                }
            }
        }
        insert(session, newTasks, encryptedColumns);
        return new Result(stored, null);
    }

    /** Inserts the rows and the signals of tasks that have no idempotency key, or already own theirs. */
    static void insert(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted) throws SQLException {
        Map<String, Long> positions = LaneSignals.writeWithPositions(session, tasks, encrypted);
        for (List<TaskRecord> part : SqlSession.perStatement(tasks, Column::textLength)) {
            List<Map<String, Object>> rows = new ArrayList<>(part.size());
            for (TaskRecord task : part) {
                Map<String, Object> row = Column.values(Column.ALL, task, encrypted);
                row.put(Column.POSITION, SqlSession.nullable(positions.get(task.id()), Types.BIGINT));
                rows.add(row);
            }
            RowInsertion.TASKS.insert(session, rows);
        }
    }

    static void insertIntoHistory(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        for (List<TaskRecord> part : SqlSession.perStatement(tasks, Column::textLength)) {
            RowInsertion.HISTORY.insert(
                    session,
                    part.stream()
                            .map(task -> Column.values(Column.IN_HISTORY, task, encrypted))
                            .toList());
        }
    }

    /** Inserts the missing idempotency keys, and returns the id of the task that owns each of them. */
    private Map<IdempotencyKey, String> acquireKeys(SqlSession session) throws SQLException {
        insertKeys(session);
        return readKeys(session);
    }

    private List<String> earlierOwnerIds(Map<IdempotencyKey, String> ids) {
        List<String> earlier = new ArrayList<>();
        firstByIdempotencyKey.forEach((idempotencyKey, task) -> {
            String id = ids.get(idempotencyKey);
            if (id != null && !id.equals(task.id())) {
                earlier.add(id);
            }
        });
        return earlier;
    }

    /** Returns the readable owners of this submission's idempotency keys. An earlier task has no values, because all of them may not fit into memory. */
    private Map<IdempotencyKey, TaskRecord> findOwners(SqlSession session, Map<IdempotencyKey, String> ids)
            throws SQLException {
        Map<IdempotencyKey, TaskRecord> owners = new HashMap<>();
        firstByIdempotencyKey.forEach((idempotencyKey, task) -> {
            if (task.id().equals(ids.get(idempotencyKey))) {
                owners.put(idempotencyKey, task);
            }
        });
        for (TaskRecord earlier : find(session, earlierOwnerIds(ids), false)) {
            IdempotencyKey.of(earlier)
                    .filter(firstByIdempotencyKey::containsKey)
                    .ifPresent(idempotencyKey -> owners.put(idempotencyKey, earlier));
        }
        return owners;
    }

    /** Returns the whole record of an owner; null if it was deleted meanwhile, or cannot be read. A replacement may have changed its context. */
    private @Nullable TaskRecord withValues(SqlSession session, TaskRecord owner) throws SQLException {
        TaskRecord first = firstByIdempotencyKey.get(IdempotencyKey.of(owner).orElseThrow());
        if (first != null && first.id().equals(owner.id())) {
            return first;
        }
        List<TaskRecord> found = find(session, List.of(owner.id()), true);
        return found.isEmpty() ? null : found.get(0);
    }

    /** Deletes the idempotency keys that this insertion has acquired. */
    private void releaseKeys(SqlSession session, Map<IdempotencyKey, TaskRecord> owners) throws SQLException {
        List<Map.Entry<IdempotencyKey, TaskRecord>> acquired = firstByIdempotencyKey.entrySet().stream()
                .filter(owners.entrySet()::contains)
                .toList();
        session.batch(
                DELETE_KEY,
                acquired,
                key -> key.getKey().row(session.dialect(), key.getValue().id()));
    }

    /** Returns the error for an idempotency key that can be neither inserted nor read, as in H2. PostgreSQL reports this conflict itself. */
    static SQLException idempotencyKeyOutsideSnapshot() {
        return new SQLException("A concurrent transaction has submitted the same idempotency key", "40001");
    }

    static TaskStoreException unreadableOwner(List<String> ids, SqlSession session) {
        return new TaskStoreException(
                "The submission failed, because an existing task with the same idempotency key cannot be "
                        + "read. Its id is one of "
                        + ids
                        + ". Check the log for a missing encryption key. Otherwise fix the task, or delete it and its row in "
                        + session.templates().sql("{keys}") + ".",
                null);
    }

    private List<TaskRecord> find(SqlSession session, List<String> ids, boolean withValues) throws SQLException {
        List<TaskRecord> found =
                search(new TaskRows(session, encryptedColumns), ids, withValues).tasks();
        Set<String> missing = new HashSet<>(ids);
        found.forEach(task -> missing.remove(task.id()));
        if (committed != null && !missing.isEmpty()) {
            found.addAll(committed.read(rows -> search(rows, missing, withValues)));
        }
        return found;
    }

    private static TaskRows search(TaskRows rows, Collection<String> ids, boolean withValues) throws SQLException {
        return withValues ? rows.find(ids, true) : rows.findWithoutValues(ids);
    }

    private void insertKeys(SqlSession session) throws SQLException {
        List<Map<String, ?>> rows = new ArrayList<>();
        firstByIdempotencyKey.forEach(
                (idempotencyKey, task) -> rows.add(idempotencyKey.row(session.dialect(), task.id())));
        session.insertAllIfAbsent(INSERT_KEY, rows);
    }

    /** Returns the id of the task that owns each existing idempotency key. */
    private Map<IdempotencyKey, String> readKeys(SqlSession session) throws SQLException {
        Map<IdempotencyKey, String> ids = new HashMap<>();
        TaskDialect dialect = TaskDialect.of(session);
        for (List<IdempotencyKey> chunk : SqlSession.partition(List.copyOf(firstByIdempotencyKey.keySet()))) {
            List<Map<String, ?>> sets = chunk.stream()
                    .<Map<String, ?>>map(key -> Map.of("task", key.task(), "key", key.storedKey(dialect)))
                    .toList();
            dialect.readAfterSkippedInsert(
                            session,
                            SELECT_KEYS,
                            ONE_KEY,
                            sets,
                            row -> Map.entry(IdempotencyKey.read(row, dialect), row.getString("id")))
                    .forEach(owner -> ids.put(owner.getKey(), owner.getValue()));
        }
        return ids;
    }
}
