package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the backoff of a living master that other nodes cannot reach, for example behind a rejecting firewall. Without the backoff, the
 * node would be elected and deposed several times a second. Runs in simulated time.
 */
class DeposedMasterTest {

    private static final Duration SESSION = SimulatedCluster.SESSION;

    private final Scenario scenario = new Scenario(ElectionStrategy.LOWEST_NODE_ID);
    private SimulatedNode n1;
    private SimulatedNode n2;
    private long deposed;

    @BeforeEach
    void deposeTheFirst() {
        n1 = scenario.start("n1");
        scenario.until(() -> n1.heldEpoch() == 1);
        n2 = scenario.start("n2");
        scenario.until(() -> n2.state.view().members().size() == 2
                && n2.state.view().master() != null
                && scenario.links.isLinked(n2, n1.node));
        Master master = n2.state.view().master();
        deposed = scenario.simulation.now();
        n2.process.deliver(() -> n2.election.reportMasterDead(master));
        scenario.until(() -> n2.heldEpoch() == 2);
    }

    @Test
    void aDeposedMasterLeavesTheMastershipToAnotherNodeForAWhile() {
        scenario.until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isGreaterThan(SESSION.multipliedBy(2));
    }

    @Test
    void theBackoffEndsWhenThereIsNoOtherCandidate() {
        n2.stop();

        scenario.until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isLessThan(SESSION.multipliedBy(2));
    }

    @Test
    void theBackoffEndsWhenAnOperatorPromotesTheNode() {
        // The removal has deleted the member record, and only a member can be promoted.
        scenario.until(() -> n2.state.view().member("n1").isPresent());
        n2.submit(CommandKind.PROMOTE, "n1");

        scenario.until(() -> n1.heldEpoch() == 3);

        assertThat(sinceDeposed()).isLessThan(SESSION.multipliedBy(2));
    }

    private Duration sinceDeposed() {
        return Duration.ofNanos(scenario.simulation.now() - deposed);
    }
}
