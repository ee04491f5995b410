package org.hatask.benchmarks.slots;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.apache.curator.test.TestingServer;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.Rounds;
import org.hatask.benchmarks.Selection;
import org.hatask.benchmarks.calls.ChildProcess;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.process.FreePorts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures fan-outs on two nodes: beside a weak node, while the second node starts, and with empty methods over a slow link. */
public final class SlotsBenchmark implements AutoCloseable {

    private static final List<String> SCENARIOS = List.of("weak-node", "new-node", "empty", "backlog");
    private static final String COMMAND = "slots-node";
    private static final int TIMES_WEAKER = 4;
    private static final Duration ROUND_TRIP = Duration.ofMillis(2);

    private static final String CURRENT = "ha-task";
    private static final String BEFORE = "before";

    private static final String SECONDS = "seconds";
    private static final String ALONE = "first node alone";
    private static final String IDEAL = "ideal";
    private static final String CPU = "CPU seconds";

    private final Options options;
    private final Rounds figures;
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final TestingServer zooKeeper;

    @Command(
            name = "slots",
            description = "Measures a fan-out beside a weak node, while a node starts, and over a slow link.")
    public static final class Options implements Callable<Integer> {

        @Option(
                names = "--rounds",
                defaultValue = "3",
                converter = Positive.class,
                description = "How often each figure is measured.")
        private int rounds;

        @Option(
                names = "--calls",
                defaultValue = "200",
                converter = Positive.class,
                description = "The calls of weak-node and new-node.")
        private int calls;

        @Option(
                names = "--empty-calls",
                defaultValue = "100000",
                converter = Positive.class,
                description = "The calls of the scenario empty.")
        private int emptyCalls;

        @Option(
                names = "--warm-up-rounds",
                defaultValue = "3",
                converter = NotNegative.class,
                description = "The unmeasured rounds of the scenario empty.")
        private int warmUpRounds;

        @Option(
                names = "--only",
                defaultValue = "ha-task",
                split = ",",
                description = "The versions for the scenario empty: ha-task, before.")
        private List<String> versions;

        @Option(
                names = "--scenarios",
                defaultValue = "weak-node,new-node,empty",
                split = ",",
                description = "The scenarios.")
        private List<String> scenarios;

        @Mixin
        private JavaOptions javaOptions;

        private List<String> allJavaOptions() {
            return javaOptions.withDefaults("-Xms1g", "-Xmx1g");
        }

        @Override
        public Integer call() throws Exception {
            run(this);
            return 0;
        }
    }

    private SlotsBenchmark(Options options, Rounds figures, TestingServer zooKeeper) {
        this.options = options;
        this.figures = figures;
        this.zooKeeper = zooKeeper;
    }

    private static void run(Options options) throws Exception {
        List<String> scenarios = Selection.of("--scenarios", options.scenarios, SCENARIOS);
        Rounds figures = new Rounds();
        for (String scenario : scenarios) {
            try (TestingServer zooKeeper = TestZooKeeper.start(Benchmarks.ZOOKEEPER_TICK_MILLIS);
                    SlotsBenchmark benchmark = new SlotsBenchmark(options, figures, zooKeeper)) {
                switch (scenario) {
                    case "weak-node" -> benchmark.measureWeakNode(scenario);
                    case "new-node" -> benchmark.measureNewNode(scenario);
                    case "backlog" -> benchmark.measureBacklog();
                    default -> benchmark.measureEmptyCalls();
                }
            }
        }
        Rounds.print("median round", "%.1f", figures.subjects(), List.of(SECONDS, IDEAL, ALONE, CPU), figures::median);
    }

    private void measureWeakNode(String scenario) throws Exception {
        String start = startCommand();
        ChildProcess strong = closeLater(ChildProcess.startOnCore(0, options.allJavaOptions(), COMMAND));
        ChildProcess weak = closeLater(ChildProcess.startOnCore(1, options.allJavaOptions(), COMMAND));
        strong.request(start);
        for (int round = 0; round < options.rounds; round++) {
            ChildProcess.awaitCompilersIdle(List.of(strong, weak));
            double alone = seconds(strong.request("compute " + options.calls));
            figures.add(scenario, ALONE, alone);
            figures.add(scenario, IDEAL, alone / (1 + 1.0 / TIMES_WEAKER));

            weak.request(start + " benchmark.cpu-millis=" + SlotsNode.CPU_MILLIS * TIMES_WEAKER);
            // These calls run only on the second node, so they open the link.
            strong.request("empty 100");
            ChildProcess.awaitCompilersIdle(List.of(strong, weak));
            figures.add(scenario, SECONDS, seconds(strong.request("compute " + options.calls)));
            weak.request("stop");
        }
    }

