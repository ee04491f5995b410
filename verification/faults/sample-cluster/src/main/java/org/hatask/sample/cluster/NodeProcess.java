package org.hatask.sample.cluster;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.hatask.sample.PricingDeskApplication;
import org.hatask.support.process.JavaProcess;

/** A node in a child JVM. Runs the pricing desk, or a test application that uses the desk's libraries. Thread-safe. */
final class NodeProcess implements AutoCloseable {

    /** The cluster key, shared by all nodes that this JVM starts. */
    private static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));

    private static final Pattern WORD_WITH_DIGIT = Pattern.compile("\\b[a-zA-Z]*+\\d\\w*");

    private final JavaProcess process;
    private final URI uri;
    private final Path disk;
    private final DeskClient client;

    /** The length of the log before the last start. */
    private volatile int earlierLog;

    /** The application that a node runs. */
    record Program(String mainClass, List<String> jvmOptions) {

        static final Program DESK = new Program(PricingDeskApplication.class.getName(), List.of());
    }

    NodeProcess(
            String id,
            int port,
            int linkPort,
            Path directory,
            Program program,
            List<String> properties,
            DeskClient client) {
        this.disk = directory.resolve(id + ".disk");
        this.process = DeskCluster.jvm(id, program.mainClass(), directory)
                .options(program.jvmOptions())
                .arguments(
                        "--ha.node.id=" + id,
                        "--ha.node.host=127.0.0.1",
                        "--desk.disk=" + disk,
                        // The sample has no login, so the endpoint may be open only on the loopback address.
                        "--server.address=127.0.0.1",
                        "--management.endpoint.ha.show-details=always",
                        "--management.endpoint.ha.command-roles=*",
                        "--server.port=" + port,
                        "--ha.link.port=" + linkPort)
                .arguments(properties)
                // Other users of the machine can read the arguments of a process, but not its environment.
                .environment(Map.of("HA_SECURITY_KEY", KEY))
                .build();
        this.uri = URI.create("http://127.0.0.1:" + port);
        this.client = client;
    }

    String id() {
        return process.name();
    }

    URI uri() {
        return uri;
    }

    JavaProcess process() {
        return process;
    }

    /** Returns whether the node has joined the cluster, and either accepts calls or is a backup. */
    boolean isReady() {
        return process.isAlive() && (client.isHealthy(uri) || client.isBackup(uri));
    }

    /** @throws ClusterException with the end of the log, if the node exits or the timeout passes first */
    void awaitReady(Duration timeout) {
        try {
            process.await(uri + "/actuator/health is UP", timeout, this::isReady);
        } catch (IllegalStateException e) {
            throw new ClusterException(e.getMessage());
        }
    }

    /**
     * Counts the different lines that the node has logged since its last start. Words with digits are ignored, so that a node
     * makes no progress by repeating a warning with another time or count.
     */
    long startupProgress() {
        return process.log()
                .substring(earlierLog)
                .lines()
                .map(line -> WORD_WITH_DIGIT.matcher(line).replaceAll(""))
                .distinct()
                .count();
    }

    /** Starts the node with a working disk. */
    void start() {
        repairDisk();
        earlierLog = Files.exists(process.logFile()) ? process.log().length() : 0;
        process.start();
    }

    /** Removes the directory that the desk's tasks need, like a lost mount. The process stays alive. */
    void breakDisk() {
        DeskCluster.delete(disk);
    }

    void repairDisk() {
        try {
            Files.createDirectories(disk);
        } catch (IOException e) {
            throw new ClusterException("Cannot create the directory " + disk + ": " + e);
        }
    }

    /** Makes the next call of this task on the node hang. Returns a file that the node deletes when that call has started. */
    Path hangNextCall(String task) {
        try {
            return Files.createFile(disk.resolve("hang-" + task));
        } catch (IOException e) {
            throw new ClusterException("Cannot create a file in " + disk + ": " + e);
        }
    }

    void pause() {
        process.pause();
    }

    void resume() {
        process.resume();
    }

    void terminate() {
        process.terminate();
    }

    void kill() {
        process.kill();
    }

    @Override
    public void close() {
        kill();
    }
}
