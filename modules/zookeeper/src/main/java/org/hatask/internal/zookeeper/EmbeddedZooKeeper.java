package org.hatask.internal.zookeeper;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.apache.zookeeper.server.DatadirCleanupManager;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.util.ServiceUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one ZooKeeper server inside this process. {@link DevelopmentServer} decides when to start and stop the server. */
final class EmbeddedZooKeeper implements AutoCloseable {

    private static final int MAX_SESSION_MILLIS = 120_000;
    private static final int RETAINED_SNAPSHOTS = 3;
    private static final int PURGE_INTERVAL_HOURS = 1;

    /** Selects ZooKeeper's default for a setting. */
    private static final int DEFAULT = -1;

    private static final Logger log = LoggerFactory.getLogger(EmbeddedZooKeeper.class);

    private final ClientPort port;
    private final FileTxnSnapLog files;
    private final DatadirCleanupManager snapshotCleaner;

    private EmbeddedZooKeeper(File dataDir, ClientPort port) throws IOException {
        this.port = port;
        this.files = new FileTxnSnapLog(dataDir, dataDir);
        this.snapshotCleaner = new DatadirCleanupManager(dataDir, dataDir, RETAINED_SNAPSHOTS, PURGE_INTERVAL_HOURS);
    }

    /**
     * Starts a server and waits until the server listens. ZooKeeper's own {@code ZooKeeperServerEmbedded} is not used, because that
     * class takes a connection factory only from a system property, which would apply to every server in the process.
     *
     * @param tick ZooKeeper's basic time unit
     * @param port serves the clients; not yet configured
     */
    static EmbeddedZooKeeper start(Path dataDir, Duration tick, InetSocketAddress address, ClientPort port)
            throws Exception {
        createOwnerOnlyDirectory(dataDir);
        // By default, ZooKeeper exits the JVM after a fatal error, which would also stop the application.
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        EmbeddedZooKeeper server =
                new EmbeddedZooKeeper(dataDir.toAbsolutePath().toFile(), port);
        try {
            // No limit per address: on loopback, an unauthorized client has the same address as the node.
            port.configure(address, 0);
            int tickMillis = Math.toIntExact(tick.toMillis());
            port.startup(new ZooKeeperServer(server.files, tickMillis, DEFAULT, MAX_SESSION_MILLIS, DEFAULT, null, ""));
            server.snapshotCleaner.start();
            return server;
        } catch (Exception e) {
            server.close();
            throw e;
        }
    }

    /** Creates a directory that only its owner can access. ZooKeeper's ACLs do not protect the files on disk. */
    private static void createOwnerOnlyDirectory(Path directory) throws IOException {
        if (directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createDirectories(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } else {
            Files.createDirectories(directory); // On Windows, the home directory is already private.
        }
    }

    boolean hasStopped() {
        return !port.getZooKeeperServer().isRunning() || port.isStopped();
    }

    @Override
    public void close() {
        snapshotCleaner.shutdown();
        port.shutdown();
        try {
            files.close();
        } catch (IOException e) {
            log.warn(
                    "Could not close the files of the embedded ZooKeeper server in {}. They may stay open until the process ends",
                    files.getSnapDir(),
                    e);
        }
    }
}
