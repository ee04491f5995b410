package org.hatask.campaign.programs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.hatask.campaign.OptionValues;
import org.hatask.campaign.RunDirectory;
import org.hatask.campaign.ToolCommand;
import org.hatask.campaign.programs.check.Checker;
import org.hatask.campaign.programs.check.Violation;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.campaign.programs.scenario.Scenario.Coordination;
import org.hatask.support.jdbc.DatabaseKind;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs and checks a {@link RollingUpgrade} on each database. The class path of this JVM is the old version. The script
 * {@code .ci/upgrade-check} of the next release starts this class, so that script depends on its name and its options.
 */
@Command(
        name = ".ci/upgrade-check [<commit>]",
        description =
                "Rolls a cluster from a commit to the working tree and back. The default is the newest listed format.")
public final class UpgradeCheck extends ToolCommand {

    private enum Database {
        POSTGRESQL(Coordination.DATABASE),
        MYSQL(Coordination.ZOOKEEPER);

        private final Coordination coordination;

        Database(Coordination coordination) {
            this.coordination = coordination;
        }
    }

    /** Keeps the clients busy even on a slow machine. They stop when the rollback has ended. */
    private static final Duration PLANNED_LENGTH = Duration.ofMinutes(30);

    @Option(
            names = "--database",
            split = ",",
            defaultValue = "postgresql,mysql",
            description = "The databases, each of which gets one run.")
    private List<Database> databases;

    /** Only the script sets this option. */
    @Option(names = "--new-class-path", hidden = true)
    private String newClassPath = "";

    public static void main(String[] args) {
        System.exit(new UpgradeCheck().commandLine().execute(args));
    }

    @Override
    public Integer call() throws IOException {
        boolean passed = true;
        for (Database database : databases) {
            passed &= passes(database, seed(), newClassPath);
        }
        System.out.println(passed ? "The upgrade and the rollback work." : "The upgrade check has FAILED.");
        return passed ? 0 : 1;
    }

    private static boolean passes(Database database, long firstSeed, String newClassPath) throws IOException {
        Scenario scenario = LongStream.iterate(firstSeed, seed -> seed + 1)
                .mapToObj(seed -> Scenario.of(seed, PLANNED_LENGTH))
                .filter(each -> each.nodes().size() == 3 && each.coordination() == database.coordination)
                .findFirst()
                .orElseThrow();
        String name = OptionValues.format(database);
        Path directory = RunDirectory.of(name + "-" + scenario.seed());
        System.out.printf("Running --database=%s --seed=%d. Starting three old nodes%n", name, scenario.seed());
        try {
            DatabaseKind kind = DatabaseKind.valueOf(database.name());
            History history = new History(scenario, Run.recordUpgrade(scenario, newClassPath, kind, directory));
            List<Violation> violations = Checker.check(history);
            Report report = new Report(history, violations);
            System.out.print(report.brief());
            if (violations.isEmpty()) {
                RunDirectory.delete(directory);
                return true;
            }
            Files.writeString(directory.resolve("report.txt"), report.full());
        } catch (CompletionException | IllegalStateException e) {
            System.out.println("BROKEN: " + (e instanceof CompletionException ? e.getCause() : e).getMessage());
        }
        System.out.println("  The logs are in " + directory);
        return false;
    }
}
