package org.hatask.internal.jdbc;

import java.sql.SQLException;

/**
 * A function that works with a connection, a session or a row, and may throw {@link SQLException}. The callback must
 * not keep a reference to the resource.
 *
 * @param <R> the database resource
 * @param <T> the result
 */
public interface SqlCallback<R, T> {

    T run(R resource) throws SQLException;

    /** A callback without a resource or a result. */
    interface Action {
        void run() throws SQLException;
    }
}
