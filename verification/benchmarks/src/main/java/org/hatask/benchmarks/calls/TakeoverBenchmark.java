package org.hatask.benchmarks.calls;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;
import org.hatask.support.jdbc.Scripts;

/**
 * Measures the longest gap between completed {@code MASTER} calls when the master is killed, frozen or stopped. The callers of the
 * master wait during the gap, so background callers keep the other servers under load.
 */
public final class TakeoverBenchmark {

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

    private final int callers;
    private final int backgroundCallers;
    private final List<MasterFailure> ends;
    private final Rounds gaps = new Rounds();

    private TakeoverBenchmark(int callers, int backgroundCallers, List<MasterFailure> ends) {
        this.ends = ends;
        this.callers = callers;
        this.backgroundCallers = backgroundCallers;
    }

    public static void run(Arguments arguments) throws Exception {
        int rounds = arguments.number("rounds", 5, 1);
        int callers = arguments.number("callers", 12, 1);
        int backgroundCallers = arguments.number("background-callers", 12, 0);
        int warmUpSeconds = arguments.number("warm-up-seconds", 30, 1);
        List<Contenders> contenders = Contenders.of(arguments.text("only", "ha-task"));
        List<String> javaOptions = new ArrayList<>(Arguments.words(arguments.text("java-options", "")));
        int databaseSession = arguments.number("database-session-seconds", 0, 0);
        List<MasterFailure> ends = Stream.of(arguments
                        .text("ends", "killed,frozen,stopped")
                        .toUpperCase(Locale.ROOT)
                        .split(","))
                .map(MasterFailure::valueOf)
                .toList();
        arguments.rejectUnknownOptions();
        if (databaseSession > 0 && contenders.size() > 1) {
            throw new IllegalArgumentException(
                    "Several contenders cannot share the coordination database. Select one with --only.");
        }
        try (PostgreSql server = databaseSession > 0 ? PostgreSql.start() : null) {
            if (server != null) {
                javaOptions.add("-D" + HaTaskCalls.DATABASE + "=" + newDatabase(server));
                javaOptions.add("-Dha.coordination.session-timeout=" + databaseSession + "s");
            }
            new TakeoverBenchmark(callers, backgroundCallers, ends).run(rounds, contenders, warmUpSeconds, javaOptions);
        }
    }

    private static String newDatabase(PostgreSql server) throws SQLException {
        try (HikariDataSource pool = server.newDatabase(1)) {
            Scripts.run("postgresql", pool);
            return pool.getJdbcUrl();
        }
    }

    private void run(int rounds, List<Contenders> contenders, int warmUpSeconds, List<String> javaOptions)
            throws Exception {
        try (ProcessGroups groups = new ProcessGroups()) {
            for (Contenders contender : contenders) {
                ProcessGroup group = groups.start(contender, javaOptions);

                group.warmUp(List.of(10), Integer.MAX_VALUE, warmUpSeconds);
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
        group.warmUp(List.of(10), Integer.MAX_VALUE, 5);
    }
}
