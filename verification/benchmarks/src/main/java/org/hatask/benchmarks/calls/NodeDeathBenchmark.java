package org.hatask.benchmarks.calls;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.Rounds;

/**
 * Kills one of three servers and measures the failed calls, the longest gap between completed calls, and the recovery time.
 * Also measures how soon a long task restarts on another server.
 */
public final class NodeDeathBenchmark {

    private static final String FAILED = "failed";
    private static final String GAP = "longest gap, ms";
    private static final String SLOWEST = "slowest call, ms";
    private static final String BACK = "back above 80 %, ms";
    private static final String MOVED = "task restarts elsewhere, ms";

    /** How long calls run before the kill. */
    private static final int MILLIS = 3000;

    private static final int TASK_MILLIS = 5000;

    private final int callers;
    private final int afterMillis;
    private final int warmUpSeconds;
    private final Rounds rounds = new Rounds();

    private NodeDeathBenchmark(int callers, int afterMillis, int warmUpSeconds) {
        this.callers = callers;
        this.afterMillis = afterMillis;
        this.warmUpSeconds = warmUpSeconds;
    }

    public static void run(Arguments arguments) throws Exception {
        int number = arguments.number("rounds", 3, 1);
        int callers = arguments.number("callers", 16, 1);
        int after = arguments.number("after-millis", 6000, 1000);
        int warmUpSeconds = arguments.number("warm-up-seconds", 15, 1);
        List<Contenders> contenders = Contenders.of(arguments.text("only", "ha-task,dubbo,hazelcast"));
        List<String> javaOptions = Arguments.words(arguments.text("java-options", ""));
        arguments.rejectUnknownOptions();
        NodeDeathBenchmark benchmark = new NodeDeathBenchmark(callers, after, warmUpSeconds);
        for (int round = 1; round <= number; round++) {
            for (Contenders contender : contenders) {
                benchmark.measure(contender, javaOptions);
            }
        }
        benchmark.print();
    }

    private void measure(Contenders contender, List<String> javaOptions) throws Exception {
        try (ProcessGroup group = new ProcessGroup(contender, javaOptions)) {
            group.start();
            group.warmUp(List.of(10), Integer.MAX_VALUE, warmUpSeconds);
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
