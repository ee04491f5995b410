package org.hatask.benchmarks.masters;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.curator.test.TestingServer;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;
import org.hatask.benchmarks.calls.Child;
import org.hatask.support.TestZooKeeper;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Measures fenced writes per second with one master and with many, on one to three nodes, and the delay per account when a node
 * is killed. The baseline is a row lock that each node acquires in the database.
 */
public final class MastersBenchmark implements AutoCloseable {

    private static final int NODES = 3;
    private static final int WATCHED_ACCOUNTS = 12;
    private static final int MILLIS_BEFORE_DEATH = 2000;
    private static final int MILLIS_AFTER_DEATH = 6000;
    private static final long PATIENCE_SECONDS = 120;
    private static final String MEDIAN = "median account, ms";
    private static final String WORST = "worst account, ms";

    private static final String TABLES = """
            CREATE TABLE account (id INTEGER PRIMARY KEY, bookings BIGINT NOT NULL);
            CREATE TABLE account_lock (id INTEGER PRIMARY KEY);
            INSERT INTO account SELECT id, 0 FROM generate_series(0, %1$d) id;
            INSERT INTO account_lock SELECT id FROM generate_series(0, %1$d) id;
            """.formatted(LedgerNode.ACCOUNTS - 1);

    private final int callers;
    private final int millis;
    private final int warmUpMillis;
    private final TestingServer zooKeeper = TestZooKeeper.start(Benchmarks.ZOOKEEPER_TICK_MILLIS);
    private final PostgreSql server = PostgreSql.start();
    private final HikariDataSource database = server.newDatabase(1);
    private final List<Child> nodes = new ArrayList<>();
    private final Rounds writes = new Rounds();
    private final Rounds waits = new Rounds();

    private MastersBenchmark(int callers, int millis, int warmUpMillis) throws Exception {
        this.callers = callers;
        this.millis = millis;
        this.warmUpMillis = warmUpMillis;
        new ResourceDatabasePopulator(
                        new ClassPathResource("org/hatask/fence/schema-postgresql.sql"),
                        new ByteArrayResource(TABLES.getBytes(StandardCharsets.UTF_8)))
                .execute(database);
    }

    public static void run(Arguments arguments) throws Exception {
        int rounds = arguments.number("rounds", 3, 1);
        int callers = arguments.number("callers", 48, NODES);
        int millis = arguments.number("millis", 2000, 100);
        int warmUpSeconds = arguments.number("warm-up-seconds", 5, 1);
        arguments.nothingElse();
        try (MastersBenchmark benchmark = new MastersBenchmark(callers, millis, warmUpSeconds * 1000)) {
            System.out.printf(
                    Locale.ROOT,
                    "PostgreSQL %s, a commit takes %.2f ms%n",
                    benchmark.server.tell("version"),
                    benchmark.server.commitMillis());
            while (benchmark.nodes.size() < NODES) {
                benchmark.addNode(benchmark.nodes.size());
                benchmark.measureWrites(rounds);
            }
            for (int round = 0; round < rounds; round++) {
                benchmark.measureDeath();
            }
            benchmark.print();
        }
    }

    private void addNode(int index) throws Exception {
        Child node = Child.start(
                List.of("-Xmx384m"),
                "ledger-node",
                "node-" + index,
                database.getJdbcUrl(),
                Integer.toString(zooKeeper.getPort()));
        nodes.add(index, node);
        node.await();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
        while (!isSpread()) {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException(
                        "the partitions are not spread over the nodes after " + PATIENCE_SECONDS + " s");
            }
            Thread.sleep(100);
        }
    }

    private boolean isSpread() throws IOException {
        for (Child node : nodes) {
            if (Integer.parseInt(node.ask("partitions")) < LedgerNode.PARTITIONS / nodes.size()) {
                return false;
            }
        }
        return true;
    }

    private void measureWrites(int rounds) throws IOException {
        for (Way way : Way.values()) {
            writesPerSecond(way, warmUpMillis);
        }
        String column = nodes.size() + (nodes.size() == 1 ? " node" : " nodes");
        for (int round = 0; round < rounds; round++) {
            for (Way way : Way.values()) {
                double perSecond = writesPerSecond(way, millis);
                System.out.printf(Locale.ROOT, "  %s, %s: %.0f/s%n", column, way.title(), perSecond);
                writes.add(way.title(), column, perSecond);
            }
        }
    }

    private double writesPerSecond(Way way, int time) throws IOException {
        for (Child node : nodes) {
            node.tell("book " + way + " " + callers / nodes.size() + " " + time);
        }
        long booked = 0;
        for (Child node : nodes) {
            booked += Long.parseLong(node.answer());
        }
        return booked * 1000.0 / time;
    }

    /** Kills the master of the cluster, which also owns some partitions, and measures the delay per account. */
    private void measureDeath() throws Exception {
        int victim = 0;
        while (!Boolean.parseBoolean(nodes.get(victim).ask("is-master"))) {
            victim++;
        }
        boolean[] led = new boolean[WATCHED_ACCOUNTS];
        for (int account = 0; account < WATCHED_ACCOUNTS; account++) {
            led[account] = Boolean.parseBoolean(nodes.get(victim).ask("leads " + account));
        }
        for (Child node : nodes) {
            node.tell("watch " + WATCHED_ACCOUNTS + " " + (MILLIS_BEFORE_DEATH + MILLIS_AFTER_DEATH));
        }
        Thread.sleep(MILLIS_BEFORE_DEATH);
        try (Child dead = nodes.remove(victim)) {
            dead.kill();
        }
        long[] longest = new long[Way.values().length * WATCHED_ACCOUNTS];
        for (Child node : nodes) {
            long[] seen = Arrays.stream(node.answer().split(" "))
                    .mapToLong(Long::parseLong)
                    .toArray();
            Arrays.setAll(longest, i -> Math.max(longest[i], seen[i]));
        }
        addWaits(Way.ONE_MASTER, "", longest, account -> true);
        addWaits(Way.PARTITIONS, ", accounts of the killed node", longest, account -> led[account]);
        addWaits(Way.PARTITIONS, ", all others", longest, account -> !led[account]);
        addWaits(Way.LOCKS, "", longest, account -> true);
        addNode(victim);
    }

    private void addWaits(Way way, String which, long[] longest, IntPredicate accounts) {
        long[] sorted = IntStream.range(0, WATCHED_ACCOUNTS)
                .filter(accounts)
                .mapToLong(account -> longest[way.ordinal() * WATCHED_ACCOUNTS + account])
                .sorted()
                .toArray();
        System.out.printf(Locale.ROOT, "  node killed, %s%s: %s ms%n", way.title(), which, Arrays.toString(sorted));
        if (sorted.length > 0) {
            waits.add(way.title() + which, MEDIAN, sorted[sorted.length / 2]);
            waits.add(way.title() + which, WORST, sorted[sorted.length - 1]);
        }
    }

    private void print() {
        List<String> columns = IntStream.rangeClosed(1, NODES)
                .mapToObj(n -> n + (n == 1 ? " node" : " nodes"))
                .toList();
        Rounds.print("writes/s", "%.0f", writes.subjects(), columns, writes::median);
        Rounds.print(
                "longest time without a write when a node is killed",
                "%.0f",
                waits.subjects(),
                List.of(MEDIAN, WORST),
                (subject, column) ->
                        column.equals(WORST) ? waits.highest(subject, column) : waits.median(subject, column));
        System.out.println();
    }

    @Override
    public void close() throws Exception {
        for (Child node : nodes) {
            node.close();
        }
        database.close();
        server.close();
        zooKeeper.close();
    }
}
