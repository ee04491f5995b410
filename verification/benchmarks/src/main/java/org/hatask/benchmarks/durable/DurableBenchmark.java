package org.hatask.benchmarks.durable;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Rounds;

/** Measures how many durable tasks are submitted and completed per second. */
public final class DurableBenchmark {

    private static final String SUBMITTED = "submitted/s";
    private static final String BULK = "in bulk/s";
    private static final String BACKLOG = "backlog/s";
    private static final String THROUGH = "through/s";
    private static final List<String> COLUMNS = List.of(SUBMITTED, BULK, BACKLOG, THROUGH);

    private static final String HA_TASK_TITLE = "HA Task, PostgreSQL";
    private static final String ARGUMENT = "an order of a hundred shares, for one desk";
    private static final int BATCH_SIZE = 100;

    private static final List<String> SCENARIOS = List.of("plain", "concurrency", "order", "rate", "claim");

    private final Options options;
    private final PostgreSql server;
    private final Rounds rounds = new Rounds();

    /** @param warmUpRounds the number of unmeasured rounds. With fewer than two, JIT compilation dominates the result */
    record Options(
            int rounds,
            int warmUpRounds,
            int tasks,
            int threads,
            int submitters,
            int millis,
            Set<String> only,
            Set<String> scenarios,
            FlowBenchmark.FlowOptions flow) {

        static Options of(Arguments arguments) {
            Options options = new Options(
                    arguments.number("rounds", 3, 1),
                    arguments.number("warm-up", 2, 0),
                    arguments.number("tasks", 3000, BATCH_SIZE),
                    arguments.number("threads", 16, 1),
                    arguments.number("submitters", 16, 1),
                    arguments.number("millis", 0, 0),
                    Set.of(arguments
                            .text("only", "jdbc,zookeeper,memory,db-scheduler,jobrunr,dbos")
                            .split(",")),
                    Set.of(arguments.text("scenarios", "plain").split(",")),
                    FlowBenchmark.FlowOptions.of(arguments));
            if (!SCENARIOS.containsAll(options.scenarios())) {
                throw new IllegalArgumentException("--scenarios must be a selection from " + SCENARIOS + ".");
            }
            arguments.rejectUnknownOptions();
            return options;
        }
    }

    private DurableBenchmark(Options options, PostgreSql server) {
        this.options = options;
        this.server = server;
    }

    public static void run(Arguments arguments) throws Exception {
        Options options = Options.of(arguments);
        try (PostgreSql server = PostgreSql.start()) {
            Work.setDurationMillis(options.millis());
            new DurableBenchmark(options, server).run();
        }
    }

    private void run() throws Exception {
        System.out.printf(
                Locale.ROOT,
                "PostgreSQL %s, fsync %s, synchronous_commit %s; a single commit takes %.2f ms. %d "
                        + "processors, load %.1f.%n%d rounds after %d to warm up, %d tasks per stage (fewer with "
                        + "ZooKeeper), %d threads execute, %d submit, a task takes %d ms.%n",
                server.setting("version"),
                server.setting("fsync"),
                server.setting("synchronous_commit"),
                server.commitMillis(),
                Runtime.getRuntime().availableProcessors(),
                load(),
                options.rounds(),
                options.warmUpRounds(),
                options.tasks(),
                options.threads(),
                options.submitters(),
                options.millis());
        if (options.scenarios().contains("plain")) {
            for (int round = 1 - options.warmUpRounds(); round <= options.rounds(); round++) {
                System.out.printf(Locale.ROOT, "round %d, load %.1f%n", round, load());
                measureAll(round > 0);
            }
            print();
        }
        new FlowBenchmark(options, server).run();
        System.out.printf(
                Locale.ROOT, "A single commit now takes %.2f ms, load %.1f.%n", server.commitMillis(), load());
    }

    private static double load() {
        return ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    }

    private void measureAll(boolean counts) throws Exception {
        int threads = options.threads();
        // Stay within the number of tasks that a node may submit to ZooKeeper at once.
        int few = Math.min(options.tasks(), 300);
        measure(counts, "jdbc", HA_TASK_TITLE, options.tasks(), true, pool -> HaTaskNode.inDatabase(pool, threads));
        measure(counts, "db-scheduler", "db-scheduler", options.tasks(), true, pool -> new DbScheduler(pool, threads));
        measure(counts, "jobrunr", "JobRunr", options.tasks(), true, pool -> new JobRunrServer(pool, threads));
        measure(counts, "zookeeper", "HA Task, ZooKeeper", few, false, pool -> HaTaskNode.inZooKeeper(threads));
        measure(counts, "memory", "HA Task, memory", options.tasks(), false, pool -> HaTaskNode.inMemory(threads));
    }

    /** The CPU time of this process and of the database. */
    private record Cpu(Duration jvm, Duration database) {

        Cpu minus(Cpu before) {
            return new Cpu(jvm.minus(before.jvm), database.minus(before.database));
        }
    }

