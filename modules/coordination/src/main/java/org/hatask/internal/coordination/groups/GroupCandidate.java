package org.hatask.internal.coordination.groups;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.cluster.Assignment.Leader;

/**
 * A node that is registered as a possible master of partitions; the input of the {@link PartitionAllocator}.
 *
 * @param leader identifies the node's registration
 * @param weight the node's share of the work relative to other nodes
 * @param acceptsPartitions whether the node may receive more partitions
 * @param leaving whether the node must hand over all partitions
 * @param isClusterMaster whether the node is master of the cluster, which counts as the load of one group
 * @param groups the groups that the node declares, with their partition counts
 * @param drainedGroups the groups for which an operator has drained the node, for which the node lacks a label, or that the node leaves
 *     to nodes with links
 * @param avoidedGroups the groups that the node receives only as the last resort, because of its marks or because a
 *     {@code @MasterOnly} bean has failed repeatedly on the node
 */
record GroupCandidate(
        Leader leader,
        int weight,
        boolean acceptsPartitions,
        boolean leaving,
        boolean isClusterMaster,
        Map<String, Integer> groups,
        Set<String> drainedGroups,
        Set<String> avoidedGroups) {

    GroupCandidate drainedFor(Set<String> moreGroups) {
        Set<String> all = new HashSet<>(drainedGroups);
        all.addAll(moreGroups);
        return new GroupCandidate(
                leader, weight, acceptsPartitions, leaving, isClusterMaster, groups, all, avoidedGroups);
    }

    boolean mayBecomeMaster(String group, int partitions) {
        return acceptsPartitions && !mustLeave(group, partitions);
    }

    /** Returns whether the node must give up the group: the node is leaving, is drained, or does not declare this partition count. */
    boolean mustLeave(String group, int partitions) {
        return leaving || !Integer.valueOf(partitions).equals(groups.get(group)) || drainedGroups.contains(group);
    }
}
