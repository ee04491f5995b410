package org.hatask.internal.autoconfigure.web;

import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.autoconfigure.properties.ElectionProperties.ElectionMode;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.store.ClusterAccess;
import org.hatask.internal.node.Topology;

/** Describes the configured topology and election in sentences, for the operators who read {@code /actuator/ha}. */
public final class Architectures {

    private Architectures() {}

    public static HaReport.Architecture of(HaProperties properties, ClusterAccess access) {
        Topology topology = properties.topology();
        boolean manualElection = properties.strategy() == ElectionMode.MANUAL;
        String executes = switch (topology) {
            case CLUSTER ->
                "MASTER tasks run on the elected master, WORKER tasks on the other nodes, ANY tasks on "
                        + "every healthy node";
            case MASTER_SLAVE -> "MASTER tasks run on the master, WORKER tasks on the slaves, ANY tasks on all nodes";
            case PRIMARY_BACKUP -> "the primary executes the tasks; a backup is not ready, and executes only ALL tasks";
        };
        String whenTheMasterFails = !manualElection
                ? "another node is elected; calls of MASTER tasks wait meanwhile"
                : topology.hasBackups()
                        ? "calls fail until the primary is back or an operator promotes a backup"
                        : "MASTER tasks fail until the master is back or an operator promotes another node; all "
                                + "other tasks continue";
        return new HaReport.Architecture(
                HaProperties.name(topology),
                topology.hasBackups() ? HaProperties.name(properties.standby()) : null,
                HaProperties.name(properties.strategy()),
                executes,
                whenTheMasterFails,
                access.server() != null && !properties.zookeeper().isExternal());
    }
}
