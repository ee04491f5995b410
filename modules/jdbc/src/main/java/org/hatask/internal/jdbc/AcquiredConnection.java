package org.hatask.internal.jdbc;

import java.sql.SQLException;
import java.time.Duration;

/**
 * A connection for one use.
 *
 * @param release returns the intact connection
 * @param discard is called instead after a failure that the connection may have caused
 * @param onFailover is also called if the connection is broken or read-only, as all connections are after a failover
 */
record AcquiredConnection(DedicatedConnection connection, Runnable release, Runnable discard, Runnable onFailover) {

    AcquiredConnection(DedicatedConnection connection, Runnable release, Runnable discard) {
        this(connection, release, discard, () -> {});
    }

    <T> T runAndRelease(Duration networkTimeout, SqlCallback<DedicatedConnection, T> callback) throws SQLException {
        boolean intact = true;
        try {
            connection.setNetworkTimeout(networkTimeout);
            return callback.run(connection);
        } catch (SQLException e) {
            intact = SqlStates.isRolledBack(e) || SqlStates.isDataError(e) || SqlStates.isStatementTimeout(e);
            if (connection.isClosed() || SqlStates.isReadOnly(e)) {
                onFailover.run();
            }
            // Pools report a closed connection without a state, which would look like a rejected statement.
            throw e.getSQLState() == null && connection.isClosed() ? new SQLException(e.getMessage(), "08003", e) : e;
        } catch (Error e) {
            intact = false;
            throw e;
        } finally {
            (intact && !connection.isClosed() ? release : discard).run();
        }
    }
}
