package org.hatask.internal.link.protocol;

import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Stream;

/**
 * The shared secrets with which the nodes of a cluster authenticate each other. This node authenticates with the first
 * key, and accepts any of the keys from other nodes, so the key can be replaced one node at a time.
 *
 * @param all at least one key; callers must not modify the arrays
 */
public record ClusterKeys(List<byte[]> all) {

    /** Stands for a missing key on a node that uses no links. The key is random, so no other node has it. */
    public static final ClusterKeys NONE = random();

    public ClusterKeys {
        if (all.isEmpty()) {
            throw new IllegalArgumentException("At least one cluster key is required; set ha.security.key");
        }
        all = List.copyOf(all);
    }

    /** Returns a new random key. */
    public static ClusterKeys random() {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return of(key);
    }

    public static ClusterKeys of(byte[] ownKey, byte[]... accepted) {
        return new ClusterKeys(
                Stream.concat(Stream.of(ownKey), Stream.of(accepted)).toList());
    }

    /** Returns the key with which this node authenticates. The name is unrelated to the primary (master) node. */
    byte[] primary() {
        return all.get(0);
    }

    /** Omits the keys, because they are secret. */
    @Override
    public String toString() {
        return "ClusterKeys[" + all.size() + " (hidden)]";
    }
}
