package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.hatask.support.Extended;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Simulates many nodes that coordinate through one row. All times are simulated. */
@Extended
class LargeDatabaseClusterTest {

    private static final Duration SESSION = Duration.ofSeconds(6);

    private final Scenario scenario =
            new Scenario(ElectionStrategy.OLDEST, 1, simulation -> new SimulatedDatabase(simulation, SESSION));
    private final SimulatedDatabase database = (SimulatedDatabase) scenario.store;

    @BeforeEach
    void disableLongDelays() {
        database.disableLongDelays();
    }

    @Test
    void onlyTheFirstWitnessesWriteToADistantDatabase() {
        List<SimulatedNode> nodes = start(30);
        database.setMinLatency(Duration.ofMillis(35));

        nodes.get(0).kill();

        assertThat(awaitMaster(nodes.get(1))).isLessThan(Duration.ofMillis(3500));
        assertThat(database.below(nodes.get(1).connection.store().paths().gone()))
                .hasSizeBetween(2, 4);
    }

    @Test
    void theNextRoundDeposesAMasterThatDiesWithTheFirstWitnesses() {
        List<SimulatedNode> nodes = start(8);

        nodes.get(0).kill();
        nodes.subList(4, 8).forEach(SimulatedNode::kill);

        assertThat(awaitMaster(nodes.get(1))).isLessThan(Duration.ofSeconds(2));
    }

    @Test
    void aHundredNodesKeepEnoughOfTheirLeaseForAPauseOfThreeSeconds() {
        List<SimulatedConnection> connections = Stream.generate(() -> new SimulatedProcess(scenario.simulation))
                .limit(100)
                .map(process -> database.connect(process, SESSION))
                .toList();
        connections.forEach(SimulatedConnection::start);

        for (int step = 0; step < 200; step++) {
            scenario.pass(Duration.ofMillis(100));
            for (SimulatedConnection connection : connections) {
                assertThat(connection.store().session().leaseRemaining()).isGreaterThan(Duration.ofSeconds(3));
            }
        }
    }

    /** Starts nodes with descending ids. So the first node is master, the second is next, and the last four are the first witnesses. */
    private List<SimulatedNode> start(int count) {
        List<SimulatedNode> nodes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            nodes.add(scenario.start("n" + (99 - i)));
            scenario.pass(Duration.ofMillis(300));
        }
        scenario.pass(SESSION);
        return nodes;
    }

    private Duration awaitMaster(SimulatedNode successor) {
        long start = scenario.simulation.now();
        scenario.until(() -> successor.heldEpoch() == 2);
        return Duration.ofNanos(scenario.simulation.now() - start);
    }
}
