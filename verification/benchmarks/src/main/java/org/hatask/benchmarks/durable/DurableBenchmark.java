package org.hatask.benchmarks.durable;

import java.lang.management.ManagementFactory;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.hatask.benchmarks.JavaOptions;
import org.hatask.benchmarks.Numbers.NotNegative;
import org.hatask.benchmarks.Numbers.Positive;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.Selection;
import org.hatask.benchmarks.durable.IdleBenchmark.IdleOptions;
import org.hatask.benchmarks.durable.Scenarios.ScenarioOptions;
import org.hatask.benchmarks.durable.ZonesBenchmark.ZoneOptions;
import org.springframework.jdbc.core.JdbcTemplate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures durable tasks as they are deployed: one process submits, other processes execute, and a database stores the tasks. */
@Command(
        name = "durable",
        description = "Measures durable tasks, beside db-scheduler, JobRunr, DBOS Transact and Quartz.")
public final class DurableBenchmark implements Callable<Integer> {

    private static final List<Product> MAIN_PRODUCTS = List.of(Product.HA_TASK, Product.DB_SCHEDULER);
    private static final List<Product> CONTROLLED = List.of(Product.HA_TASK, Product.DB_SCHEDULER, Product.CONTROL);
    private static final List<String> MYSQL_SCENARIOS = Stream.concat(
                    Stream.of("cold", "throughput", "backlog", "steady", "latency", "idle", "kill"),
                    ZonesBenchmark.SCENARIOS.stream().filter(scenario -> !scenario.equals("schedules")))
            .toList();

    /**
     * @param seconds the duration of one measurement of the throughput
     * @param threads the executing threads of each worker
     * @param submitters the submitting threads
     * @param submitterExecutes whether the submitter is a further worker
     * @param millis the duration of a task
     * @param tenants how many tenants submit the tasks of HA Task in turn; 0 if the application has no tenants
     * @param javaOptions for the submitter and the workers; {@code %p} stands for the name of the process
     */
    record Options(
            List<Product> only,
            List<String> scenarios,
            Database database,
            Latency latency,
            List<Load> loads,
            int rounds,
            int warmUpSeconds,
            int seconds,
            int workers,
            int threads,
            int submitters,
            boolean submitterExecutes,
            int millis,
            int tenants,
            List<String> javaOptions) {

        Options {
            if (!Collections.disjoint(scenarios, ZonesBenchmark.SCENARIOS)
                    && !ZonesBenchmark.SCENARIOS.containsAll(scenarios)) {
                throw new IllegalArgumentException(
                        "The scenarios " + ZonesBenchmark.SCENARIOS + " cannot run together with others.");
            }
            if (submitterExecutes && !(MAIN_PRODUCTS.containsAll(only) && scenarios.equals(List.of("latency")))) {
                throw new IllegalArgumentException(
                        "--submitter=worker supports ha-task and db-scheduler in the scenario latency.");
            }
            if (scenarios.contains("steady") && !(CONTROLLED.containsAll(only) && scenarios.size() == 1)) {
                throw new IllegalArgumentException(
                        "The scenario steady supports " + CONTROLLED + ", and cannot run together with others.");
            }
            if (scenarios.contains("backlog")
                    && !(CONTROLLED.containsAll(only) && loads.stream().anyMatch(Load::writes))) {
                throw new IllegalArgumentException(
                        "The scenario backlog supports " + CONTROLLED + ", and needs a load that writes.");
            }
            if (database == Database.MYSQL
                    && !(CONTROLLED.containsAll(only) && MYSQL_SCENARIOS.containsAll(scenarios))) {
                throw new IllegalArgumentException(
                        "--database=mysql supports " + CONTROLLED + " in the scenarios " + MYSQL_SCENARIOS + ".");
            }
        }

        /** Returns whether each process both submits and executes. */
        boolean hasEqualNodes() {
            return scenarios.contains("steady");
        }

        boolean selectsAnyOf(List<String> names) {
            return !Collections.disjoint(scenarios, names);
        }
    }

