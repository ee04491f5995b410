package org.hatask.internal.jdbc;

import java.sql.SQLException;

/**
 * Works with a connection, a session or a row, and does not keep a reference to it afterwards.
 *
 * @param <R> the database resource
 * @param <T> the result
 */
public interface SqlCallback<R, T> {

    T run(R resource) throws SQLException;
}
