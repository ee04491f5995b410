package org.hatask.campaign;

import static org.hatask.campaign.Arguments.require;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.hatask.campaign.rig.Election;
import org.hatask.campaign.rig.Ensemble;
import org.hatask.campaign.rig.FaultSchedule;
import org.hatask.campaign.rig.Setup;
import org.hatask.campaign.rig.TaskDatabase;

/**
 * The command-line options of a campaign.
 *
 * @param setup the cluster under test
 * @param length how long faults are injected
 * @param seed determines the fault schedule and the calls that the nodes make
 * @param profile selects the kinds of faults
 * @param directory receives the logs; deleted after a run without findings
 * @param keep whether to keep the directory even without findings
 */
record Options(Setup setup, Duration length, long seed, FaultSchedule.Profile profile, Path directory, boolean keep) {

    private static final Set<String> NAMES = Set.of(
            "nodes", "minutes", "seconds", "seed", "profile", "election", "ensemble", "database", "mutation", "keep");

    static final String USAGE = """
            usage: verification/faults/campaign/run [--nodes=2|3|5] [--minutes=3 | --seconds=180] [--seed=<number>] [--profile=all|pauses]
                                [--election=leader-latch|lowest-node-id|operator] [--ensemble=external|database]
                                [--database=h2|postgresql|mariadb] [--mutation=none|no-lease|no-fence|no-guard] [--keep=false|true]""";

    Options {
        int min = setup.ensemble() == Ensemble.DATABASE ? 2 : 3;
        // More nodes would exceed the default connection limit of PostgreSQL.
        int max = setup.database() == TaskDatabase.POSTGRESQL ? 5 : 9;
        require(
                setup.nodes() >= min && setup.nodes() <= max,
                "--nodes",
                setup.nodes(),
                "between " + min + " and " + max);
        require(length.toSeconds() >= 10, "--seconds", length.toSeconds(), "at least 10");
        require(
                Set.of("none", "no-lease", "no-fence", "no-guard").contains(setup.mutation()),
                "--mutation",
                setup.mutation(),
                "none, no-lease, no-fence or no-guard");
    }

    /** @throws IllegalArgumentException if an option is invalid */
    static Options parse(String[] args) {
        Arguments given = new Arguments(args, NAMES);
        long seed = given.seed();
        return new Options(
                new Setup(
                        (int) given.number("nodes", 3),
                        given.choice("election", Election.LEADER_LATCH),
                        given.choice("ensemble", Ensemble.EXTERNAL),
                        given.choice("database", TaskDatabase.H2),
                        given.text("mutation", "none")),
                given.duration(3),
                seed,
                given.choice("profile", FaultSchedule.Profile.ALL),
                RunDirectory.of("run-" + seed),
                given.flag("keep"));
    }

    /** Returns the arguments that repeat this run. */
    String toArguments() {
        return "--nodes=" + setup.nodes() + " --seconds=" + length.toSeconds() + " --seed=" + seed + " --profile="
                + Arguments.toOptionValue(profile) + " --election=" + Arguments.toOptionValue(setup.election())
                + " --ensemble="
                + Arguments.toOptionValue(setup.ensemble()) + " --database=" + Arguments.toOptionValue(setup.database())
                + " --mutation=" + setup.mutation();
    }
}
