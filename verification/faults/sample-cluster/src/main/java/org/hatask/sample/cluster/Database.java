package org.hatask.sample.cluster;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

/** The connection settings of the database that stores the trades. */
record Database(String url, String user, String password) {

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url, user, password);
    }

    /** @throws ClusterException if the database is unreachable or rejects the login */
    void requireReachable() {
        try {
            connect().close();
        } catch (SQLException e) {
            throw new ClusterException("The database " + url + " cannot be used as " + user + ": " + e.getMessage()
                    + " Correct DESK_DB_URL, DESK_DB_USER and DESK_DB_PASSWORD, or unset DESK_DB_URL to use the"
                    + " built-in H2 database.");
        }
    }

    /** Returns the arguments that make a node use this database. */
    List<String> nodeArguments() {
        return List.of(
                "--spring.datasource.url=" + url,
                "--spring.datasource.username=" + user,
                "--spring.datasource.password=" + password);
    }
}
