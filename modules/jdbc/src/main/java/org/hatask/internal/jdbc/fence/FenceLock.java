package org.hatask.internal.jdbc.fence;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.fence.FenceWatch.Waiter;
import org.hatask.internal.jdbc.fence.LockState.Held;
import org.hatask.internal.jdbc.fence.LockState.Writer;

/**
 * Runs the SQL that takes the row lock of one fence, and the SQL that inspects this lock from another connection.
 *
 * <p>Every statement that takes the lock also publishes the writer's session and epoch, until the transaction ends. This is the
 * proof that a successor needs before it ends the transaction. PostgreSQL publishes them as transaction-level advisory locks.
 * MySQL, MariaDB and H2 publish them in the uncommitted row, which {@code READ UNCOMMITTED} can read. Neither way needs a
 * privilege or changes session state.
 */
final class FenceLock {

    private static final int INSPECTION_TIMEOUT_SECONDS = 5;

    private final Connection connection;
    private final Database database;
    private final String table;
    private final String name;

    FenceLock(Connection connection, Database database, String table, String name) {
        this.connection = connection;
        this.database = database;
        this.table = table;
        this.name = name;
    }

    /** Inserts the row unless it exists. Waits for another transaction that is inserting it. */
    void create(Waiter waiter, long epoch) throws SQLException {
        String insert = "INSERT INTO " + table + " (name, epoch, passes";
        switch (database) {
            case POSTGRESQL ->
                update(
                        waiter,
                        insert + ") SELECT ?, ?, 0 WHERE " + advisoryLocks() + " ON CONFLICT (name) DO NOTHING",
                        withAdvisoryKeys(epoch, name, epoch));
            // A duplicate key locks the row, so this branch must publish the writer too.
            case MYSQL ->
                update(
                        waiter,
                        insert + ", holder) VALUES (?, ?, 0, CONNECTION_ID()) ON DUPLICATE KEY UPDATE"
                                + " epoch = GREATEST(epoch, ?), passes = passes + 1, holder = CONNECTION_ID()",
                        name,
                        epoch,
                        epoch);
            case H2, OTHER -> {
                String values =
                        database == Database.H2 ? ", holder) VALUES (?, ?, 0, SESSION_ID())" : ") VALUES (?, ?, 0)";
                database.insertUnlessThere(connection, () -> update(waiter, insert + values, name, epoch));
            }
        }
    }

    /**
     * Raises the row to the epoch and locks it. The counter changes the row every time, since some drivers count only changed rows.
     *
     * @return false if the row has a newer epoch or is missing
     */
    boolean raise(Waiter waiter, long epoch) throws SQLException {
        String set = "UPDATE " + table + " SET epoch = ?, passes = passes + 1";
        String where = " WHERE name = ? AND epoch <= ?";
        int changed =
                switch (database) {
                    case POSTGRESQL ->
                        update(
                                waiter,
                                set + where + " AND " + advisoryLocks(),
                                withAdvisoryKeys(epoch, epoch, name, epoch));
                    case MYSQL -> update(waiter, set + ", holder = CONNECTION_ID()" + where, epoch, name, epoch);
                    case H2 -> update(waiter, set + ", holder = SESSION_ID()" + where, epoch, name, epoch);
                    case OTHER -> update(waiter, set + where, epoch, name, epoch);
                };
        return changed > 0;
    }

    /** Reads the row's epoch with a lock, because a plain read could return an old snapshot. */
    OptionalLong storedEpoch(Waiter waiter) throws SQLException {
        try (PreparedStatement statement = prepare(select("epoch") + " FOR UPDATE", name)) {
            waiter.execute(statement);
            try (ResultSet row = statement.getResultSet()) {
                return row.next() ? OptionalLong.of(row.getLong(1)) : OptionalLong.empty();
            }
        }
    }

    /**
     * Checks whether the row is locked, and ends the transactions that entered this fence with an older epoch. Does not wait for the
     * row lock. The connection must be in auto-commit mode.
     */
    LockState inspect(long epoch) throws SQLException {
        if (database == Database.OTHER) {
            return new Held(Held.UNKNOWN, "HA Task cannot identify lock holders in this database", Held.END_IT);
        }
        List<long[]> committed = read(Connection.TRANSACTION_READ_COMMITTED, select("passes"));
        long passes = committed.isEmpty() ? Held.UNKNOWN : committed.get(0)[0];
        List<Writer> writers = database == Database.POSTGRESQL ? advisoryLockOwners() : uncommittedWriter();
        List<Writer> stale =
                writers.stream().filter(writer -> writer.epoch() < epoch).toList();
        if (!stale.isEmpty()) {
            return end(stale, passes);
        }
        // Other transactions cannot see a row that is being inserted.
        boolean locked = committed.isEmpty()
                ? !writers.isEmpty()
                : read(Connection.TRANSACTION_READ_COMMITTED, select("passes") + " FOR UPDATE SKIP LOCKED")
                        .isEmpty();
        return locked
                ? new Held(passes, "it did not pass the fence with an older epoch", Held.END_IT)
                : new LockState.Free();
    }

    private LockState end(List<Writer> stale, long passes) {
        for (Writer writer : stale) {
            try {
                endSession(writer.session());
            } catch (SQLException e) {
                return new Held(
                        passes,
                        "the database refused to end session " + writer.session() + " of the former master with epoch "
                                + writer.epoch() + " (" + e.getMessage() + ")",
                        "End that session. To let HA Task do so, connect all nodes as the same database user, or grant "
                                + privilege() + " to this node's user.");
            }
        }
        return new LockState.Ended(stale);
    }

