package org.hatask.support.jdbc;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TcpProxy.Connection;
import org.hatask.support.net.TcpProxy.Direction;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A {@link TcpProxy} to a database server that can drop the connection after the server has executed a chosen request. */
public final class DatabaseProxy implements AutoCloseable {

    private record Fault(String requestText, CompletableFuture<Void> injected) {}

    private final DatabaseServer server;
    private final AtomicReference<@Nullable Fault> nextFault = new AtomicReference<>();
    private final TcpProxy proxy;

    public DatabaseProxy(DatabaseServer server) {
        this.server = server;
        this.proxy = new TcpProxy(server.port(), ResponseDropper::new);
    }

    public DataSource dataSource() {
        String url = server.url().replace(":" + server.port() + "/", ":" + proxy.port() + "/");
        return new DriverManagerDataSource(url, server.user(), "");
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

    private final class ResponseDropper implements TcpProxy.Interceptor {

        private final Connection connection;
        private volatile @Nullable Fault matched;

        ResponseDropper(Connection connection) {
            this.connection = connection;
        }

        @Override
        public boolean intercept(Direction direction, byte[] message) {
            if (direction == Direction.TO_SERVER) {
                Fault fault = nextFault.get();
                if (fault != null
                        && new String(message, StandardCharsets.ISO_8859_1).contains(fault.requestText())
                        && nextFault.compareAndSet(fault, null)) {
                    matched = fault;
                }
                return true;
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
