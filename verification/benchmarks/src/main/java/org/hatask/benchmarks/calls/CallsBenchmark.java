package org.hatask.benchmarks.calls;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.Rounds;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the throughput, latency and CPU time of remote calls. */
@Command(
        name = "calls",
        description = "Measures the throughput, latency and CPU time of remote calls, beside other libraries.")
public final class CallsBenchmark implements Callable<Integer> {

    private static final String HA_TASK_TITLE = Contenders.HA_TASK.title();

    @Option(
            names = "--rounds",
            defaultValue = "3",
            converter = Positive.class,
            description = "How often each figure is measured.")
    private int rounds;

    @Option(
            names = "--millis",
            defaultValue = "1500",
            converter = Positive.class,
            description = "The duration of one measurement.")
    private int millis;

    @Option(
            names = "--warm-up-calls",
            defaultValue = "400000",
            converter = NotNegative.class,
            description = "The warm-up of a contender ends after this many calls.")
    private int warmUpCalls;

    @Option(
            names = "--warm-up-seconds",
            defaultValue = "150",
            converter = Positive.class,
            description = "The warm-up of a contender ends after this time.")
    private int warmUpSeconds;

    @Option(
            names = "--callers",
            defaultValue = "1,16,64",
            split = ",",
            converter = Positive.class,
            description = "The numbers of calling threads.")
    private List<Integer> callerCounts;

    @Option(
            names = "--bytes",
            defaultValue = "10,10240",
            split = ",",
            converter = NotNegative.class,
            description = "The sizes of the argument and the result.")
    private List<Integer> sizes;

    @Option(
            names = "--only",
            defaultValue = "ha-task,dubbo,dubbo-tls,grpc,hazelcast,tls-echo,control",
            split = ",",
            description = "The contenders: ${COMPLETION-CANDIDATES}.")
    private List<Contenders> contenders;

    @Mixin
    private JavaOptions javaOptions;

    private final Rounds perSecond = new Rounds();
    private final Rounds p50 = new Rounds();
    private final Rounds p99 = new Rounds();
    private final Rounds cpu = new Rounds();

    @Override
    public Integer call() throws Exception {
        System.out.printf(
                Locale.ROOT,
                "%d processors, load %.1f. %d rounds, %d ms per measurement.%n",
                Runtime.getRuntime().availableProcessors(),
                load(),
                rounds,
                millis);
        try (ProcessGroups groups = new ProcessGroups()) {
            for (Contenders contender : contenders) {
                ProcessGroup group = groups.start(contender, javaOptions.withDefaults());
                group.warmUp(callerCounts, sizes, warmUpCalls, warmUpSeconds);
            }
            for (int round = 1; round <= rounds; round++) {
                System.out.printf(Locale.ROOT, "round %d, load %.1f%n", round, load());
                for (int bytes : sizes) {
                    for (int callers : callerCounts) {
                        for (ProcessGroup group : groups) {
                            measure(group, callers, bytes);
                        }
                    }
                }
            }
        }
        print();
        return 0;
    }

    private static double load() {
        return ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    }

    private void measure(ProcessGroup group, int callers, int bytes) throws Exception {
        ProcessGroup.Cpu before = group.cpu();
        LoadGenerator.Measurement measured = group.load(callers, bytes, millis);
        ProcessGroup.Cpu used = group.cpu().minus(before);
        double callerMicros = used.caller().toNanos() / 1e3 / measured.calls();
        double serverMicros = used.servers().toNanos() / 1e3 / measured.calls();
        String name = group.contender().title();
        System.out.printf(
                Locale.ROOT,
                "  %5d bytes, %2d callers, %-14s %6.0f/s, p50 %6.0f µs, p99 %6.0f µs, CPU %4.0f µs on the "
                        + "caller, %4.0f µs on the servers%n",
                bytes,
                callers,
                name,
                measured.perSecond(),
                measured.p50Nanos() / 1e3,
                measured.p99Nanos() / 1e3,
                callerMicros,
                serverMicros);
        String column = column(bytes, callers);
        perSecond.add(name, column, measured.perSecond());
        p50.add(name, column, measured.p50Nanos() / 1e3);
        p99.add(name, column, measured.p99Nanos() / 1e3);
        cpu.add(name, column, callerMicros + serverMicros);
    }

    private static String column(int bytes, int callers) {
        return bytes + " bytes, " + callers;
    }

    private List<String> columns() {
        return sizes.stream()
                .flatMap(bytes -> callerCounts.stream().map(callers -> column(bytes, callers)))
                .toList();
    }

    private void print() {
        List<String> all = perSecond.subjects();
        List<String> others =
                all.stream().filter(name -> !name.equals(HA_TASK_TITLE)).toList();
        List<String> columns = columns();
        Rounds.print("calls/s", "%.0f", all, columns, perSecond::median);
        Rounds.print(
                HA_TASK_TITLE + ", relative to",
                "%.2f",
                others,
                columns,
                (name, column) -> perSecond.ratio(HA_TASK_TITLE, name, column));
        Rounds.print("p50, µs", "%.0f", all, columns, p50::median);
        Rounds.print("p99, µs", "%.0f", all, columns, p99::median);
        Rounds.print("CPU, µs per call", "%.0f", all, columns, cpu::median);
        System.out.println();
    }
}
