package org.hatask.internal.cluster;

import org.jspecify.annotations.Nullable;

/**
 * A part of the tasks for masters that has a master of its own: a group, or one of the partitions into which a group's keys are
 * divided.
 *
 * @param group its name; empty for what the master of the cluster does
 * @param number from 0; always 0 in a group without keys
 */
public record Partition(String group, int number) {

    /** What the master of the cluster does. */
    public static final Partition CLUSTER = new Partition("", 0);

    /** Most partitions of a group. */
    public static final int MAX_COUNT = 10_000;

    /**
     * The partition of a key. Every node and every version of Java finds the same one.
     *
     * @param partitions how many the group has
     * @param key null where the group has none
     */
    public static Partition of(String group, int partitions, @Nullable String key) {
        if (key == null || partitions == 1) {
            return new Partition(group, 0);
        }
        // The finalizer of MurmurHash3: keys that differ in their last digit alone must not gather in a few partitions.
        int hash = key.hashCode();
        hash = (hash ^ hash >>> 16) * 0x85ebca6b;
        hash = (hash ^ hash >>> 13) * 0xc2b2ae35;
        return new Partition(group, Math.floorMod(hash ^ hash >>> 16, partitions));
    }

    public boolean isCluster() {
        return group.isEmpty();
    }

    /** In messages, and as the name of a fence. */
    @Override
    public String toString() {
        return isCluster() ? "the cluster" : group + "/" + number;
    }
}
