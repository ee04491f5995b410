package org.hatask;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as this node sees it; a bean to inject. Every method is thread-safe, never blocks and answers from the
 * newest view the node has, which may lag behind by the time ZooKeeper needs to tell it.
 */
public interface HaCluster {

    /** Name of the cluster, {@code ha.cluster}. */
    String name();

    /** This node. */
    HaNode self();

    /** Role of this node: {@link Role#MASTER} exactly while {@link #isMaster()}. */
    default Role role() {
        return isMaster() ? Role.MASTER : Role.WORKER;
    }

    /**
     * Whether this node is master at this moment by its own lease. Other than a flag, this turns false by itself when the
     * node can no longer be sure, also while it is cut off from ZooKeeper or was paused.
     */
    boolean isMaster();

    /** The master as last heard of; empty during an election. */
    Optional<HaNode> master();

    /**
     * Whether this node is the master of a group at this moment, by its own lease; as {@link #isMaster()}.
     *
     * @param group as in {@link HaTask#group()}
     * @param key as for {@link MasterKey}; null in a group with one master
     */
    boolean isMaster(String group, @Nullable Object key);

    /**
     * The master of a group as last heard of; empty while there is none.
     *
     * @param group as in {@link HaTask#group()}
     * @param key as for {@link MasterKey}; null in a group with one master
     */
    Optional<HaNode> master(String group, @Nullable Object key);

    /**
     * The parts of a group that have a master, by number. Empty for an unknown group, and where the cluster's master executes the tasks of
     * all groups.
     */
    List<HaPartition> partitions(String group);

    /** Epoch of the last known master; it grows with every change of master. Empty before the first. */
    OptionalLong epoch();

    /** All members, this node included once it has joined, ordered by id. */
    List<HaNode> members();
}
