package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;

/**
 * Opens HA Task's own connections to the database of an application's data source. With its own connections, HA Task
 * keeps working while the application's pool is exhausted. If the data source is a HikariCP pool, the connections are
 * opened with the pool's settings and do not count towards its size. The settings of other data sources are unknown, so
 * their connections are <em>borrowed</em>: taken from the data source in the usual way. Thread-safe.
 */
public final class ConnectionSource {

    private static final Logger log = LoggerFactory.getLogger(ConnectionSource.class);

    private static final boolean HIKARI_PRESENT =
            ClassUtils.isPresent("com.zaxxer.hikari.util.Credentials", ConnectionSource.class.getClassLoader());

    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(10);

    private final DataSource dataSource;
    private final String name;

    /** Chosen when the first connection is opened. Threads that choose concurrently get the same result. */
    private volatile @Nullable ConnectionRoute route;

    /**
     * How connections are obtained.
     *
     * @param hikari opens direct connections; null if connections are borrowed from the data source
     */
    private record ConnectionRoute(@Nullable HikariConnector hikari) {}

    /** Creates a source. The name identifies the data source in messages. */
    public ConnectionSource(DataSource dataSource, String name) {
        this.dataSource = dataSource;
        this.name = name;
    }

    /**
     * Opens a connection on a new thread. The extra thread bounds the wait for an unresponsive server, and hides the
     * caller's thread-local state from the data source: its transaction, and the lookup key of a routing data source.
     */
    DedicatedConnection open() throws SQLException, InterruptedException {
        CompletableFuture<DedicatedConnection> opened = new CompletableFuture<>();
        EngineThreads.create("ha-jdbc-connect", () -> openInto(opened)).start();
        try {
            return opened.get(OPEN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof SQLException cause
                    ? cause
                    : new SQLException("Opening a database connection failed: " + e.getCause(), "08001", e.getCause());
        } catch (TimeoutException e) {
            opened.thenAccept(DedicatedConnection::close);
            throw new SQLTimeoutException(
                    "Data source " + name + " did not provide a connection within " + Durations.format(OPEN_TIMEOUT),
                    "08001");
        } catch (InterruptedException e) {
            opened.thenAccept(DedicatedConnection::close);
            throw e;
        }
    }

    private void openInto(CompletableFuture<DedicatedConnection> opened) {
        try {
            HikariConnector hikari = route().hikari();
            opened.complete(DedicatedConnection.of(hikari == null ? dataSource.getConnection() : hikari.open()));
        } catch (SQLException | RuntimeException | Error e) {
            opened.completeExceptionally(e);
        }
    }

    private ConnectionRoute route() throws SQLException {
        ConnectionRoute cached = route;
        if (cached != null && (cached.hikari() == null || cached.hikari().isBehind(dataSource))) {
            return cached;
        }
        HikariConnector hikari = HIKARI_PRESENT ? HikariConnector.of(dataSource) : null;
        if (hikari == null || !hikari.isPool(dataSource) && !reachesSameTables(hikari)) {
            log.info(
                    "HA Task cannot open its own connections with the settings of data source {} ({}), so it "
                            + "borrows up to three connections and keeps them. If the data source is a pool, add three "
                            + "connections to its size",
                    name,
                    dataSource.getClass().getName());
            hikari = null;
        }
        cached = new ConnectionRoute(hikari);
        route = cached;
        return cached;
    }

    /** Compares a wrapped connection with a direct one, because a wrapper may switch the schema. */
    private boolean reachesSameTables(HikariConnector hikari) throws SQLException {
        try (Connection wrapped = dataSource.getConnection();
                Connection direct = hikari.open()) {
            return location(wrapped).equals(location(direct));
        }
    }

    private static List<@Nullable String> location(Connection connection) throws SQLException {
        return Arrays.asList(connection.getMetaData().getURL(), connection.getCatalog(), connection.getSchema());
    }

    /**
     * Returns whether connections are borrowed from the application's pool. Returns false until the first connection is
     * opened.
     */
    public boolean borrowsFromApplication() {
        ConnectionRoute cached = route;
        return cached != null && cached.hikari() == null;
    }
}
