package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.OperatorAction.Kind;
import org.hatask.internal.coordination.SimulatedNode.Mutation;
import org.hatask.internal.coordination.StoreElection.Strategy;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A master that lives and that others miss, as behind a firewall that rejects them: it would be deposed again at once, and so on,
 * several times a second. In simulated time.
 */
class DeposedMasterTest {

    private static final Duration SESSION = SimulatedCluster.SESSION;

    private final Simulation simulation = new Simulation(1);
    private final SimulatedStore store = new SimulatedServer(simulation, SESSION);
    private final SimulatedLinks links = new SimulatedLinks(simulation, Set.of());
    private SimulatedNode n1;
    private SimulatedNode n2;
    private long deposed;

    @BeforeEach
    void deposeTheFirst() {
        n1 = start("n1");
        until(() -> n1.heldEpoch() == 1);
        n2 = start("n2");
        until(() -> n2.state.view().members().size() == 2
                && n2.state.view().master() != null
                && links.isLinked(n2, n1.node));
        Master master = n2.state.view().master();
        deposed = simulation.now();
        n2.process.reach(() -> n2.election.masterIsGone(master));
        until(() -> n2.heldEpoch() == 2);
    }

    @Test
    void itLeavesTheMastershipToAnotherForAWhile() {
        until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isGreaterThan(SESSION.multipliedBy(2));
    }

    @Test
    void itStandsAtOnceWhenThereIsNobodyElse() {
        n2.stop();

        until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isLessThan(SESSION.multipliedBy(2));
    }

    @Test
    void itStandsAtOnceWhenAnOperatorPromotesIt() {
        n2.order(Kind.PROMOTE, "n1");

        until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isLessThan(SESSION.multipliedBy(2));
    }

    private Duration sinceDeposed() {
        return Duration.ofNanos(simulation.now() - deposed);
    }

    private SimulatedNode start(String id) {
        SimulatedNode node = new SimulatedNode(
                simulation,
                store,
                links,
                Strategy.LOWEST_NODE_ID,
                Mutation.NONE,
                id,
                1,
                SimulatedVersions.FIRST,
                wrong -> {},
                event -> {},
                (master, epochs) -> {});
        node.start();
        return node;
    }

    private void until(BooleanSupplier condition) {
        long end = simulation.now() + Duration.ofMinutes(5).toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(simulation.now()).as("simulated time").isLessThan(end);
            simulation.step();
        }
    }
}
