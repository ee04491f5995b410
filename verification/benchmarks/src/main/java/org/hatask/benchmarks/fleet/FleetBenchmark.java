package org.hatask.benchmarks.fleet;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.support.net.NetworkNamespace;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Prints what the loss of one of three zones costs, and optionally a split between two zones and an idle fleet. */
@Command(
        name = "fleet",
        description = "Measures the lost and delayed calls when one of three zones vanishes. Needs root.")
public final class FleetBenchmark implements Callable<Integer> {

    /** Whether the nodes have the property {@code ha.node.zone}. */
    enum Setup {
        WITHOUT_ZONES,
        WITH_ZONES;

        /** Returns the name on the command line. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    enum Scenario {
        IDLE,
        SPLIT,
        LOSS
    }

    @Option(names = "--nodes", defaultValue = "30", converter = Positive.class, description = "The nodes of all zones.")
    private int nodes;

    @Option(
            names = "--only",
            defaultValue = "without-zones,with-zones",
            split = ",",
            description = "Whether the nodes have ha.node.zone.")
    private List<Setup> setups;

    @Option(names = "--scenarios", defaultValue = "loss", split = ",", description = "Some of idle, split and loss.")
    private List<Scenario> scenarios;

    @Option(
            names = "--rounds",
            defaultValue = "3",
            converter = Positive.class,
            description = "How often the zone is lost.")
    private int rounds;

    @Option(
            names = "--warm-up-seconds",
            defaultValue = "10",
            converter = NotNegative.class,
            description = "How long the calls run before each fault.")
    private int warmUpSeconds;

    @Option(
            names = "--split-seconds",
            defaultValue = "180",
            converter = Positive.class,
            description = "How long the split lasts.")
    private int splitSeconds;

    @Option(
            names = "--idle-seconds",
            defaultValue = "20",
            converter = Positive.class,
            description = "How long the idle nodes are measured.")
    private int idleSeconds;

    @Option(names = "--properties", split = " +", description = "Further properties of the nodes, separated by spaces.")
    private List<String> properties = new ArrayList<>();

    @Mixin
    private final JavaOptions javaOptions = new JavaOptions();

    @Option(
            names = "--logs",
            defaultValue = "${sys:java.io.tmpdir}",
            description = "A directory for the logs of all processes.")
    private Path logs;

    @Override
    public Integer call() throws IOException {
        if (nodes < Fleet.ZONES) {
            throw new IllegalArgumentException("--nodes must be at least 3, because each zone needs a node.");
        }
        try {
            NetworkNamespace.assumeAvailable();
        } catch (RuntimeException e) {
            System.err.println("Cannot create the zones of this benchmark. " + e.getMessage());
            return 1;
        }
        return FleetExperiment.run(
                new FleetExperiment.Plan(
                        nodes,
                        setups,
                        scenarios,
                        rounds,
                        warmUpSeconds,
                        splitSeconds,
                        idleSeconds,
                        properties,
                        javaOptions.withDefaults()),
                Files.createTempDirectory(Files.createDirectories(logs), "fleet-")
                        .toAbsolutePath());
    }
}