    private Cpu cpu() {
        Duration here = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        return new Cpu(here, server.cpu());
    }

    private interface ContenderFactory {
        DurableContender open(HikariDataSource pool) throws Exception;
    }

    private void measure(boolean counts, String option, String name, int tasks, boolean bulk, ContenderFactory factory)
            throws Exception {
        if (!options.only().contains(option)) {
            return;
        }
        HikariDataSource pool = server.newDatabase(options.threads() + options.submitters());
        try (DurableContender contender = factory.open(pool)) {
            Stages stages = new Stages(contender, tasks);
            // Exclude one-time initialization from the measurement.
            stages.measureEndToEnd(50);
            double submitted = stages.measureSubmission();
            Cpu before = cpu();
            double backlog = stages.measureBacklog();
            Cpu used = cpu().minus(before);
            double through = stages.measureEndToEnd(tasks);
            OptionalDouble inBulk = bulk ? OptionalDouble.of(stages.measureBatchSubmission()) : OptionalDouble.empty();
            System.out.printf(
                    Locale.ROOT,
                    "  %-20s %6.0f submitted/s, %6.0f backlog/s (CPU per task: %4.0f µs in the JVM, %4.0f µs in"
                            + " the database), %6.0f through/s%n",
                    name,
                    submitted,
                    backlog,
                    used.jvm().toNanos() / 1e3 / tasks,
                    used.database().toNanos() / 1e3 / tasks,
                    through);
            if (counts) {
                rounds.add(name, SUBMITTED, submitted);
                rounds.add(name, BACKLOG, backlog);
                rounds.add(name, THROUGH, through);
                inBulk.ifPresent(figure -> rounds.add(name, BULK, figure));
            }
        } finally {
            server.drop(pool);
        }
    }

    /** The measurements of one contender, in the order in which they run. Each returns tasks per second. */
    private final class Stages {

        private final DurableContender contender;
        private final int tasks;

        Stages(DurableContender contender, int tasks) {
            this.contender = contender;
            this.tasks = tasks;
        }

        /** Measures submission while execution is paused. */
        double measureSubmission() throws Exception {
            Work.reset();
            contender.pause();
            return submit(tasks, 1);
        }

        /** Measures the execution of the submitted tasks, from the first start until the last completion is stored. */
        double measureBacklog() throws Exception {
            contender.resume();
            Work.awaitCompletion(tasks, contender::unfinished);
            return perSecond(tasks, Work.firstNanos());
        }

        /** Measures from the first submission until the last completion is stored. */
        double measureEndToEnd(int count) throws Exception {
            Work.reset();
            long start = System.nanoTime();
            submit(count, 1);
            Work.awaitCompletion(count, contender::unfinished);
            return perSecond(count, start);
        }

        double measureBatchSubmission() throws Exception {
            contender.pause();
            return submit(tasks, BATCH_SIZE);
        }

        private double submit(int count, int atOnce) throws Exception {
            List<String> arguments =
                    IntStream.range(0, atOnce).mapToObj(i -> ARGUMENT).toList();
            AtomicInteger left = new AtomicInteger(count / atOnce);
            long start = System.nanoTime();
            inThreads(options.submitters(), () -> {
                while (left.getAndDecrement() > 0) {
                    if (atOnce == 1) {
                        contender.submit(ARGUMENT);
                    } else {
                        contender.submitAll(arguments);
                    }
                }
                return null;
            });
            return perSecond(count / atOnce * atOnce, start);
        }
    }

    static double perSecond(int tasks, long sinceNanos) {
        return tasks * 1e9 / (System.nanoTime() - sinceNanos);
    }

    static void inThreads(int threads, Callable<?> work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<Callable<Object>> calls = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                calls.add(work::call);
            }
            for (Future<Object> call : pool.invokeAll(calls)) {
                call.get();
            }
        } finally {
            pool.shutdownNow();
        }
    }

    /** Prints the results as Markdown tables. */
    private void print() {
        System.out.println("\n| median | " + String.join(" | ", COLUMNS) + " |\n|---|---:|---:|---:|---:|");
        for (String name : rounds.subjects()) {
            System.out.println("| " + name + " | " + row(column -> text(rounds.median(name, column), "%.0f")) + " |");
        }
        System.out.println("\n| " + HA_TASK_TITLE + ", relative to | " + String.join(" | ", COLUMNS)
                + " |\n|---|---:|---:|---:|---:|");
        for (String name : rounds.subjects()) {
            if (!name.equals(HA_TASK_TITLE)) {
                System.out.println("| " + name + " | "
                        + row(column -> text(rounds.ratio(HA_TASK_TITLE, name, column), "%.2f")) + " |");
            }
        }
        System.out.println();
    }

    private static String row(UnaryOperator<String> cell) {
        return COLUMNS.stream().map(cell).collect(Collectors.joining(" | "));
    }

    private static String text(OptionalDouble figure, String format) {
        return figure.isPresent() ? String.format(Locale.ROOT, format, figure.getAsDouble()) : "";
    }
}
