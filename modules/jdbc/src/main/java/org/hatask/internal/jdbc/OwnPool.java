package org.hatask.internal.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.hatask.internal.supervision.EngineThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.support.JdbcUtils;

/** HA Task's HikariCP pool, whose connections all lead to one server. Thread-safe. */
final class OwnPool {

    private static final Logger log = LoggerFactory.getLogger(OwnPool.class);

    /** The shortest wait that HikariCP allows. A caller checks between two waits whether connecting has failed. */
    private static final Duration WAIT = Duration.ofMillis(250);

    private static final Duration RECONNECT_DELAY = Duration.ofMillis(100);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(20);

    private final HikariDataSource pool;
    private final Opener opener = new Opener();

    /** The key is the driver's connection. */
    private final Map<Connection, Opened> opened = Collections.synchronizedMap(new IdentityHashMap<>());

    /** An open connection that the {@link Opener} gives to the pool next. */
    private final AtomicReference<@Nullable Connection> replacement = new AtomicReference<>();

    /** Counts how often all connections were evicted. */
    private final AtomicLong generation = new AtomicLong();

    private volatile HikariConnector connector;

    /** Where the newest connection leads. Only the {@link Opener} writes this field. */
    private volatile @Nullable ServerIdentity server;

    /** Null if the last attempt to connect succeeded. */
    private volatile @Nullable Failure failure;

    /** When a caller was last told to borrow a connection. Initially too long ago to count. */
    private volatile long lastBorrowNanos = System.nanoTime() - ConnectionSource.ACQUIRE_TIMEOUT.toNanos();

    private record Opened(DedicatedConnection connection, HikariConnector connector) {}

    private record Failure(Exception cause, long attemptedNanos) {}

    OwnPool(HikariConnector connector, int size) {
        this.connector = connector;
        HikariConfig config = new HikariConfig();
        config.setPoolName("ha-task");
        config.setDataSource(opener);
        // HikariCP uses this URL only to select a workaround for MySQL's driver.
        config.setJdbcUrl("jdbc:mysql:");
        config.setThreadFactory(work -> EngineThreads.create("ha-jdbc-pool", work));
        config.setMaximumPoolSize(size);
        config.setMinimumIdle(0);
        config.setInitializationFailTimeout(-1);
        config.setConnectionTimeout(WAIT.toMillis());
        config.setValidationTimeout(DedicatedConnection.VALIDATION_TIMEOUT.toMillis());
        config.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        pool = new HikariDataSource(config);
    }

    /** Replaces all connections if the application has replaced its pool. */
    void follow(HikariConnector current) {
        if (connector != current) {
            connector = current;
            evictAll();
        }
    }

    /**
     * Waits for a free or a new connection. Returns null if the server is full and the caller should borrow an idle
     * connection of the application.
     *
     * @param requestedNanos the start of the request; earlier failures to connect do not end the wait
     */
    @Nullable
    AcquiredConnection acquire(long requestedNanos) throws SQLException {
        connector.checkEviction(this::replaceAll);
        long deadline = System.nanoTime() + ConnectionSource.ACQUIRE_TIMEOUT.toNanos();
        while (true) {
            Failure last = failure;
            boolean full = last != null && last.cause() instanceof SQLException e && countsAsFull(e);
            boolean unreachable = last != null
                    && !full
                    && last.attemptedNanos() - requestedNanos >= 0
                    && pool.getHikariPoolMXBean().getTotalConnections() == 0;
            if (unreachable || System.nanoTime() - deadline >= 0) {
                throw ConnectionSource.noConnection(last == null ? null : last.cause());
            }
            AcquiredConnection acquired = poll();
            if (acquired != null) {
                return acquired;
            }
            if (last != null && full && connector.hasIdleConnection()) {
                if (!hasBorrowedRecently()) {
                    log.warn(
                            "The database refused a login of the pool ha-task: {}. HA Task borrows idle connections of the"
                                    + " application, which is slower. Allow more connections, make the application's pool"
                                    + " smaller, or correct the password",
                            SqlStates.describe(last.cause()));
                }
                lastBorrowNanos = System.nanoTime();
                return null;
            }
        }
    }

    /**
     * Returns whether a caller waits after this refused login. A pooler's refusal can also mean a wrong password, so it counts only
     * while the application has an idle connection, or had one recently. Another borrower may hold that connection for a moment.
     */
    private boolean countsAsFull(SQLException refusal) {
        boolean canBorrow = connector.hasIdleConnection() || hasBorrowedRecently();
        return DatabaseOutages.isServerFull(refusal)
                || (canBorrow && SqlStates.is(ErrorKind.POOLER_MAY_BE_FULL, refusal));
    }

    private boolean hasBorrowedRecently() {
        return System.nanoTime() - lastBorrowNanos < ConnectionSource.ACQUIRE_TIMEOUT.toNanos();
    }

