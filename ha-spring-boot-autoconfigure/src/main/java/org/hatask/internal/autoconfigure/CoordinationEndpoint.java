package org.hatask.internal.autoconfigure;

import java.nio.file.Path;

/**
 * Where the nodes of the cluster find each other.
 *
 * @param address of the servers, for people
 * @param isOnThisMachine whether nobody can get there but from this machine, so that all nodes are on it
 * @param isUnauthenticated whether whoever gets there may write there, too
 * @param directory of this user, where the nodes of a machine may keep what they share
 */
record CoordinationEndpoint(String address, boolean isOnThisMachine, boolean isUnauthenticated, Path directory) {

    /** Unless there is a better one. */
    static final Path DEFAULT_DIRECTORY = Path.of(System.getProperty("user.home"), ".ha-task");
}