    private enum SubmitterRole {
        CLIENT,
        WORKER
    }

    @Option(
            names = "--scenarios",
            defaultValue = "throughput,latency,idle,kill",
            split = ",",
            description = "The scenarios, which the README describes.")
    private List<String> scenarios;

    @Option(
            names = "--only",
            split = ",",
            description =
                    "The contenders: ${COMPLETION-CANDIDATES}. By default, all that support the other options, except the control.")
    private List<Product> only;

    @Option(names = "--database", defaultValue = "postgresql", description = "The database: postgresql or mysql.")
    private Database database;

    @Option(
            names = "--loads",
            defaultValue = "transactional,plain",
            split = ",",
            description = "The kinds of tasks: ${COMPLETION-CANDIDATES}.")
    private List<Load> loads;

    @Option(
            names = "--submitter",
            defaultValue = "client",
            description = "With worker, the submitter also executes tasks.")
    private SubmitterRole submitter;

    @Option(
            names = "--round-trip-millis",
            defaultValue = "0",
            converter = NotNegative.class,
            description = "Delays each round trip to the database.")
    private int roundTripMillis;

    @Option(
            names = "--commit-millis",
            defaultValue = "0",
            converter = NotNegative.class,
            description = "Delays each commit of a write.")
    private int commitMillis;

    @Option(
            names = "--rounds",
            defaultValue = "3",
            converter = Positive.class,
            description = "How often each figure is measured.")
    private int rounds;

    @Option(
            names = "--warm-up-seconds",
            converter = NotNegative.class,
            description = "The longest warm-up: 90 by default, and 10 in the scenarios for zones.")
    private Integer warmUpSeconds;

    @Option(
            names = "--seconds",
            converter = Positive.class,
            description = "The duration of a measurement: 30 by default, and 5 in the scenarios for zones.")
    private Integer seconds;

    @Option(
            names = "--workers",
            defaultValue = "2",
            converter = Positive.class,
            description = "The number of executing processes.")
    private int workers;

    @Option(
            names = "--threads",
            defaultValue = "16",
            converter = Positive.class,
            description = "The executing threads of each worker.")
    private int threads;

    @Option(
            names = "--submitters",
            defaultValue = "16",
            converter = Positive.class,
            description = "The submitting threads.")
    private int submitters;

    @Option(
            names = "--millis",
            defaultValue = "0",
            converter = NotNegative.class,
            description = "The duration of a task.")
    private int millis;

    @Option(
            names = "--tenants",
            defaultValue = "0",
            converter = NotNegative.class,
            description = "The tenants that submit the tasks of HA Task in turn.")
    private int tenants;

    @Mixin
    private JavaOptions javaOptions;

    @Mixin(name = "deployed")
    private ScenarioOptions deployedOptions;

    @Mixin(name = "idle")
    private IdleOptions idleOptions;

    @Mixin(name = "zones")
    private ZoneOptions zoneOptions;

    @Spec
    private CommandSpec command;

    @Override
    public Integer call() throws Exception {
        Options options = options();
        boolean runsDeployed = options.selectsAnyOf(Scenarios.NAMES);
        boolean runsIdle = scenarios.contains(IdleBenchmark.SCENARIO);
        boolean runsZones = options.selectsAnyOf(ZonesBenchmark.SCENARIOS);
        rejectUnless(runsDeployed, optionsOf("deployed"));
        rejectUnless(runsDeployed, List.of("--tenants"));
        rejectUnless(runsIdle, optionsOf("idle"));
        rejectUnless(runsZones, optionsOf("zones"));
        rejectUnless(runsDeployed || runsZones, List.of("--warm-up-seconds", "--seconds"));
        rejectUnless(database == Database.POSTGRESQL, List.of("--top-statements"));
        rejectUnless(scenarios.equals(List.of("keys")), List.of("--stretch"));
        if (runsZones) {
            new ZonesBenchmark(options, zoneOptions).run();
        }
        if (runsIdle) {
            IdleBenchmark.of(options, idleOptions).run();
        }
        if (runsDeployed) {
            runDeployed(options, deployedOptions);
        }
        return 0;
    }

