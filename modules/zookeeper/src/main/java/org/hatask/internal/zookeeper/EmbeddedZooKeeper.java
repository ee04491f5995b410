package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.DatadirCleanupManager;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.apache.zookeeper.util.ServiceUtils;
import org.hatask.internal.supervision.EngineThreads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one ZooKeeper server inside this process, and provides the configuration that all embedded servers share.
 * {@link HostedServer} decides when to start and stop the server. A <em>tick</em> is ZooKeeper's basic time unit, and a
 * <em>peer</em> is a server that replicates its data with other servers.
 */
final class EmbeddedZooKeeper implements AutoCloseable {

    private static final Duration INIT_LIMIT = Duration.ofSeconds(10);
    private static final Duration SYNC_LIMIT = Duration.ofSeconds(5);
    private static final Duration MAX_SESSION = Duration.ofMinutes(2);

    private static final Logger log = LoggerFactory.getLogger(EmbeddedZooKeeper.class);

    private final ServerCnxnFactory connectionFactory;
    private final boolean standalone;
    private final Runnable stopAction;

    private EmbeddedZooKeeper(ServerCnxnFactory connectionFactory, boolean standalone, Runnable stopAction) {
        this.connectionFactory = connectionFactory;
        this.standalone = standalone;
        this.stopAction = stopAction;
    }

    /** Returns the properties that all embedded servers share. */
    static Properties configuration(Path dataDir, Duration tick) {
        Properties properties = new Properties();
        properties.setProperty("dataDir", dataDir.toAbsolutePath().toString());
        properties.setProperty("tickTime", Long.toString(tick.toMillis()));
        properties.setProperty("initLimit", Long.toString(ticks(INIT_LIMIT, tick)));
        properties.setProperty("syncLimit", Long.toString(ticks(SYNC_LIMIT, tick)));
        properties.setProperty("minSessionTimeout", Long.toString(2 * tick.toMillis()));
        properties.setProperty("maxSessionTimeout", Long.toString(MAX_SESSION.toMillis()));
        // ZooKeeper keeps this value in a static field, so every server of a process must set it. An ensemble peer
        // overrides it.
        properties.setProperty("standaloneEnabled", "true");
        properties.setProperty("admin.enableServer", "false");
        properties.setProperty("autopurge.snapRetainCount", "3");
        properties.setProperty("autopurge.purgeInterval", "1");
        return properties;
    }

    private static long ticks(Duration limit, Duration tick) {
        return Math.max(2, limit.dividedBy(tick));
    }

    /**
     * Starts a server and waits until the server listens. Does not wait for a quorum. ZooKeeper's own {@code ZooKeeperServerEmbedded}
     * is not used, because that class takes a connection factory only from a system property, which would apply to every server in the
     * process.
     *
     * @param configuration the server's properties, without a client port
     * @param connectionFactory serves the client port; not yet configured
     */
    static EmbeddedZooKeeper start(
            Properties configuration, InetSocketAddress address, ServerCnxnFactory connectionFactory) throws Exception {
        createOwnerOnlyDirectory(Path.of(configuration.getProperty("dataDir")));
        QuorumPeerConfig config = new QuorumPeerConfig();
        config.parseProperties(configuration);
        // By default, ZooKeeper exits the JVM after a fatal error, which would also stop the application.
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        DatadirCleanupManager snapshotCleaner = new DatadirCleanupManager(
                config.getDataDir(), config.getDataLogDir(), config.getSnapRetainCount(), config.getPurgeInterval());
        try {
            // No limit per address: on loopback, an unauthorized client has the same address as the node.
            connectionFactory.configure(address, 0);
            Runnable stopAction = config.isDistributed()
                    ? startPeer(config, connectionFactory)
                    : startStandalone(config, connectionFactory);
            snapshotCleaner.start();
            return new EmbeddedZooKeeper(connectionFactory, !config.isDistributed(), () -> {
                snapshotCleaner.shutdown();
                stopAction.run();
            });
        } catch (Exception e) {
            connectionFactory.shutdown();
            throw e;
        }
    }

    private static Runnable startStandalone(QuorumPeerConfig config, ServerCnxnFactory connectionFactory)
            throws Exception {
        FileTxnSnapLog files = new FileTxnSnapLog(config.getDataLogDir(), config.getDataDir());
        ZooKeeperServer server = new ZooKeeperServer(
                files,
                config.getTickTime(),
                config.getMinSessionTimeout(),
                config.getMaxSessionTimeout(),
                -1,
                null,
                "");
        connectionFactory.startup(server);
        return () -> {
            connectionFactory.shutdown();
            try {
                files.close();
            } catch (IOException e) {
                log.warn(
                        "Could not close the files of the embedded ZooKeeper server in {}. They may stay open until the process ends",
                        config.getDataDir(),
                        e);
            }
        };
    }

    private static Runnable startPeer(QuorumPeerConfig config, ServerCnxnFactory connectionFactory) throws Exception {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        QuorumPeerMain main = new QuorumPeerMain() {
            @Override
            protected QuorumPeer getQuorumPeer() throws SaslException {
                return new QuorumPeer() {
                    @Override
                    public synchronized void start() {
                        setCnxnFactory(connectionFactory);
                        super.start();
                        started.complete(true);
                    }
                };
            }
        };
        Runnable run = () -> {
            try {
                main.runFromConfig(config); // Returns when the peer has stopped.
            } catch (Throwable e) {
                started.completeExceptionally(e);
            } finally {
                main.close();
            }
        };
        EngineThreads.create("ha-zookeeper-peer", run).start();
        started.get();
        return main::close;
    }

    /** Creates a directory that only its owner can access. ZooKeeper's ACLs do not protect the files on disk. */
    static void createOwnerOnlyDirectory(Path directory) throws IOException {
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
            Files.createDirectories(directory); // On Windows, the home directory is already private.
        }
    }

    /** Returns whether the server has stopped permanently. A peer that only waits for a quorum has not stopped. */
    boolean hasStopped() {
        if (standalone && !connectionFactory.getZooKeeperServer().isRunning()) {
            return true;
        }
        return connectionFactory instanceof ClientPort port && port.isStopped();
    }

    @Override
    public void close() {
        stopAction.run();
    }
}
