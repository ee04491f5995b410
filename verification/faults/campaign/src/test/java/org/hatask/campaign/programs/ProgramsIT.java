package org.hatask.campaign.programs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.hatask.campaign.programs.check.Violation;
import org.hatask.campaign.programs.scenario.Situation;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Runs short fixed seeds for every change, and new seeds with aimed rounds in each proof. The output has the options that repeat a seed. */
@EnabledOnOs(OS.LINUX)
class ProgramsIT {

    private static final Duration ONE_ROUND = Duration.ofSeconds(15);

    /** These rounds are short, and depend most on the SQL of a database. */
    private static final Set<Situation> OF_THE_DIALECT = EnumSet.of(
            Situation.BURST,
            Situation.RATE,
            Situation.SEVERAL_LIMITS,
            Situation.CONTENDED_ORDER,
            Situation.CONTENDED_LIMIT,
            Situation.REPLACED_CHECKPOINT,
            Situation.PRIORITY,
            Situation.CANCELLED_COMMIT,
            Situation.BULK,
            Situation.CANCELLED_BULK,
            Situation.SUPERSEDED_HERE,
            Situation.BACKLOG);

    @Test
    @Extended
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void aFixedSeedKeepsThePromisesOnPostgreSql() throws Exception {
        // Steps, batches and cancellations on nodes that die right after a commit.
        assertKeepsThePromises(DatabaseKind.POSTGRESQL, Set.of(), 366);
    }

    @Test
    @Extended
    @NeedsDatabase(DatabaseKind.MYSQL)
    void aFixedSeedKeepsThePromisesOnMySql() throws Exception {
        // Ordered keys, snoozes and replacements on a database that is killed.
        assertKeepsThePromises(DatabaseKind.MYSQL, Set.of(), 4963);
    }

    @Test
    @Proof
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void aNewSeedMeetsEachSituationAndKeepsThePromisesOnPostgreSql() throws Exception {
        assertKeepsThePromises(DatabaseKind.POSTGRESQL, EnumSet.allOf(Situation.class), newSeed());
    }

    @Test
    @Proof
    @NeedsDatabase(DatabaseKind.MYSQL)
    void aNewSeedKeepsThePromisesOnMySql() throws Exception {
        assertKeepsThePromises(DatabaseKind.MYSQL, OF_THE_DIALECT, newSeed());
    }

    private static long newSeed() {
        return System.currentTimeMillis() % 1_000_000;
    }

    private static void assertKeepsThePromises(DatabaseKind database, Set<Situation> aims, long seed) throws Exception {
        assertThat(new Programs(database, aims, ONE_ROUND, false, System.out)
                        .run(seed).stream().map(Violation::promise).distinct())
                .as("the broken promises of seed %d", seed)
                .isEmpty();
    }
}
