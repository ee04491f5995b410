package org.hatask.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.hatask.internal.cluster.OperatorAction.Kind;
import org.hatask.internal.cluster.OperatorAction.Result;
import org.junit.jupiter.api.Test;

class OrdersTest {

    @Test
    void aFloodOfRefusedCommandsDisplacesNoAcceptedCommand() {
        Orders orders = Orders.NONE;
        for (int i = 0; i < Orders.MAX_ACTIONS + 5; i++) {
            orders = orders.with(action("done-" + i, Result.DONE));
        }
        List<OperatorAction> accepted = orders.actions();
        assertThat(accepted).hasSize(Orders.MAX_ACTIONS).startsWith(action("done-5", Result.DONE));

        for (int i = 0; i < 500; i++) {
            orders = orders.with(action("refused-" + i, Result.REFUSED));
        }

        assertThat(orders.actions())
                .hasSize(Orders.MAX_ACTIONS + Orders.MAX_REFUSED)
                .startsWith(accepted.toArray(OperatorAction[]::new))
                .endsWith(action("refused-499", Result.REFUSED));
    }

    private static OperatorAction action(String id, Result result) {
        return new OperatorAction(id, Kind.DRAIN, "n1", "anna", null, "n2", Instant.EPOCH, result, "", Instant.EPOCH);
    }
}
