package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.jdbc.ConnectionSourceTest.query;

import com.zaxxer.hikari.HikariDataSource;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.hatask.internal.jdbc.ConnectionQuota.BorrowPolicy;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Tests HA Task's own connections with a real driver and server. */
abstract class ServerConnectionsConformanceTest {

    static final Duration TIMEOUT = Duration.ofMinutes(1);

    final DatabaseServer server;
    final HikariDataSource application = new HikariDataSource();
    final ConnectionQuota quota = new ConnectionQuota(ConnectionSource.of(application), 2, BorrowPolicy.RESERVED);

    ServerConnectionsConformanceTest(DatabaseServer server) {
        this.server = server;
        application.setJdbcUrl(server.url());
        application.setUsername(server.user());
    }

    /** Returns the statements that create a user who may open one connection. */
    abstract String[] createLimitedUser(String name);

    @AfterEach
    void closePools() {
        quota.close();
        application.close();
    }

    private void allowOneConnection(String user) {
        new JdbcTemplate(server.dataSource("")).batchUpdate(createLimitedUser(user));
        application.setUsername(user);
        application.setMaximumPoolSize(1);
    }

    @Test
    void theProxyCountsALargeStatementAsOneRoundTripWithAndWithoutADelay() throws Exception {
        Duration delay = Duration.ofMillis(100);
        try (DatabaseProxy proxy = new DatabaseProxy(server);
                Connection connection = proxy.dataSource().getConnection();
                Statement statement = connection.createStatement()) {
            long before = proxy.roundTrips();
            statement.execute("SELECT '" + "x".repeat(1_000_000) + "'");
            proxy.delay(delay);
            long start = System.nanoTime();
            statement.execute("SELECT '" + "x".repeat(1_000_000) + "'");

            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(delay);
            assertThat(proxy.roundTrips() - before).isEqualTo(2);
        }
    }

    @Test
    void aHostThatNeverRespondsIsSkipped() throws Exception {
        try (ServerSocket silent = new ServerSocket(0)) {
            String hosts = server.url().replace("//", "//127.0.0.1:" + silent.getLocalPort() + ",");
            application.setJdbcUrl(hosts + "?socketTimeout=600000&sslmode=disable&failOverReadOnly=false");

            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> query(quota, "SELECT 1").equals("1"));
        }
    }

    /** Uses a bare connection, because a pool would restore some of the settings itself. */
    @Test
    void aBorrowedConnectionReturnsWithItsSettingsAfterARollbackAndACommit() throws Exception {
        String idleLimit = server.url().contains("postgresql")
                ? "SHOW idle_in_transaction_session_timeout"
                : "SELECT @@wait_timeout";
        try (Connection connection = server.dataSource("").getConnection()) {
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            String before = SqlSession.queryText(connection, idleLimit);

            DedicatedConnection borrowed =
                    DedicatedConnection.borrowed(new SingleConnectionDataSource(connection, true).getConnection());
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() ->
                            borrowed.inLastTransaction(same -> SqlSession.queryText(same.jdbc(), "SELECT missing")));
            borrowed.inLastTransaction(same -> SqlSession.queryText(same.jdbc(), "SELECT 1"));
            borrowed.close();

            assertThat(connection.getAutoCommit()).isTrue();
            assertThat(connection.getTransactionIsolation()).isEqualTo(Connection.TRANSACTION_SERIALIZABLE);
            assertThat(SqlSession.queryText(connection, idleLimit)).isEqualTo(before);
        }
    }

    @Test
    void aRefusedLoginIsReportedWithItsCause() {
        application.setJdbcUrl(server.url() + "_missing");

        assertThatExceptionOfType(SQLException.class)
                .isThrownBy(() -> query(quota, "SELECT 1"))
                .withMessageContaining("_missing")
                .matches(error -> !SqlStates.isSchemaError(error));
    }

    @Test
    void onAFullServerACallerWaitsForAnOpenConnection() throws Exception {
        allowOneConnection("waiting");
        CompletableFuture<SQLException> refused = new CompletableFuture<>();
        application.setDataSource(new DelegatingDataSource(server.dataSource("")) {
            @Override
            public Connection getConnection(String user, String password) throws SQLException {
                try {
                    return super.getConnection(user, password);
                } catch (SQLException e) {
                    refused.complete(e);
                    throw e;
                }
            }
        });

        Future<String> second = quota.execute(TIMEOUT, first -> {
            Future<String> waiting = ConnectionSource.inBackground(() -> query(quota, "SELECT 1"));
            assertThat(refused).succeedsWithin(TIMEOUT);
            return waiting;
        });

        assertThat(second.get()).isEqualTo("1");
    }

    @Test
    void onAFullServerAnIdleConnectionOfTheApplicationIsBorrowed() throws Exception {
        allowOneConnection("borrowing");
        application.getConnection().close();

        assertThat(query(quota, "SELECT 1")).isEqualTo("1");
    }
}
