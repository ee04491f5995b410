package org.hatask.benchmarks.calls;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.Rounds;

/**
 * Measures the latency of short calls while long calls occupy the same servers and large calls use the same connections. Then measures
 * HA Task under {@link Overload}.
 */
public final class MixedBenchmark {

    private static final String ALONE = "alone";

    private final List<String> columns = new ArrayList<>();
    private final Rounds p50 = new Rounds();
    private final Rounds p99 = new Rounds();
    private final Rounds p999 = new Rounds();

    private MixedBenchmark() {}

    public static void run(Arguments arguments) throws Exception {
        int rounds = arguments.number("rounds", 3, 1);
        int millis = arguments.number("millis", 2500, 100);
        int perSecond = arguments.number("per-second", 800, 1);
        int longCallers = arguments.number("resting", 2 * ProcessGroup.SERVERS * Overload.THREADS, 1);
        int longMillis = arguments.number("rest-millis", 2000, 1);
        int largePerSecond = arguments.number("large-per-second", 20, 1);
        int largeBytes = arguments.number("large-bytes", 1 << 20, 1);
        int warmUpSeconds = arguments.number("warm-up-seconds", 12, 1);
        List<Contenders> contenders = Contenders.of(arguments.text("only", "ha-task,dubbo,hazelcast"));
        List<String> javaOptions =
                Arguments.words("-Dha.executor.threads=" + Overload.THREADS + " " + arguments.text("java-options", ""));
        List<String> scenarios =
                List.of(arguments.text("scenarios", "latency,overload").split(","));
        int peakSeconds = arguments.number("peak-seconds", 5, 1);
        arguments.rejectUnknownOptions();
        if (!List.of("latency", "overload").containsAll(scenarios)) {
            throw new IllegalArgumentException("--scenarios is " + scenarios + " but must list latency or overload.");
        }
        List<LoadGenerator.Mix> mixes = List.of(
                new LoadGenerator.Mix(millis, perSecond, 0, 0, 0, 0),
                new LoadGenerator.Mix(millis, perSecond, longCallers, longMillis, 0, 0),
                new LoadGenerator.Mix(millis, perSecond, 0, 0, largePerSecond, largeBytes),
                new LoadGenerator.Mix(millis, perSecond, longCallers, longMillis, largePerSecond, largeBytes));
        if (scenarios.contains("latency")) {
            new MixedBenchmark().run(rounds, contenders, mixes, warmUpSeconds, javaOptions);
        }
        if (scenarios.contains("overload")) {
            measureOverload(rounds, contenders, peakSeconds, javaOptions);
        }
    }

    private static void measureOverload(
            int rounds, List<Contenders> contenders, int peakSeconds, List<String> javaOptions) throws Exception {
        List<String> columns = List.of("goodput, %", "recovery, s", "NOT_RUN", "other failures");
        Rounds figures = new Rounds();
        for (Contenders contender : contenders) {
            if (contender != Contenders.HA_TASK && contender != Contenders.BEFORE) {
                continue;
            }
            try (ProcessGroups groups = new ProcessGroups()) {
                ChildProcess caller = groups.start(contender, javaOptions).caller();
                for (int round = 1; round <= rounds; round++) {
                    for (boolean onMaster : List.of(true, false)) {
                        Overload peak =
                                Overload.parse(caller.request("overload " + (onMaster ? 1 : 0) + " " + peakSeconds));
                        String name = contender.title() + (onMaster ? ", MASTER" : ", ANY");
                        figures.add(name, columns.get(0), peak.goodputPercent());
                        figures.add(name, columns.get(1), peak.recoverySeconds());
                        figures.add(name, columns.get(2), peak.notRun());
                        figures.add(name, columns.get(3), peak.otherFailures());
                    }
                }
            }
        }
        Rounds.print("a peak of " + peakSeconds + " s", "%.1f", figures.subjects(), columns, figures::median);
    }

    private void run(
            int rounds,
            List<Contenders> contenders,
            List<LoadGenerator.Mix> mixes,
            int warmUpSeconds,
            List<String> javaOptions)
            throws Exception {
        try (ProcessGroups groups = new ProcessGroups()) {
            for (Contenders contender : contenders) {
                ProcessGroup group = groups.start(contender, javaOptions);

                group.warmUp(List.of(10), Integer.MAX_VALUE, warmUpSeconds);
                group.caller().request("mixed " + mixes.get(mixes.size() - 1));
            }
            for (int round = 1; round <= rounds; round++) {
                System.out.println("round " + round);
                for (ProcessGroup group : groups) {
                    for (LoadGenerator.Mix mix : mixes) {
                        measure(group, mix);
                    }
                }
            }
        }
        print();
    }

    private void measure(ProcessGroup group, LoadGenerator.Mix mix) throws Exception {
        LoadGenerator.Measurement measured =
                LoadGenerator.Measurement.parse(group.caller().request("mixed " + mix));
        String name = group.contender().title();
        String column = column(mix);
        System.out.printf(
                Locale.ROOT,
                "  %-9s %-24s %4.0f/s, p50 %6.0f µs, p99 %7.0f µs, p99.9 %7.0f µs%n",
                name,
                column,
                measured.perSecond(),
                measured.p50Nanos() / 1e3,
                measured.p99Nanos() / 1e3,
                measured.p999Nanos() / 1e3);
        p50.add(name, column, measured.p50Nanos() / 1e3);
        p99.add(name, column, measured.p99Nanos() / 1e3);
        p999.add(name, column, measured.p999Nanos() / 1e3);
        if (!columns.contains(column)) {
            columns.add(column);
        }
    }

    private static String column(LoadGenerator.Mix mix) {
        List<String> background = new ArrayList<>();
        if (mix.longCallers() > 0) {
            background.add("long");
        }
        if (mix.largePerSecond() > 0) {
            background.add("large");
        }
        return background.isEmpty() ? ALONE : "beside " + String.join(" and ", background);
    }

    private void print() {
        List<String> names = p50.subjects();
        Rounds.print("p50, µs", "%.0f", names, columns, p50::median);
        Rounds.print("p99, µs", "%.0f", names, columns, p99::median);
        Rounds.print("p99.9, µs", "%.0f", names, columns, p999::median);
        Rounds.print(
                "p99, relative to alone",
                "%.2f",
                names,
                columns,
                (name, column) -> p99.ratioOfColumns(name, column, ALONE));
        System.out.println();
    }
}
