package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.sample.PricingDeskApplication;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.sample.pricing.Contracts;
import org.hatask.sample.pricing.OptionContract;
import org.hatask.support.Polling;
import org.hatask.support.console.Browser;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.UnpackedJar;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Base class for tests with real processes: the nodes, their coordination store and database, and callers that record their
 * calls. Stops all of them after each test.
 */
abstract class ProcessTest {

    static final Duration TIMEOUT = Duration.ofSeconds(180);
    static final Duration TICK = Duration.ofMillis(500);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final Path directory =
            Path.of("target/process-tests/" + getClass().getSimpleName()).toAbsolutePath();
    private final List<AutoCloseable> opened = new ArrayList<>();

    ZooKeeperProcess zooKeeper;
    DeskCluster cluster;
    MasterMonitor watch;
    Rotation rotation;
    Load load;

    /** Prints the logs after a failure, because they are deleted with the cluster and the failure may not be reproducible. */
    @RegisterExtension
    final AfterTestExecutionCallback logsOfAFailure = test -> {
        if (test.getExecutionException().isPresent() && cluster != null) {
            cluster.nodes().forEach(node -> System.out.println(node.process().logTail()));
        }
    };

    void startCluster(Duration session, String... moreProperties) {
        startCluster(session, CALL_TIMEOUT, moreProperties);
    }

    /** @param callTimeout how long a caller waits for an answer */
    void startCluster(Duration session, Duration callTimeout, String... moreProperties) {
        startCluster(session, callTimeout, NodeProcess.Program.DESK, null, moreProperties);
    }

    /** @param database a running database, or null to start an H2 server */
    void startCluster(
            Duration session,
            Duration callTimeout,
            NodeProcess.Program program,
            Database database,
            String... moreProperties) {
        Ports ports = emptyDirectory();
        zooKeeper = open(new ZooKeeperProcess(
                "zookeeper", directory.resolve("zookeeper"), ports.zooKeeper(), TICK, List.of(), jvm -> jvm));
        List<String> properties = new ArrayList<>(properties(
                session,
                Stream.concat(
                        Stream.of("--ha.zookeeper.tick-time=" + TICK.toMillis() + "ms"), Stream.of(moreProperties))));
        if (database != null) {
            properties.addAll(database.nodeArguments());
        }
        cluster = open(DeskCluster.withZooKeeper(
                directory.resolve("desk"), ports, zooKeeper.connectString(), database, program, properties));
        zooKeeper.startAndAwait();
        startNodes(callTimeout);
    }

    /** Starts nodes that host the ZooKeeper quorum. */
    void startClusterWithItsOwnQuorum(Duration session, String... moreProperties) {
        Ports ports = emptyDirectory();
        cluster = open(DeskCluster.withEmbeddedQuorum(
                directory.resolve("desk"), ports, null, properties(session, Stream.of(moreProperties))));
        startNodes(CALL_TIMEOUT);
    }

    /**
     * Starts nodes that coordinate through a database.
     *
     * @param connections the connection settings of each node, all for the same database
     */
    void startClusterOnDatabase(
            Duration session, Database database, List<Database> connections, String... moreProperties) {
        Ports ports = emptyDirectory();
        List<String> properties = properties(session, Stream.of(moreProperties));
        cluster = open(DeskCluster.withDatabase(
                directory.resolve("desk"), ports, connections.size(), database, i -> Stream.concat(
                                properties.stream(), connections.get(i).nodeArguments().stream())
                        .toList()));
        startNodes(Duration.ofSeconds(3));
    }

    /** Starts a database server, for a test that starts its nodes one by one with {@link #startNode}. */
    DatabaseServer startDatabase(DatabaseKind kind) throws Exception {
        emptyDirectory();
        Files.createDirectories(directory);
        return open(DatabaseServer.of(kind));
    }

