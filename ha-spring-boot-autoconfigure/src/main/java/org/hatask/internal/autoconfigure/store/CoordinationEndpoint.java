package org.hatask.internal.autoconfigure.store;

import java.nio.file.Path;
import org.hatask.internal.node.NodeIdentity;

/**
 * The location and accessibility of the coordination store. That store, ZooKeeper or a database, holds the members and
 * the master. Its accessibility decides which secrets must be configured; see {@link ClusterKeyLookup}.
 *
 * @param address the address of the servers, for messages
 * @param isOnThisMachine whether the store is reachable only from this machine, so that all nodes must be local
 * @param isUnauthenticated whether every client that reaches the store can write to the store
 * @param directory the current user's directory for files that the local nodes share
 */
record CoordinationEndpoint(String address, boolean isOnThisMachine, boolean isUnauthenticated, Path directory)
        implements NodeIdentity.StoreLocation {

    /** Used unless the development server (see {@link CoordinationServer}) provides a data directory. */
    static final Path DEFAULT_DIRECTORY = Path.of(System.getProperty("user.home"), ".ha-task");

    /** Returns whether this node connects to the store over loopback. A proxy there may lead to another machine. */
    @Override
    public boolean hasLoopbackAddress() {
        return address.startsWith("jdbc:")
                ? DatabaseAddress.of(address).isOnThisMachine()
                : NodeIdentity.isLoopback(address);
    }
}
