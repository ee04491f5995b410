package org.hatask.internal.lifecycle;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.HaPartition;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.BalanceSettings;
import org.hatask.internal.value.NodeValue;
import org.hatask.internal.value.PartitionValue;
import org.jspecify.annotations.Nullable;

/**
 * The {@link HaCluster} bean that applications inject. Translates the latest {@link ClusterView}, this node's snapshot
 * of the members and masters, into the public API types. Thread-safe.
 */
public final class LocalCluster implements HaCluster {

    private final String name;
    private final ClusterState cluster;
    private final Mastership mastership;
    private final boolean hasGroups;

    /** Creates the bean. If {@code hasGroups} is false, the master of the cluster executes the tasks of all groups. */
    public LocalCluster(String name, ClusterState cluster, Mastership mastership, boolean hasGroups) {
        this.name = name;
        this.cluster = cluster;
        this.mastership = mastership;
        this.hasGroups = hasGroups;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public HaNode self() {
        Node self = cluster.view().self();
        return new NodeValue(self.id(), self.incarnation(), self.uri(), isMaster());
    }

    @Override
    public boolean isMaster() {
        return mastership.isHeld();
    }

    @Override
    public Optional<HaNode> master() {
        ClusterView view = cluster.view();
        return view.masterNode().map(node -> toHaNode(view, node));
    }

    @Override
    public boolean isMaster(String group, @Nullable Object key) {
        return mastership.heldEpoch(partition(group, key)) != 0;
    }

    @Override
    public Optional<HaNode> master(String group, @Nullable Object key) {
        ClusterView view = cluster.view();
        Partition partition = partition(group, key);
        return view.members().stream()
                .filter(node -> view.isMaster(node, partition))
                .map(node -> toHaNode(view, node))
                .findFirst();
    }

    @Override
    public List<HaPartition> partitions(String group) {
        Assignment assignment = cluster.view().assignment();
        List<Assignment.PartitionState> states = assignment.groups().getOrDefault(group, List.of());
        List<HaPartition> partitionsWithMaster = new ArrayList<>();
        for (int number = 0; number < states.size(); number++) {
            Assignment.PartitionState state = states.get(number);
            Assignment.EpochChange change = assignment.changes().get(state.epoch());
            if (state.master() != null && change != null) {
                partitionsWithMaster.add(new PartitionValue(
                        new Partition(group, number).toString(),
                        state.master().nodeId(),
                        state.epoch(),
                        change.at(),
                        change.cause()));
            }
        }
        return List.copyOf(partitionsWithMaster);
    }

    /** Returns the partition of a key. The empty group name stands for the mastership of the whole cluster. */
    private Partition partition(String group, @Nullable Object key) {
        return cluster.view().partition(hasGroups ? group : "", key == null ? null : BalanceSettings.key(key));
    }

    @Override
    public OptionalLong epoch() {
        long epoch = cluster.view().lastEpoch();
        return epoch == 0 ? OptionalLong.empty() : OptionalLong.of(epoch);
    }

    @Override
    public List<HaNode> members() {
        ClusterView view = cluster.view();
        return view.members().stream().map(node -> toHaNode(view, node)).toList();
    }

    public static HaNode toHaNode(ClusterView view, Node node) {
        return new NodeValue(node.id(), node.incarnation(), node.uri(), view.isMaster(node));
    }
}
