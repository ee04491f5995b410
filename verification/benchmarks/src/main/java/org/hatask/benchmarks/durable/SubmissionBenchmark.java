package org.hatask.benchmarks.durable;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.ImportHaTasks;
import org.hatask.Retry;
import org.hatask.TaskSubmission;
import org.hatask.support.jdbc.DatabaseServer;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures large submissions at a usual size and at ten times that size, or a client's submissions beside a member's.
 * The tasks are delayed, so none of them runs.
 */
@Command(name = "submissions", description = "Measures how the time and the memory of large submissions grow.")
public final class SubmissionBenchmark implements Callable<Integer> {

    private static final String LARGE = "x".repeat(900_000);
    private static final double MEGABYTE = 1 << 20;
    private static final int WARM_UP_ROUNDS = 20;
    private static final int ROUNDS = 20;
    private static final int SUBMISSIONS_PER_ROUND = 400;

    interface ArchiveTasks {

        @HaTask(name = "archive", delivery = Delivery.DURABLE, retry = @Retry)
        void archive(String document);
    }

    static class Archive implements ArchiveTasks {

        @Override
        public void archive(String document) {}
    }

    @ImportHaTasks(ArchiveTasks.class)
    static class Client {}

    @Option(names = "--database", defaultValue = "postgresql", description = "postgresql or mysql.")
    private Database database;

    @Option(names = "--client", description = "Times single submissions of a client and of a member instead.")
    private boolean timesClient;

    @Override
    public Integer call() throws Exception {
        if (timesClient) {
            compareClientWithMember();
            return 0;
        }
        ResultTable table = new ResultTable("submissions");
        try (DatabaseServer server = database.start(new Latency(0, 0));
                HikariDataSource pool = database.pool(server.url());
                HaTaskNode node = new HaTaskNode(pool, 16, List.of(Archive.class), List.of(), Map.of())) {
            HaTasks tasks = node.bean(HaTasks.class);
            TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
            tasks.submitAll(small(tasks, "warm-up", 4000));
            for (int factor : new int[] {1, 10}) {
                String size = "× " + factor;
                List<TaskSubmission> many = small(tasks, "many" + size, 4000 * factor);
                table.add(size, "submitAll of 4,000 idempotency keys, ms", millis(() -> tasks.submitAll(many)));
                table.add(size, "the same again, as duplicates, ms", millis(() -> tasks.submitAll(many)));

                long before = usedHeap();
                transaction.executeWithoutResult(status -> {
                    for (int i = 0; i < 30 * factor; i++) {
                        prepare(tasks, "large" + size + "/" + i, LARGE).submit();
                    }
                    table.add(size, "30 tasks of 900 kB in a transaction, MB held", (usedHeap() - before) / MEGABYTE);
                });
                List<TaskSubmission> duplicates = small(tasks, "large" + size, 30 * factor);
                long allocated = allocatedBytes();
                tasks.submitAll(duplicates);
                table.add(size, "small duplicates of them, MB allocated", (allocatedBytes() - allocated) / MEGABYTE);
            }
        }
        table.printRelativeToFirst();
        return 0;
    }

    /** Lets both nodes submit in turns, so that the growing table and the machine's noise affect them alike. */
    private void compareClientWithMember() throws Exception {
        ResultTable table = new ResultTable("one submission");
        List<String> asClient = List.of("ha.cluster=benchmark", "ha.node.id=client");
        try (DatabaseServer server = database.start(new Latency(0, 0));
                HikariDataSource pool = database.pool(server.url());
                HaTaskNode member = new HaTaskNode(pool, 16, List.of(Archive.class), List.of(), Map.of());
                HaTaskNode client = new HaTaskNode(pool, 16, List.of(Client.class), asClient, Map.of())) {
            for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
                for (HaTaskNode node : round % 2 == 0 ? List.of(member, client) : List.of(client, member)) {
                    double micros = microsPerSubmission(node, pool);
                    if (round >= 0) {
                        table.add(node == member ? "member" : "client", "with its commit, µs", micros);
                    }
                }
            }
        }
        table.printRelativeToFirst();
    }

    private static double microsPerSubmission(HaTaskNode node, DataSource pool) {
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        HaTasks tasks = node.bean(HaTasks.class);
        ArchiveTasks archive = node.bean(ArchiveTasks.class);
        long start = System.nanoTime();
        for (int i = 0; i < SUBMISSIONS_PER_ROUND; i++) {
            transaction.executeWithoutResult(_ -> tasks.prepare(() -> archive.archive(""))
                    .startAfter(Duration.ofDays(1))
                    .submit());
        }
        return (System.nanoTime() - start) / 1e3 / SUBMISSIONS_PER_ROUND;
    }

    private static List<TaskSubmission> small(HaTasks tasks, String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> prepare(tasks, prefix + "/" + i, ""))
                .toList();
    }

    private static TaskSubmission prepare(HaTasks tasks, String idempotencyKey, String document) {
        return tasks.prepare("archive", document).idempotencyKey(idempotencyKey).startAfter(Duration.ofDays(1));
    }

    private static double millis(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return (System.nanoTime() - start) / 1e6;
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static long allocatedBytes() {
        return ManagementFactory.getPlatformMXBean(com.sun.management.ThreadMXBean.class)
                .getCurrentThreadAllocatedBytes();
    }
}
