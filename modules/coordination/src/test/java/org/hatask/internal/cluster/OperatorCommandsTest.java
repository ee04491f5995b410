package org.hatask.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.junit.jupiter.api.Test;

class OperatorCommandsTest {

    @Test
    void aFloodOfRefusedCommandsDisplacesNoAcceptedCommand() {
        OperatorCommands commands = OperatorCommands.NONE;
        for (int i = 0; i < OperatorCommands.MAX_ACTIONS + 5; i++) {
            commands = commands.with(action("done-" + i, CommandResult.DONE));
        }
        List<OperatorAction> accepted = commands.actions();
        assertThat(accepted).hasSize(OperatorCommands.MAX_ACTIONS).startsWith(action("done-5", CommandResult.DONE));

        for (int i = 0; i < 500; i++) {
            commands = commands.with(action("refused-" + i, CommandResult.REFUSED));
        }

        assertThat(commands.actions())
                .hasSize(OperatorCommands.MAX_ACTIONS + OperatorCommands.MAX_REFUSED)
                .startsWith(accepted.toArray(OperatorAction[]::new))
                .endsWith(action("refused-499", CommandResult.REFUSED));
    }

    private static OperatorAction action(String id, CommandResult result) {
        return new OperatorAction(
                id, CommandKind.DRAIN, "n1", "anna", null, "n2", Instant.EPOCH, result, "", Instant.EPOCH);
    }
}
