package org.hatask.campaign.rig;

import java.util.List;

/** Selects how the master is chosen. */
public enum Election {
    LEADER_LATCH("--ha.election.strategy=leader-latch"),
    LOWEST_NODE_ID("--ha.election.strategy=lowest-node-id"),
    /** Only an operator chooses the master, as in the topology {@code master-slave}. */
    OPERATOR("--ha.topology=master-slave");

    private final String argument;

    Election(String argument) {
        this.argument = argument;
    }

    /** Returns the command-line arguments for a node. */
    List<String> arguments() {
        return List.of(argument, "--management.endpoint.ha.access=unrestricted");
    }
}