    /** Starts a node with default settings that keeps all its state in the database, and waits until the node is ready. */
    NodeProcess startNode(String id, Class<?> main, DatabaseServer server, List<String> moreProperties)
            throws SQLException {
        // The sample does not contain the driver of every database.
        Path driver = location(DriverManager.getDriver(server.url()).getClass());
        NodeProcess.Program program =
                new NodeProcess.Program(main.getName(), List.of("-Dloader.path=" + location(main) + "," + driver));
        List<String> properties = new ArrayList<>(new Database(server.url(), server.user(), "").nodeArguments());
        properties.addAll(List.of(
                "--spring.config.name=none", // Ignores the settings of the sample.
                "--ha.cluster=deployed",
                "--ha.coordination.type=jdbc",
                "--ha.jdbc.initialize-schema=always"));
        properties.addAll(moreProperties);
        NodeProcess node =
                open(new NodeProcess(id, freePorts().node(0), directory, program, properties, new DeskClient(TIMEOUT)));
        open(() -> System.out.println(node.process().logTail()));
        node.start();
        node.awaitReady(TIMEOUT);
        return node;
    }

    /** Describes a test application that runs with the libraries of the sample. */
    static NodeProcess.Program program(Class<?> main) {
        return new NodeProcess.Program(main.getName(), List.of("-Dloader.path=" + location(main)));
    }

    /** Describes the JVM that {@code sample-app/cluster} starts. Its clusters are in {@code directory/run}. */
    static JavaProcess.Builder tool(String command, Path directory) {
        String jar = System.getProperty("sample.jar");
        JavaProcess.Builder tool = JavaProcess.mainClass(
                        jar == null
                                ? ClusterTool.class.getName()
                                : "org.springframework.boot.loader.launch.PropertiesLauncher")
                .name(command)
                .lightweight()
                .options(
                        "-Dlogback.configurationFile=org/hatask/support/logback-quiet.xml",
                        "-Dsample.run-directory=" + directory.resolve("run"))
                .arguments(command)
                .logFile(directory.resolve(command + ".log"));
        return jar == null
                ? tool
                : tool.classPath(jar)
                        .options(
                                "-Dsample.jar=" + jar,
                                "-Dloader.main=" + ClusterTool.class.getName(),
                                "-Dloader.path=" + location(ClusterTool.class) + "," + location(JavaProcess.class));
    }

    private static Path location(Class<?> type) {
        return Path.of(URI.create(
                type.getProtectionDomain().getCodeSource().getLocation().toString()));
    }

