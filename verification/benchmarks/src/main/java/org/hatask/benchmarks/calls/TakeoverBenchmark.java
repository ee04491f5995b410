package org.hatask.benchmarks.calls;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;
import org.hatask.support.jdbc.Scripts;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures the longest gap between completed {@code MASTER} calls when the master is killed, frozen or stopped. The callers of the
 * master wait during the gap, so background callers keep the other servers under load.
 */
@Command(
        name = "takeover",
        description = "Measures the time without a master after the master is killed, frozen or stopped.")
public final class TakeoverBenchmark implements Callable<Integer> {

    /** How long calls run before the master fails. */
    private static final int LEAD_MILLIS = 1000;

    private enum MasterFailure {
        KILLED("killed", 2000),
        FROZEN("frozen", 12_000),
        STOPPED("stopped gracefully", 2000);

        private final String title;
        private final int watchedMillis;

        MasterFailure(String title, int watchedMillis) {
            this.title = title;
            this.watchedMillis = watchedMillis;
        }
    }

    @Option(
            names = "--rounds",
            defaultValue = "5",
            converter = Positive.class,
            description = "How often each figure is measured.")
    private int rounds;

    @Option(
            names = "--callers",
            defaultValue = "12",
            converter = Positive.class,
            description = "The threads that call the master.")
    private int callers;

    @Option(
            names = "--background-callers",
            defaultValue = "12",
            converter = NotNegative.class,
            description = "The threads that call all servers.")
    private int backgroundCallers;

    @Option(
            names = "--warm-up-seconds",
            defaultValue = "30",
            converter = Positive.class,
            description = "The warm-up of each contender.")
    private int warmUpSeconds;

    @Option(names = "--only", defaultValue = "ha-task", split = ",", description = "The contenders: ha-task, before.")
    private List<Contenders> contenders;

    @Option(
            names = "--database-session-seconds",
            defaultValue = "0",
            converter = NotNegative.class,
            description = "Coordinates through PostgreSQL with this session timeout; 0 uses ZooKeeper.")
    private int databaseSession;

    @Option(
            names = "--ends",
            defaultValue = "killed,frozen,stopped",
            split = ",",
            description = "How the master fails.")
    private List<MasterFailure> ends;

    @Mixin
    private JavaOptions javaOptions;

    private final Rounds gaps = new Rounds();

    @Override
    public Integer call() throws Exception {
        if (databaseSession > 0 && contenders.size() > 1) {
            throw new IllegalArgumentException(
                    "Several contenders cannot share the coordination database. Select one with --only.");
        }
        List<String> allJavaOptions = new ArrayList<>(javaOptions.withDefaults());
        try (PostgreSql server = databaseSession > 0 ? PostgreSql.start() : null) {
            if (server != null) {
                allJavaOptions.add("-D" + HaTaskCalls.DATABASE + "=" + newDatabase(server));
                allJavaOptions.add("-Dha.coordination.session-timeout=" + databaseSession + "s");
            }
            run(allJavaOptions);
        }
        return 0;
    }

    private static String newDatabase(PostgreSql server) throws SQLException {
        try (HikariDataSource pool = server.newDatabase()) {
            Scripts.run("postgresql", pool);
            return pool.getJdbcUrl();
        }
    }

    private void run(List<String> allJavaOptions) throws Exception {
        try (ProcessGroups groups = new ProcessGroups()) {
            for (Contenders contender : contenders) {
                ProcessGroup group = groups.start(contender, allJavaOptions);

                group.warmUp(List.of(callers + backgroundCallers), List.of(10), Integer.MAX_VALUE, warmUpSeconds);
            }
            for (int round = 1; round <= rounds; round++) {
                System.out.println("round " + round);
                for (MasterFailure end : ends) {
                    for (ProcessGroup group : groups) {
                        measure(group, end);
                    }
                }
            }
        }
        List<String> columns = ends.stream().map(end -> end.title).toList();
        Rounds.print("median, ms", "%.0f", gaps.subjects(), columns, gaps::median);
        Rounds.print("worst, ms", "%.0f", gaps.subjects(), columns, gaps::highest);
        System.out.println();
    }

    private void measure(ProcessGroup group, MasterFailure end) throws Exception {
        ChildProcess caller = group.caller();
        String watch = "watch-master " + callers + " " + backgroundCallers + " ";
        // Warm up the code path of calls to the master, as in a running application.
        caller.request(watch + LEAD_MILLIS);
        group.awaitCompilersIdle();
        int index = Integer.parseInt(caller.request("master"));
        if (index < 0) {
            throw new IllegalStateException("There is no master");
        }
        ChildProcess master = group.server(index);
        caller.send(watch + (LEAD_MILLIS + end.watchedMillis));
        Thread.sleep(LEAD_MILLIS);
        long ended = System.nanoTime();
        switch (end) {
            case KILLED -> master.kill();
            case FROZEN -> master.pause();
            case STOPPED -> master.close();
        }
        CompletionTimeline seen = CompletionTimeline.parse(caller.readResponse());
        String name = group.contender().title();
        int gap = seen.longestGapAfter(ended);
        System.out.printf(Locale.ROOT, "  %-14s %-16s %5d ms, %d failed%n", name, end.title, gap, seen.failures());
        gaps.add(name, end.title, gap);
        if (end == MasterFailure.FROZEN) {
            master.resume();
        } else {
            group.replace(index);
        }
        // A restarted process needs to warm up, and a resumed process needs time to detect that it was deposed.
        group.warmUp(List.of(callers + backgroundCallers), List.of(10), Integer.MAX_VALUE, 5);
    }
}
