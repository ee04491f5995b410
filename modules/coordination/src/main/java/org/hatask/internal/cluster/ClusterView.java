package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable picture of the cluster. Who wants to wait for another picture waits for {@link #changed()} of the picture
 * it decided upon, so that no change can be missed in between.
 *
 * @param self this node, whether or not it is a member already
 * @param members all members ordered by id, each {@link NodeState#DRAINED} where an operator says so
 * @param master the master, or null while none is known
 * @param formerMaster the last master before there was none, or null while there is one or never was
 * @param masterlessSince since when no master is known, by this node's clock; null while there is one
 * @param lastEpoch epoch of the last known master, 0 before the first
 * @param commands what operators have decided
 * @param assignment who is master of which group
 * @param changed completed, with nothing, when this picture is replaced
 */
public record ClusterView(
        Node self,
        List<Node> members,
        @Nullable Master master,
        @Nullable Master formerMaster,
        @Nullable Instant masterlessSince,
        long lastEpoch,
        OperatorCommands commands,
        Assignment assignment,
        CompletableFuture<Void> changed) {

    public ClusterView {
        members = List.copyOf(members);
    }

    /** Of a cluster without groups. */
    public ClusterView(
            Node self,
            List<Node> members,
            @Nullable Master master,
            @Nullable Master formerMaster,
            @Nullable Instant masterlessSince,
            long lastEpoch,
            OperatorCommands commands,
            CompletableFuture<Void> changed) {
        this(self, members, master, formerMaster, masterlessSince, lastEpoch, commands, Assignment.NONE, changed);
    }

    /** The member with this id. */
    public Optional<Node> member(String id) {
        return members.stream().filter(node -> node.id().equals(id)).findFirst();
    }

    /** The master's node, empty when there is no master or the process that is master is no member (yet). */
    public Optional<Node> masterNode() {
        Master current = master;
        return current == null
                ? Optional.empty()
                : members.stream().filter(current::is).findFirst();
    }

    /** Whether {@code node} is the master as far as this picture tells. */
    public boolean isMaster(Node node) {
        return master != null && master.is(node);
    }

    /**
     * The partition of a key, as long as the group has as many as now.
     *
     * @param group empty for the cluster itself
     */
    public Partition partition(String group, @Nullable String key) {
        if (group.isEmpty()) {
            return Partition.CLUSTER;
        }
        List<Assignment.PartitionState> states = assignment.groups().get(group);
        return Partition.of(group, states == null ? 1 : states.size(), key);
    }

    /** Whether {@code node} is the master of this partition as far as this picture tells. */
    public boolean isMaster(Node node, Partition partition) {
        if (partition.isCluster()) {
            return isMaster(node);
        }
        Assignment.Leader leader = assignment.state(partition).master();
        return leader != null && leader.is(node);
    }

    /** Epoch of that partition's master, or 0 when there is none. */
    public long epoch(Partition partition) {
        if (partition.isCluster()) {
            return master == null ? 0 : master.epoch();
        }
        Assignment.PartitionState state = assignment.state(partition);
        return state.master() == null ? 0 : state.epoch();
    }

    /** All members and this node, which is among them twice once it has joined. */
    public Stream<Node> membersAndSelf() {
        return Stream.concat(Stream.of(self), members.stream());
    }

    /** Whether another node could be master. */
    public boolean canAnotherNodeLead() {
        return members.stream().anyMatch(node -> node.mayLead() && !node.isSameProcessAs(self));
    }

    /** Whether this node is a member. */
    public boolean isJoined() {
        return members.stream().anyMatch(self::isSameProcessAs);
    }
}