    private void endSession(long session) throws SQLException {
        if (database == Database.POSTGRESQL) {
            // Repeats the check, so that a pause of this node cannot end a later transaction of the session.
            queryLockOwners("CAST(pg_terminate_backend(pid) AS INT)", " AND pid = " + session);
            return;
        }
        try {
            execute(
                    database == Database.MYSQL
                            ? "KILL CONNECTION " + session
                            : "SELECT ABORT_SESSION(" + session + ")");
        } catch (SQLException e) {
            // ER_NO_SUCH_THREAD: the session has already ended.
            if (database != Database.MYSQL || e.getErrorCode() != 1094) {
                throw e;
            }
        }
    }

    private String privilege() {
        return switch (database) {
            case POSTGRESQL -> "the role pg_signal_backend";
            case MYSQL -> "CONNECTION_ADMIN (MariaDB: CONNECTION ADMIN)";
            case H2, OTHER -> "admin rights";
        };
    }

    /** Returns the writer whose version of the row is not committed, if there is one. */
    private List<Writer> uncommittedWriter() throws SQLException {
        String select = select("holder, epoch, passes");
        List<long[]> before = read(Connection.TRANSACTION_READ_UNCOMMITTED, select);
        List<long[]> committed = read(Connection.TRANSACTION_READ_COMMITTED, select("passes"));
        if (before.isEmpty() || (!committed.isEmpty() && committed.get(0)[0] >= before.get(0)[2])) {
            return List.of();
        }
        // The writer may have rolled back during the second read.
        return read(Connection.TRANSACTION_READ_UNCOMMITTED, select).stream()
                .filter(row -> Arrays.equals(row, before.get(0)))
                .map(row -> new Writer(row[0], row[1]))
                .toList();
    }

    /**
     * Returns a condition that is always true and takes two shared advisory locks before the row lock. Their first keys together are
     * a hash of table and name, and their second keys together are the epoch.
     */
    private String advisoryLocks() {
        String lock = "CAST(pg_try_advisory_xact_lock_shared(" + advisoryKey() + ", ?) AS INT)";
        return "(SELECT " + lock + " + " + lock + ") >= 0";
    }

    /** Includes the table's object id, because two schemas may have tables of the same name. */
    private String advisoryKey() {
        return "? # CAST(CAST(CAST('" + table + "' AS REGCLASS) AS OID) AS INT)";
    }

    private Object[] withAdvisoryKeys(long epoch, Object... first) {
        long hash = hash();
        List<Object> all = new ArrayList<>(List.of(first));
        all.addAll(List.of((int) (hash >> 32), (int) (epoch >> 32), (int) hash, (int) epoch));
        return all.toArray();
    }

    /** Returns the transactions that hold the row lock or are queued for it. */
    private List<Writer> advisoryLockOwners() throws SQLException {
        return queryLockOwners("pid, high, low", "").stream()
                .map(row -> new Writer(row[0], row[1] << 32 | row[2]))
                .toList();
    }

    private List<long[]> queryLockOwners(String columns, String condition) throws SQLException {
        String half = "MAX(CAST(objid AS BIGINT)) FILTER (WHERE CAST(classid AS INT) = " + advisoryKey() + ")";
        long hash = hash();
        return query(
                "SELECT " + columns + " FROM (SELECT pid, " + half + " AS high, " + half + " AS low FROM pg_locks"
                        + " WHERE locktype = 'advisory' AND objsubid = 2 AND pid IS NOT NULL"
                        + " AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
                        + " GROUP BY pid) AS owners WHERE high IS NOT NULL AND low IS NOT NULL" + condition,
                (int) (hash >> 32),
                (int) hash);
    }

    private long hash() {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
    }

    /** Reads this fence's row at the isolation level, and leaves the level of the session as it was. */
    private List<long[]> read(int isolation, String select) throws SQLException {
        if (database == Database.H2) {
            int usual = connection.getTransactionIsolation();
            connection.setTransactionIsolation(isolation);
            try {
                return query(select, name);
            } finally {
                connection.setTransactionIsolation(usual);
            }
        }
        if (database == Database.MYSQL) {
            // Without the word SESSION this applies to the next statement only.
            execute("SET TRANSACTION ISOLATION LEVEL READ "
                    + (isolation == Connection.TRANSACTION_READ_UNCOMMITTED ? "UNCOMMITTED" : "COMMITTED"));
        }
        // In PostgreSQL a single statement reads the latest committed row at every level.
        return query(select, name);
    }

    private String select(String columns) {
        return "SELECT " + columns + " FROM " + table + " WHERE name = ?";
    }

    private List<long[]> query(String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(sql, values)) {
            database.setTimeout(statement, INSPECTION_TIMEOUT_SECONDS);
            List<long[]> rows = new ArrayList<>();
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    long[] row = new long[result.getMetaData().getColumnCount()];
                    for (int column = 0; column < row.length; column++) {
                        row[column] = result.getLong(column + 1);
                    }
                    rows.add(row);
                }
            }
            return rows;
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int update(Waiter waiter, String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = prepare(sql, values)) {
            waiter.execute(statement);
            return statement.getUpdateCount();
        }
    }

    private PreparedStatement prepare(String sql, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        try {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            return statement;
        } catch (SQLException e) {
            statement.close();
            throw e;
        }
    }
}
