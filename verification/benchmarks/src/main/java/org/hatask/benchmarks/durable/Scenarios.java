package org.hatask.benchmarks.durable;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.durable.DurableBenchmark.Options;
import picocli.CommandLine.Option;

/** Measures running deployments. One deployment at a time has load, and every scenario leaves the deployments without unfinished tasks. */
final class Scenarios {

    /** The scenarios that run before the warm-up. */
    private static final List<String> COLD = List.of("cold");

    /** In the order in which they run. The last one replaces workers, whose JIT compilers have to start again. */
    private static final List<String> WARM =
            List.of("throughput", "backlog", "steady", "latency", "full-tables", "kill");

    static final List<String> NAMES =
            Stream.concat(COLD.stream(), WARM.stream()).toList();

    private static final int WARM_UP_BURST_MILLIS = 2000;
    private static final Duration WARM_COMPILER_CPU_PER_TASK = Duration.ofNanos(5000);
    private static final int UNMEASURED_LATENCY_TASKS = 10;
    private static final int BACKLOG_SECONDS = 10;

    /** Lets new nodes find each other, and lets the work that follows a load end. */
    private static final Duration SETTLING_TIME = Duration.ofSeconds(2);

    /** The options that only these scenarios have. */
    static final class ScenarioOptions {

        @Option(
                names = "--top-statements",
                defaultValue = "0",
                converter = NotNegative.class,
                description = "Prints this many of the most expensive statements of PostgreSQL.")
        private int topStatements;

        @Option(
                names = "--cold-rounds",
                defaultValue = "8",
                converter = Positive.class,
                description = "The rounds of the scenario cold.")
        private int coldRounds;

        @Option(
                names = "--cold-tasks",
                defaultValue = "20000",
                converter = Positive.class,
                description = "The tasks of each round of the scenario cold.")
        private int coldTasks;

        @Option(
                names = "--backlog-tasks",
                defaultValue = "100000",
                converter = Positive.class,
                description = "The stored tasks of the scenario backlog.")
        private int backlogTasks;

        @Option(
                names = "--steady-rate",
                defaultValue = "200",
                converter = Positive.class,
                description = "The tasks per second that all nodes together submit in the scenario steady.")
        private int steadyRate;

        @Option(
                names = "--latency-tasks",
                defaultValue = "200",
                converter = Positive.class,
                description = "The tasks of the scenario latency.")
        private int latencyTasks;

        @Option(
                names = "--latency-rate",
                defaultValue = "20",
                converter = Positive.class,
                description = "The tasks per second of the scenario latency.")
        private int latencyRate;

        @Option(
                names = "--kills",
                defaultValue = "2",
                converter = Positive.class,
                description = "The kills for each figure of the scenario kill.")
        private int kills;

        @Option(
                names = "--waiting",
                defaultValue = "1000000",
                converter = Positive.class,
                description = "The waiting tasks of the scenario full-tables.")
        private int waiting;

        @Option(
                names = "--finished",
                defaultValue = "10000000",
                converter = Positive.class,
                description = "The finished tasks of the scenario full-tables.")
        private int finished;
    }

    private final Options options;
    private final ScenarioOptions settings;
    private final List<Deployment> deployments;
    private final List<ResultTable> tables = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();

    Scenarios(Options options, ScenarioOptions settings, List<Deployment> deployments) {
        this.options = options;
        this.settings = settings;
        this.deployments = deployments;
    }

    /** Runs the selected scenarios, and prints the tables after each of them. */
    void run() throws Exception {
        deployments.forEach(deployment -> deployment.log().setTaskMillis(options.millis()));
        try {
            runSelected(COLD);
            if (options.selectsAnyOf(WARM)) {
                for (Deployment deployment : deployments) {
                    warmUp(deployment);
                }
                runSelected(WARM);
            }
        } finally {
            tables.forEach(ResultTable::print);
            System.out.println();
            notes.forEach(note -> System.out.println("- " + note));
        }
    }

