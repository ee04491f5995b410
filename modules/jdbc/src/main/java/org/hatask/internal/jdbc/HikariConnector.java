package org.hatask.internal.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import com.zaxxer.hikari.util.DriverDataSource;
import com.zaxxer.hikari.util.PropertyElf;
import com.zaxxer.hikari.util.UtilityElf;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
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

    private final HikariDataSource pool;

    /** The unpooled data source from which the pool gets its connections. */
    private final DataSource driver;

    private HikariConnector(HikariDataSource pool, DataSource driver) {
        this.pool = pool;
        this.driver = driver;
    }

    /**
     * Returns a connector for the HikariCP pool behind the data source. Returns null if there is no such pool, or if
     * the pool gets its connections from JNDI.
     */
    static @Nullable HikariConnector of(DataSource dataSource) {
        HikariDataSource pool = poolBehind(dataSource);
        if (pool == null) {
            return null;
        }
        DataSource driver = driverOf(pool);
        return driver == null ? null : new HikariConnector(pool, driver);
    }

    private static @Nullable HikariDataSource poolBehind(DataSource dataSource) {
        try {
            return dataSource.isWrapperFor(HikariDataSource.class) ? dataSource.unwrap(HikariDataSource.class) : null;
        } catch (SQLException | UnsupportedOperationException e) {
            return null; // Some data sources do not support unwrapping.
        }
    }

    private static @Nullable DataSource driverOf(HikariConfig pool) {
        if (pool.getDataSource() != null) {
            return pool.getDataSource();
        }
        if (pool.getDataSourceClassName() != null) {
            DataSource driver = UtilityElf.createInstance(pool.getDataSourceClassName(), DataSource.class);
            PropertyElf.setTargetFromProperties(driver, pool.getDataSourceProperties());
            return driver;
        }
        return pool.getJdbcUrl() == null
                ? null
                : new DriverDataSource(
                        pool.getJdbcUrl(), pool.getDriverClassName(), pool.getDataSourceProperties(), null, null);
    }

    /** Returns whether the data source is the pool itself, without a wrapper. */
    boolean isPool(DataSource dataSource) {
        return dataSource == pool;
    }

    /**
     * Returns whether the data source still delegates to this pool. A routing data source or a refreshed bean may
     * switch to another pool after a failover.
     */
    boolean isBehind(DataSource dataSource) {
        return poolBehind(dataSource) == pool;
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
                try (Statement statement = connection.createStatement()) {
                    statement.execute(pool.getConnectionInitSql());
                }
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
