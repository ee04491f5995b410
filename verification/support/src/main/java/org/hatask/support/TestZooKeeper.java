package org.hatask.support;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.hatask.support.process.FreePorts;

/**
 * Starts a ZooKeeper server in this JVM, on the loopback interface. For a server that can be killed or paused, see {@link
 * org.hatask.support.zookeeper.ZooKeeperProcess}.
 */
public final class TestZooKeeper {

    private static final String LOOPBACK = "127.0.0.1";

    private TestZooKeeper() {}

    /** Starts a server on a free port. Session timeouts may range from two ticks to one minute. */
    public static TestingServer start(int tickMillis) throws Exception {
        return start(tickMillis, FreePorts.one());
    }

    public static TestingServer start(int tickMillis, int port) throws Exception {
        // standaloneEnabled is static in ZooKeeper,
        // and would be inherited from an ensemble that ran earlier in this JVM.
        Map<String, Object> properties =
                Map.of("standaloneEnabled", "true", "maxSessionTimeout", "600000", "clientPortAddress", LOOPBACK);
        return new TestingServer(new InstanceSpec(null, port, -1, -1, true, -1, tickMillis, -1, properties), true);
    }

    /**
     * Starts a server that {@link TestingServer} cannot express: an instrumented subclass, or one that accepts only TLS. The caller
     * shuts down the result.
     */
    public static ServerCnxnFactory start(ZooKeeperServer server, boolean tls)
            throws IOException, InterruptedException {
        ServerCnxnFactory factory = ServerCnxnFactory.createFactory();
        int unlimitedConnections = 0;
        factory.configure(new InetSocketAddress(LOOPBACK, FreePorts.one()), unlimitedConnections, -1, tls);
        factory.startup(server);
        return factory;
    }

    /** Expires a client's session at once, by connecting with the same credentials and closing the session. */
    public static void endSession(ZooKeeper client, String connectString) throws Exception {
        long id = client.getSessionId();
        byte[] password = client.getSessionPasswd();
        // Repeat until the server confirms the expiry:
        // the client may reconnect before the duplicate has closed the session.
        await().until(() -> {
            CompletableFuture<KeeperState> state = new CompletableFuture<>();
            try (ZooKeeper duplicate =
                    new ZooKeeper(connectString, 10_000, event -> state.complete(event.getState()), id, password)) {
                return state.get() == KeeperState.Expired;
            }
        });
    }
}
