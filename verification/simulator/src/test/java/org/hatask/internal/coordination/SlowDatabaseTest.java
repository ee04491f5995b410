package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hatask.internal.coordination.SimulatedNode.Mutation;
import org.hatask.internal.coordination.StoreElection.Strategy;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On a machine with far too much to do every answer takes long, and a master asks most. In simulated time. */
class SlowDatabaseTest {

    private static final Duration SESSION = Duration.ofSeconds(3);

    @ParameterizedTest
    @ValueSource(ints = {50, 200, 400})
    void aMasterKeepsItsMastership(int millisEachWay) {
        Simulation simulation = new Simulation(1);
        SimulatedDatabase database = new SimulatedDatabase(simulation, SESSION);
        SimulatedLinks links = new SimulatedLinks(simulation, Set.of());
        List<SimulatedNode> nodes = new ArrayList<>();
        for (String id : List.of("n1", "n2", "n3")) {
            SimulatedNode node = new SimulatedNode(
                    simulation,
                    database,
                    links,
                    Strategy.OLDEST,
                    Mutation.NONE,
                    id,
                    1,
                    SimulatedVersions.FIRST,
                    wrong -> {},
                    event -> {},
                    (master, epochs) -> {});
            nodes.add(node);
            node.start();
        }
        run(simulation, Duration.ofSeconds(20));
        database.beSlow(Duration.ofMillis(millisEachWay));

        run(simulation, Duration.ofMinutes(3));

        assertThat(nodes.stream().mapToLong(node -> node.state.view().lastEpoch()))
                .containsOnly(1L);
        assertThat(nodes).filteredOn(node -> node.heldEpoch() == 1).hasSize(1);
    }

    private static void run(Simulation simulation, Duration time) {
        long end = simulation.now() + time.toNanos();
        while (simulation.now() < end) {
            simulation.step();
        }
    }
}
