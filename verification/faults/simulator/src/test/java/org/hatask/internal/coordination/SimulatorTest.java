package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.internal.coordination.SimulatedNode.Mutation;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Runs the coordination of whole clusters on a simulated store. {@code -Dsimulator.seed} sets the first seed. */
@Execution(ExecutionMode.CONCURRENT)
class SimulatorTest {

    /** The number of steps in the long test, for both stores together. The short test runs a tenth. */
    private static final long STEPS = Long.getLong("simulator.steps", 1_000_000);

    private static final long FIRST_SEED = Long.getLong("simulator.seed", 1);
    private static final int ROUNDS = 4;

    enum StoreKind {
        /** A store that notifies its clients of changes, as ZooKeeper does. */
        NOTIFYING(simulation -> new SimulatedServer(simulation, SimulatedCluster.SESSION)),
        DATABASE(simulation -> new SimulatedDatabase(simulation, SimulatedCluster.SESSION));

        final Function<Simulation, SimulatedStore> store;

        StoreKind(Function<Simulation, SimulatedStore> store) {
            this.store = store;
        }

        SimulatedCluster cluster(long seed, Mutation mutation, Map<String, Integer> faultCounts) {
            return new SimulatedCluster(seed, store, mutation, faultCounts);
        }
    }

    /** Turned off, because a log line costs more than a simulation step. */
    private static final List<Logger> LOGS = Stream.of(
                    "org.hatask.internal.coordination", "org.hatask.internal.lifecycle", "org.hatask.internal.durable")
            .map(name -> (Logger) LoggerFactory.getLogger(name))
            .toList();

    @BeforeAll
    static void disableLogging() {
        LOGS.forEach(log -> log.setLevel(Level.OFF));
    }

    @AfterAll
    static void restoreLogging() {
        LOGS.forEach(log -> log.setLevel(null));
    }

    @Proof
    @ParameterizedTest
    @EnumSource
    void theSameSeedGivesTheSameRun(StoreKind kind) {
        long steps = kind.cluster(FIRST_SEED, Mutation.NONE, new TreeMap<>()).simulate(1);

        assertThat(kind.cluster(FIRST_SEED, Mutation.NONE, new TreeMap<>()).simulate(1))
                .isEqualTo(steps);
    }

    @Test
    void noGuaranteeIsViolatedInOneRound() {
        SimulatedCluster cluster = StoreKind.NOTIFYING.cluster(FIRST_SEED, Mutation.NONE, new TreeMap<>());

        cluster.simulate(1);

        assertThat(cluster.violation()).isNull();
    }

    @ParameterizedTest
    @EnumSource
    @Extended
    void noGuaranteeIsViolatedUnderRandomFaults(StoreKind kind) {
        simulate(kind, FIRST_SEED, STEPS / 20);
    }

    @Proof
    @ParameterizedTest
    @EnumSource
    void noGuaranteeIsViolatedInAMillionSteps(StoreKind kind) {
        simulate(kind, FIRST_SEED + 100, STEPS / 2);
    }

    private static void simulate(StoreKind kind, long firstSeed, long atLeast) {
        Map<String, Integer> faultCounts = new TreeMap<>();
        long steps = 0;
        long seed = firstSeed;
        while (steps < atLeast) {
            SimulatedCluster cluster = kind.cluster(seed, Mutation.NONE, faultCounts);
            steps += cluster.simulate(ROUNDS);
            assertThat(cluster.violation())
                    .as("run it again with -Dsimulator.seed=%s", seed)
                    .isNull();
            seed++;
        }
        System.out.println("FIGURE simulator, " + kind + ": " + steps + " steps, " + (seed - firstSeed) + " clusters, "
                + faultCounts);
    }

    /** Checks that the simulator detects the same deliberate bugs as the fault campaign detects in real processes. */
    @Proof
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void eachDeliberateBugIsDetected(Mutation mutation) {
        for (StoreKind kind : StoreKind.values()) {
            assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + 100).anyMatch(seed -> {
                        SimulatedCluster cluster = kind.cluster(seed, mutation, new TreeMap<>());
                        cluster.simulate(1);
                        return cluster.violation() != null;
                    }))
                    .isTrue();
        }
    }
}