    private Options options() {
        List<String> known = Stream.of(List.of(IdleBenchmark.SCENARIO), Scenarios.NAMES, ZonesBenchmark.SCENARIOS)
                .flatMap(List::stream)
                .toList();
        boolean isZones = ZonesBenchmark.SCENARIOS.containsAll(scenarios);
        return new Options(
                products(),
                Selection.of("--scenarios", scenarios, known),
                database,
                new Latency(roundTripMillis, commitMillis),
                loads.stream().distinct().sorted().toList(),
                rounds,
                Objects.requireNonNullElse(warmUpSeconds, isZones ? 10 : 90),
                Objects.requireNonNullElse(seconds, isZones ? 5 : 30),
                workers,
                threads,
                submitters,
                submitter == SubmitterRole.WORKER,
                millis,
                tenants,
                javaOptions.withDefaults());
    }

    private List<Product> products() {
        if (only != null) {
            return only.stream().distinct().sorted().toList();
        }
        boolean needsMainProducts = scenarios.contains("backlog") || scenarios.contains("steady");
        return needsMainProducts || database == Database.MYSQL || submitter == SubmitterRole.WORKER
                ? MAIN_PRODUCTS
                : Stream.of(Product.values())
                        .filter(product -> product != Product.CONTROL)
                        .toList();
    }

    private List<String> optionsOf(String mixin) {
        return command.mixins().get(mixin).options().stream()
                .map(OptionSpec::longestName)
                .toList();
    }

    /** Rejects options that would have no effect, because a reader would attribute the results to them. */
    private void rejectUnless(boolean haveEffect, List<String> names) {
        for (String name : names) {
            if (!haveEffect && command.commandLine().getParseResult().hasMatchedOption(name)) {
                throw new IllegalArgumentException(name + " does not apply to the selected scenarios and database.");
            }
        }
    }

    private static void runDeployed(Options options, ScenarioOptions settings) throws Exception {
        List<Deployment> deployments = new CopyOnWriteArrayList<>();
        try {
            Concurrently.run(options.only().size(), index -> {
                Deployment deployment = new Deployment(
                        options.only().get(index), options, options.submitterExecutes(), Declarations.NONE);
                deployments.add(deployment);
                deployment.start();
                Scenarios.progress(deployment, "started");
            });
            deployments.sort(Comparator.comparing(Deployment::product));
            describe(deployments.get(0).jdbc());
            System.out.printf(
                    Locale.ROOT,
                    "%s %d workers with %d threads each. A task takes %d ms.%n",
                    options.hasEqualNodes()
                            ? "All nodes submit:"
                            : "One submitter with " + options.submitters() + " threads,",
                    options.workers(),
                    options.threads(),
                    options.millis());
            new Scenarios(options, settings, deployments).run();
            deployments.forEach(Deployment::verifyEffects);
            System.out.println("- Every task that writes has inserted its row once.");
        } finally {
            Concurrently.run(deployments.size(), index -> deployments.get(index).close());
        }
        verifyRunCounts(deployments);
    }

    static void verifyRunCounts(List<Deployment> deployments) {
        List<String> wrong = deployments.stream()
                .filter(deployment -> deployment.wrongRunCounts() > 0)
                .map(deployment -> deployment.wrongRunCounts() + " of "
                        + deployment.log().submitted() + " tasks of " + deployment.title())
                .toList();
        if (!wrong.isEmpty()) {
            throw new IllegalStateException(String.join(" and ", wrong) + " did not run as often as expected.");
        }
        System.out.println("- Every task ran once, and once more if its worker was killed.");
    }

    private static void describe(JdbcTemplate jdbc) throws Exception {
        System.out.printf(
                Locale.ROOT,
                "Database: %s. A single commit takes %.2f ms. %d processors, load %.1f.%n",
                jdbc.queryForObject("SELECT version()", String.class),
                PostgreSql.commitMillis(jdbc.getDataSource()),
                Runtime.getRuntime().availableProcessors(),
                ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
    }
}
