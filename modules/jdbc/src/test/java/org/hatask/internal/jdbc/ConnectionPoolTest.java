package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.hatask.internal.jdbc.ConnectionPool.BorrowPolicy;
import org.hatask.support.jdbc.InterceptedDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

class ConnectionPoolTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final AtomicLong nanoTime = new AtomicLong();
    private final HikariDataSource application = hikari();
    private final JdbcTemplate jdbc = new JdbcTemplate(application);

    private static HikariDataSource hikari() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        pool.setUsername("sa");
        pool.setPassword("first");
        pool.setMaximumPoolSize(2);
        return pool;
    }

    @AfterEach
    void closeApplicationPool() {
        application.close();
    }

    private ConnectionPool pool(DataSource dataSource, BorrowPolicy kind) {
        return new ConnectionPool(new ConnectionSource(dataSource, "app"), 2, kind, nanoTime::get);
    }

    private static String query(ConnectionPool pool, String sql) throws SQLException {
        return pool.execute(TIMEOUT, connection -> {
            try (ResultSet rows = connection.jdbc().createStatement().executeQuery(sql)) {
                rows.next();
                return rows.getString(1);
            }
        });
    }

    private int borrowed() {
        return application.getHikariPoolMXBean().getActiveConnections();
    }

    @Test
    void connectionsHaveTheSettingsOfTheApplicationsPoolButDoNotComeFromIt() throws SQLException {
        application.setSchema("INFORMATION_SCHEMA");
        application.setConnectionInitSql("SET @origin = 'init'");
        application.addDataSourceProperty("TIME ZONE", "Asia/Tokyo");
        DataSource wrapped = new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(application));

        try (ConnectionPool pool = pool(wrapped, BorrowPolicy.RESERVED)) {
            assertThat(query(pool, "SELECT CURRENT_SCHEMA || @origin || EXTRACT(TIMEZONE_HOUR FROM CURRENT_TIMESTAMP)"))
                    .isEqualTo("INFORMATION_SCHEMAinit9");
            assertThat(borrowed()).isZero();
        }
    }

    @Test
    void aBrokenConnectionIsReplacedWithTheCurrentPassword() throws SQLException {
        try (ConnectionPool pool = pool(application, BorrowPolicy.RESERVED)) {
            String session = query(pool, "SELECT SESSION_ID()");
            jdbc.execute("ALTER USER sa SET PASSWORD 'second'");
            application.getHikariConfigMXBean().setPassword("second");
            jdbc.execute("CALL ABORT_SESSION(" + session + ")");
            nanoTime.addAndGet(Duration.ofSeconds(2).toNanos());

            assertThat(query(pool, "SELECT SESSION_ID()")).isNotEqualTo(session);
        }
    }

    @Test
    void theCallersRoutingKeyIsIgnored() throws SQLException {
        ThreadLocal<String> tenant = new InheritableThreadLocal<>();
        try (HikariDataSource other = hikari()) {
            AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
                @Override
                protected Object determineCurrentLookupKey() {
                    return tenant.get();
                }
            };
            router.setTargetDataSources(Map.of("other", other));
            router.setDefaultTargetDataSource(application);
            router.afterPropertiesSet();
            tenant.set("other");

            try (ConnectionPool pool = pool(router, BorrowPolicy.RESERVED)) {
                assertThat(query(pool, "SELECT DATABASE()"))
                        .isEqualTo(jdbc.queryForObject("SELECT DATABASE()", String.class));
            }
        } finally {
            tenant.remove();
        }
    }

    @Test
    void aWrapperThatSwitchesTheSchemaIsNotBypassed() throws SQLException {
        DataSource switching = new DelegatingDataSource(application) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection connection = super.getConnection();
                connection.setSchema("INFORMATION_SCHEMA");
                return connection;
            }
        };

        try (ConnectionPool pool = pool(switching, BorrowPolicy.RESERVED)) {
            assertThat(query(pool, "SELECT CURRENT_SCHEMA")).isEqualTo("INFORMATION_SCHEMA");
        }
    }

    @Test
    void ofAnUnknownPoolOnlyAReservedConnectionIsKept() throws SQLException {
        DataSource unknown = new InterceptedDataSource(application, () -> {});
        try (ConnectionPool reserved = pool(unknown, BorrowPolicy.RESERVED);
                ConnectionPool onDemand = pool(unknown, BorrowPolicy.ON_DEMAND)) {
            query(reserved, "SELECT 1");
            query(onDemand, "SELECT 1");
            assertThat(borrowed()).isEqualTo(1);

            try (Connection last = application.getConnection()) {
                assertThat(query(reserved, "SELECT 1")).isEqualTo("1");
            }
        }
        assertThat(borrowed()).isZero();
    }

    @Test
    void aSpareConnectionIsClosedAndCallersBeyondTheSizeTimeOut() throws SQLException {
        String sessions = "SELECT COUNT(*) FROM INFORMATION_SCHEMA.SESSIONS";
        try (ConnectionPool pool = pool(application, BorrowPolicy.ON_DEMAND)) {
            pool.execute(
                    TIMEOUT,
                    first -> pool.execute(TIMEOUT, second -> assertThatExceptionOfType(SQLException.class)
                            .isThrownBy(() -> pool.execute(Duration.ofMillis(10), third -> true))
                            .withMessageContaining("were busy for")));
            assertThat(query(pool, sessions)).isEqualTo("2");

            nanoTime.addAndGet(Duration.ofMinutes(1).toNanos());
            query(pool, "SELECT 1");

            assertThat(query(pool, sessions)).isEqualTo("1");
        }
    }

    @Test
    void anInterruptedThreadGetsAConnectionAndStaysInterrupted() throws SQLException {
        try (ConnectionPool pool = pool(application, BorrowPolicy.ON_DEMAND)) {
            Thread.currentThread().interrupt();
            boolean ran = pool.execute(TIMEOUT, connection -> true);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(ran).isTrue();
        }
    }
}
