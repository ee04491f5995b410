package org.hatask.internal.link;

import java.util.List;
import java.util.stream.Stream;

/**
 * The cluster keys of this node. The node authenticates with the first key, and accepts any of the keys from other nodes.
 *
 * @param all at least one key; callers must not modify the arrays
 */
public record ClusterKeys(List<byte[]> all) {

    public ClusterKeys {
        if (all.isEmpty()) {
            throw new IllegalArgumentException("At least one cluster key is required; set ha.security.key");
        }
        all = List.copyOf(all);
    }

    public static ClusterKeys of(byte[] primary, byte[]... accepted) {
        return new ClusterKeys(
                Stream.concat(Stream.of(primary), Stream.of(accepted)).toList());
    }

    /** Returns the key with which this node authenticates. */
    byte[] primary() {
        return all.get(0);
    }

    /** Omits the keys, because they are secret. */
    @Override
    public String toString() {
        return "ClusterKeys[" + all.size() + " (hidden)]";
    }
}
