package org.hatask.support.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A PostgreSQL data source with a failover: its open sessions become read-only, and new sessions can write. */
public final class ReadOnlySessions extends DelegatingDataSource {

    private final List<Connection> opened = new CopyOnWriteArrayList<>();

    public ReadOnlySessions(DataSource target) {
        super(target);
    }

    @Override
    public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        opened.add(connection);
        return connection;
    }

    public void demoteOpenSessions() {
        try {
            for (Connection connection : opened) {
                if (!connection.isClosed()) {
                    try (Statement statement = connection.createStatement()) {
                        statement.execute("SET default_transaction_read_only = on");
                    }
                }
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
