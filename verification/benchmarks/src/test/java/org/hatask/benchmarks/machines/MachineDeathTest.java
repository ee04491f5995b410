package org.hatask.benchmarks.machines;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.hatask.support.Proof;
import org.hatask.support.net.NetworkNamespace;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Plays two rows of the benchmark with stock settings. Asserts the guarantees, and no time. */
@Proof
@EnabledOnOs(OS.LINUX)
class MachineDeathTest {

    @Test
    void onlyCallsWithoutRetryFailWhenTheMachineOfAWorkerOrOfTheLeaderDies(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        NetworkNamespace.assumeAvailable();
        List<Fault> faults = List.of(Fault.DEAD_WORKER, Fault.DEAD_LEADER);
        List<Observation> observations = new ArrayList<>();

        Experiment.run(
                new Experiment.Plan(Setup.STOCK, faults, /* warmUpSeconds= */ 3, List.of()),
                directory,
                observations::add);

        assertThat(observations).hasSameSizeAs(faults).allSatisfy(seen -> {
            assertThat(seen.otherFailures()).isEmpty();
            assertThat(seen.violations()).isEmpty();
        });
    }
}
