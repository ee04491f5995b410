package org.hatask.benchmarks.calls;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** A server in this process, for nodes in others. */
public final class ZooKeeper implements AutoCloseable {

    /** That of ZooKeeper's sample configuration, unless the property says otherwise. */
    static final int TICK_MILLIS = Integer.getInteger("tick", 2000);

    private final ServerCnxnFactory connections;

    private ZooKeeper(ServerCnxnFactory connections) {
        this.connections = connections;
    }

    public static ZooKeeper start() throws IOException, InterruptedException {
        Path data = Files.createTempDirectory("ha-benchmark-zookeeper-");
        File directory = data.toFile();
        ServerCnxnFactory connections =
                ServerCnxnFactory.createFactory(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        connections.startup(new ZooKeeperServer(directory, directory, TICK_MILLIS));
        return new ZooKeeper(connections);
    }

    public int port() {
        return connections.getLocalPort();
    }

    @Override
    public void close() {
        connections.shutdown();
    }
}
