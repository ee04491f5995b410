package org.hatask.internal.jdbc;

import java.sql.SQLException;

/** Runs statements on a connection, and does not keep the connection afterwards. */
public interface SqlCallback<T> {

    T run(OwnConnection connection) throws SQLException;
}
