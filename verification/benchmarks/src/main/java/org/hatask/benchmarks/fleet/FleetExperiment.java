package org.hatask.benchmarks.fleet;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.benchmarks.Rounds;
import org.hatask.benchmarks.fleet.Fleet.Member;
import org.hatask.benchmarks.fleet.Fleet.Zone;
import org.hatask.benchmarks.fleet.FleetBenchmark.Scenario;
import org.hatask.benchmarks.fleet.FleetBenchmark.Setup;
import org.hatask.benchmarks.fleet.FleetNode.Call;
import org.hatask.support.Polling;
import org.hatask.support.net.NetworkNamespace;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import tools.jackson.databind.ObjectMapper;

/**
 * Plays the scenarios on one fleet for each setup, and prints the tables. Runs in a process of its own, because only a process in the
 * router's namespace reaches the zones.
 */
public final class FleetExperiment {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** With default settings, all nodes have detected a fault after this time. */
    private static final Duration DETECTION = Duration.ofSeconds(15);

    /** The time that the JIT compilers get before the idle nodes are measured. */
    private static final Duration SETTLING = Duration.ofSeconds(10);

    record Plan(
            int nodes,
            List<Setup> setups,
            List<Scenario> scenarios,
            int rounds,
            int warmUpSeconds,
            int splitSeconds,
            int idleSeconds,
            List<String> properties,
            List<String> javaOptions) {}

    /** The figures of one scenario, with a row for each setup. */
    private record Table(String title, Rounds rounds, List<String> columns) {

        Table(String title) {
            this(title, new Rounds(), new ArrayList<>());
        }

        void add(Setup setup, Map<String, Double> figures) {
            columns.clear();
            columns.addAll(figures.keySet());
            figures.forEach((column, figure) -> rounds.add(setup.toString(), column, figure));
            System.out.println(title + ", " + setup + ": "
                    + columns.stream()
                            .map(column -> column + " = " + format(figures.get(column)))
                            .toList());
        }

        void print() {
            if (!columns.isEmpty()) {
                Rounds.print(title, Table::format, rounds.subjects(), columns, rounds::median);
            }
        }

        private static String format(double figure) {
            return String.format(Locale.ROOT, figure == Math.rint(figure) ? "%.0f" : "%.2f", figure);
        }
    }

    private final Plan plan;
    private final Table idle;
    private final Table split;
    private final Table loss;

    private FleetExperiment(Plan plan) {
        this.plan = plan;
        idle = new Table(plan.nodes() + " idle nodes");
        split = new Table("a split of " + plan.nodes() + " nodes");
        loss = new Table("a lost zone of " + plan.nodes() + " nodes");
    }

    /** Runs the process, and returns its exit status. The directory takes the logs and the data of ZooKeeper. */
    static int run(Plan plan, Path directory) throws IOException {
        try (JavaProcess process = JavaProcess.mainClass(FleetExperiment.class.getName())
                .lightweight()
                .launcher(NetworkNamespace.LAUNCHER)
                .arguments(JSON.writeValueAsString(plan), directory.toString())
                .start()) {
            process.process().getInputStream().transferTo(System.out);
            return process.awaitExit(Duration.ofMinutes(1));
        }
    }

    public static void main(String[] args) throws Exception {
        Plan plan = JSON.readValue(args[0], Plan.class);
        Path directory = Path.of(args[1]);
        FleetExperiment experiment = new FleetExperiment(plan);
        try (NetworkNamespace router = NetworkNamespace.ofThisProcess(directory);
                Chat chat = new Chat();
                ZooKeeperProcess zooKeeper = new ZooKeeperProcess(
                        "zookeeper",
                        directory,
                        Fleet.ZOOKEEPER_PORT,
                        Duration.ofMillis(Benchmarks.ZOOKEEPER_TICK_MILLIS),
                        List.of("clientPortAddress=0.0.0.0"),
                        UnaryOperator.identity())) {
            zooKeeper.startAndAwait();
            List<Zone> zones = IntStream.range(0, Fleet.ZONES)
                    .mapToObj(number -> Zone.attach(number, router))
                    .toList();
            for (Setup setup : plan.setups()) {
                System.out.println("\nStarting " + plan.nodes() + " nodes with the setup " + setup + ".");
                try (Fleet fleet = new Fleet(plan, setup, router, zones, chat)) {
                    experiment.play(setup, fleet, zooKeeper.process(), chat);
                }
            }
        } finally {
            Stream.of(experiment.idle, experiment.split, experiment.loss).forEach(Table::print);
        }
    }

    private void play(Setup setup, Fleet fleet, JavaProcess zooKeeper, Chat chat) {
        if (plan.scenarios().contains(Scenario.IDLE)) {
            idle.add(setup, measureIdle(fleet, zooKeeper));
        }
        // The split is the first fault and is played once, because the nodes do not repeat a recent alert.
        if (plan.scenarios().contains(Scenario.SPLIT)) {
            split.add(setup, playSplit(fleet, chat));
        }
        if (plan.scenarios().contains(Scenario.LOSS)) {
            for (int round = 0; round < plan.rounds(); round++) {
                loss.add(setup, playLoss(fleet));
            }
        }
    }

