package org.hatask.internal.jdbc.fence;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlDialect;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.fence.FenceMonitor.Waiter;
import org.hatask.internal.jdbc.fence.LockState.FenceWriter;
import org.hatask.internal.jdbc.fence.LockState.Held;

/**
 * Runs the SQL for the row lock of one fence. An instance is used by one thread.
 *
 * <p>An <em>epoch</em> is a number that increases with every new master. A <em>fence</em> is a table row that stores
 * the highest epoch of any master that has written. A transaction <em>passes</em> the fence by storing its epoch in the
 * row, which fails if the row has a higher epoch. The transaction, called a <em>writer</em>, then holds the row lock
 * until it ends. A former master that is <em>frozen</em> (paused, for example by garbage collection) can therefore
 * block the new master.
 *
 * <p>The new master may terminate the blocking transaction only if that transaction has an older epoch. Every statement
 * that takes the lock therefore also <em>publishes</em> the writer's database session and epoch, which makes them
 * visible to other sessions before the commit. PostgreSQL publishes them as transaction-level advisory locks. MySQL,
 * MariaDB and H2 publish them in the uncommitted row, which {@code READ UNCOMMITTED} can read. Neither way needs a
 * privilege or changes session state.
 *
 * <p>The statements are {@linkplain SqlDialect templates}: {@code {mysql text}} means the text in MySQL and nothing
 * elsewhere. Statements that can wait for the lock run through a {@link Waiter}, so that {@link FenceMonitor} can
 * cancel them.
 */
final class FenceLock {

    private static final int INSPECTION_TIMEOUT_SECONDS = 5;

    /** Makes {@link SqlSession} keep the connection's own statement timeout. */
    private static final int DEFAULT_TIMEOUT = 0;

    /**
     * A PostgreSQL advisory lock is identified by two 32-bit keys. A writer takes two such locks. In each lock, the
     * first key identifies the fence, and the second key is one half of the 64-bit epoch.
     *
     * <p>This constant is the first key of the lock for the high half. The key is half of the hash of the fence name,
     * XOR ({@code #}) the table's object id, because two schemas may have tables of the same name.
     */
    private static final String HIGH_HALF_LOCK_KEY =
            ":nameHigh # CAST(CAST(CAST('{table}' AS REGCLASS) AS OID) AS INT)";

    /** The first key of the lock for the low half of the epoch. */
    private static final String LOW_HALF_LOCK_KEY = HIGH_HALF_LOCK_KEY.replace(":nameHigh", ":nameLow");

    /**
     * An SQL condition that is always true. Its side effect is to take the two advisory locks, before the row lock.
     */
    private static final String PUBLISH_IN_POSTGRESQL = """
            (SELECT CAST(pg_try_advisory_xact_lock_shared(%s, :epochHigh) AS INT)
                  + CAST(pg_try_advisory_xact_lock_shared(%s, :epochLow) AS INT)) >= 0
            """.formatted(HIGH_HALF_LOCK_KEY, LOW_HALF_LOCK_KEY);

    private static final String CREATE_IN_POSTGRESQL = """
            INSERT INTO {table} (name, epoch, passes) SELECT :name, :epoch, 0 WHERE %s
            ON CONFLICT (name) DO NOTHING
            """.formatted(PUBLISH_IN_POSTGRESQL);

    private static final String CREATE = """
            INSERT INTO {table} (name, epoch, passes {mysql , holder} {h2 , holder})
            VALUES (:name, :epoch, 0 {mysql , CONNECTION_ID()} {h2 , SESSION_ID()})
            -- A duplicate key locks the row, so this branch must publish the writer too.
            {mysql ON DUPLICATE KEY UPDATE epoch = GREATEST(epoch, :epoch), passes = passes + 1, holder = CONNECTION_ID()}
            """;

    private static final String RAISE = """
            UPDATE {table}
            SET epoch = :epoch, passes = passes + 1 {mysql , holder = CONNECTION_ID()} {h2 , holder = SESSION_ID()}
            WHERE name = :name AND epoch <= :epoch {postgresql AND %s}
            """.formatted(PUBLISH_IN_POSTGRESQL);

    /**
     * The FROM and WHERE clauses of a query for the sessions that have published an epoch. The columns are the session
     * id {@code pid}, and the halves {@code high} and {@code low} of the epoch.
     */
    private static final String FROM_LOCK_OWNERS = """
            FROM (SELECT pid,
                         MAX(CAST(objid AS BIGINT)) FILTER (WHERE CAST(classid AS INT) = %s) AS high,
                         MAX(CAST(objid AS BIGINT)) FILTER (WHERE CAST(classid AS INT) = %s) AS low
                  FROM pg_locks
                  WHERE locktype = 'advisory' AND objsubid = 2 AND pid IS NOT NULL
                    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
                  GROUP BY pid) AS owners
            WHERE high IS NOT NULL AND low IS NOT NULL
            """.formatted(HIGH_HALF_LOCK_KEY, LOW_HALF_LOCK_KEY);

