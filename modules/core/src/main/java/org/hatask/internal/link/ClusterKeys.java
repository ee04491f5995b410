package org.hatask.internal.link;

import java.util.List;
import java.util.stream.Stream;

/**
 * The keys of the cluster: with the first one this node proves itself, and each is good enough as another node's proof.
 *
 * @param all not empty; the bytes are not changed by anybody
 */
public record ClusterKeys(List<byte[]> all) {

    public ClusterKeys {
        if (all.isEmpty()) {
            throw new IllegalArgumentException("a node needs the cluster's key");
        }
        all = List.copyOf(all);
    }

    public static ClusterKeys of(byte[] own, byte[]... accepted) {
        return new ClusterKeys(
                Stream.concat(Stream.of(own), Stream.of(accepted)).toList());
    }

    /** With which this node proves itself. */
    byte[] primary() {
        return all.get(0);
    }

    /** Never the keys themselves. */
    @Override
    public String toString() {
        return "ClusterKeys[" + all.size() + " (hidden)]";
    }
}