    private @Nullable AcquiredConnection poll() throws SQLException {
        long startNanos = System.nanoTime();
        long generationAtStart = generation.get();
        Connection handle;
        try {
            handle = pool.getConnection();
        } catch (SQLTransientConnectionException timeout) {
            if (System.nanoTime() - startNanos >= DedicatedConnection.VALIDATION_TIMEOUT.toNanos()) {
                // The server hangs, so the validation of each other connection would take as long.
                evictGeneration(generationAtStart);
            }
            return null;
        }
        Opened entry = opened.get(handle.unwrap(Connection.class));
        if (entry == null
                || entry.connector() != connector
                || !entry.connection().server().equals(server)) {
            pool.evictConnection(handle);
            return null;
        }
        return new AcquiredConnection(
                entry.connection(),
                () -> release(handle),
                () -> {
                    entry.connection().discard();
                    pool.evictConnection(handle);
                },
                () -> evictGeneration(generationAtStart));
    }

    private void release(Connection handle) {
        try {
            handle.close();
        } catch (SQLException e) {
            evictAll();
        }
    }

    /**
     * Evicts all connections as soon as the first new one is open. Until then they stay in use, because a frozen host in the URL delays
     * each login by seconds. The wait is limited, because the application may have moved to another database.
     */
    private void replaceAll() {
        CompletableFuture<Connection> opening = ConnectionSource.inBackground(opener::openReplacement);
        var _ = opening.thenAccept(this::addToPool);
        try {
            ConnectionSource.await(opening);
        } catch (SQLException | InterruptedException e) {
            evictAll();
        }
    }

    /** Asks for a connection, because HikariCP takes the replacement only on demand. Closes the replacement if it is not taken. */
    private void addToPool(Connection ready) {
        try {
            AcquiredConnection acquired = acquire(System.nanoTime());
            if (acquired != null) {
                acquired.release().run();
            }
        } catch (SQLException e) {
            // The pool is closed or busy. Other callers report their own errors.
        } finally {
            if (replacement.compareAndSet(ready, null)) {
                JdbcUtils.closeConnection(ready);
            }
        }
    }

    /** Opens and closes a connection in the background. If it leads to another server, all connections are evicted. */
    void checkServer() {
        var _ = ConnectionSource.inBackground(() -> {
            opener.open(connector).close();
            return true;
        });
    }

    /**
     * Evicts all connections after one has failed, unless that connection was evicted already. A statement on a frozen server can fail
     * long after the pool has moved to the next server. The new connections work, and replacing them may take longer than a lease.
     */
    private void evictGeneration(long failed) {
        if (generation.get() == failed) {
            evictAll();
        }
    }

    private void evictAll() {
        generation.incrementAndGet();
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    void resize(int size) {
        pool.setMaximumPoolSize(size);
    }

    /** Hides an interrupt of the thread, at which HikariCP would stop before it has closed the connections. */
    void close() {
        boolean interrupted = Thread.interrupted();
        pool.close();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Opens the connections, one at a time. */
    private final class Opener extends AbstractDataSource {

        /** Retries while callers wait. HikariCP's own delay grows to five seconds, in which a lease may expire. */
        @Override
        public Connection getConnection() throws SQLException {
            while (true) {
                long attemptedNanos = System.nanoTime();
                try {
                    Connection connection = next();
                    failure = null;
                    return connection;
                } catch (SQLException | RuntimeException e) {
                    failure = new Failure(e, attemptedNanos);
                    LockSupport.parkNanos(RECONNECT_DELAY.toNanos());
                    if (pool.isClosed() || pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 0) {
                        throw e;
                    }
                }
            }
        }

        private synchronized Connection next() throws SQLException {
            Connection ready = replacement.getAndSet(null);
            return ready != null ? ready : open(connector);
        }

        private synchronized Connection openReplacement() throws SQLException {
            Connection ready = open(connector);
            evictAll();
            JdbcUtils.closeConnection(replacement.getAndSet(ready));
            return ready;
        }

        private synchronized Connection open(HikariConnector current) throws SQLException {
            DedicatedConnection connection = DedicatedConnection.own(current.open());
            if (pool.isClosed()) {
                connection.close();
                throw new SQLException("HA Task's connection pool is closed", "08003");
            }
            if (!connection.server().equals(server)) {
                // A DNS name or a proxy now leads to another server, and the former one may still accept writes.
                server = connection.server();
                evictAll();
            }
            pool.setMaxLifetime(current.maxLifetimeMillis());
            opened.values().removeIf(entry -> entry.connection().isClosed());
            opened.put(connection.jdbc(), new Opened(connection, current));
            return connection.jdbc();
        }

        @Override
        public Connection getConnection(String username, String password) throws SQLException {
            return getConnection();
        }

        /** Ignores the timeout, which drivers would also apply to the application's connections. */
        @Override
        public void setLoginTimeout(int seconds) {}

        /** Returns for how many seconds a closing pool waits for this data source. */
        @Override
        public int getLoginTimeout() {
            return 1;
        }
    }
}
