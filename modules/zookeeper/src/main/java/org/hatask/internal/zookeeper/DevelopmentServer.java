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
import org.hatask.internal.coordination.store.SingleThreadLoop;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * Hosts a ZooKeeper server for development, so that an application runs without an installed ZooKeeper. The server
 * listens on loopback and is shared by all nodes of a machine. The process that holds the lock on the data directory
 * hosts the server. The other processes are clients and poll for the lock. When the hosting process dies, the operating
 * system releases the lock. The next process then serves the same data on the same port, so sessions continue.
 *
 * <p>If another program uses the port, this node connects to that program. The thread {@code ha-zookeeper-server} owns
 * the state.
 */
public final class DevelopmentServer implements AutoCloseable, Supervised {

    private static final Logger log = LoggerFactory.getLogger(DevelopmentServer.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);
    private static final Duration MIN_TICK = Duration.ofMillis(50);

    /**
     * Sessions expire only at multiples of the tick, and confirming a {@link SessionLease} takes one tick, so a session
     * must span several ticks.
     */
    private static final int TICKS_PER_SESSION = 10;

    /**
     * The lock files that this process holds or is trying to lock. Closing any channel of a file releases all of the process's locks
     * on that file, so a second application context must not even open the file.
     */
    private static final Set<Path> RESERVED_IN_PROCESS = ConcurrentHashMap.newKeySet();

    private final int port;
    private final Path dataDir;
    private final Path lockFile;
    private final Duration tick;
    private final ServerLogin login;
    private final SingleThreadLoop thread = new SingleThreadLoop("ha-zookeeper-server");

    private volatile @Nullable EmbeddedZooKeeper server;
    private boolean closed;
    private @Nullable FileChannel lockChannel;
    private @Nullable String lastLoggedStatus;
    private boolean reservedInProcess;

    /**
     * Creates a server that is not yet started.
     *
     * @param port the client port; not 0, because the other nodes must be able to find the server
     * @param dataDir the directory for the lock file and the data
     * @param tick ZooKeeper's basic time unit for heartbeats and timeouts, from {@link #tickTime}
     * @param login the credentials that clients must present
     */
    public DevelopmentServer(int port, Path dataDir, Duration tick, ServerLogin login) {
        this.port = port;
        this.dataDir = dataDir;
        this.lockFile = dataDir.resolve("lock").toAbsolutePath().normalize();
        this.tick = tick;
        this.login = login;
    }

    /** Returns the data directory to use if none is configured. */
    public static Path defaultDataDir(int port) {
        return Path.of(System.getProperty("user.home"), ".ha-task", "zookeeper-" + port);
    }

    /** Returns the tick time for this server. {@link ZooKeeperSettings#tickTime()} must have the same value. */
    public static Duration tickTime(Duration configured, Duration sessionTimeout) {
        return Durations.max(MIN_TICK, Durations.min(configured, sessionTimeout.dividedBy(TICKS_PER_SESSION)));
    }

    public String connectString() {
        return "127.0.0.1:" + port;
    }

    /** Starts trying to host the server, and returns at once. */
    public void start() {
        thread.execute(this::keepTrying);
    }

    private void keepTrying() {
        if (closed || isHosting()) {
            return;
        }
        server = tryToStart();
        if (!isHosting()) {
            release();
            thread.schedule(POLL_INTERVAL, this::keepTrying);
        }
    }

    boolean isHosting() {
        return server != null;
    }

    /** Fails if the server has stopped by itself, which ZooKeeper does when one of the server's threads dies. */
    @Override
    public @Nullable String check() {
        EmbeddedZooKeeper current = server;
        return current != null && current.hasStopped() ? "the embedded ZooKeeper server has stopped" : thread.check();
    }

    private void stop() {
        EmbeddedZooKeeper running = server;
        server = null;
        if (running != null) {
            running.close();
        }
        release();
    }

    @Override
    public void close() {
        thread.executeAndWait(
                () -> {
                    closed = true;
                    stop();
                },
                CLOSE_WAIT);
        thread.close();
    }

    /** Starts the server, or returns null if that is not possible now. */
    private @Nullable EmbeddedZooKeeper tryToStart() {
        if (!RESERVED_IN_PROCESS.add(lockFile)) {
            logStatus("is hosted by another application context of this process");
            return null;
        }
        reservedInProcess = true;
        try {
            Files.createDirectories(dataDir);
            FileChannel opened = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            lockChannel = opened;
            if (opened.tryLock() != null) {
                return host();
            }
            logStatus("is hosted by another process");
        } catch (Exception e) {
            logStatus(
                    "could not be started in this process; retrying: " + NestedExceptionUtils.getMostSpecificCause(e));
        }
        return null;
    }

    @SuppressWarnings("AddressSelection") // A literal has only one address.
    private @Nullable EmbeddedZooKeeper host() throws Exception {
        if (!isPortFree()) {
            logStatus(
                    "was not started by this process, because another program uses its port. This node uses that program as its ZooKeeper server."
                            + " If access is refused, that server was probably started by another user or with another data directory: set ha.zookeeper.embedded.port to a free port");
            return null;
        }
        EmbeddedZooKeeper started = EmbeddedZooKeeper.start(
                dataDir.resolve("data"), tick, new InetSocketAddress("127.0.0.1", port), new ClientPort(login));
        logStatus("is hosted by this process, for development only; data in " + dataDir);
        return started;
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

    /** Logs the result of this poll, unless the previous poll had the same result. */
    private void logStatus(String status) {
        if (!status.equals(lastLoggedStatus)) {
            lastLoggedStatus = status;
            log.info("The ZooKeeper server at {} {}", connectString(), status);
        }
    }

    private void release() {
        FileChannel held = lockChannel;
        lockChannel = null;
        if (held != null) {
            try {
                held.close();
            } catch (IOException e) {
                log.debug("Could not release the lock on {}", dataDir, e);
            }
        }
        if (reservedInProcess) {
            reservedInProcess = false;
            RESERVED_IN_PROCESS.remove(lockFile);
        }
    }
}
