package org.hatask.campaign.soak;

import static org.hatask.campaign.Arguments.require;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.hatask.campaign.Arguments;
import org.hatask.campaign.RunDirectory;
import org.hatask.campaign.rig.Election;

/**
 * The command-line options of a soak test.
 *
 * @param length the duration of the measurement
 * @param steady the number of nodes that are never restarted
 * @param election how the master is chosen; with {@code lowest-node-id}, restarts change the master
 * @param seed determines when and how nodes are stopped
 * @param directory receives the logs; deleted after a run without findings
 * @param keep whether to keep the directory even without findings
 */
record SoakOptions(Duration length, int steady, Election election, long seed, Path directory, boolean keep) {

    static final String USAGE = """
            usage: verification/faults/campaign/soak [--minutes=60 | --seconds=<number>] [--steady=2] [--seed=<number>]
                                 [--election=leader-latch|lowest-node-id] [--keep=false|true]""";

    private static final Set<String> NAMES = Set.of("minutes", "seconds", "steady", "election", "seed", "keep");

    private static final Duration SHORTEST_INTERVAL = Duration.ofSeconds(2);
    private static final int SAMPLES = 60;

    SoakOptions {
        require(length.toSeconds() >= 30, "--seconds", length.toSeconds(), "at least 30");
        // The soak test sends no promote commands.
        require(
                election != Election.OPERATOR,
                "--election",
                Arguments.toOptionValue(election),
                "leader-latch or lowest-node-id");
        require(steady >= 2 && steady <= 9, "--steady", steady, "between 2 and 9");
    }

    static SoakOptions parse(String[] args) {
        Arguments given = new Arguments(args, NAMES);
        long seed = given.seed();
        return new SoakOptions(
                given.duration(60),
                (int) given.number("steady", 2),
                given.choice("election", Election.LEADER_LATCH),
                seed,
                RunDirectory.of("soak-" + seed),
                given.flag("keep"));
    }

    /** Returns the sampling interval: a sixtieth of the length, but at least two seconds. */
    Duration interval() {
        Duration interval = length.dividedBy(SAMPLES);
        return interval.compareTo(SHORTEST_INTERVAL) < 0 ? SHORTEST_INTERVAL : interval;
    }
}
