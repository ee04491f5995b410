package org.hatask.benchmarks.calls;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.Rounds;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Kills one of three servers and measures the failed calls, the longest gap between completed calls, and the recovery time.
 * Also measures how soon a long task restarts on another server.
 */
@Command(
        name = "node-death",
        description = "Measures the failed and delayed calls when one of three servers is killed.")
public final class NodeDeathBenchmark implements Callable<Integer> {

    private static final String FAILED = "failed";
    private static final String GAP = "longest gap, ms";
    private static final String SLOWEST = "slowest call, ms";
    private static final String BACK = "back above 80 %, ms";
    private static final String MOVED = "task restarts elsewhere, ms";

    /** How long calls run before the kill. */
    private static final int MILLIS = 3000;

    private static final int TASK_MILLIS = 5000;

    @Option(
            names = "--rounds",
            defaultValue = "3",
            converter = Positive.class,
            description = "How often each figure is measured.")
    private int roundCount;

    @Option(
            names = "--callers",
            defaultValue = "16",
            converter = Positive.class,
            description = "The number of calling threads.")
    private int callers;

    @Option(
            names = "--after-millis",
            defaultValue = "6000",
            converter = Positive.class,
            description = "How long the calls continue after the kill; at least 1000.")
    private int afterMillis;

    @Option(
            names = "--warm-up-seconds",
            defaultValue = "15",
            converter = Positive.class,
            description = "The warm-up before each kill.")
    private int warmUpSeconds;

    @Option(names = "--only", defaultValue = "ha-task,dubbo,hazelcast", split = ",", description = "The contenders.")
    private List<Contenders> contenders;

    @Mixin
    private JavaOptions javaOptions;

    private final Rounds rounds = new Rounds();

    @Override
    public Integer call() throws Exception {
        if (afterMillis < 1000) {
            throw new IllegalArgumentException("--after-millis must be at least 1000.");
        }
        if (contenders.contains(Contenders.GRPC) || contenders.contains(Contenders.TLS_ECHO)) {
            throw new IllegalArgumentException(
                    "The contenders grpc and tls-echo have no failover here. Remove them from --only.");
        }
        for (int round = 1; round <= roundCount; round++) {
            for (Contenders contender : contenders) {
                measure(contender);
            }
        }
        print();
        return 0;
    }

    private void measure(Contenders contender) throws Exception {
        try (ProcessGroup group = new ProcessGroup(contender, javaOptions.withDefaults())) {
            group.start();
            group.warmUp(List.of(callers), List.of(10), Integer.MAX_VALUE, warmUpSeconds);
            measureCalls(group);
            measureTask(group);
        }
    }

    private void measureCalls(ProcessGroup group) throws Exception {
        ChildProcess caller = group.caller();
        caller.send("watch " + callers + " 10 " + (MILLIS + afterMillis));
        Thread.sleep(MILLIS);
        long killed = System.nanoTime();
        group.killServer();
        CompletionTimeline seen = CompletionTimeline.parse(caller.readResponse());
        int back = seen.millisUntil(0.8 * seen.finalRate(), killed);
        String name = group.contender().title();
        System.out.printf(
                Locale.ROOT,
                "  %-11s %d failed, longest gap %d ms, slowest call %.0f ms, back after %d ms, at the end %.0f/s%n",
                name,
                seen.failures(),
                seen.longestGapAfter(killed),
                seen.slowestMillis(),
                back,
                seen.finalRate() * 1000);
        rounds.add(name, FAILED, seen.failures());
        rounds.add(name, GAP, seen.longestGapAfter(killed));
        rounds.add(name, SLOWEST, seen.slowestMillis());
        rounds.add(name, BACK, back);
    }

    /** Starts one long task on each remaining server, and then kills one of these servers. */
    private void measureTask(ProcessGroup group) throws Exception {
        ChildProcess caller = group.caller();
        caller.send("rest " + (ProcessGroup.SERVERS - 1) + " " + TASK_MILLIS);
        Thread.sleep(1000);
        long killed = System.nanoTime();
        group.killServer();
        long[] after = Arrays.stream(caller.readResponse().split(" "))
                .mapToLong(Long::parseLong)
                .filter(began -> began - killed > 0)
                .toArray();
        String name = group.contender().title();
        if (after.length != 1) {
            System.out.printf(
                    Locale.ROOT,
                    "  %-11s no result: %d tasks ran on the killed server instead of one%n",
                    name,
                    after.length);
            return;
        }
        double millis = (after[0] - killed) / 1e6;
        System.out.printf(Locale.ROOT, "  %-11s the task restarted on another server after %.0f ms%n", name, millis);
        rounds.add(name, MOVED, millis);
    }

    private void print() {
        List<String> columns = List.of(FAILED, GAP, SLOWEST, BACK, MOVED);
        Rounds.print("median", "%.0f", rounds.subjects(), columns, rounds::median);
        Rounds.print("worst", "%.0f", rounds.subjects(), columns, rounds::highest);
        System.out.println();
    }
}
