package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection that only HA Task uses. On PostgreSQL, no method leaves a changed setting in the server's session, because a proxy such as
 * PgBouncer may pass that session to the application next. {@link #close} restores all other settings. Used by one thread at a time.
 */
public final class DedicatedConnection {

    private static final Logger log = LoggerFactory.getLogger(DedicatedConnection.class);

    static final Duration VALIDATION_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The idle timeout of a transaction. The value is shorter than the default worker lease, so that the locks of a
     * paused node are released before other nodes take over its tasks.
     */
    private static final int IDLE_SECONDS = 10;

    private static final Duration PLAN_LIFETIME = Duration.ofSeconds(2);

    private final Connection connection;
    private final Dialect dialect;
    private final boolean borrowed;
    private final ServerIdentity server;

    /** Restores the driver's settings, last change first, before a borrowed connection returns to its pool. */
    private final Deque<SqlCallback.Action> settingRestorers = new ArrayDeque<>();

    private long plansDiscardedNanos = System.nanoTime();
    private int isolation;

    /** Whether a transaction has ended, and auto-commit mode is not restored yet. */
    private boolean owesAutoCommit;

    private Dialect.Scope idleLimit = Dialect.Scope.NONE;

    private boolean supportsNetworkTimeout = true;

    private DedicatedConnection(Connection connection, Dialect dialect, boolean borrowed) throws SQLException {
        this.connection = connection;
        this.dialect = dialect;
        this.borrowed = borrowed;
        if (!connection.getAutoCommit()) {
            connection.setAutoCommit(true);
            settingRestorers.push(() -> connection.setAutoCommit(false));
        }
        server = borrowed ? ServerIdentity.ofBorrowed(connection, dialect) : ServerIdentity.of(connection, dialect);
    }

    static DedicatedConnection own(Connection connection) throws SQLException {
        return of(connection, false);
    }

    static DedicatedConnection borrowed(Connection connection) throws SQLException {
        return of(connection, true);
    }

    /** Wraps the connection and takes ownership. Closes the connection on failure. */
    private static DedicatedConnection of(Connection connection, boolean borrowed) throws SQLException {
        try {
            DedicatedConnection dedicated = new DedicatedConnection(connection, Dialects.of(connection), borrowed);
            dedicated.prepare();
            return dedicated;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private void prepare() throws SQLException {
        idleLimit = dialect.idleLimit(connection, IDLE_SECONDS);
        isolation = connection.getTransactionIsolation();
        try {
            int timeout = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, timeout);
            settingRestorers.push(() -> connection.setNetworkTimeout(Runnable::run, timeout));
        } catch (SQLFeatureNotSupportedException | AbstractMethodError e) {
            log.debug("The JDBC driver does not support a network timeout", e);
            supportsNetworkTimeout = false;
        }
        // Even at READ COMMITTED, a subquery gives its statement a snapshot.
        settingRestorers.push(SnapshotCheck.suspend(connection, dialect)::close);
    }

    /** Returns where the connection led when HA Task obtained it. */
    public ServerIdentity server() {
        return server;
    }

    /** Returns whether the connection belongs to the application's pool. */
    public boolean isBorrowed() {
        return borrowed;
    }

    /** Returns the connection, which is in auto-commit mode outside a transaction. */
    public Connection jdbc() throws SQLException {
        restoreAutoCommit();
        return connection;
    }

    public Dialect dialect() {
        return dialect;
    }

    /** Returns whether a statement outside a transaction runs at READ COMMITTED. */
    public boolean isReadCommitted() {
        return isolation == Connection.TRANSACTION_READ_COMMITTED;
    }

    /**
     * Runs the callback in one transaction at READ COMMITTED, and rolls back if the callback or the commit fails. If this process freezes
     * during the transaction, the database closes the connection after {@value #IDLE_SECONDS} seconds and so releases its locks.
     */
    public <T> T inTransaction(SqlCallback<DedicatedConnection, T> callback) throws SQLException {
        T result = inLastTransaction(callback);
        restoreAutoCommit();
        return result;
    }

    /**
     * Works like {@link #inTransaction} for a caller that runs no further statement, and leaves it to {@link #jdbc} to restore auto-commit
     * mode. On MySQL, that saves two round trips if the next use of the connection is a transaction too.
     */
    public <T> T inLastTransaction(SqlCallback<DedicatedConnection, T> callback) throws SQLException {
        if (!isReadCommitted() && !dialect.setsIsolationPerTransaction()) {
            int original = isolation;
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            settingRestorers.push(() -> connection.setTransactionIsolation(original));
            isolation = Connection.TRANSACTION_READ_COMMITTED;
        }
        if (!owesAutoCommit) {
            connection.setAutoCommit(false);
        }
        owesAutoCommit = false;
        T result;
        try {
            SqlSession.execute(connection, idleLimit.enter());
            if (!isReadCommitted()) {
                execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            }
            result = callback.run(this);
            connection.commit();
        } catch (SQLException | RuntimeException | Error e) {
            try {
                connection.rollback();
                finishTransaction();
                restoreAutoCommit();
            } catch (SQLException broken) {
                e.addSuppressed(broken);
                discard();
            }
            throw e;
        }
        finishTransaction();
        return result;
    }

    /**
     * Makes the database replan this session's prepared statements, at most every two seconds. The best plan for an
     * almost empty table reads the whole table. The database may keep that plan while thousands of rows arrive, until
     * the table is analyzed a minute or more later. Do not call this method on a connection that is borrowed from the
     * application's pool, whose plans also belong to the application.
     *
     * @param lastWorkNanos when the caller last had a sign that the tables may have grown. Newer plans are kept
     */
    public void discardOldPlans(long lastWorkNanos) throws SQLException {
        if (lastWorkNanos - plansDiscardedNanos >= 0
                && System.nanoTime() - plansDiscardedNanos >= PLAN_LIFETIME.toNanos()) {
            dialect.discardPlans(jdbc());
            plansDiscardedNanos = System.nanoTime();
        }
    }

    private void finishTransaction() throws SQLException {
        owesAutoCommit = true;
        SqlSession.execute(connection, idleLimit.leave());
    }

    private void restoreAutoCommit() throws SQLException {
        if (owesAutoCommit) {
            connection.setAutoCommit(true);
            owesAutoCommit = false;
        }
    }

    void execute(String sql) throws SQLException {
        SqlSession.execute(jdbc(), List.of(sql));
    }

    Duration networkTimeout() throws SQLException {
        return Duration.ofMillis(supportsNetworkTimeout ? connection.getNetworkTimeout() : 0);
    }

    void setNetworkTimeout(Duration timeout) throws SQLException {
        if (supportsNetworkTimeout) {
            connection.setNetworkTimeout(Runnable::run, Math.toIntExact(timeout.toMillis()));
        }
    }

    /** Checks the connection with a round trip. */
    boolean isValid() {
        try {
            return connection.isValid((int) VALIDATION_TIMEOUT.toSeconds());
        } catch (SQLException e) {
            return false;
        }
    }

    boolean isClosed() {
        try {
            return connection.isClosed();
        } catch (SQLException e) {
            return true;
        }
    }

    /** Closes the physical connection, so that the application's pool cannot reuse a broken borrowed connection. */
    void discard() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException | RuntimeException | AbstractMethodError e) {
            log.debug("Aborting a connection failed", e);
        }
        close();
    }

    void close() {
        try (connection) {
            restoreAutoCommit();
            while (!settingRestorers.isEmpty()) {
                settingRestorers.pop().run();
            }
        } catch (SQLException | RuntimeException e) {
            log.debug("Closing a connection failed", e);
        }
    }
}
