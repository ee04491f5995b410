package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.retry.BoundedExponentialBackoffRetry;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.ZooDefs;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.hatask.spi.TaskStore;
import org.hatask.support.TestZooKeeper;

/** Runs a ZooKeeper server, and creates task stores of one cluster that each have their own connection. */
public final class TaskStoreFixture implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final String ROOT = "/ha/test";
    static final List<byte[]> KEYS = List.of("the cluster's key for these tests".getBytes(StandardCharsets.US_ASCII));
    static final StoreLimits LONG_TIMEOUT_LIMITS = new StoreLimits(8 * 1024, 10_000, 10_000, 100, 1_000, TIMEOUT);

    private final TestingServer server;
    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private final CuratorFramework externalClient;

    public TaskStoreFixture() throws Exception {
        server = TestZooKeeper.start(200);
        externalClient = client("127.0.0.1:" + server.getPort(), Duration.ofSeconds(30));
        open.clear();
    }

    TestingServer server() {
        return server;
    }

    /** Returns a client that does not belong to any node. */
    CuratorFramework externalClient() {
        return externalClient;
    }

    /** Deletes all data. Closes the stores first, because they would recreate missing znodes. */
    public void reset() throws Exception {
        closeNodes();
        if (externalClient.checkExists().forPath("/ha") != null) {
            externalClient.delete().guaranteed().deletingChildrenIfNeeded().forPath("/ha");
        }
    }

    public TaskStore storeWithLongTimeout() {
        return store(server.getPort(), LONG_TIMEOUT_LIMITS);
    }

    ZooKeeperTaskStore store(int port, StoreLimits limits) {
        // List the address twice, because a client that has tried all its servers pauses for a second.
        String address = "127.0.0.1:" + port;
        CuratorFramework client = client(address + "," + address, TIMEOUT);
        return store(client, limits);
    }

    ZooKeeperTaskStore store(CuratorFramework client, StoreLimits limits) {
        ZooKeeperTaskStore store = new ZooKeeperTaskStore(access(client), KEYS, limits, System::nanoTime);
        open.add(store);
        return store;
    }

    static ZooKeeperAccess access(CuratorFramework client) {
        return new ZooKeeperAccess(client, ROOT, path -> ZooDefs.Ids.OPEN_ACL_UNSAFE);
    }

    CuratorFramework client(String address, Duration session) {
        CuratorFramework client = CuratorFrameworkFactory.builder()
                .connectString(address)
                .sessionTimeoutMs((int) session.toMillis())
                .connectionTimeoutMs(1_000)
                .retryPolicy(new BoundedExponentialBackoffRetry(100, 2_000, 29))
                .ensembleTracker(false)
                .connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy())
                .build();
        client.start();
        open.add(client);
        return client;
    }

    void endSession(CuratorFramework client) throws Exception {
        TestZooKeeper.endSession(client.getZookeeperClient().getZooKeeper(), "127.0.0.1:" + server.getPort());
    }

    private void closeNodes() throws Exception {
        for (int i = open.size() - 1; i >= 0; i--) {
            open.get(i).close();
        }
        open.clear();
    }

    @Override
    public void close() throws Exception {
        closeNodes();
        externalClient.close();
        server.close();
    }
}
