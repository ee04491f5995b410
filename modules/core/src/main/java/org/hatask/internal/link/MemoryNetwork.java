package org.hatask.internal.link;

import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.link.protocol.ClusterKeys;

/**
 * Connects nodes within one JVM without sockets, for example in a test cluster. The links use the same handshake and
 * protocol as links between machines. Each node has a {@link MemoryPort}, which can simulate network failures.
 * Thread-safe.
 */
public final class MemoryNetwork {

    private final Set<MemoryPort> ports = ConcurrentHashMap.newKeySet();
    private final ClusterKeys keys = ClusterKeys.random();

    /** Returns the random cluster key that all nodes of this network share. */
    public ClusterKeys keys() {
        return keys;
    }

    void add(MemoryPort port) {
        ports.add(port);
    }

    void remove(MemoryPort port) {
        ports.remove(port);
    }

    MemoryPort findPort(URI uri) throws Connector.RefusedException {
        return ports.stream()
                .filter(port -> port.listensAt(uri))
                .findFirst()
                .orElseThrow(Connector.RefusedException::new);
    }
}
