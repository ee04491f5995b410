package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.hatask.support.Extended;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates an overloaded machine on which every response is slow. The master is affected most, because the master sends the most requests.
 */
@Extended
class SlowDatabaseTest {

    private static final Duration SESSION = Duration.ofSeconds(3);

    @ParameterizedTest
    @ValueSource(ints = {50, 200, 400})
    void aMasterKeepsItsMastership(int millisEachWay) {
        Scenario scenario =
                new Scenario(ElectionStrategy.OLDEST, 1, simulation -> new SimulatedDatabase(simulation, SESSION));
        List<SimulatedNode> nodes = List.of(scenario.start("n1"), scenario.start("n2"), scenario.start("n3"));
        scenario.pass(Duration.ofSeconds(20));
        ((SimulatedDatabase) scenario.store).setMinLatency(Duration.ofMillis(millisEachWay));

        scenario.pass(Duration.ofMinutes(3));

        assertThat(nodes.stream().mapToLong(node -> node.state.view().lastEpoch()))
                .containsOnly(1L);
        assertThat(nodes).filteredOn(node -> node.heldEpoch() == 1).hasSize(1);
    }
}
