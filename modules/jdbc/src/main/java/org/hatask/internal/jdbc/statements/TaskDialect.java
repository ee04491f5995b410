package org.hatask.internal.jdbc.statements;

import static java.util.Map.entry;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.jdbc.Dialect;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the parts of the task store that differ between databases. The texts are templates with the
 * placeholders of {@link TaskTables}.
 */
public interface TaskDialect extends Dialect {

    /** A reason why the database is unsuitable, as a clause, and a sentence for the operator. */
    record SetupProblem(String finding, String remedy) {}

    /** Writes the query for one step of {@link #skipThroughNames}. */
    interface NextName {

        /** Returns a query for at most one row: the first with {@code task >= from AND task > previous}. Both arguments are SQL. */
        String sql(String from, String previous);
    }

    static TaskDialect of(SqlSession session) {
        return (TaskDialect) session.dialect();
    }

    // Reading through indexes

    /** Returns the placeholders for the conditions of the script's indexes. By default, generated columns hold their results. */
    default Map<String, String> indexConditions() {
        return Map.ofEntries(
                entry("keyed", "keyed"),
                entry("waiting", "waiting = TRUE"),
                entry("ready", "waiting = TRUE"),
                entry("expiring", "waiting = TRUE"),
                entry("inLane", "waiting = TRUE"),
                entry("keyedState", "state"),
                entry("unresolved", "unresolved = TRUE"),
                entry("dismissed", "dismissed = TRUE"),
                entry("notDismissed", "dismissed = FALSE"),
                entry("byState", "TRUE"),
                entry("byExpiry", "TRUE"));
    }

    default String primaryKeyHint() {
        return "";
    }

    default boolean scansIndexesBackwards() {
        return true;
    }

    /** Limits a sorted query, so that it stops after reading its first rows from an index. */
    default String first(Object rows, String query) {
        return query + " LIMIT " + rows;
    }

    /** Returns a condition that only filters rows, and must not influence the choice of the index. */
    default String filter(String condition) {
        return condition;
    }

    /** Returns expressions for a select list that make the rest of the transaction follow indexes, whatever the statistics say. */
    default List<String> followIndexes() {
        return List.of();
    }

    /** Runs changes of single rows in an application's transaction, so that they do not conflict with changes of other rows. */
    default void withoutTableScans(SqlSession session, SqlCallback.Action changes) throws SQLException {
        changes.run();
    }

    /** Returns the condition for the rows before {@code :time} and {@code :id}, among the rows that are not after that time. */
    default String beforePosition(String timeColumn) {
        return "(" + timeColumn + " < :time OR id < :id)";
    }

    /** Selects a column that a condition has compared with the parameter, with exactly the value of the parameter. */
    default String matchedColumn(String column, String parameter) {
        return column;
    }

    /** Returns a column of {@linkplain #exactText exact texts} in a form that {@code LOWER} understands. */
    default String searchable(String column) {
        return column;
    }

    /** Returns whether {@link #forEachSet} and {@link #skipThroughNames} repeat their query inside the database, with a lateral join. */
    default boolean usesLateralJoins() {
        return false;
    }

    /** Returns for how many sets of parameters {@link #forEachSet} can repeat a query. */
    default int maxParameterSets() {
        return 32;
    }

    /** Returns one statement that runs a query of {@link SubqueryBatch} for each set, and adds its parameters to the map. */
    default String forEachSet(String query, List<Map<String, ?>> sets, Map<String, Object> parameters) {
        return SubqueryBatch.union(query, SqlSession.pad(sets), parameters);
    }

    /** Returns for how many task names or queues one statement should read up to thousands of rows each. */
    default int setsPerCount() {
        return 1;
    }

    /** Extends a query with the settings that keep a high estimate of its cost from changing its plan. They last until the transaction ends. */
    default String withPlannerSettings(String query) {
        return query;
    }

    /** Skips through the task names in an index, and returns one row for each name. */
    default <T> List<T> skipThroughNames(SqlSession session, NextName nextName, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        List<T> rows = new ArrayList<>();
        String sql = nextName.sql(":from", ":previous");
        String previous = "";
        while (true) {
            List<Map.Entry<String, T>> next =
                    session.query(sql, afterName(previous), row -> Map.entry(row.getString("task"), mapper.run(row)));
            if (next.isEmpty()) {
                return rows;
            }
            previous = next.get(0).getKey();
            rows.add(next.get(0).getValue());
        }
    }

