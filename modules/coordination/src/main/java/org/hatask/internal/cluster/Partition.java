package org.hatask.internal.cluster;

import org.jspecify.annotations.Nullable;

/**
 * A set of MASTER tasks that has a master of its own: a whole group, or one share of a group's keys. A group is a name that MASTER tasks
 * declare to get a master apart from the master of the cluster. A key is the argument of a call, such as an account number, that selects
 * the partition.
 *
 * @param group the group name; empty for the tasks of the cluster's master
 * @param number the index, starting at 0; always 0 in a group without keys
 */
public record Partition(String group, int number) {

    /** The tasks of the cluster's master. */
    public static final Partition CLUSTER = new Partition("", 0);

    /** The highest partition count of a group. */
    public static final int MAX_COUNT = 10_000;

    /**
     * Returns the partition of a key. The result is the same on every node and in every Java version.
     *
     * @param partitions the group's partition count
     * @param key the key, or null if the group has no keys
     */
    public static Partition of(String group, int partitions, @Nullable String key) {
        if (key == null || partitions == 1) {
            return new Partition(group, 0);
        }
        // The finalizer of MurmurHash3.
        // Without it, keys that differ only in the last digit would crowd into a few partitions.
        int hash = key.hashCode();
        hash = (hash ^ hash >>> 16) * 0x85ebca6b;
        hash = (hash ^ hash >>> 13) * 0xc2b2ae35;
        return new Partition(group, Math.floorMod(hash ^ hash >>> 16, partitions));
    }

    public boolean isCluster() {
        return group.isEmpty();
    }

    /** Returns the name that is used in messages and for the partition's fence. */
    @Override
    public String toString() {
        return isCluster() ? "the cluster" : group + "/" + number;
    }
}
