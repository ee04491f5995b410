package org.hatask.internal.zookeeper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ZooKeeper server for development, on loopback, one for all nodes of a machine: the process that holds the lock on the
 * data directory hosts it, the others are clients that try for the lock. When the hosting process dies the system frees the
 * lock, the next one hosts the same data on the same port, and sessions go on.
 *
 * <p>If another program has the port, this node connects to that program.
 */
public final class DevelopmentServer extends HostedServer {

    private static final Logger log = LoggerFactory.getLogger(DevelopmentServer.class);
    private static final Duration POLL = Duration.ofMillis(500);

    /**
     * Locks held or tried by this process. Closing any channel of a file frees all locks that the process has on it, so a
     * second context must not even open the file.
     */
    private static final Set<Path> RESERVED_IN_PROCESS = ConcurrentHashMap.newKeySet();

    private final int port;
    private final Path dataDir;
    private final Path lockFile;
    private final Duration tick;
    private final ServerLogin login;

    private @Nullable FileChannel channel;
    private @Nullable String reported;
    private boolean reservedInProcess;

    /**
     * @param port where it listens, not 0: the other nodes must find it
     * @param dataDir where it keeps its data
     * @param tick see {@link #tickTime}
     * @param login required from clients
     */
    public DevelopmentServer(int port, Path dataDir, Duration tick, ServerLogin login) {
        super(POLL);
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("the port of the embedded ZooKeeper server is " + port
                    + ": it must be between 1 and 65535, since the other nodes of this machine must find it");
        }
        this.port = port;
        this.dataDir = dataDir;
        this.lockFile = dataDir.resolve("lock").toAbsolutePath().normalize();
        this.tick = tick;
        this.login = login;
    }

    /** The data directory when none is configured. */
    public static Path defaultDataDir(int port) {
        return Path.of(System.getProperty("user.home"), ".ha-task", "zookeeper-" + port);
    }

    /** The tick to run it with, and to set as {@link ZooKeeperSettings#tickTime()}. */
    public static Duration tickTime(Duration configured, Duration sessionTimeout) {
        return EmbeddedZooKeeper.tickTime(configured, sessionTimeout);
    }

    public String connectString() {
        return "127.0.0.1:" + port;
    }

    @Override
    @Nullable
    EmbeddedZooKeeper tryToStart() {
        if (!RESERVED_IN_PROCESS.add(lockFile)) {
            report("is hosted by another application context of this process");
            return null;
        }
        reservedInProcess = true;
        try {
            Files.createDirectories(dataDir);
            FileChannel opened = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            channel = opened;
            if (opened.tryLock() != null) {
                return host();
            }
            report("is hosted by another process");
        } catch (Exception e) {
            report("cannot be hosted here, trying again: " + EmbeddedZooKeeper.describeRootCause(e));
        }
        return null;
    }

    private @Nullable EmbeddedZooKeeper host() throws Exception {
        if (!isPortFree()) {
            report(
                    "is not hosted here, because another program has its port. This node connects to that program. If it refuses"
                            + " access, it belongs to another user or data directory: set ha.zookeeper.embedded.port to a free port");
            return null;
        }
        EmbeddedZooKeeper server = EmbeddedZooKeeper.start(
                EmbeddedZooKeeper.configuration(dataDir.resolve("data"), tick),
                new InetSocketAddress("127.0.0.1", port),
                new ClientPort(login));
        report("is hosted by this process, for development only; data in " + dataDir);
        return server;
    }

    private boolean isPortFree() {
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port));
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Says every new state once, not at every try. */
    private void report(String what) {
        if (!what.equals(reported)) {
            reported = what;
            log.info("the ZooKeeper server at {} {}", connectString(), what);
        }
    }

    @Override
    void release() {
        FileChannel held = channel;
        channel = null;
        if (held != null) {
            try {
                held.close();
            } catch (IOException e) {
                log.debug("closing the lock of {} failed", dataDir, e);
            }
        }
        if (reservedInProcess) {
            reservedInProcess = false;
            RESERVED_IN_PROCESS.remove(lockFile);
        }
    }
}
