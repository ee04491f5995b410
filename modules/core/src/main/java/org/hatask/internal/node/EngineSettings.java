package org.hatask.internal.node;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.hatask.internal.coordination.election.StoreElection;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.health.FailureSettings;
import org.hatask.internal.link.LinkSettings;
import org.jspecify.annotations.Nullable;

/**
 * The values of the properties {@code ha.*} that the engine uses.
 *
 * @param standalone whether this node is a cluster of its own ({@code ha.standalone=true})
 * @param partitions the number of partitions by group; null if the topology has no groups
 * @param maxPayload the maximum length of a value in the task store, in characters
 * @param generatedKey whether nodes that share a database use keys that their machines have generated
 * @param applicationPackages the packages whose classes may be deserialized
 */
public record EngineSettings(
        boolean standalone,
        Topology topology,
        StoreElection.ElectionStrategy election,
        Duration electionWait,
        boolean crashTakeover,
        @Nullable Map<String, Integer> partitions,
        double retryShare,
        ExecutorSettings executor,
        FailureSettings failureDetection,
        LinkPort.PortSettings linkPort,
        LinkSettings link,
        int maxPayload,
        @Nullable String sslBundle,
        boolean generatedKey,
        boolean propagateUser,
        List<String> applicationPackages) {

    /** Returns whether only an operator chooses the master. */
    boolean manualElection() {
        return election == StoreElection.ElectionStrategy.ASSIGNED;
    }
}
