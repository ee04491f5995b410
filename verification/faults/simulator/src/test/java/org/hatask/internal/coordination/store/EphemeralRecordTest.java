package org.hatask.internal.coordination.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.internal.coordination.Scenario;
import org.hatask.internal.coordination.SimulatedClient;
import org.hatask.internal.coordination.SimulatedNode;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.junit.jupiter.api.Test;

class EphemeralRecordTest {

    @Test
    void aNodeJoinsAlthoughTheFirstWriteOfItsMemberRecordThrows() {
        Scenario scenario = new Scenario(ElectionStrategy.OLDEST);
        SimulatedNode node = scenario.start("n1");
        SimulatedClient client = (SimulatedClient) node.connection;
        client.failNextWriteTo = client.paths().member("n1");

        scenario.until(() -> node.heldEpoch() != 0);

        assertThat(client.failNextWriteTo).isNull();
    }
}
