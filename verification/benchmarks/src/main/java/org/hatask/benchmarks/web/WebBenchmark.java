package org.hatask.benchmarks.web;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.curator.test.TestingServer;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.benchmarks.HttpLoad;
import org.hatask.benchmarks.HttpLoad.Response;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;
import org.hatask.benchmarks.Selection;
import org.hatask.benchmarks.calls.ChildProcess;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.process.FreePorts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the failures and the latency of HTTP requests whose controller calls a task. The nodes' warnings go to standard error. */
public final class WebBenchmark implements AutoCloseable {

    /** The scenario with three nodes comes last, so that no node has to stop. */
    private static final List<String> SCENARIOS =
            List.of("steady", "burst", "long", "futures", "slow-page", "compute", "query", "master");

    private static final List<String> COLUMNS = List.of("calls", "failed", "median, ms", "slowest, ms");
    private static final String RECOVERY = "recovery, s";
    private static final String VIRTUAL_THREADS = "-Dspring.threads.virtual.enabled=true";
    private static final int CONNECTIONS = 10;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<ChildProcess> nodes = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final Rounds figures = new Rounds();
    private final Rounds recoveries = new Rounds();
    private final List<String> javaOptions;
    private final String database;
    private final String zooKeeper;

    @Command(name = "web", description = "Measures HTTP load on controllers, with and without the annotation.")
    public static final class Options implements Callable<Integer> {

        @Option(
                names = "--rounds",
                defaultValue = "3",
                converter = Positive.class,
                description = "How often each figure is measured.")
        private int rounds;

        @Option(
                names = "--warm-up-seconds",
                defaultValue = "10",
                converter = NotNegative.class,
                description = "The warm-up of new nodes.")
        private int warmUpSeconds;

        @Option(
                names = "--steady-seconds",
                defaultValue = "25",
                converter = Positive.class,
                description = "The duration of a steady load.")
        private int steadySeconds;

        @Option(
                names = "--scenarios",
                defaultValue = "steady,burst,long,futures,slow-page,compute,query,master",
                split = ",",
                description = "The scenarios.")
        private List<String> scenarios;

        @Option(
                names = "--only",
                defaultValue = "plain,ha-task",
                split = ",",
                description = "The methods without the annotation, or with it.")
        private List<String> beans;

        @Mixin
        private JavaOptions javaOptions;

        @Override
        public Integer call() throws Exception {
            run(this);
            return 0;
        }
    }

    private WebBenchmark(List<String> javaOptions, String database, String zooKeeper) {
        this.javaOptions = javaOptions;
        this.database = database;
        this.zooKeeper = zooKeeper;
    }

    private static void run(Options options) throws Exception {
        List<String> scenarios = Selection.of("--scenarios", options.scenarios, SCENARIOS);
        List<String> beans = Selection.of("--only", options.beans, List.of(WebNode.PLAIN, WebNode.TASKS));
        List<String> javaOptions = options.javaOptions.withDefaults("-Xms512m", "-Xmx512m");
        try (PostgreSql database = PostgreSql.start();
                TestingServer zooKeeper = TestZooKeeper.start(Benchmarks.ZOOKEEPER_TICK_MILLIS);
                WebBenchmark benchmark = new WebBenchmark(javaOptions, database.url(), zooKeeper.getConnectString())) {
            for (String scenario : scenarios) {
                if (scenario.equals("long") && !javaOptions.contains(VIRTUAL_THREADS)) {
                    System.out.println("  Skipping long, which needs --java-options=" + VIRTUAL_THREADS);
                    continue;
                }
                benchmark.growTo(scenario.equals("master") ? 3 : 2, options.warmUpSeconds);
                for (int round = 0; round < options.rounds; round++) {
                    for (String bean : beans) {
                        benchmark.measure(scenario, bean, options.steadySeconds);
                    }
                }
            }
            benchmark.print();
        }
    }

    private void growTo(int size, int warmUpSeconds) throws IOException, InterruptedException {
        int running = nodes.size();
        if (running == size) {
            return;
        }
        while (nodes.size() < size) {
            int port = FreePorts.one();
            ports.add(port);
            nodes.add(ChildProcess.start(javaOptions, "web-node", "" + port, database, zooKeeper));
        }
        for (ChildProcess node : nodes.subList(running, size)) {
            node.awaitReady();
        }
        load(WebNode.PLAIN, "query", 0).send(CONNECTIONS, 1).awaitResponses();
        for (int second = 0; second < warmUpSeconds; second++) {
            // The rate grows slowly, because a node that has just started is easily overloaded.
            load(WebNode.TASKS, "sleep", 0)
                    .send(Math.min(5 + 50 * second, 500), 1)
                    .awaitResponses();
        }
        ChildProcess.awaitCompilersIdle(nodes);
    }

