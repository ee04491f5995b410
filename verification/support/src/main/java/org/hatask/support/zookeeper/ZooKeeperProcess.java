package org.hatask.support.zookeeper;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.function.UnaryOperator;
import org.hatask.support.process.JavaProcess;

/**
 * A ZooKeeper server in a child JVM, for tests that kill or pause the server. The data survives a restart. For a server in this
 * JVM, see {@link org.hatask.support.TestZooKeeper}.
 */
public final class ZooKeeperProcess implements AutoCloseable {

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final int PROBE_TIMEOUT_MILLIS = 500;

    private final int port;
    private final JavaProcess process;

    /**
     * Writes the configuration of a server that listens on the loopback interface. Does not start the server.
     *
     * @param name of the data directory, the configuration file and the log file in {@code directory}
     * @param settings more lines for the configuration file, for example the members of an ensemble
     * @param jvm adjusts the JVM, for example {@code jvm -> jvm.packagedApplication("campaign")}
     */
    public ZooKeeperProcess(
            String name,
            Path directory,
            int port,
            Duration tick,
            List<String> settings,
            UnaryOperator<JavaProcess.Builder> jvm) {
        Path dataDirectory = directory.resolve(name);
        this.port = port;
        Properties properties = new Properties();
        properties.setProperty("dataDir", dataDirectory.toString());
        properties.setProperty("clientPort", Integer.toString(port));
        properties.setProperty("clientPortAddress", "127.0.0.1");
        properties.setProperty("tickTime", Long.toString(tick.toMillis()));
        properties.setProperty("maxClientCnxns", "0");
        properties.setProperty("4lw.commands.whitelist", "srvr");
        Path configuration = directory.resolve(name + ".cfg");
        try {
            Files.createDirectories(dataDirectory);
            // Writing to a stream escapes the backslashes and the non-ASCII letters of the path.
            try (OutputStream out = Files.newOutputStream(configuration)) {
                properties.store(out, null);
            }
            Files.write(configuration, settings, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        this.process = jvm.apply(jvm(configuration)
                        .name(name)
                        .options(
                                "-Dzookeeper.admin.enableServer=false",
                                // Tests kill processes, not the machine, so the page cache is durable enough.
                                "-Dzookeeper.forceSync=no")
                        .logFile(directory.resolve(name + ".log")))
                .build();
    }

    /** Describes the JVM of a server that has only the settings of this {@code zoo.cfg}. */
    public static JavaProcess.Builder jvm(Path configuration) {
        return JavaProcess.mainClass("org.apache.zookeeper.server.quorum.QuorumPeerMain")
                .lightweight()
                .options(
                        "-Djava.net.preferIPv4Stack=true",
                        "-Dlogback.configurationFile=org/hatask/support/logback-quiet.xml")
                .arguments(configuration.toString());
    }

    /** Returns the server's JVM, which the caller can start, pause, resume or kill. */
    public JavaProcess process() {
        return process;
    }

    public String connectString() {
        return "127.0.0.1:" + port;
    }

    /** Starts the server and waits until clients can connect. */
    public void startAndAwait() {
        process.start();
        process.await("it serves clients", START_TIMEOUT, () -> !mode(port).isEmpty());
    }

    @Override
    public void close() {
        process.kill();
    }

    /**
     * Returns the mode of any server on a loopback port: {@code standalone}, {@code leader} or {@code follower}. Empty if no
     * server is serving there.
     */
    public static String mode(int port) {
        return mode(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /** Returns the {@linkplain #mode(int) mode} of the server at any address. */
    public static String mode(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, PROBE_TIMEOUT_MILLIS);
            socket.setSoTimeout(PROBE_TIMEOUT_MILLIS);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
                    .lines()
                    .filter(line -> line.startsWith("Mode: "))
                    .map(line -> line.substring("Mode: ".length()).strip())
                    .findFirst()
                    .orElse("");
        } catch (IOException e) {
            return "";
        }
    }
}
