package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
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
import org.hatask.support.console.Browser;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.UnpackedJar;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Three nodes and a ZooKeeper, each a process of its own, or three nodes that host the quorum themselves; with callers that
 * count; all gone after the test.
 */
abstract class ProcessTest {

    static final Duration PATIENCE = Duration.ofSeconds(180);
    static final Duration TICK = Duration.ofMillis(500);
    private static final Duration CALL_PATIENCE = Duration.ofSeconds(20);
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

    /** The logs go with the cluster, and what fails once may not fail again. */
    @RegisterExtension
    final AfterTestExecutionCallback logsOfAFailure = test -> {
        if (test.getExecutionException().isPresent() && cluster != null) {
            cluster.nodes().forEach(node -> System.out.println(node.tail()));
        }
    };

    void startCluster(Duration session, String... moreProperties) {
        startCluster(session, CALL_PATIENCE, moreProperties);
    }

    /** @param callPatience how long a caller waits for an answer */
    void startCluster(Duration session, Duration callPatience, String... moreProperties) {
        startCluster(session, callPatience, NodeProcess.Program.DESK, null, moreProperties);
    }

    /** @param database one that runs already; null for one of the cluster's own */
    void startCluster(
            Duration session,
            Duration callPatience,
            NodeProcess.Program program,
            Database database,
            String... moreProperties) {
        Ports ports = emptyDirectory();
        zooKeeper = open(new ZooKeeperProcess(directory.resolve("zookeeper"), ports.zooKeeper(), TICK));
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
        startNodes(callPatience);
    }

    /** Without a ZooKeeper beside the nodes. */
    void startClusterWithItsOwnQuorum(Duration session, String... moreProperties) {
        Ports ports = emptyDirectory();
        cluster = open(DeskCluster.withEmbeddedQuorum(
                directory.resolve("desk"), ports, null, properties(session, Stream.of(moreProperties))));
        startNodes(CALL_PATIENCE);
    }

    /**
     * Without any ZooKeeper.
     *
     * @param ways of each node its way to the one database
     */
    void startClusterOnDatabase(Duration session, Database database, List<Database> ways, String... moreProperties) {
        Ports ports = emptyDirectory();
        List<String> properties = properties(session, Stream.of(moreProperties));
        cluster = open(
                DeskCluster.withDatabase(directory.resolve("desk"), ports, ways.size(), database, i -> Stream.concat(
                                properties.stream(), ways.get(i).nodeArguments().stream())
                        .toList()));
        startNodes(Duration.ofSeconds(3));
    }

    /** An application among the tests, with the libraries of the desk. */
    static NodeProcess.Program program(Class<?> main) throws URISyntaxException {
        Path classes =
                Path.of(main.getProtectionDomain().getCodeSource().getLocation().toURI());
        return new NodeProcess.Program(main.getName(), List.of("-Xmx256m", "-Dloader.path=" + classes));
    }

    /** @return the status of the answer */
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
        return HTTP.send(request.timeout(PATIENCE).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    /** The console of a node, in a browser that is closed after the test. */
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
                                // These tests follow one master, that of the cluster.
                                "--ha.tasks.[book].group=",
                                // What a valuation costs is not what is tested.
                                "--desk.lattice-steps=60"),
                        more)
                .toList();
    }

    private void startNodes(Duration callPatience) {
        // Nobody looks at how they end, and in order that takes up to 20 s.
        open(() -> cluster.nodes().forEach(NodeProcess::close));
        cluster.start();
        watch = open(new MasterMonitor(
                cluster.targets(),
                // A report is dear, and its history has the masters between two of them.
                Duration.ofMillis(500),
                seen -> report("%s is master of epoch %d, seen by %s", seen.master(), seen.epoch(), seen.seenBy())));
        rotation = open(new Rotation(cluster.targets()));
        load = open(new Load(
                rotation,
                new DeskClient(callPatience),
                new Contracts().all().stream().map(OptionContract::id).toList()));
    }

    /** The callers leave it the processors until it listens, which is just before it joins. */
    void restart(NodeProcess node) {
        load.extraDelay(Duration.ofMillis(400));
        node.start();
        node.await("listened", PATIENCE, () -> listens(node));
        load.extraDelay(Duration.ZERO);
        node.awaitReady(PATIENCE);
        node.await("was in rotation", PATIENCE, () -> rotation.contains(node.id()));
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
        return watch.awaitAgreement(ids(), epoch, PATIENCE)
                .orElseThrow(() -> new AssertionError(
                        "the nodes agree on no master after epoch " + epoch + "; seen so far: " + watch.first()));
    }

    Observation awaitMasterAfter(long epoch) {
        assertThat(Waiting.until(PATIENCE, () -> watch.after(epoch).isPresent()))
                .as("there is a master after epoch " + epoch)
                .isTrue();
        return watch.after(epoch).orElseThrow();
    }

    /** The first booking that was acknowledged in this epoch or a later one and began after that moment. */
    Load.Call awaitBooking(long epoch, Instant after) {
        assertThat(Waiting.until(PATIENCE, () -> booking(epoch, after).isPresent()))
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
        assertThat(Waiting.until(PATIENCE, () -> load.calls().size() >= before + more))
                .as("calls go on")
                .isTrue();
    }

    /**
     * Stops the callers and checks what must hold of every run: no failed call, a clean book, all of it
     * confirmed, one master per epoch.
     */
    TradeAudit stopLoadAndVerify() {
        load.close();
        TradeAudit audit = TradeAudit.of(cluster.database());
        audit.writers().keySet().forEach(epoch -> awaitMasterAfter(epoch - 1));
        Verdict verdict = new Verdict();
        audit.verify(load.acknowledged(), load.sent().keySet(), verdict);
        ConfirmationAudit.whenDone(cluster.database(), PATIENCE).verify(verdict);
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