    /** Returns the parameters of the search for the next name. With only {@code task > :previous}, H2 would read all entries of that name. */
    static Map<String, ?> afterName(String previous) {
        return Map.of("previous", previous, "from", previous + '\u0001');
    }

    /**
     * Runs a query for each name that {@link #skipThroughNames} finds.
     *
     * @param query takes the SQL for the name, and returns a query without further parameters
     */
    default <T> List<T> forEachName(
            SqlSession session, NextName nextName, UnaryOperator<String> query, SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        List<T> rows = new ArrayList<>();
        for (String task : skipThroughNames(session, nextName, row -> row.getString("task"))) {
            rows.addAll(session.query(query.apply(":task"), Map.of("task", task), mapper));
        }
        return rows;
    }

    /** Returns a hash of the text, as an integer of 32 bits. */
    String hash(String text);

    // Writing

    /** Returns an insert that instead updates the other columns if the key exists. The lists are separated by a comma and a space. */
    String upsert(String table, String key, String columns, String values);

    /** Works like {@link #upsert} if all columns are given, and the transaction holds a lock that guards the row. */
    default String replace(String table, String key, String columns, String values) {
        return upsert(table, key, columns, values);
    }

    /** Returns the columns that an {@link #upsert} updates. A row never changes its cluster. */
    static Stream<String> updatedColumns(String key, String columns) {
        List<String> kept = List.of(("cluster, " + key).split(", "));
        return Stream.of(columns.split(", ")).filter(column -> !kept.contains(column));
    }

    /** Returns the condition with which an update finds the tasks of the list {@code :ids}. */
    default String hasId() {
        return "id IN (:ids)";
    }

    /** Returns the statement that {@link #insertWithId} runs for an insert. */
    default String returningId(String insert) {
        return insert;
    }

    /** Inserts a row, and returns its generated {@code id}. */
    default long insertWithId(SqlSession session, String insert, Map<String, ?> row) throws SQLException {
        return session.query(insert, row, result -> result.getLong(1)).get(0);
    }

    /** Sets the positions of tasks that this transaction has inserted, by their ids. Waits for the lock of no other row. */
    default void setPositions(SqlSession session, Map<String, Long> positions) throws SQLException {
        session.batch(
                "UPDATE {tasks} SET place = :place WHERE id = :id",
                positions.entrySet(),
                each -> Map.of("id", each.getKey(), "place", each.getValue()));
    }

    /**
     * Returns the start of a statement that deletes rows by their primary keys, and locks no other row. The conditions must also name a
     * column that is in no index.
     */
    default String deleteByPrimaryKey(String table) {
        return "DELETE FROM " + table;
    }

    /** Deletes tasks that this transaction has locked, from {@code {tasks}} or {@code {history}}. Waits for the lock of no other row. */
    default void deleteTasks(SqlSession session, String table, List<String> ids) throws SQLException {
        session.batch("DELETE FROM " + table + " WHERE id = :id", ids, id -> Map.of("id", id));
    }

    /** Deletes signals without waiting for the uncommitted signals of other transactions. */
    default void deleteSignals(SqlSession session, List<Long> ids) throws SQLException {
        session.update("DELETE FROM {signals} WHERE id IN (:ids)", Map.of("ids", ids));
    }

    // Locks

    /**
     * Returns a query that locks the first rows of the table {@code t}, and skips locked rows.
     *
     * @param search the index hint, the conditions, the order and the limit
     * @param condition the part of the conditions that another transaction can make false
     */
    default String lockFirst(String columns, String table, String search, String condition) {
        return "SELECT " + columns + " FROM " + table + " t " + search + " FOR UPDATE SKIP LOCKED";
    }

    /** Returns the clause with which a query locks rows in the order of its hinted index, and stops at its limit. */
    default String lockInIndexOrder(String columns) {
        return "ORDER BY " + columns;
    }

