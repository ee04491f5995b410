package org.hatask.benchmarks.overload;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.curator.test.TestingServer;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.Selection;
import org.hatask.benchmarks.overload.Cluster.Peer;
import org.hatask.support.TestZooKeeper;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Prints a row for each load, contender and round. */
@Command(name = "overload", description = "Measures a node that gets more calls than it can finish.")
public final class OverloadBenchmark implements Callable<Integer> {

    private static final String PLAIN = "plain";
    private static final List<String> LOADS =
            Stream.of(Load.values()).map(Load::title).toList();

    @Option(names = "--loads", split = ",", description = "The rows.")
    private List<String> loads = new ArrayList<>(LOADS);

    @Option(names = "--only", split = ",", description = "ha-task, or plain for the method without the annotation.")
    private List<String> only = new ArrayList<>(List.of("ha-task"));

    @Option(names = "--rounds", converter = Positive.class, description = "How often each row is measured.")
    private int rounds = 1;

    @Option(
            names = "--seconds",
            converter = NotNegative.class,
            description = "The length of the peak. 0 uses the length of each load.")
    private int seconds;

    @Option(names = "--seed", description = "Decides the times of the calls. Each further round adds 1.")
    private long seed = 1;

    @Option(
            names = "--core",
            converter = NotNegative.class,
            description = "The core of the measured node. A second node uses core 1, or else core 0.")
    private int core;

    @Option(names = "--properties", split = " +", description = "Further properties of the nodes, separated by spaces.")
    private List<String> properties = new ArrayList<>();

    @Mixin
    private JavaOptions javaOptions = new JavaOptions();

    @Override
    public Integer call() throws Exception {
        List<String> titles = Selection.of("--loads", loads, LOADS);
        List<String> contenders = Selection.of("--only", only, List.of("ha-task", PLAIN));
        List<Load> selected = Stream.of(Load.values())
                .filter(load -> titles.contains(load.title()))
                .toList();
        try (TestingServer zooKeeper = TestZooKeeper.start(Benchmarks.ZOOKEEPER_TICK_MILLIS)) {
            Cluster.Settings settings = new Cluster.Settings(
                    zooKeeper.getConnectString(),
                    List.of(core, core == 1 ? 0 : 1),
                    javaOptions.withDefaults(),
                    properties);
            System.out.println(Score.HEADER);
            for (int round = 0; round < rounds; round++) {
                for (String contender : contenders) {
                    measure(settings, contender, selected, seed + round);
                }
            }
        }
        return 0;
    }

    /** Lets all loads share a node, except those that need a second node or can exhaust the heap. */
    private void measure(Cluster.Settings settings, String contender, List<Load> selected, long roundSeed)
            throws IOException, InterruptedException {
        List<Load> sharing = new ArrayList<>();
        for (Load load : selected) {
            Peer peer = contender.equals(PLAIN) ? Peer.NONE : peerFor(load);
            if (peer == Peer.NONE && load != Load.MEMORY) {
                sharing.add(load);
            } else {
                measure(settings, peer, contender, List.of(load), roundSeed);
            }
        }
        if (!sharing.isEmpty()) {
            measure(settings, Peer.NONE, contender, sharing, roundSeed);
        }
    }

    private void measure(Cluster.Settings settings, Peer peer, String contender, List<Load> rows, long roundSeed)
            throws IOException, InterruptedException {
        boolean plain = contender.equals(PLAIN);
        try (Cluster cluster = Cluster.start(settings, peer, rows.getFirst())) {
            long cost = plain ? 0 : cluster.measureCost(rows.getFirst());
            for (Load load : rows) {
                Score score =
                        cluster.play(load, plain, seconds > 0 ? seconds : load.defaultPeakSeconds(), roundSeed, cost);
                System.out.println(score.toRow(load, contender, cost));
            }
        }
    }

    private static Peer peerFor(Load load) {
        if (load.kind == Load.Kind.KILL) {
            return Peer.VICTIM;
        }
        return load == Load.LARGE ? Peer.CALLER : Peer.NONE;
    }
}
