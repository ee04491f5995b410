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
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** Measures the longest gap between completed {@code MASTER} calls when the master is killed, frozen or stopped. */
public final class TakeoverBenchmark {

    /** How long calls run before the master fails. */
    private static final int LEAD_MILLIS = 1000;

    private enum End {
        KILLED("killed", 2000),
        FROZEN("frozen", 12_000),
        STOPPED("stopped gracefully", 2000);

        private final String title;
        private final int watchedMillis;

        End(String title, int watchedMillis) {
            this.title = title;
            this.watchedMillis = watchedMillis;
        }
    }

    private final int callers;
    private final List<End> ends;
    private final Rounds gaps = new Rounds();

    private TakeoverBenchmark(int callers, List<End> ends) {
        this.ends = ends;
        this.callers = callers;
    }

    public static void run(Arguments arguments) throws Exception {
        int rounds = arguments.number("rounds", 5, 1);
        int callers = arguments.number("callers", 12, 1);
        int warmUpSeconds = arguments.number("warm-up-seconds", 30, 1);
        List<Contenders> contenders = Contenders.of(arguments.text("only", "ha-task"));
        List<String> javaOptions = new ArrayList<>(Arguments.words(arguments.text("java-options", "")));
        int databaseSession = arguments.number("database-session-seconds", 0, 0);
        List<End> ends = Stream.of(arguments
                        .text("ends", "killed,frozen,stopped")
                        .toUpperCase(Locale.ROOT)
                        .split(","))
                .map(End::valueOf)
                .toList();
        arguments.nothingElse();
        if (databaseSession > 0 && contenders.size() > 1) {
            throw new IllegalArgumentException(
                    "Several contenders cannot share the coordination database. Select one with --only.");
        }
        try (PostgreSql server = databaseSession > 0 ? PostgreSql.start() : null) {
            if (server != null) {
                javaOptions.add("-D" + HaTaskCalls.DATABASE + "=" + newDatabase(server));
                javaOptions.add("-Dha.coordination.session-timeout=" + databaseSession + "s");
            }
            new TakeoverBenchmark(callers, ends).run(rounds, contenders, warmUpSeconds, javaOptions);
        }
    }

    private static String newDatabase(PostgreSql server) throws SQLException {
        try (HikariDataSource pool = server.newDatabase(1)) {
            new ResourceDatabasePopulator(new ClassPathResource("org/hatask/coordination/jdbc/schema-postgresql.sql"))
                    .execute(pool);
            return pool.getJdbcUrl();
        }
    }

    private void run(int rounds, List<Contenders> contenders, int warmUpSeconds, List<String> javaOptions)
            throws Exception {
        try (Teams teams = new Teams()) {
            for (Contenders contender : contenders) {
                Team team = teams.start(contender, javaOptions);

                team.warmUp(List.of(10), Integer.MAX_VALUE, warmUpSeconds);
            }
            for (int round = 1; round <= rounds; round++) {
                System.out.println("round " + round);
                for (End end : ends) {
                    for (Team team : teams) {
                        measure(team, end);
                    }
                }
            }
        }
        List<String> columns = ends.stream().map(end -> end.title).toList();
        Rounds.print("median, ms", "%.0f", gaps.subjects(), columns, gaps::median);
        Rounds.print("worst, ms", "%.0f", gaps.subjects(), columns, gaps::highest);
        System.out.println();
    }

    private void measure(Team team, End end) throws Exception {
        Child caller = team.caller();
        // Warm up the code path of calls to the master, as in a running application.
        caller.ask("watch-master " + callers + " " + LEAD_MILLIS);
        team.settle();
        int index = Integer.parseInt(caller.ask("master"));
        if (index < 0) {
            throw new IllegalStateException("There is no master");
        }
        Child master = team.server(index);
        caller.tell("watch-master " + callers + " " + (LEAD_MILLIS + end.watchedMillis));
        Thread.sleep(LEAD_MILLIS);
        long ended = System.nanoTime();
        switch (end) {
            case KILLED -> master.kill();
            case FROZEN -> master.pause();
            case STOPPED -> master.close();
        }
        Timeline seen = Timeline.parse(caller.answer());
        String name = team.contender().title();
        int gap = seen.longestGapAfter(ended);
        System.out.printf(Locale.ROOT, "  %-14s %-16s %5d ms, %d failed%n", name, end.title, gap, seen.failures());
        gaps.add(name, end.title, gap);
        if (end == End.FROZEN) {
            master.resume();
        } else {
            team.replace(index);
        }
        // A restarted process needs to warm up, and a resumed process needs time to detect that it was deposed.
        team.warmUp(List.of(10), Integer.MAX_VALUE, 5);
    }
}
