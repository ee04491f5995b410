package org.hatask.internal.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Opens connections with the settings of a HikariCP pool, without using the pool. HA Task can thus reach the
 * application's database while that pool is exhausted. Thread-safe.
 */
final class HikariConnector {

    /** The getter of the pool's credentials provider. Null before HikariCP 7, which introduced the getter. */
    private static final @Nullable Method CREDENTIALS_PROVIDER =
            ClassUtils.getMethodIfAvailable(HikariConfig.class, "getCredentialsProvider");

    /** The default of {@code connectTimeout}, which applies to each host of a URL. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

    private final HikariDataSource pool;

    /** The unpooled data source from which the pool gets its connections. */
    private final DataSource driver;

    /** One of the pool's physical connections, which is observed and never used. Guarded by this object. */
    private @Nullable CompletableFuture<Connection> sample;

    private HikariConnector(HikariDataSource pool, DataSource driver) {
        this.pool = pool;
        this.driver = driver;
    }

    /** Returns a connector for a result of {@link #poolBehind}, or null if the pool gets its connections from JNDI. */
    static @Nullable HikariConnector of(DataSource target) throws SQLException {
        HikariDataSource pool = (HikariDataSource) target;
        DataSource driver = driverOf(pool);
        return driver == null ? null : new HikariConnector(pool, driver);
    }

    static @Nullable DataSource poolBehind(DataSource dataSource) {
        try {
            return dataSource.isWrapperFor(HikariDataSource.class) ? dataSource.unwrap(HikariDataSource.class) : null;
        } catch (SQLException | RuntimeException e) {
            return null; // Some data sources do not support unwrapping, and a router may reject the caller's key.
        }
    }

    private static @Nullable DataSource driverOf(HikariDataSource pool) throws SQLException {
        if (pool.getDataSource() != null) {
            return pool.getDataSource();
        }
        if (pool.getDataSourceClassName() != null) {
            // The pool creates its data source when it starts.
            pool.getConnection().close();
            return (DataSource) pool.unwrap(ClassUtils.resolveClassName(pool.getDataSourceClassName(), null));
        }
        String url = pool.getJdbcUrl();
        if (url == null) {
            return null;
        }
        Properties properties = new Properties();
        pool.getDataSourceProperties().forEach((name, value) -> properties.put(name, value.toString()));
        Driver driver = pool.getDriverClassName() == null
                ? DriverManager.getDriver(url)
                : (Driver) BeanUtils.instantiateClass(ClassUtils.resolveClassName(pool.getDriverClassName(), null));
        for (Dialect dialect : Dialects.ALL) {
            url = dialect.configureDriver(url, properties, CONNECT_TIMEOUT);
        }
        return new SimpleDriverDataSource(driver, url, properties);
    }

    /**
     * Checks whether the pool has closed the sampled connection, because HikariCP has no listener for evictions. If so,
     * runs the action in the background as soon as the pool provides connections again.
     */
    synchronized void checkEviction(Runnable action) throws SQLException {
        if (!pool.isRunning()) {
            return;
        }
        if (sample == null) {
            sample = takeSample(() -> {});
        } else if (sample.isDone()
                && (sample.isCompletedExceptionally() || sample.join().isClosed())) {
            sample = takeSample(action);
        }
    }

    private CompletableFuture<Connection> takeSample(Runnable then) {
        return ConnectionSource.inBackground(() -> {
            Connection physical;
            try (Connection pooled = pool.getConnection()) {
                physical = pooled.unwrap(Connection.class);
            }
            then.run();
            return physical;
        });
    }

    long maxLifetimeMillis() {
        return pool.getMaxLifetime();
    }

    boolean hasIdleConnection() {
        return pool.isRunning() && pool.getHikariPoolMXBean().getIdleConnections() > 0;
    }

    /** Opens a connection to the same catalog and schema as the pool's connections. */
    Connection open() throws SQLException {
        if (pool.isClosed()) {
            throw new SQLException("The application's connection pool is closed", "08003");
        }
        Credentials credentials = credentials();
        Connection connection = credentials.getUsername() == null
                ? driver.getConnection()
                : driver.getConnection(credentials.getUsername(), credentials.getPassword());
        try {
            connection.setAutoCommit(true);
            if (pool.getCatalog() != null) {
                connection.setCatalog(pool.getCatalog());
            }
            if (pool.getSchema() != null) {
                connection.setSchema(pool.getSchema());
            }
            if (pool.getConnectionInitSql() != null) {
                SqlSession.execute(connection, List.of(pool.getConnectionInitSql()));
            }
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** Reads the credentials for every connection, because applications rotate them at run time. */
    private Credentials credentials() {
        Object provider =
                CREDENTIALS_PROVIDER == null ? null : ReflectionUtils.invokeMethod(CREDENTIALS_PROVIDER, pool);
        if (CREDENTIALS_PROVIDER != null && provider != null) {
            Method get = ClassUtils.getMethod(CREDENTIALS_PROVIDER.getReturnType(), "getCredentials");
            return (Credentials) Objects.requireNonNull(ReflectionUtils.invokeMethod(get, provider));
        }
        // A subclass of the pool that issues tokens overrides either getCredentials or getPassword.
        boolean overridesCredentials =
                ClassUtils.getMethod(pool.getClass(), "getCredentials").getDeclaringClass() != HikariConfig.class;
        return overridesCredentials ? pool.getCredentials() : Credentials.of(pool.getUsername(), pool.getPassword());
    }
}