    private void runSelected(List<String> names) throws Exception {
        for (String name : names) {
            if (options.scenarios().contains(name)) {
                run(name);
                tables.forEach(ResultTable::print);
                tables.clear();
                System.out.println();
            }
        }
    }

    private void run(String name) throws Exception {
        switch (name) {
            case "cold" -> measureCold();
            case "throughput" -> measureThroughput();
            case "backlog" -> measureBacklog();
            case "steady" -> measureSteady();
            case "latency" -> measureLatency();
            case "full-tables" -> measureFullTables();
            case "kill" -> measureKill();
            default -> throw new IllegalArgumentException("'" + name + "' is not a known scenario.");
        }
    }

    /** Follows new nodes while their JIT compilers are busy. The libraries take turns, so that noise affects them alike. */
    private void measureCold() throws Exception {
        for (Load load : options.loads()) {
            ResultTable table = table("new nodes: " + load.title());
            Map<Deployment, Usage> atStart = new LinkedHashMap<>();
            for (Deployment deployment : deployments) {
                if (deployment.loads().contains(load)) {
                    if (deployment.log().submitted() > 0) {
                        deployment.restartNodes();
                    }
                    deployment.awaitCompilersIdle(SETTLING_TIME);
                    atStart.put(deployment, deployment.usage());
                }
            }
            for (int round = 1; round <= settings.coldRounds; round++) {
                for (Deployment deployment : atStart.keySet()) {
                    measureColdRound(deployment, load, round, table);
                }
            }
            for (Map.Entry<Deployment, Usage> start : atStart.entrySet()) {
                Duration compilers =
                        start.getKey().usage().minus(start.getValue()).compilerCpu();
                table.add(start.getKey().title(), "JIT compilers in all rounds, CPU s", compilers.toMillis() / 1e3);
            }
        }
    }

    private void measureColdRound(Deployment deployment, Load load, int round, ResultTable table) throws Exception {
        long first = deployment.log().submitted();
        Usage before = deployment.usage();
        deployment.submitTasks(settings.coldTasks, load);
        double perSecond = settings.coldTasks
                * 1e9
                / (deployment.awaitCompletion() - deployment.log().submittedNanos(first));
        deployment.finishDeferredWork();
        deployment.awaitCompilersIdle(SETTLING_TIME);
        Usage used = deployment.usage().minus(before);
        progress(deployment, "%s, round %d: %.0f/s, %s", load, round, perSecond, used.describe(settings.coldTasks));
        if (round == 1) {
            table.add(deployment.title(), "tasks/s in the first round", perSecond);
        } else if (round > settings.coldRounds / 2) {
            table.add(deployment.title(), "tasks/s in the second half of the rounds", perSecond);
            used.addTo(table, deployment.title(), settings.coldTasks);
        }
    }

