package org.hatask.benchmarks.overload;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Supplies connections to no database, because only the order in which a real pool serves its waiting threads matters here. */
final class EmptyConnections extends AbstractDataSource {

    static DataSource pool(int size) {
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(new EmptyConnections());
        pool.setMaximumPoolSize(size);
        return pool;
    }

    @Override
    public Connection getConnection() {
        Class<?>[] types = {Connection.class};
        return (Connection) Proxy.newProxyInstance(getClass().getClassLoader(), types, (_, method, _) -> {
            if (method.getReturnType() == boolean.class) {
                return !method.getName().equals("isClosed");
            }
            return method.getReturnType() == int.class ? 0 : null;
        });
    }

    @Override
    public Connection getConnection(String user, String password) {
        return getConnection();
    }
}
