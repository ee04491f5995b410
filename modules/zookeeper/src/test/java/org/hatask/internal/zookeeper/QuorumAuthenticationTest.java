package org.hatask.internal.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.NIOServerCnxnFactory;
import org.apache.zookeeper.server.quorum.auth.SaslQuorumAuthServer;
import org.hatask.support.Extended;
import org.hatask.support.process.FreePorts;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests an attacker that reaches the ports of the embedded ensemble and tries to join as an observer, to receive all data. */
@Timeout(240)
@Extended
class QuorumAuthenticationTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final String SECRET = "/only-for-the-cluster";
    private static final String AUTH = "cluster:secret";
    private static final byte[] KEY = random();
    private static final byte[] NEXT_KEY = random();

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<Integer> ports;
    private final EnsembleSettings ensemble;

    @TempDir
    Path directory;

    QuorumAuthenticationTest() throws IOException {
        ports = FreePorts.several(12);
        // Two of three are a quorum.
        ensemble = EnsembleSettings.parse(List.of(peer("n1", 0), peer("n2", 3), peer("n3", 9)), false);
    }

    private static byte[] random() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return key;
    }

    private String peer(String id, int first) {
        return id + "@127.0.0.1:" + ports.get(first) + ":" + ports.get(first + 1) + ":" + ports.get(first + 2);
    }

    /** One peer is in the middle of a key rotation. */
    @BeforeEach
    void startQuorum() throws Exception {
        start("n1", new ServerLogin(List.of(KEY, NEXT_KEY), AUTH));
        start("n2", new ServerLogin(List.of(NEXT_KEY, KEY), AUTH));
        ZooKeeper client = client(ensemble.connectString("n1"));
        await().atMost(LONG).until(() -> {
            try {
                client.create(SECRET, new byte[] {1}, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
                return true;
            } catch (KeeperException.ConnectionLossException e) {
                return false;
            } catch (KeeperException.NodeExistsException e) {
                return true;
            }
        });
    }

    private void start(String nodeId, ServerLogin login) {
        EnsemblePeer peer = new EnsemblePeer(ensemble, nodeId, directory.resolve(nodeId), TestNode.TICK, login);
        opened.add(peer);
        peer.start();
    }

    @AfterEach
    void closeAll() throws Exception {
        Collections.reverse(opened);
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @Test
    void anObserverWithoutTheKeyIsGivenNothing() throws Exception {
        isGivenNothing(null);
    }

    @Test
    void anObserverWithAnotherKeyIsGivenNothing() throws Exception {
        isGivenNothing(new ServerLogin(List.of(random()), AUTH));
    }

    /** Shows that the attack succeeds with a valid key. */
    @Test
    void anObserverWithTheKeyIsGivenAll() throws Exception {
        ZooKeeper observer = observe(new ServerLogin(List.of(KEY), AUTH));

        await().atMost(LONG).until(() -> hasTheData(observer));
        assertThat(Configuration.getConfiguration().getAppConfigurationEntry("Client"))
                .isNull();
    }

    private void isGivenNothing(@Nullable ServerLogin login) throws Exception {
        CountDownLatch refusals = new CountDownLatch(8); // Four attempts at both servers.
        AppenderBase<ILoggingEvent> counter = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                // A server that admits the attacker anyway only logs a warning.
                if (line.getLevel().equals(Level.ERROR) && line.getMessage().startsWith("Failed to authenticate")) {
                    refusals.countDown();
                }
            }
        };
        counter.start();
        Logger log = (Logger) LoggerFactory.getLogger(SaslQuorumAuthServer.class);
        log.addAppender(counter);
        opened.add(() -> log.detachAppender(counter));

        ZooKeeper observer = observe(login);

        await().atMost(LONG).until(() -> refusals.getCount() == 0);
        assertThat(hasTheData(observer)).isFalse();
    }

    private ZooKeeper observe(@Nullable ServerLogin login) throws Exception {
        Path home = directory.resolve("observer");
        Files.createDirectories(home.resolve("data"));
        Files.writeString(home.resolve("data").resolve("myid"), "9");
        Properties configuration = EmbeddedZooKeeper.configuration(home.resolve("data"), TestNode.TICK);
        configuration.setProperty("standaloneEnabled", "false");
        configuration.setProperty("peerType", "observer");
        for (EnsembleSettings.Peer peer : ensemble.peers()) {
            configuration.setProperty("server." + peer.number(), peer.serverProperty());
        }
        configuration.setProperty("server.9", "127.0.0.1:" + ports.get(6) + ":" + ports.get(7) + ":observer");
        if (login != null) {
            login.addTo(configuration);
        }
        opened.add(EmbeddedZooKeeper.start(
                configuration, new InetSocketAddress("127.0.0.1", ports.get(8)), new NIOServerCnxnFactory()));
        return client("127.0.0.1:" + ports.get(8));
    }

    private ZooKeeper client(String servers) throws Exception {
        ZooKeeper client = new ZooKeeper(servers, 30_000, event -> {});
        client.addAuthInfo("digest", AUTH.getBytes(StandardCharsets.US_ASCII));
        opened.add(client);
        return client;
    }

    private static boolean hasTheData(ZooKeeper client) throws Exception {
        try {
            return client.exists(SECRET, false) != null;
        } catch (KeeperException.ConnectionLossException e) {
            return false;
        }
    }
}