    private final Connection connection;
    private final Database database;
    private final SqlDialect dialect;
    private final String name;

    FenceLock(Connection connection, SqlDialect dialect, String name) {
        this.connection = connection;
        this.database = dialect.database();
        this.dialect = dialect;
        this.name = name;
    }

    /** Creates the dialect of a fence table. A dialect expands each template only once, so frequent callers keep the result. */
    static SqlDialect dialect(Database database, String table) {
        return new SqlDialect(database, table, Map.of("table", table));
    }

    /** Inserts the row unless the row exists. Waits if another transaction is inserting the same row. */
    void create(Waiter waiter, long epoch) throws SQLException {
        String sql = database == Database.POSTGRESQL ? CREATE_IN_POSTGRESQL : CREATE;
        database.insertIfAbsent(connection, () -> update(waiter, sql, epoch));
    }

    /**
     * Stores the epoch in the row and locks the row. Also increments the column {@code passes}, which counts the
     * writers. The row thus changes every time, which matters because some drivers count only changed rows.
     *
     * @return false if the row has a newer epoch or is missing
     */
    boolean raise(Waiter waiter, long epoch) throws SQLException {
        return update(waiter, RAISE, epoch) > 0;
    }

    /** Reads the row's epoch with a lock, because a plain read could return an old snapshot. */
    OptionalLong storedEpoch(Waiter waiter) throws SQLException {
        return session(DEFAULT_TIMEOUT).withStatement(select("epoch") + " FOR UPDATE", parameters(), statement -> {
            waiter.execute(statement);
            try (ResultSet row = statement.getResultSet()) {
                return row.next() ? OptionalLong.of(row.getLong(1)) : OptionalLong.empty();
            }
        });
    }

    /**
     * Checks whether the row is locked, and terminates the transactions that passed this fence with an older epoch.
     * Does not wait for the row lock. The connection must be in auto-commit mode.
     */
    LockState inspectAndTerminateStale(long epoch) throws SQLException {
        if (database == Database.OTHER) {
            return Held.uninspected("HA Task cannot identify lock holders in this database");
        }
        List<long[]> committed = read(Connection.TRANSACTION_READ_COMMITTED, select("passes"));
        long passes = committed.isEmpty() ? Held.UNKNOWN_PASSES : committed.get(0)[0];
        List<FenceWriter> writers = database == Database.POSTGRESQL ? advisoryLockOwners() : uncommittedWriter();
        List<FenceWriter> stale =
                writers.stream().filter(writer -> writer.epoch() < epoch).toList();
        if (!stale.isEmpty()) {
            return terminate(stale, passes);
        }
        // Other transactions cannot see a row that is being inserted.
        // With SKIP LOCKED, a committed row is missing from the result only if the row is locked.
        boolean locked = committed.isEmpty()
                ? !writers.isEmpty()
                : read(Connection.TRANSACTION_READ_COMMITTED, select("passes") + " FOR UPDATE SKIP LOCKED")
                        .isEmpty();
        return locked
                ? new Held(
                        passes,
                        "that transaction did not pass the fence with an older epoch, so it is not known to belong to"
                                + " a former master",
                        Held.TERMINATE_REMEDY)
                : new LockState.Free();
    }

    private LockState terminate(List<FenceWriter> stale, long passes) {
        List<FenceWriter> terminated = new ArrayList<>();
        for (FenceWriter writer : stale) {
            try {
                if (terminateSession(writer)) {
                    terminated.add(writer);
                }
            } catch (SQLException e) {
                return new Held(
                        passes,
                        "the database refused to terminate session " + writer.session()
                                + " of the former master with epoch " + writer.epoch() + " (" + e.getMessage() + ")",
                        "Terminate that session. To let HA Task do so, connect all nodes as the same database "
                                + "user, or grant "
                                + privilege() + " to this node's user.");
            }
        }
        return terminated.isEmpty() ? new LockState.Free() : new LockState.Terminated(terminated);
    }

