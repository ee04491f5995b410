package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.hatask.TaskStoreException;
import org.hatask.spi.TaskRecord;

/** Moves tasks that have ended out of the way, back when somebody retries them, and deletes them in the end. */
final class TaskHistory {

    /** Rows of one transaction: enough to be cheap, and few enough to be short. */
    private static final int AT_ONCE = 100;

    private static final int MOST_ROUNDS = 20;

    private final Connections connections;
    private final CorruptRowQuarantine setAside;

    TaskHistory(Connections connections, CorruptRowQuarantine setAside) {
        this.connections = connections;
        this.setAside = setAside;
    }

    /** Moves finished tasks to the history and skips locked rows. Returns whether more may be left. */
    boolean moveEnded() {
        for (int round = 0; round < MOST_ROUNDS; round++) {
            try {
                if (connections.transaction(TaskHistory::moveSome) < AT_ONCE) {
                    return false;
                }
            } catch (TaskStoreException e) {
                setAside.markDuplicates(() -> connections.transaction(TaskHistory::lockEnded), e);
            }
        }
        return true;
    }

    private static List<String> lockEnded(Statements statements) throws SQLException {
        return statements.query(
                statements.sql().lockEnded(), parameters -> parameters.number(AT_ONCE), row -> row.getString(1));
    }

    private static int moveSome(Statements statements) throws SQLException {
        TaskTables sql = statements.sql();
        if (sql.database.returnsWhatItChanged()) {
            return statements.update(sql.moveAndCount(), parameters -> parameters.number(AT_ONCE));
        }
        List<String> ids = lockEnded(statements);
        if (!ids.isEmpty()) {
            List<String> padded = Lists.padded(ids);
            statements.update(sql.copyToHistory(padded.size()), parameters -> parameters.texts(padded));
            statements.batch(TaskTables.delete(sql.tasks), ids, Parameters::text);
        }
        return ids.size();
    }

    /** Changes a task that has ended, whose version is that of the given one, and which then goes on. */
    boolean moveBack(TaskRecord changed) {
        return connections.transaction(statements -> {
            int found = statements.update(
                    statements.sql().moveBack,
                    parameters -> parameters.text(changed.id()).number(changed.version()));
            if (found == 0) {
                return false;
            }
            statements.insert(statements.sql().insert, parameters -> TaskRows.bindInsert(parameters, changed));
            return true;
        });
    }

    /** Deletes what ended before this time, and its keys. */
    int prune(Instant endedBefore, int atMost) {
        int pruned = 0;
        // First where most of it is.
        for (boolean moved : new boolean[] {true, false}) {
            int some;
            do {
                int wanted = Math.min(AT_ONCE, atMost - pruned);
                some = wanted <= 0
                        ? 0
                        : connections.transaction(statements -> pruneSome(statements, moved, endedBefore, wanted));
                pruned += some;
            } while (some == AT_ONCE);
        }
        return pruned;
    }

    private record Ended(String id, Optional<IdempotencyKey> key) {}

    private static int pruneSome(Statements statements, boolean moved, Instant endedBefore, int atMost)
            throws SQLException {
        TaskTables sql = statements.sql();
        List<Ended> old = statements.query(
                sql.endedBefore(moved),
                parameters -> parameters.time(endedBefore).number(atMost),
                row -> new Ended(row.getString(1), IdempotencyKey.of(row.getString(2), row.getString(3))));
        if (old.isEmpty()) {
            return 0;
        }
        List<IdempotencyKey> keys =
                old.stream().flatMap(ended -> ended.key().stream()).sorted().toList();
        if (!keys.isEmpty()) {
            statements.batch(sql.planned(sql.deleteKey), keys, (parameters, key) -> key.bind(parameters, sql.database));
        }
        statements.batch(
                sql.planned(TaskTables.delete(moved ? sql.history : sql.tasks)),
                old,
                (parameters, ended) -> parameters.text(ended.id()));
        return old.size();
    }
}
