package org.hatask.support.jdbc;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TcpProxy.Connection;
import org.hatask.support.net.TcpProxy.Direction;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * A {@link TcpProxy} to a database server that counts round trips. The proxy can also add latency, and drop the connection after the server
 * has executed a chosen request. Thread-safe.
 */
public final class DatabaseProxy implements AutoCloseable {

    private record Fault(String requestText, CompletableFuture<Void> injected) {}

    /** Has a thread for each connection with delayed requests, so that a full socket does not hold up other connections. */
    private static final Executor SENDERS = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "delayed-requests");
        thread.setDaemon(true);
        return thread;
    });

    private final DatabaseServer server;
    private final AtomicReference<@Nullable Fault> nextFault = new AtomicReference<>();
    private final AtomicLong roundTrips = new AtomicLong();
    private final TcpProxy proxy;
    private volatile Duration delay = Duration.ZERO;

    public DatabaseProxy(DatabaseServer server) {
        this.server = server;
        this.proxy = new TcpProxy(server.port(), Relay::new);
    }

    public String url() {
        return server.url().replace(":" + server.port() + "/", ":" + proxy.port() + "/");
    }

    public DataSource dataSource() {
        return new DriverManagerDataSource(url(), server.user(), "");
    }

    /**
     * Returns how often a response has followed a request, on all connections and including their logins. Pipelined requests count once,
     * unless the server responds while the client is still sending. A {@link #delay} gives the client the time to send a large batch.
     */
    public long roundTrips() {
        return roundTrips.get();
    }

    /** Adds this time to each later round trip. The delays of pipelined requests and of the parts of a large request overlap. */
    public void delay(Duration roundTrip) {
        delay = roundTrip;
    }

    /**
     * Drops the response to the next request that contains the text.
     *
     * @return completes when the server has responded and the connection is closed
     */
    public CompletableFuture<Void> loseAnswerTo(String text) {
        Fault fault = new Fault(text, new CompletableFuture<>());
        nextFault.set(fault);
        return fault.injected();
    }

    @Override
    public void close() {
        proxy.close();
    }

    private final class Relay implements TcpProxy.Interceptor {

        private final Connection connection;
        private final AtomicBoolean awaitsResponse = new AtomicBoolean();
        private volatile @Nullable Fault matched;

        /** Completes when all delayed requests are sent. Only the thread that reads the requests uses this field. */
        private CompletableFuture<Void> sent = CompletableFuture.completedFuture(null);

        Relay(Connection connection) {
            this.connection = connection;
        }

        @Override
        public boolean intercept(Direction direction, byte[] message) {
            return direction == Direction.TO_SERVER ? interceptRequest(message) : interceptResponse();
        }

        @Override
        public void beforeClose(Direction direction) {
            if (direction == Direction.TO_SERVER) {
                sent.join();
            }
        }

        private boolean interceptRequest(byte[] request) {
            awaitsResponse.set(true);
            Fault fault = nextFault.get();
            if (fault != null
                    && new String(request, StandardCharsets.ISO_8859_1).contains(fault.requestText())
                    && nextFault.compareAndSet(fault, null)) {
                matched = fault;
            }
            if (delay.isZero() && sent.isDone()) {
                return true;
            }
            long dueNanos = System.nanoTime() + delay.toNanos();
            sent = sent.thenRunAsync(() -> sendAt(dueNanos, request), SENDERS);
            return false;
        }

        private void sendAt(long dueNanos, byte[] request) {
            while (dueNanos - System.nanoTime() > 0) {
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            try {
                connection.send(Direction.TO_SERVER, request);
            } catch (IOException e) {
                connection.close();
            }
        }

        private boolean interceptResponse() {
            if (awaitsResponse.getAndSet(false)) {
                roundTrips.incrementAndGet();
            }
            Fault fault = matched;
            if (fault != null) {
                connection.close();
                fault.injected().complete(null);
            }
            return fault == null;
        }
    }
}
