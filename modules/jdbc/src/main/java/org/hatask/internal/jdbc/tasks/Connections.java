package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.ConnectionPool;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.OwnConnection;
import org.hatask.internal.jdbc.SqlStates;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the task store's statements on one pool of HA Task's own connections, and translates their errors. The statements are never part
 * of an application's transaction, whose snapshot would be old and whose locks would stay. Thread-safe.
 */
final class Connections implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Connections.class);

    /** How often a transaction is tried that the database rolls back after a deadlock or a serialization failure. */
    private static final int TRIES = 5;

    private final ConnectionPool pool;
    private final JdbcStoreSettings settings;
    private final SqlErrors errors;
    private final Limit usualLimit;

    /** Set by the first connection, and again when the clock offset has changed. */
    private volatile @Nullable TaskTables sql;

    /** Shared by all pools of a store. False until the tables were checked, and again after an error about a table. */
    private final AtomicBoolean tablesChecked;

    /** Shared by all pools of a store. See {@link JdbcTaskStore#setClockOffset}. */
    private final AtomicReference<Duration> clockOffset;

    /**
     * How long an answer may take.
     *
     * @param network longer than the limit of a statement, so that the database cancels the statement first
     */
    private record Limit(int statementSeconds, Duration network) {

        static Limit of(Duration statement, Duration more) {
            int seconds = (int) Math.max(1, (statement.toMillis() + 999) / 1000);
            return new Limit(seconds, more.plusSeconds(seconds));
        }
    }

    private enum Kind {
        ONCE,
        STATEMENT,
        TRANSACTION
    }

    Connections(ConnectionPool pool, JdbcStoreSettings settings) {
        this(pool, settings, new AtomicBoolean(), new AtomicReference<>(Duration.ZERO));
    }

    private Connections(
            ConnectionPool pool,
            JdbcStoreSettings settings,
            AtomicBoolean tablesChecked,
            AtomicReference<Duration> clockOffset) {
        this.clockOffset = clockOffset;
        this.pool = pool;
        this.settings = settings;
        this.tablesChecked = tablesChecked;
        errors = new SqlErrors(settings);
        usualLimit = Limit.of(settings.statementTimeout(), Duration.ofSeconds(5));
    }

    /** Returns connections to the same tables from another pool. */
    Connections withPool(ConnectionPool other) {
        return new Connections(other, settings, tablesChecked, clockOffset);
    }

    Duration clockOffset() {
        return Objects.requireNonNull(clockOffset.get());
    }

    void setClockOffset(Duration offset) {
        clockOffset.set(offset);
    }

    /** Runs a statement that only reads, inserts, or changes one row by its key. */
    <T> T once(Work<T> work) {
        return run(Kind.ONCE, usualLimit, work);
    }

    /** Runs a statement like {@link #once(Work)}, but with a shorter time limit. */
    <T> T once(Duration atMost, Work<T> work) {
        Limit asked = Limit.of(atMost, Duration.ofSeconds(1));
        return run(Kind.ONCE, asked.statementSeconds() < usualLimit.statementSeconds() ? asked : usualLimit, work);
    }

    /** Runs one statement at READ COMMITTED. It may be repeated. */
    <T> T statement(Work<T> work) {
        return run(Kind.STATEMENT, usualLimit, work);
    }

    /** Runs several statements in one transaction at READ COMMITTED. It may be repeated from the start. */
    <T> T transaction(Work<T> work) {
        return run(Kind.TRANSACTION, usualLimit, work);
    }

    private <T> T run(Kind kind, Limit limit, Work<T> work) {
        for (int attempt = 1; ; attempt++) {
            try {
                return pool.execute(limit.network(), connection -> runOn(connection, kind, limit, work));
            } catch (SQLException e) {
                // The pool has discarded the read-only connection, and a new one reaches the new primary.
                boolean repeat =
                        SqlStates.isRolledBack(e) && attempt < TRIES || SqlStates.isReadOnly(e) && attempt == 1;
                if (!repeat) {
                    throw translate(e);
                }
                log.info(
                        "The database rolled back a transaction of the task store, which is repeated: {}",
                        e.getMessage());
            }
        }
    }

    private <T> T runOn(OwnConnection connection, Kind kind, Limit limit, Work<T> work) throws SQLException {
        TaskTables known = sqlFor(connection.jdbc());
        if (!tablesChecked.get()) {
            settings.schema().ensure(connection, settings.createTables(), known.probes());
            tablesChecked.set(true);
        }
        Statements statements = new Statements(connection.jdbc(), known, limit.statementSeconds());
        boolean autoCommit = kind == Kind.ONCE || kind == Kind.STATEMENT && connection.isReadCommitted();
        return autoCommit ? work.in(statements) : connection.inTransaction(same -> work.in(statements));
    }

    private TaskTables sqlFor(Connection connection) throws SQLException {
        TaskTables known = sql;
        Duration offset = clockOffset();
        if (known == null || !known.clockOffset.equals(offset)) {
            known = TaskTables.of(connection, settings, offset);
            sql = known;
        }
        return known;
    }

    /** Creates missing tables if the settings allow it, and checks them, unless that was done before. */
    void checkTables() {
        if (!tablesChecked.get()) {
            once(statements -> true);
        }
    }

    JdbcStoreSettings settings() {
        return settings;
    }

    Database database() {
        return sql().database;
    }

    SealedColumns columns() {
        return sql().sealed;
    }

    private TaskTables sql() {
        TaskTables known = sql;
        return known != null ? known : once(Statements::sql);
    }

    /** Returns the store's statements on a connection of the application. */
    Statements statements(Connection connection) throws SQLException {
        checkTables();
        return new Statements(connection, sqlFor(connection), usualLimit.statementSeconds());
    }

    TaskStoreException translate(SQLException e) {
        if (SqlStates.isAboutTables(e)) {
            tablesChecked.set(false);
        }
        TaskTables known = sql;
        return errors.of(e, known == null ? null : known.database);
    }

    @Override
    public void close() {
        pool.close();
    }

    /** Something to do with a connection. */
    interface Work<T> {
        T in(Statements statements) throws SQLException;
    }
}
