package org.hatask.benchmarks.machines;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.hatask.benchmarks.Arguments;
import org.hatask.benchmarks.Rounds;
import org.hatask.support.net.NetworkNamespace;

/** Prints, for each setup, a table of what the death of one of three machines costs. */
public final class MachineDeathBenchmark {

    private static final String DEATHS = "dead-worker,dead-master,dead-server,dead-leader,dead-master-and-leader";

    private record Column(String title, ToDoubleFunction<Observation> figure) {}

    private static final List<Column> COLUMNS = List.of(
            new Column("failed calls without retry", Observation::failedWithoutRetry),
            new Column("other failed requests", seen -> seen.otherFailures().size()),
            new Column("longest MASTER call, s", Observation::masterCallSeconds),
            new Column("longest page without a task, s", Observation::plainPageSeconds),
            new Column("longest durable task, s", Observation::durableTaskSeconds),
            new Column("stops of the bean", Observation::beanStops),
            new Column("elections", Observation::elections),
            new Column("lost ZooKeeper sessions", Observation::lostSessions),
            new Column("broken guarantees", seen -> seen.violations().size()));

    private MachineDeathBenchmark() {}

    public static void run(Arguments arguments) throws IOException {
        List<Setup> setups = parse(Setup.values(), arguments.text("only", "stock,recipe,postgresql"));
        List<Fault> faults = parse(Fault.values(), arguments.text("faults", DEATHS));
        int rounds = arguments.number("rounds", 3, 1);
        int warmUp = arguments.number("warm-up-seconds", 3, 0);
        List<String> properties = Arguments.words(arguments.text("properties", ""));
        Path logs = Path.of(arguments.text("logs", System.getProperty("java.io.tmpdir")));
        arguments.rejectUnknownOptions();
        try {
            NetworkNamespace.assumeAvailable();
        } catch (RuntimeException e) {
            System.err.println("Cannot create the machines of this benchmark. " + e.getMessage());
            System.exit(1);
        }
        for (Setup setup : setups) {
            List<Fault> played = new ArrayList<>();
            Collections.nCopies(rounds, faults).forEach(played::addAll);
            played.removeIf(fault -> !fault.appliesTo(setup));
            Path directory = Files.createTempDirectory(Files.createDirectories(logs), name(setup) + "-");
            measure(new Experiment.Plan(setup, played, warmUp, properties), directory.toAbsolutePath());
        }
    }

    private static void measure(Experiment.Plan plan, Path directory) throws IOException {
        String setup = name(plan.setup());
        System.out.println("\nPlaying " + plan.faults().size() + " faults with the setup " + setup
                + ". Each takes about a minute.");
        Rounds figures = new Rounds();
        Experiment.run(plan, directory, seen -> {
            System.out.println(seen);
            for (Column column : COLUMNS) {
                figures.add(name(seen.fault()), column.title(), column.figure().applyAsDouble(seen));
            }
        });
        List<String> titles = COLUMNS.stream().map(Column::title).toList();
        Rounds.print(setup + ", median", "%.1f", figures.subjects(), titles, figures::median);
        Rounds.print(setup + ", maximum", "%.1f", figures.subjects(), titles, figures::highest);
    }

    private static <E extends Enum<E>> List<E> parse(E[] constants, String names) {
        List<String> known =
                Stream.of(constants).map(MachineDeathBenchmark::name).toList();
        List<E> chosen = new ArrayList<>();
        for (String name : names.split(",")) {
            if (!known.contains(name)) {
                throw new IllegalArgumentException("'" + name + "' is not one of " + known + ".");
            }
            chosen.add(constants[known.indexOf(name)]);
        }
        return chosen;
    }

    private static String name(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