    private Map<String, Double> measureIdle(Fleet fleet, JavaProcess zooKeeper) {
        fleet.prepare();
        Polling.pause(SETTLING);
        double nodesBefore = average(fleet, member -> cpuMillis(member.process()));
        double zooKeeperBefore = cpuMillis(zooKeeper);
        Polling.pause(Duration.ofSeconds(plan.idleSeconds()));
        double nodes = average(fleet, member -> cpuMillis(member.process())) - nodesBefore;

        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("CPU of a node, ms/s", nodes / plan.idleSeconds());
        figures.put("CPU of ZooKeeper, ms/s", (cpuMillis(zooKeeper) - zooKeeperBefore) / plan.idleSeconds());
        figures.put("links of a node", 2.0 * fleet.links() / plan.nodes());
        figures.put("threads", average(fleet, member -> status(member, "Threads")));
        figures.put("resident MB", average(fleet, member -> status(member, "VmRSS")) / 1024);
        figures.put("live heap, MB", average(fleet, member -> member.ask("/live-heap", Long.class)) / 1024 / 1024);
        return figures;
    }

    private Map<String, Double> playSplit(Fleet fleet, Chat chat) {
        List<Zone> zones = startCalls(fleet);
        long start = System.nanoTime();
        fleet.split(zones.get(0), zones.get(1));
        Polling.pause(Duration.ofSeconds(plan.splitSeconds()));
        List<Chat.Message> alerts = chat.alertsSince(start);
        List<Call> calls = stopCalls(fleet.members(), start);
        fleet.repair();

        for (Chat.Message alert : alerts) {
            System.out.printf(
                    "After %d s: %s%n",
                    (alert.nanos() - start) / 1_000_000_000, alert.text().replace("\n\n", "\n    "));
        }
        Map<String, Double> figures = figuresOf(calls);
        figures.put(
                "longest call after " + DETECTION.toSeconds() + " s, s",
                longest(calls.stream().filter(call -> call.startNanos() - start > DETECTION.toNanos())));
        figures.put("chat messages", (double) alerts.size());
        return figures;
    }

    private Map<String, Double> playLoss(Fleet fleet) {
        List<Zone> zones = startCalls(fleet);
        long start = System.nanoTime();
        List<Member> survivors = fleet.lose(zones.get(Fleet.ZONES - 1));
        // The time is fixed, because polling the nodes would take CPU time from their calls.
        Polling.pause(DETECTION);
        List<Call> calls = stopCalls(survivors, start);
        fleet.awaitHealthy(survivors);
        fleet.repair();
        // The calls of the paused nodes do not count, but must end before the next round.
        stopCalls(fleet.members(), start);
        return figuresOf(calls);
    }

    /** Returns after the warm-up, with the zones, of which the first has the master. */
    private List<Zone> startCalls(Fleet fleet) {
        fleet.prepare();
        List<Zone> zones = fleet.zonesFromMaster();
        fleet.members().forEach(member -> member.send("/start"));
        // The random part moves the fault between the heartbeats and the ticks.
        Polling.pause(Duration.ofSeconds(plan.warmUpSeconds())
                .plusMillis(ThreadLocalRandom.current().nextInt(1000)));
        return zones;
    }

    /** Returns the calls that have ended after the start of the fault. */
    private static List<Call> stopCalls(List<Member> callers, long faultNanos) {
        callers.forEach(member -> member.send("/stop"));
        return callers.stream()
                .flatMap(member -> Stream.of(member.ask("/calls", Call[].class)))
                .filter(call -> call.endNanos() - faultNanos > 0)
                .toList();
    }

    private static Map<String, Double> figuresOf(List<Call> calls) {
        calls.stream().map(Call::error).filter(Objects::nonNull).limit(3).forEach(System.out::println);
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("calls", (double) calls.size());
        figures.put("lost the first attempt", count(calls, call -> call.attempt() != 1));
        figures.put("succeeded at the third", count(calls, call -> call.attempt() == 3));
        figures.put("failed", count(calls, call -> call.error() != null));
        figures.put("took over 1 s", count(calls, call -> call.seconds() > 1));
        figures.put("longest call, s", longest(calls.stream()));
        return figures;
    }

    private static double count(List<Call> calls, Predicate<Call> condition) {
        return calls.stream().filter(condition).count();
    }

    private static double longest(Stream<Call> calls) {
        return calls.mapToDouble(Call::seconds).max().orElse(Double.NaN);
    }

    private static double average(Fleet fleet, ToDoubleFunction<Member> figure) {
        return fleet.members().stream().mapToDouble(figure).average().orElseThrow();
    }

    private static double cpuMillis(JavaProcess process) {
        return process.process().info().totalCpuDuration().orElseThrow().toMillis();
    }

    /** Returns a number that Linux reports for the process. Sizes are in kB. */
    private static double status(Member member, String name) {
        try (Stream<String> lines =
                Files.lines(Path.of("/proc/" + member.process().pid() + "/status"))) {
            return lines.filter(line -> line.startsWith(name + ":"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