    /** In the ideal, the two nodes share the work that remains when the second node has started. */
    private void measureNewNode(String scenario) throws Exception {
        String start = startCommand();
        ChildProcess first = startProcess(CURRENT);
        ChildProcess second = startProcess(CURRENT);
        first.request(start);
        // The first start loads the classes, and could take longer than the fan-out.
        second.request(start);
        double alone = options.calls * SlotsNode.SLEEP_MILLIS / 1e3 / SlotsNode.SLEEP_SLOTS;
        for (int round = 0; round < options.rounds; round++) {
            second.request("stop");
            first.send("sleep " + options.calls);
            double joinedAfter = Math.min(alone, seconds(second.request(start)));
            figures.add(scenario, SECONDS, seconds(first.readResponse()));
            figures.add(scenario, IDEAL, joinedAfter + (alone - joinedAfter) / 2);
            figures.add(scenario, ALONE, alone);
        }
    }

    /** The larger loads fit into the heap only because the caller waits for memory. */
    private void measureBacklog() throws Exception {
        ChildProcess node = closeLater(ChildProcess.start(options.javaOptions.withDefaults("-Xmx256m"), COMMAND));
        node.request(startCommand());
        for (int round = 0; round < options.rounds; round++) {
            for (String load : List.of("array 40", "array 400", "queued 30000", "queued 300000")) {
                figures.add("backlog, " + load, SECONDS, seconds(node.request(load)));
            }
        }
    }

    /** The versions take turns, so that noise affects them alike. The first node is the master, so all calls use the link. */
    private void measureEmptyCalls() throws Exception {
        Map<String, List<ChildProcess>> clusters = new LinkedHashMap<>();
        for (String version : options.versions) {
            String start = startCommand();
            List<ChildProcess> nodes = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                int port = FreePorts.one();
                TcpProxy proxy =
                        closeLater(new TcpProxy(port, connection -> new RoundTripDelay(connection, ROUND_TRIP)));
                nodes.add(startProcess(version));
                nodes.get(i).request(start + " ha.link.port=" + port + " ha.link.announced-port=" + proxy.port());
            }
            clusters.put("empty, " + version, nodes);
        }
        for (int round = -options.warmUpRounds; round < options.rounds; round++) {
            for (String name : clusters.keySet()) {
                List<ChildProcess> nodes = clusters.get(name);
                Duration cpuBefore = ChildProcess.cpu(nodes);
                double seconds = seconds(nodes.get(0).request("empty " + options.emptyCalls));
                double cpu = ChildProcess.cpu(nodes).minus(cpuBefore).toMillis() / 1e3;
                System.out.printf(
                        Locale.ROOT, "%s%s: %.1f s, CPU %.1f s%n", name, round < 0 ? ", warm-up" : "", seconds, cpu);
                if (round >= 0) {
                    figures.add(name, SECONDS, seconds);
                    figures.add(name, CPU, cpu);
                }
                ChildProcess.awaitCompilersIdle(nodes);
            }
        }
    }

    /** Returns the command that starts a node of a new cluster. */
    private String startCommand() {
        return "start ha.zookeeper.connect-string=" + zooKeeper.getConnectString() + " ha.cluster=" + UUID.randomUUID();
    }

    private ChildProcess startProcess(String version) throws IOException {
        return closeLater(
                switch (version) {
                    case CURRENT -> ChildProcess.start(options.allJavaOptions(), COMMAND);
                    case BEFORE -> ChildProcess.startEarlierVersion(options.allJavaOptions(), COMMAND);
                    default -> throw new IllegalArgumentException("'" + version + "' is not a known contender.");
                });
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private static double seconds(String nanos) {
        return Long.parseLong(nanos) / 1e9;
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }
}
