package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.Database;
import org.hatask.spi.TaskRecord;

/**
 * Writes new tasks, but for those whose idempotency key is known. Keys are in a table of their own, where they stay while their
 * task goes from one table to the other, so that the database itself sees to it that there is one of each.
 */
final class Insertion {

    /** How often, in between, somebody else may delete the task whose key was found. */
    private static final int TRIES = 3;

    private final List<TaskRecord> tasks;
    private final Function<Collection<String>, List<TaskRecord>> elsewhere;
    private final Map<IdempotencyKey, TaskRecord> firstByKey = new TreeMap<>();

    /** @param elsewhere finds tasks that this transaction does not see, since it began earlier */
    Insertion(List<TaskRecord> tasks, Function<Collection<String>, List<TaskRecord>> elsewhere) {
        this.tasks = tasks;
        this.elsewhere = elsewhere;
        for (TaskRecord task : tasks) {
            IdempotencyKey.of(task).ifPresent(key -> firstByKey.putIfAbsent(key, task));
        }
    }

    boolean isOneStatement(boolean takesArrays) {
        return firstByKey.isEmpty() && tasks.size() <= (takesArrays ? TaskTables.MAX_LIST : 1);
    }

    /** @return for every task the one that is kept: itself, or that which has its key */
    List<TaskRecord> write(Statements statements) throws SQLException {
        Map<IdempotencyKey, TaskRecord> owners = firstByKey.isEmpty() ? Map.of() : takeKeys(statements);
        List<TaskRecord> kept = new ArrayList<>();
        List<TaskRecord> fresh = new ArrayList<>();
        for (TaskRecord task : tasks) {
            TaskRecord owner = IdempotencyKey.of(task).map(owners::get).orElse(task);
            kept.add(owner.version() == 0 ? owner.withVersion(1) : owner);
            if (owner == task) {
                fresh.add(task);
            }
        }
        insert(statements, fresh);
        return kept;
    }

    private static void insert(Statements statements, List<TaskRecord> fresh) throws SQLException {
        TaskTables sql = statements.sql();
        if (fresh.size() == 1) {
            statements.insert(sql.insert, parameters -> TaskRows.bindInsert(parameters, fresh.get(0)));
        } else if (sql.database.takesArrays()) {
            for (List<TaskRecord> some : Lists.parts(fresh, TaskTables.MAX_LIST)) {
                Set<String> varying = Column.varying(some, sql.sealed);
                statements.insert(
                        sql.insertAll(varying), parameters -> TaskRows.bindInserts(parameters, some, varying));
            }
        } else if (!fresh.isEmpty()) {
            statements.batch(sql.insert, fresh, TaskRows::bindInsert);
        }
    }

    /** Inserts the keys that are not there, and finds the tasks that have them. */
    private Map<IdempotencyKey, TaskRecord> takeKeys(Statements statements) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            insertKeys(statements);
            Map<IdempotencyKey, String> ids = readKeys(statements);
            Map<IdempotencyKey, TaskRecord> owners = new HashMap<>();
            List<String> others = new ArrayList<>();
            firstByKey.forEach((key, task) -> {
                String id = ids.get(key);
                if (task.id().equals(id)) {
                    owners.put(key, task);
                } else if (id != null) {
                    others.add(id);
                }
            });
            for (TaskRecord known : find(statements, others)) {
                IdempotencyKey.of(known).ifPresent(key -> owners.put(key, known));
            }
            if (owners.keySet().containsAll(firstByKey.keySet())) {
                return owners;
            }
            if (attempt == TRIES) {
                throw new TaskStoreException(
                        "There is a task with the idempotency key of one that was submitted, but it cannot be read: one of "
                                + others
                                + ". Check the log for a missing encryption key. Otherwise fix the task, or delete it and its row in "
                                + statements.sql().keys + ".",
                        null);
            }
        }
    }

    private List<TaskRecord> find(Statements statements, List<String> ids) throws SQLException {
        if (ids.isEmpty()) {
            return List.of();
        }
        List<TaskRecord> found = new ArrayList<>(TaskRows.find(statements, ids).tasks());
        List<String> missing = new ArrayList<>(ids);
        found.forEach(task -> missing.remove(task.id()));
        if (!missing.isEmpty()) {
            found.addAll(elsewhere.apply(missing));
        }
        return found;
    }

    private void insertKeys(Statements statements) throws SQLException {
        TaskTables sql = statements.sql();
        Database database = sql.database;
        if (database.ignoresDuplicates()) {
            statements.batch(sql.insertKey, firstByKey.entrySet(), (parameters, entry) -> entry.getKey()
                    .bind(parameters, sql.database)
                    .text(entry.getValue().id()));
            return;
        }
        for (Map.Entry<IdempotencyKey, TaskRecord> entry : firstByKey.entrySet()) {
            database.insertUnlessThere(
                    statements.connection(),
                    () -> statements.insert(sql.insertKey, parameters -> entry.getKey()
                            .bind(parameters, sql.database)
                            .text(entry.getValue().id())));
        }
    }

    private Map<IdempotencyKey, String> readKeys(Statements statements) throws SQLException {
        TaskTables sql = statements.sql();
        Map<IdempotencyKey, String> ids = new HashMap<>();
        for (List<IdempotencyKey> some : Lists.parts(new ArrayList<>(firstByKey.keySet()), TaskTables.MAX_LIST)) {
            List<IdempotencyKey> keys = Lists.padded(some);
            statements.query(
                    sql.ownersOf(keys.size()),
                    parameters -> IdempotencyKey.bindAll(parameters, sql.database, keys),
                    row -> ids.put(IdempotencyKey.read(row, sql.database), row.getString(3)));
        }
        return ids;
    }
}