    /** Returns false if the writer's transaction has already ended. */
    private boolean terminateSession(FenceWriter writer) throws SQLException {
        if (database == Database.POSTGRESQL) {
            // The statement checks the epoch again. Otherwise, after a pause of this node, it could terminate a later
            // transaction of the session.
            String sql = "SELECT CAST(pg_terminate_backend(pid) AS INT) " + FROM_LOCK_OWNERS
                    + " AND pid = :session AND ((high << 32) | low) = :epoch";
            Map<String, Object> parameters = parameters();
            parameters.putAll(Map.of("session", writer.session(), "epoch", writer.epoch()));
            return !query(sql, parameters).isEmpty();
        }
        // KILL takes no condition. The last read of uncommittedWriter has just checked the session and the epoch.
        try {
            execute((database == Database.MYSQL ? "KILL CONNECTION %s" : "SELECT ABORT_SESSION(%s)")
                    .formatted(writer.session()));
            return true;
        } catch (SQLException e) {
            // ER_NO_SUCH_THREAD: the session has already ended.
            if (database != Database.MYSQL || e.getErrorCode() != 1094) {
                throw e;
            }
            return false;
        }
    }

    private String privilege() {
        return switch (database) {
            case POSTGRESQL -> "the role pg_signal_backend";
            case MYSQL -> "CONNECTION_ADMIN (MariaDB: CONNECTION ADMIN)";
            case H2, OTHER -> "admin rights";
        };
    }

    /** Returns the writer that has an uncommitted version of the row, or an empty list. */
    private List<FenceWriter> uncommittedWriter() throws SQLException {
        String select = select("holder, epoch, passes");
        List<long[]> uncommitted = read(Connection.TRANSACTION_READ_UNCOMMITTED, select);
        List<long[]> committed = read(Connection.TRANSACTION_READ_COMMITTED, select("passes"));
        // Compares the column passes of both reads. Only an open writer makes the uncommitted value higher.
        if (uncommitted.isEmpty()
                || (!committed.isEmpty() && committed.get(0)[0] >= uncommitted.get(0)[2])) {
            return List.of();
        }
        // The writer may have rolled back during the second read.
        return read(Connection.TRANSACTION_READ_UNCOMMITTED, select).stream()
                .filter(row -> Arrays.equals(row, uncommitted.get(0)))
                .map(row -> new FenceWriter(row[0], row[1]))
                .toList();
    }

    /** Returns the transactions that hold the row lock or wait for the lock. */
    private List<FenceWriter> advisoryLockOwners() throws SQLException {
        return query("SELECT pid, high, low " + FROM_LOCK_OWNERS, parameters()).stream()
                .map(row -> new FenceWriter(row[0], row[1] << 32 | row[2]))
                .toList();
    }

    /** Returns the parameters that identify this fence. */
    private Map<String, Object> parameters() {
        long hash =
                UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
        return new HashMap<>(Map.of("name", name, "nameHigh", (int) (hash >> 32), "nameLow", (int) hash));
    }

    /** Reads this fence's row at the given isolation level, without changing the level of the session permanently. */
    private List<long[]> read(int isolation, String select) throws SQLException {
        if (database == Database.H2) {
            int original = connection.getTransactionIsolation();
            connection.setTransactionIsolation(isolation);
            try {
                return query(select, parameters());
            } finally {
                connection.setTransactionIsolation(original);
            }
        }
        if (database == Database.MYSQL) {
            // Without the word SESSION this applies to the next statement only.
            execute("SET TRANSACTION ISOLATION LEVEL READ "
                    + (isolation == Connection.TRANSACTION_READ_UNCOMMITTED ? "UNCOMMITTED" : "COMMITTED"));
        }
        // In PostgreSQL a single statement reads the latest committed row at every level.
        return query(select, parameters());
    }

    private static String select(String columns) {
        return "SELECT " + columns + " FROM {table} WHERE name = :name";
    }

    private List<long[]> query(String sql, Map<String, Object> parameters) throws SQLException {
        return session(INSPECTION_TIMEOUT_SECONDS).query(sql, parameters, result -> {
            long[] row = new long[result.getMetaData().getColumnCount()];
            for (int column = 0; column < row.length; column++) {
                row[column] = result.getLong(column + 1);
            }
            return row;
        });
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int update(Waiter waiter, String sql, long epoch) throws SQLException {
        Map<String, Object> parameters = parameters();
        parameters.putAll(Map.of("epoch", epoch, "epochHigh", (int) (epoch >> 32), "epochLow", (int) epoch));
        return session(DEFAULT_TIMEOUT).withStatement(sql, parameters, statement -> {
            waiter.execute(statement);
            return statement.getUpdateCount();
        });
    }

    private SqlSession session(int timeoutSeconds) {
        return new SqlSession(connection, dialect, timeoutSeconds, /* cachePlans= */ true);
    }
}
