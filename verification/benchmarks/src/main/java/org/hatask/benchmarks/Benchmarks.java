package org.hatask.benchmarks;

import org.hatask.benchmarks.calls.CallsBenchmark;
import org.hatask.benchmarks.calls.TakeoverBenchmark;
import org.hatask.benchmarks.durable.DurableBenchmark;
import org.hatask.benchmarks.durable.ManyStepsBenchmark;
import org.hatask.benchmarks.durable.SubmissionBenchmark;
import org.hatask.benchmarks.fleet.FleetBenchmark;
import org.hatask.benchmarks.local.LocalBenchmark;
import org.hatask.benchmarks.machines.MachineDeathBenchmark;
import org.hatask.benchmarks.masters.MastersBenchmark;
import org.hatask.benchmarks.overload.OverloadBenchmark;
import org.hatask.benchmarks.slots.SlotsBenchmark;
import org.hatask.benchmarks.starter.StarterBenchmark;
import org.hatask.benchmarks.web.WebBenchmark;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/** The entry point. The first argument selects the benchmark. */
@Command(
        name = "verification/benchmarks/run",
        scope = ScopeType.INHERIT,
        showDefaultValues = true,
        subcommands = {
            CallsBenchmark.class,
            WebBenchmark.Options.class,
            SlotsBenchmark.Options.class,
            OverloadBenchmark.class,
            LocalBenchmark.class,
            MachineDeathBenchmark.class,
            FleetBenchmark.class,
            TakeoverBenchmark.class,
            DurableBenchmark.class,
            SubmissionBenchmark.class,
            ManyStepsBenchmark.class,
            MastersBenchmark.Options.class,
            StarterBenchmark.class
        })
public final class Benchmarks {

    /** The tick of ZooKeeper's sample configuration, unless the system property {@code tick} is set. */
    public static final int ZOOKEEPER_TICK_MILLIS = Integer.getInteger("tick", 2000);

    @Option(names = "--help", usageHelp = true, scope = ScopeType.INHERIT, description = "Shows this help.")
    private boolean help;

    private Benchmarks() {}

    public static void main(String[] args) {
        // Some of the measured libraries leave threads running.
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        return new CommandLine(new Benchmarks())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpWidth(120)
                .setExecutionExceptionHandler(Benchmarks::reportInvalidOptions);
    }

    /** A benchmark throws an {@link IllegalArgumentException} if its options do not fit together. */
    private static int reportInvalidOptions(Exception failure, CommandLine benchmark, ParseResult parsed)
            throws Exception {
        if (!(failure instanceof IllegalArgumentException)) {
            throw failure;
        }
        benchmark.getErr().println(failure.getMessage());
        benchmark.usage(benchmark.getErr());
        return ExitCode.USAGE;
    }
}
