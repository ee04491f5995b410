package org.hatask.support.jdbc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Calls an interceptor before every statement that is prepared on its connections, to count, delay or fail the statement. */
public final class InterceptedDataSource extends AbstractDataSource {

    private final DataSource target;
    private final Interceptor interceptor;

    /** Runs on the thread that prepares the statement. */
    public interface Interceptor {
        void beforeStatement() throws SQLException;
    }

    public InterceptedDataSource(DataSource target, Interceptor interceptor) {
        this.target = target;
        this.interceptor = interceptor;
    }

    @Override
    public Connection getConnection() throws SQLException {
        Connection connection = target.getConnection();
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        interceptor.beforeStatement();
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        return getConnection();
    }
}
