package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.jdbc.ConnectionSourceTest.query;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Future;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlConnectionsTest extends ServerConnectionsConformanceTest {

    PostgreSqlConnectionsTest(DatabaseServer server) {
        super(server);
    }

    @Override
    String[] createLimitedUser(String name) {
        return new String[] {"CREATE USER " + name + " CONNECTION LIMIT 1"};
    }

    @Test
    void aConnectionToAnotherServerEndsTheConnectionsToTheFormerOne() throws Exception {
        DelegatingDataSource address = new DelegatingDataSource(server.dataSource(""));
        application.setDataSource(address);

        Connection former = quota.execute(TIMEOUT, first -> {
            address.setTargetDataSource(new DriverManagerDataSource("jdbc:h2:mem:"));
            query(quota, "SELECT 1");
            return first.jdbc();
        });

        await().until(former::isClosed);
    }

    @Test
    @NeedsDatabase(DatabaseKind.PGBOUNCER)
    void onAFullPgBouncerCallersTakeTurnsWithTheConnectionOfTheApplication() throws Exception {
        try (DatabaseServer bouncer = server.pgBouncer(1, "max_client_conn = 1")) {
            application.setJdbcUrl(bouncer.url());
            application.setMaximumPoolSize(1);
            // The connection that has checked the start of PgBouncer may still be counted.
            await().ignoreExceptions()
                    .untilAsserted(() -> application.getConnection().close());

            Future<String> second = quota.execute(TIMEOUT, first -> {
                assertThat(first.isBorrowed()).isTrue();
                Future<String> waiting = ConnectionSource.inBackground(() -> query(quota, "SELECT 1"));
                await().during(Duration.ofSeconds(1)).until(() -> !waiting.isDone());
                return waiting;
            });

            assertThat(second.get()).isEqualTo("1");
        }
    }

    /** PgBouncer reports a wrong password with the same SQL state as a full pool. */
    @Test
    @NeedsDatabase(DatabaseKind.PGBOUNCER)
    void aWrongPasswordForPgBouncerFailsWithoutWaitingForAFreeConnection() throws Exception {
        try (DatabaseServer bouncer = server.pgBouncer(1)) {
            application.setJdbcUrl(bouncer.url());
            application.setUsername("guest");
            application.setPassword("wrong");
            long start = System.nanoTime();

            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> query(quota, "SELECT 1"))
                    .withMessageContaining("password authentication failed")
                    .matches(error ->
                            ((SQLException) error.getCause()).getSQLState().equals("08P01"));
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(ConnectionSource.ACQUIRE_TIMEOUT);
        }
    }

    @Test
    void aPoolMayBeConfiguredWithADataSourceClass() throws SQLException {
        application.setJdbcUrl(null);
        application.setDataSourceClassName("org.postgresql.ds.PGSimpleDataSource");
        application.addDataSourceProperty("url", server.url());

        assertThat(quota.execute(TIMEOUT, DedicatedConnection::isBorrowed)).isFalse();
    }
}
