package org.hatask.internal.coordination.groups;

import java.util.Map;
import java.util.Set;
import org.hatask.internal.cluster.Assignment.Leader;

/**
 * A node with a session, with which it can be master of groups.
 *
 * @param weight how much of the work it takes, compared with others
 * @param acceptsPartitions whether it may get more
 * @param leaving whether it is to give away what it has
 * @param leadsCluster whether it is the master of the cluster, which counts as a group
 * @param groups those that it knows, with the number of their partitions
 * @param drained those that it is not to lead, by an operator's order
 */
record GroupCandidate(
        Leader leader,
        int weight,
        boolean acceptsPartitions,
        boolean leaving,
        boolean leadsCluster,
        Map<String, Integer> groups,
        Set<String> drained) {

    boolean mayLead(String group, int partitions) {
        return acceptsPartitions && !mustLeave(group, partitions);
    }

    boolean mustLeave(String group, int partitions) {
        return leaving || !Integer.valueOf(partitions).equals(groups.get(group)) || drained.contains(group);
    }
}