    /** Returns the HTTP status. */
    static int get(NodeProcess node, String path) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(node.uri().resolve(path)));
    }

    static void post(NodeProcess node, String path, String json) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(node.uri().resolve(path))
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json));
        assertThat(send(request)).as("%s %s", path, json).isEqualTo(200);
    }

    private static int send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return HTTP.send(request.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    /** Opens the console of a node in a browser, which is closed after the test. */
    Browser console(NodeProcess node) throws IOException {
        Browser browser = open(Browser.start());
        browser.resize(1440, 900);
        browser.open(node.uri() + "/ha");
        browser.awaitText("#level", "OK");
        return browser;
    }

    @BeforeAll
    static void unpack() throws Exception {
        UnpackedJar.prepare("sample", PricingDeskApplication.class.getName());
    }

    private Ports emptyDirectory() {
        DeskCluster.delete(directory);
        open(() -> DeskCluster.delete(directory));
        return freePorts();
    }

    static Ports freePorts() {
        return new Ports(FreePorts.inARow(new Ports(0).zooKeeper() + 1));
    }

    private static List<String> properties(Duration session, Stream<String> more) {
        return Stream.concat(
                        Stream.of(
                                "--ha.zookeeper.session-timeout=" + session.toMillis() + "ms",
                                "--ha.coordination.session-timeout=" + session.toMillis() + "ms",
                                "--logging.level.org.hatask.sample.booking=DEBUG",
                                // These tests follow only the master of the cluster, not those of the accounts.
                                "--ha.tasks.[book].group=",
                                // Cheap valuations, because their cost is not under test.
                                "--desk.lattice-steps=60"),
                        more)
                .toList();
    }

    private void startNodes(Duration callTimeout) {
        // Kills the nodes, because a graceful stop takes up to 20s and is not under test.
        open(() -> cluster.nodes().forEach(NodeProcess::close));
        cluster.start();
        watch = open(new MasterMonitor(
                cluster.targets(),
                // The status is expensive, and its history includes the masters between two polls.
                Duration.ofMillis(500),
                seen -> report("%s is master of epoch %d, seen by %s", seen.master(), seen.epoch(), seen.seenBy())));
        rotation = open(new Rotation(cluster.targets()));
        load = open(new Load(
                rotation,
                new DeskClient(callTimeout),
                new Contracts().all().stream().map(OptionContract::id).toList()));
    }

    /** Restarts a node. Slows the callers down to free the CPU until the node listens, which is just before it joins. */
    void restart(NodeProcess node) {
        load.extraDelay(Duration.ofMillis(400));
        node.start();
        node.process().await("it listens", TIMEOUT, () -> listens(node));
        load.extraDelay(Duration.ZERO);
        node.awaitReady(TIMEOUT);
        node.process().await("it is in the rotation", TIMEOUT, () -> rotation.contains(node.id()));
    }

    private static boolean listens(NodeProcess node) {
        try {
            new Socket(node.uri().getHost(), node.uri().getPort()).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @AfterEach
    void closeAll() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
        opened.clear();
    }

    Observation awaitAgreement() {
        return awaitAgreementAfter(0);
    }

    Observation awaitAgreementAfter(long epoch) {
        return watch.awaitAgreement(ids(), epoch, TIMEOUT)
                .orElseThrow(() -> new AssertionError(
                        "the nodes agree on no master after epoch " + epoch + "; seen so far: " + watch.first()));
    }

    Observation awaitMasterAfter(long epoch) {
        assertThat(Polling.until(TIMEOUT, () -> watch.after(epoch).isPresent()))
                .as("there is a master after epoch " + epoch)
                .isTrue();
        return watch.after(epoch).orElseThrow();
    }

    /** Waits for the first booking that was acknowledged after the given time, in this epoch or a later one. */
    Load.Call awaitBooking(long epoch, Instant after) {
        assertThat(Polling.until(TIMEOUT, () -> booking(epoch, after).isPresent()))
                .as("a trade is booked in epoch " + epoch + " or later")
                .isTrue();
        return booking(epoch, after).orElseThrow();
    }

    private Optional<Load.Call> booking(long epoch, Instant after) {
        return load.calls().stream()
                .filter(call -> call.kind() == Load.Kind.BOOK && !call.failed() && call.epoch() >= epoch)
                .filter(call -> call.end().isAfter(after))
                .min((a, b) -> a.end().compareTo(b.end()));
    }

    void awaitValuations(int more) {
        int before = load.calls().size();
        assertThat(Polling.until(TIMEOUT, () -> load.calls().size() >= before + more))
                .as("calls go on")
                .isTrue();
    }

    /**
     * Stops the callers and checks that no call failed, that the trades are consistent and confirmed, and that each epoch had one
     * master.
     */
    TradeAudit stopLoadAndVerify() {
        load.close();
        TradeAudit audit = TradeAudit.of(cluster.database());
        audit.writers().keySet().forEach(epoch -> awaitMasterAfter(epoch - 1));
        Verdict verdict = new Verdict();
        audit.verify(load.acknowledged(), load.sent().keySet(), verdict);
        ConfirmationAudit.whenDone(cluster.database(), TIMEOUT).verify(verdict);
        List<Load.Call> failed = load.calls().stream().filter(Load.Call::failed).toList();
        report(
                "%d calls, %d failed, %d sent again; bookings refused at first: %s",
                load.calls().size(),
                failed.size(),
                load.calls().stream().filter(call -> call.resends() > 0).count(),
                load.refusals());
        verdict.check(failed.isEmpty(), "no call failed", some(failed));
        watch.masters()
                .forEach((epoch, masters) ->
                        verdict.check(masters.size() == 1, "one master in epoch " + epoch, masters.toString()));
        audit.writers()
                .forEach((epoch, writers) -> verdict.check(
                        writers.equals(watch.masters().get(epoch)),
                        "only the master wrote in epoch " + epoch,
                        writers.toString()));
        assertThat(verdict.failures()).isEmpty();
        return audit;
    }

    Set<String> ids() {
        return cluster.nodes().stream().map(NodeProcess::id).collect(Collectors.toCollection(TreeSet::new));
    }

    void report(String format, Object... values) {
        System.out.println("    " + getClass().getSimpleName() + ": " + String.format(Locale.ROOT, format, values));
    }

    static String millis(Instant from, Instant to) {
        return Duration.between(from, to).toMillis() + " ms";
    }

    <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }

    private static String some(Collection<?> all) {
        return all.size() + " " + all.stream().limit(3).toList();
    }
}