    /**
     * Locks the first rows of {@code {keyLocks}} that are not busy, and returns their ids in the given order. Locks no further row.
     *
     * @param idleSeconds for {@link #withIdleLimit}
     */
    default List<Long> lockKeys(SqlSession session, List<Long> ids, int atMost, int idleSeconds) throws SQLException {
        String lock = "SELECT id FROM {keyLocks} WHERE id IN (:ids) FOR UPDATE SKIP LOCKED";
        List<Long> locked = new ArrayList<>();
        int from = 0;
        while (from < ids.size() && locked.size() < atMost) {
            int to = Math.min(ids.size(), from + Math.min(atMost - locked.size(), SqlSession.MAX_LIST));
            List<Long> next = new ArrayList<>(ids.subList(from, to));
            next.retainAll(session.query(lock, Map.of("ids", next), row -> row.getLong("id")));
            locked.addAll(next);
            from = to;
        }
        return locked;
    }

    /**
     * Reads up to {@link SqlSession#MAX_LIST} rows by their primary keys, and may return a row more than once. Must see the newest version of
     * a row that a skipped insert has found. The default runs a query for each row, because H2, and PostgreSQL without statistics, would
     * compare a list of conditions with every row of the table.
     *
     * @param select the query up to its {@code WHERE}
     * @param primaryKey the condition for one row, which refers to the parameters of a set as {@code :name#}
     */
    default <T> List<T> readAfterSkippedInsert(
            SqlSession session,
            String select,
            String primaryKey,
            List<Map<String, ?>> sets,
            SqlCallback<ResultSet, T> mapper)
            throws SQLException {
        String query = select + " WHERE " + primaryKey;
        List<T> rows = new ArrayList<>();
        for (List<Map<String, ?>> part : Chunks.of(sets, Math.min(sets.size(), maxParameterSets()))) {
            Map<String, Object> parameters = new HashMap<>();
            String sql;
            if (part.size() == 1) {
                sql = SubqueryBatch.union(query, part, parameters);
            } else {
                sql = forEachSet("(" + first(1, query) + ")", part, parameters);
                // A cached plan may be from a time when the table was small. Only the store's own connections cache
                // plans.
                sql = session.cachePlans() ? withPlannerSettings(sql) : sql;
            }
            rows.addAll(session.query(sql, parameters, mapper));
        }
        return rows;
    }

    default String shareLock(Connection connection) throws SQLException {
        return "FOR SHARE";
    }

    /** Returns whether a rollback to a savepoint releases the row locks that were taken after the savepoint. */
    default boolean releasesLocksAtSavepoint() {
        return true;
    }

    /** Returns whether deleting a missing row may lock the range of keys around it. */
    default boolean hasGapLocks() {
        return false;
    }

    /** Shortens the {@link #idleLimit} of one of the store's transactions, unless {@link #withIdleLimit} does. */
    default void shortenIdleLimit(SqlSession session, int seconds) throws SQLException {}

    /** Extends a select list so that it shortens the {@link #idleLimit}, if the database can do so. */
    default String withIdleLimit(String columns, int seconds) {
        return columns;
    }

    /** Limits the idle time of a task's own transaction, unless {@link #inTaskTransaction} does. */
    default void limitIdleTime(Connection connection, JournalStore.TaskTransaction transaction, int seconds)
            throws SQLException {}

    /** Extends a statement that locks the rows of tasks in their own transaction with the settings that the statement needs. */
    default String inTaskTransaction(String statement, int idleSeconds) {
        return statement;
    }

    /** Returns whether a deadlock or a statement such as {@code TRUNCATE} can end a transaction, and the next statement begins another. */
    default boolean endsTransactionsUnseen() {
        return false;
    }

    /** Returns false if the transaction has certainly neither changed nor locked a row. */
    default boolean mayHaveWritten(SqlSession session) throws SQLException {
        return true;
    }

    // Checks

    /**
     * Returns why the tables or the connection would change characters.
     *
     * @param schema null for the connection's own schema
     */
    default Optional<SetupProblem> checkEncoding(SqlSession session, @Nullable String schema, List<String> tables)
            throws SQLException {
        return Optional.empty();
    }

    /** Returns a setting of the driver or the session with which the task store cannot work. */
    default Optional<SetupProblem> checkSettings(SqlSession session) throws SQLException {
        return Optional.empty();
    }

    /** Returns the statement with which an operator sets the next generated {@code id} of a table. */
    default String restartIds(String table, long next) {
        return "ALTER TABLE " + table + " ALTER COLUMN id RESTART WITH " + next;
    }

    /** Returns the oldest open transaction, if the task table has so many dead rows that they slow the claims down. */
    default Optional<CleanupWatch.OldestTransaction> oldestTransaction(TaskStoreConnections connections) {
        return Optional.empty();
    }
}
