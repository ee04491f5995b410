package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.ConnectionPool;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.OwnConnection;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlDialect;
import org.hatask.internal.jdbc.SqlSession;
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

    private final SealedColumns sealed;

    /** Set by the first connection, and again when the clock offset has changed. */
    private volatile @Nullable DialectAt dialect;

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

    private record DialectAt(Duration clockOffset, SqlDialect dialect) {}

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
        sealed = new SealedColumns(settings);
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

    /** Runs one query and maps each row. */
    <T> List<T> query(String sql, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper) {
        return once(session -> session.query(sql, parameters, mapper));
    }

    /** Runs one query that selects at most one row. */
    <T> Optional<T> queryOne(String sql, Map<String, ?> parameters, SqlCallback<ResultSet, T> mapper) {
        return query(sql, parameters, mapper).stream().findFirst();
    }

    /** Runs a statement that only reads, inserts, or changes one row by its key. */
    <T> T once(SqlCallback<SqlSession, T> work) {
        return run(Kind.ONCE, usualLimit, work);
    }

    /** Runs a statement like {@link #once(SqlCallback)}, but with a shorter time limit. */
    <T> T once(Duration atMost, SqlCallback<SqlSession, T> work) {
        Limit asked = Limit.of(atMost, Duration.ofSeconds(1));
        return run(Kind.ONCE, asked.statementSeconds() < usualLimit.statementSeconds() ? asked : usualLimit, work);
    }

    /** Runs one statement at READ COMMITTED. It may be repeated. */
    <T> T statement(SqlCallback<SqlSession, T> work) {
        return run(Kind.STATEMENT, usualLimit, work);
    }

    /** Runs several statements in one transaction at READ COMMITTED. It may be repeated from the start. */
    <T> T transaction(SqlCallback<SqlSession, T> work) {
        return run(Kind.TRANSACTION, usualLimit, work);
    }

    private <T> T run(Kind kind, Limit limit, SqlCallback<SqlSession, T> work) {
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

    private <T> T runOn(OwnConnection connection, Kind kind, Limit limit, SqlCallback<SqlSession, T> work)
            throws SQLException {
        SqlDialect known = dialectFor(connection.jdbc());
        if (!tablesChecked.get()) {
            List<String> probes = TaskTables.PROBES.stream().map(known::sql).toList();
            settings.schema().ensure(connection, settings.createTables(), probes);
            tablesChecked.set(true);
        }
        boolean cachePlans = !pool.borrows();
        if (cachePlans) {
            connection.discardOldPlans();
        }
        SqlSession session = new SqlSession(connection.jdbc(), known, limit.statementSeconds(), cachePlans);
        boolean autoCommit = kind == Kind.ONCE || kind == Kind.STATEMENT && connection.isReadCommitted();
        return autoCommit ? work.run(session) : connection.inTransaction(same -> work.run(session));
    }

    private SqlDialect dialectFor(Connection connection) throws SQLException {
        DialectAt known = dialect;
        Duration offset = clockOffset();
        if (known == null || !known.clockOffset().equals(offset)) {
            known = new DialectAt(offset, TaskTables.dialect(connection, settings, offset));
            dialect = known;
        }
        return known.dialect();
    }

    /** Creates missing tables if the settings allow it, and checks them, unless that was done before. */
    void checkTables() {
        if (!tablesChecked.get()) {
            once(session -> true);
        }
    }

    JdbcStoreSettings settings() {
        return settings;
    }

    Database database() {
        DialectAt known = dialect;
        return known != null ? known.dialect().database() : once(SqlSession::database);
    }

    SealedColumns sealed() {
        return sealed;
    }

    /** Returns a session on a connection of the application. */
    SqlSession session(Connection connection) throws SQLException {
        checkTables();
        return new SqlSession(connection, dialectFor(connection), usualLimit.statementSeconds(), false);
    }

    TaskStoreException translate(SQLException e) {
        if (SqlStates.isAboutTables(e)) {
            tablesChecked.set(false);
        }
        DialectAt known = dialect;
        return errors.of(e, known == null ? null : known.dialect().database());
    }

    @Override
    public void close() {
        pool.close();
    }
}