    private HttpLoad load(String bean, String method, int millis) {
        return HttpLoad.onLoopback(threads, ports, "/" + bean + "/" + method + "/" + millis);
    }

    private void measure(String scenario, String bean, int steadySeconds) throws IOException, InterruptedException {
        String name = scenario + ", " + bean;
        int processors = Runtime.getRuntime().availableProcessors();
        List<Response> responses = switch (scenario) {
            case "steady" -> load(bean, "sleep", 1000).send(60, steadySeconds).awaitResponses();
            case "burst" -> load(bean, "sleep", 300).send(750, 2).awaitResponses();
            case "long" -> load(bean, "sleep", 10_000).send(80, steadySeconds).awaitResponses();
            case "futures" -> awaitFuturesOnEachNode(bean);
            case "master" -> load(bean, "sleepOnMaster", 300).send(500, 2).awaitResponses();
            case "slow-page" -> callBesideSlowPage(bean);
            case "compute" -> overload(name, load(bean, "compute", 20), processors * 1000 / 20 / nodes.size());
            case "query" -> overload(name, load(bean, "query", 100), CONNECTIONS * 1000 / 100);
            default -> throw new IllegalStateException("Unknown scenario " + scenario);
        };
        double[] seconds =
                responses.stream().mapToDouble(Response::seconds).sorted().toArray();
        double slowest = seconds[seconds.length - 1];
        Map<String, Long> bodies =
                responses.stream().collect(Collectors.groupingBy(Response::body, Collectors.counting()));
        System.out.printf(Locale.ROOT, "  %-20s at most %.1f s, %s%n", name, slowest, bodies);
        figures.add(name, COLUMNS.get(0), responses.size());
        figures.add(
                name,
                COLUMNS.get(1),
                responses.stream().filter(Response::failed).count());
        figures.add(name, COLUMNS.get(2), 1000 * seconds[seconds.length / 2]);
        figures.add(name, COLUMNS.get(3), 1000 * slowest);
    }

    /** Lets one node after the other make many calls that return a future. */
    private List<Response> awaitFuturesOnEachNode(String bean) {
        List<Response> responses = new ArrayList<>();
        for (int port : ports) {
            HttpLoad load = HttpLoad.onLoopback(threads, List.of(port), "/" + bean + "/futuresOnMaster/1000");
            responses.addAll(load.send(1, 1).awaitResponses());
        }
        return responses;
    }

    /** Calls the master from a background thread of each node, while a page without a task holds all 200 request threads. */
    private List<Response> callBesideSlowPage(String bean) throws IOException, InterruptedException {
        HttpLoad slowPage = load(WebNode.PLAIN, "sleep", 15_000).send(200, 1);
        List<Response> responses = new ArrayList<>();
        do {
            Thread.sleep(500);
            for (ChildProcess node : nodes) {
                responses.add(new Response(System.nanoTime(), node.request(bean), System.nanoTime()));
            }
        } while (!slowPage.hasResponse());
        slowPage.awaitResponses();
        return responses;
    }

    /**
     * Sends twice the capacity for 4 s, and a quarter of it before and after that peak. The recovery ends with the last request
     * that fails or takes more than a second.
     *
     * @param capacity the calls per second that one node can finish
     */
    private List<Response> overload(String name, HttpLoad load, int capacity) {
        load.send(capacity / 4, 1).send(2 * capacity, 4);
        long peakEnd = System.nanoTime();
        List<Response> responses = load.send(capacity / 4, 15).awaitResponses();
        long recoveryNanos = responses.stream()
                .filter(response -> response.failed() || response.seconds() > 1)
                .mapToLong(response -> response.dueNanos() - peakEnd)
                .reduce(0, Math::max);
        recoveries.add(name, RECOVERY, recoveryNanos / 1e9);
        return responses;
    }

    private void print() {
        Rounds.print("worst round", "%.0f", figures.subjects(), COLUMNS, figures::highest);
        Rounds.print("worst round", "%.1f", recoveries.subjects(), List.of(RECOVERY), recoveries::highest);
    }

    @Override
    public void close() throws Exception {
        threads.shutdownNow();
        for (ChildProcess node : nodes) {
            node.close();
        }
    }
}
