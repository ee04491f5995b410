package org.hatask.support;

import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.hatask.support.process.FreePorts;

/** A real ZooKeeper server of its own for a test, with ticks short enough for short sessions, which may be long, too. */
public final class TestZooKeeper {

    private TestZooKeeper() {}

    /** So many {@link FreePorts}. */
    public static List<Integer> freePorts(int count) {
        return Stream.generate(FreePorts::one).limit(count).toList();
    }

    public static TestingServer start(int tickMillis) throws Exception {
        return start(tickMillis, freePorts(1).get(0));
    }

    /** On this port. */
    public static TestingServer start(int tickMillis, int port) throws Exception {
        // Static in ZooKeeper: a server that does not say it inherits it from an ensemble that ran before in this JVM.
        Map<String, Object> properties = Map.of("standaloneEnabled", "true", "maxSessionTimeout", "60000");
        return new TestingServer(new InstanceSpec(null, port, -1, -1, true, -1, tickMillis, -1, properties), true);
    }

    /** What a stranger does who knows the session: the server ends it at once. */
    public static void endSession(ZooKeeper victim, String connectString) throws Exception {
        long id = victim.getSessionId();
        byte[] password = victim.getSessionPasswd();
        // Until the server says so: the victim may take its session back before the twin has closed it.
        await().until(() -> {
            CompletableFuture<KeeperState> told = new CompletableFuture<>();
            try (ZooKeeper twin =
                    new ZooKeeper(connectString, 10_000, event -> told.complete(event.getState()), id, password)) {
                return told.get() == KeeperState.Expired;
            }
        });
    }
}
