package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.internal.durable.model.JournalStore.Kind;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.Dialect;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.transaction.JdbcTaskTransaction;

/** Runs the frequent writes of the task store. The defaults use standard SQL, and so take several statements. */
public interface WriteStrategy {

    WriteStrategy STANDARD = new WriteStrategy() {};

    /** Implemented by a dialect that replaces the standard strategy. */
    interface Provider {
        WriteStrategy writes();
    }

    static WriteStrategy of(Dialect dialect) {
        return dialect instanceof Provider provider ? provider.writes() : STANDARD;
    }

    /**
     * Inserts several tasks with one statement.
     *
     * @param insertInto the start of the statement, which lists {@code cluster} and the columns
     */
    default void insertRows(SqlSession session, String insertInto, List<Column> columns, List<Map<String, Object>> rows)
            throws SQLException {
        session.insertRows(insertInto, RowInsertion.valuesOf(columns), rows);
    }

    /** Inserts the row of a batch. Returns false if its id exists; the transaction then stays usable. */
    default boolean insertBatch(SqlSession session, Map<String, ?> row) throws SQLException {
        try {
            return session.update(BatchTable.INSERT, row) > 0;
        } catch (SQLException e) {
            // A clause that skips duplicates would not report the id, because some drivers count found rows as changed.
            if (SqlStates.isConstraintViolation(e)) {
                return false;
            }
            throw e;
        }
    }

    /** Runs {@link #succeed} or {@link #saveEntries}, in a transaction if they need one. */
    default <T> T run(TaskStoreConnections connections, SqlCallback<SqlSession, T> write) {
        return connections.runInTransaction(write);
    }

    /**
     * Saves the entries whose claims still hold, and returns them. A checkpoint locks the row of its task, and is skipped if that row is
     * locked. Progress takes no lock, so that it never waits for the commit of its task.
     */
    default List<Entry> saveEntries(
            SqlSession session, Kind kind, List<Entry> entries, Function<Entry, Map<String, ?>> toRow)
            throws SQLException {
        return JournalTables.saveInSeveralStatements(session, kind, entries, toRow);
    }

    /** Moves the tasks whose claims still hold to the history, and returns their ids. Skips locked rows. */
    default Set<String> succeed(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        return TaskUpdates.succeedInSeveralStatements(session, tasks, encrypted);
    }

    /**
     * Works like {@link #succeed} in the own transaction of the tasks, and returns whether all have succeeded. Waits for a locked row,
     * because the transaction cannot try again.
     *
     * @param tasks in the order of their ids
     */
    default boolean succeedInTaskTransaction(SqlSession session, List<TaskRecord> tasks, EncryptedColumns encrypted)
            throws SQLException {
        if (!JdbcTaskTransaction.deleteIfHeld(session, tasks)) {
            return false;
        }
        TaskInsertion.insertIntoHistory(session, tasks, encrypted);
        return true;
    }

    /** Saves a checkpoint, and returns its new number. */
    default long saveNumberedCheckpoint(SqlSession session, Map<String, ?> row) throws SQLException {
        session.update(JournalTables.SAVE_CHECKPOINT.in(session), row);
        session.update(JournalTables.RAISE_NUMBER, row);
        return session.query(JournalTables.SELECT_NUMBER, row, result -> result.getLong(1))
                .get(0);
    }
}
