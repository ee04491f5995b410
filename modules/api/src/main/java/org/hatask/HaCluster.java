package org.hatask;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Provides this node's view of the cluster. An instance is available as a bean.
 *
 * <p>All methods are thread-safe and do not block. They read a local copy of the cluster state, which may briefly lag behind the
 * coordination store. The {@code isMaster} methods also check this node's lease.
 */
public interface HaCluster {

    /** Returns the name of the cluster, which is set by {@code ha.cluster}. */
    String name();

    /** Returns this node. */
    HaNode self();

    /**
     * Returns whether this node holds a valid lease as the master of the cluster. The result becomes false when the lease expires,
     * even if the node is cut off from the coordination store or its process was paused.
     *
     * <p>The lease can expire right after this method returns. Use {@link JdbcFence} to protect database writes.
     */
    boolean isMaster();

    /** Returns the last known master of the cluster, or an empty value while there is none, for example during an election. */
    Optional<HaNode> master();

    /**
     * Returns whether this node holds a valid lease as the master of a group, as {@link #isMaster()} does for the cluster.
     *
     * @param group the name of a {@linkplain HaTask#group() group}
     * @param key a value of the {@link TaskKey} parameter, which selects the partition; null for a group with one master
     */
    boolean isMaster(String group, @Nullable Object key);

    /**
     * Returns the last known master of a group, or an empty value while there is none.
     *
     * @param group the name of a {@linkplain HaTask#group() group}
     * @param key a value of the {@link TaskKey} parameter, which selects the partition; null for a group with one master
     */
    Optional<HaNode> master(String group, @Nullable Object key);

    /**
     * Returns an unmodifiable list of the group's partitions that have a master, ordered by number. The list is empty if the group is
     * unknown, or if the topology lets the master of the cluster execute the tasks of all groups.
     */
    List<HaPartition> partitions(String group);

    /**
     * Returns the epoch of the last known master of the cluster, or an empty value before the first master. The epoch increases with
     * every new master.
     */
    OptionalLong epoch();

    /** Returns an unmodifiable list of the members, ordered by id. The list includes this node once it has joined. */
    List<HaNode> members();
}