    /** Alternates between the loads, until the JIT compilers have almost no work or the time is over. */
    private void warmUp(Deployment deployment) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(options.warmUpSeconds());
        boolean isWarm = deployment.loads().isEmpty();
        while (!isWarm && System.nanoTime() - end < 0) {
            Usage before = deployment.usage();
            long startedBefore = deployment.log().started();
            for (Load load : deployment.loads()) {
                deployment.submitFor(WARM_UP_BURST_MILLIS, load);
            }
            // Beside thirty busy threads, a compiler thread gets too little CPU time to finish.
            deployment.awaitCompilersIdle(SETTLING_TIME.multipliedBy(2));
            Duration negligible =
                    WARM_COMPILER_CPU_PER_TASK.multipliedBy(deployment.log().started() - startedBefore);
            isWarm = deployment.usage().minus(before).compilerCpu().abs().compareTo(negligible) < 0;
        }
        deployment.awaitCompletion();
        deployment.finishDeferredWork();
        progress(deployment, "warmed up by %d tasks", deployment.log().submitted());
    }

    private void measureThroughput() throws Exception {
        ResultTable speed = table("tasks/s, warm");
        Map<Load, ResultTable> costs = new LinkedHashMap<>();
        options.loads().forEach(load -> costs.put(load, table("per task: " + load.title())));
        for (int round = 1; round <= options.rounds(); round++) {
            for (Deployment deployment : deployments) {
                String title = deployment.product().title();
                Map<Load, Double> rates = new LinkedHashMap<>();
                for (Load load : deployment.loads()) {
                    rates.put(load, measureLoad(deployment, load, title, speed, costs.get(load)));
                }
                addRatios(speed, title, rates);
            }
        }
        if (options.only().contains(Product.JOBRUNR)) {
            notes.add("JobRunr joins a transaction only in its Pro edition, so it submits after the commit.");
        }
    }

    private static void addRatios(ResultTable speed, String subject, Map<Load, Double> rates) {
        if (rates.containsKey(Load.LIMITED) && rates.containsKey(Load.PLAIN)) {
            speed.add(subject, "under limits ÷ plain tasks", rates.get(Load.LIMITED) / rates.get(Load.PLAIN));
        }
        if (rates.containsKey(Load.BULK) && rates.containsKey(Load.TRANSACTIONAL)) {
            speed.add(subject, "with bulk ÷ without", rates.get(Load.BULK) / rates.get(Load.TRANSACTIONAL));
        }
    }

    private void measureBacklog() throws IOException {
        ResultTable speed = table("tasks/s, from a backlog of " + settings.backlogTasks);
        Map<Load, ResultTable> costs = new LinkedHashMap<>();
        options.loads().stream()
                .filter(Load::writes)
                .forEach(load -> costs.put(load, table("per task of the backlog: " + load.title())));
        for (int round = 1; round <= options.rounds(); round++) {
            for (Deployment deployment : deployments) {
                Map<Load, Double> rates = new LinkedHashMap<>();
                for (Load load : costs.keySet()) {
                    rates.put(load, measureBacklog(deployment, load, speed, costs.get(load)));
                }
                addRatios(speed, deployment.title(), rates);
            }
        }
    }

    /** Returns the tasks per second from the first start until the last stored completion. The cost leaves out the submissions. */
    private double measureBacklog(Deployment deployment, Load load, ResultTable speed, ResultTable cost)
            throws IOException {
        TaskLog log = deployment.log();
        long first = log.submitted();
        deployment.storeBacklog(settings.backlogTasks, load);
        if (log.started() > first) {
            throw new IllegalStateException("Tasks of " + deployment.title() + " have started during their pause.");
        }
        Usage before = startMeasuring(deployment);
        deployment.releaseBacklog(load);
        long completed = deployment.awaitCompletion();
        deployment.finishDeferredWork();
        deployment.usage().minus(before).addTo(cost, deployment.title(), settings.backlogTasks);

        long started = LongStream.range(first, log.submitted())
                .map(log::startedNanos)
                .min()
                .orElseThrow();
        double perSecond = settings.backlogTasks * 1e9 / (completed - started);
        speed.add(deployment.title(), load.title(), perSecond);
        progress(deployment, "%s: a backlog of %d tasks, %.0f/s", load, settings.backlogTasks, perSecond);
        printTopStatements(deployment, settings.backlogTasks);
        return perSecond;
    }

    private void measureSteady() throws IOException {
        for (Load load : options.loads()) {
            ResultTable table = table("per task at " + settings.steadyRate + " tasks/s: " + load.title());
            // The first round is left out, because a low rate takes other paths than the warm-up.
            for (int round = 0; round <= options.rounds(); round++) {
                for (Deployment deployment : deployments) {
                    if (deployment.loads().contains(load)) {
                        measureSteady(deployment, load, round == 0 ? new ResultTable("") : table);
                    }
                }
            }
        }
    }

    private void measureSteady(Deployment deployment, Load load, ResultTable table) throws IOException {
        TaskLog log = deployment.log();
        long first = log.submitted();
        long claimsBefore = log.claims();
        Usage before = startMeasuring(deployment);
        deployment.submitSteadily(options.seconds() * 1000L, load, settings.steadyRate);
        deployment.awaitCompletion();
        deployment.finishDeferredWork();
        Usage used = deployment.usage().minus(before);

        long tasks = log.submitted() - first;
        String title = deployment.title();
        if (deployment.product() != Product.DB_SCHEDULER) {
            table.add(title, "claims", (double) (log.claims() - claimsBefore) / tasks);
        }
        table.add(title, "nodes and database, CPU µs", used.cpuMicros() / tasks);
        addPercentiles(table, title, "to start", nanosToStart(log, first));
        used.addTo(table, title, tasks);
        progress(deployment, "%s: %d tasks, %.0f µs of CPU time each", load, tasks, used.cpuMicros() / tasks);
        printTopStatements(deployment, tasks);
    }

    /** Returns the resources used so far, and forgets the earlier statements. */
    private Usage startMeasuring(Deployment deployment) throws IOException {
        if (settings.topStatements > 0) {
            deployment.jdbc().execute("SELECT pg_stat_statements_reset()");
        }
        return deployment.usage();
    }

    /** Returns the tasks per second from the first submission until the last stored completion. The cost includes deferred work. */
    private double measureLoad(Deployment deployment, Load load, String subject, ResultTable speed, ResultTable cost)
            throws IOException {
        TaskLog log = deployment.log();
        long first = log.submitted();
        Usage before = startMeasuring(deployment);
        deployment.submitFor(deployment.product().measurementMillis(options.seconds()), load);
        long completed = deployment.awaitCompletion();
        deployment.finishDeferredWork();
        Usage used = deployment.usage().minus(before);

        long tasks = log.submitted() - first;
        double perSecond = tasks * 1e9 / (completed - log.submittedNanos(first));
        speed.add(subject, load.title(), perSecond);
        used.addTo(cost, subject, tasks);
        progress(deployment, "%s: %d tasks, %.0f/s", load, tasks, perSecond);
        printTopStatements(deployment, tasks);
        return perSecond;
    }

    private void printTopStatements(Deployment deployment, long tasks) {
        if (settings.topStatements == 0) {
            return;
        }
        deployment
                .jdbc()
                .query(
                        "SELECT calls, total_exec_time, wal_bytes, query FROM pg_stat_statements ORDER BY total_exec_time DESC LIMIT ?",
                        row -> {
                            System.out.printf(
                                    Locale.ROOT,
                                    "        per task: %6.3f calls, %5.0f µs, %5.0f WAL bytes: %.200s%n",
                                    row.getDouble(1) / tasks,
                                    row.getDouble(2) * 1000 / tasks,
                                    row.getDouble(3) / tasks,
                                    row.getString(4).replaceAll("\\s+", " "));
                        },
                        settings.topStatements);
    }

    private void measureLatency() throws IOException {
        ResultTable table = table("latency at " + settings.latencyRate + " tasks/s"
                + (options.submitterExecutes() ? ", submitted by a worker" : ""));
        for (Deployment deployment : deployments) {
            String title = deployment.product().title();
            long first = deployment.log().submitted() + UNMEASURED_LATENCY_TASKS;
            long[] toResult =
                    deployment.trickle(UNMEASURED_LATENCY_TASKS + settings.latencyTasks, settings.latencyRate);
            deployment.awaitCompletion();
            deployment.finishDeferredWork();
            addPercentiles(table, title, "to start", nanosToStart(deployment.log(), first));
            addPercentiles(table, title, "to result", Arrays.stream(toResult).skip(UNMEASURED_LATENCY_TASKS));
            progress(deployment, "%d tasks at a low rate", settings.latencyTasks);
        }
    }

    private void measureFullTables() throws Exception {
        for (Deployment deployment : select(Product.HA_TASK)) {
            List<String> templates = deployment.submitTemplates();
            deployment.finishDeferredWork();
            progress(deployment, "inserting %d finished and %d waiting tasks", settings.finished, settings.waiting);
            FullTables fullTables = new FullTables(deployment.jdbc());
            fullTables.copy(templates.get(0), settings.finished);
            fullTables.copy(templates.get(1), settings.waiting);
            progress(deployment, "creating indexes");
            fullTables.finish();

            ResultTable speed = table("tasks/s of HA Task");
            ResultTable cost = table("per task");
            for (int round = 1; round <= options.rounds(); round++) {
                fullTables.exchange();
                progress(deployment, "full tables: %s", fullTables.describe());
                measureLoad(deployment, Load.PLAIN, "full tables", speed, cost);
                fullTables.exchange();
                progress(deployment, "empty tables");
                measureLoad(deployment, Load.PLAIN, "empty tables", speed, cost);
            }
        }
    }

    private void measureKill() throws Exception {
        ResultTable table = table("from a kill until its task starts elsewhere, ms");
        for (Deployment deployment : select(Product.HA_TASK, Product.DB_SCHEDULER, Product.JOBRUNR, Product.QUARTZ)) {
            List<String> roles =
                    deployment.product() == Product.HA_TASK ? List.of("worker", "master") : List.of("worker");
            for (int round = 1; round <= settings.kills; round++) {
                for (String role : roles) {
                    measureRestart(deployment, role, false, table);
                    if (select(Product.HA_TASK, Product.DB_SCHEDULER).contains(deployment)) {
                        measureRestart(deployment, role, true, table);
                    }
                }
            }
        }
        if (options.only().contains(Product.DBOS)) {
            notes.add("DBOS Transact moves the workflows of a dead process only with its separate Conductor service.");
        }
    }

    /** Kills the process of a long task. With a backlog, tasks of one second keep all threads busy, and more of them wait. */
    private void measureRestart(Deployment deployment, String role, boolean hasBacklog, ResultTable table)
            throws Exception {
        int workers = Math.max(2, options.workers());
        deployment.scaleTo(workers);
        TaskLog log = deployment.log();
        long task = log.submitted();
        log.setTaskMillis(Duration.ofHours(1).toMillis());
        deployment.submitTasks(1, Load.PLAIN);
        log.awaitStarts();
        deployment.giveRoleToWorker(task, role);
        if (hasBacklog) {
            log.setTaskMillis(1000);
            deployment.submitTasks((long) BACKLOG_SECONDS * workers * options.threads(), Load.PLAIN);
        }
        Thread.sleep(SETTLING_TIME.toMillis());
        long killed = System.nanoTime();
        deployment.killWorker(task);
        TaskLog.await("the second start of the task", () -> log.runs(task) > 1);
        double millis = (log.startedNanos(task) - killed) / 1e6;
        String measure = role + (hasBacklog ? ", with a backlog" : ", idle");
        table.add(deployment.product().title(), measure, millis);
        progress(deployment, "%s: the task started elsewhere after %.0f ms", measure, millis);
        log.setTaskMillis(options.millis());
        deployment.awaitCompletion();
    }

    private List<Deployment> select(Product... products) {
        return deployments.stream()
                .filter(deployment -> List.of(products).contains(deployment.product()))
                .toList();
    }

    private ResultTable table(String title) {
        ResultTable table = new ResultTable(title);
        tables.add(table);
        return table;
    }

    private static LongStream nanosToStart(TaskLog log, long firstTask) {
        return LongStream.range(firstTask, log.submitted())
                .map(task -> log.startedNanos(task) - log.submittedNanos(task));
    }

    private static void addPercentiles(ResultTable table, String subject, String name, LongStream nanos) {
        long[] sorted = nanos.sorted().toArray();
        if (sorted.length > 0) {
            for (int percentile : List.of(50, 99)) {
                int rank = (int) Math.ceil(sorted.length * percentile / 100.0);
                table.add(subject, name + ", p" + percentile + " ms", sorted[rank - 1] / 1e6);
            }
        }
    }

    static void progress(Deployment deployment, String format, Object... values) {
        System.out.printf(
                Locale.ROOT,
                "%5d s  %-14s %s%n",
                ManagementFactory.getRuntimeMXBean().getUptime() / 1000,
                deployment.title(),
                String.format(Locale.ROOT, format, values));
    }
}
