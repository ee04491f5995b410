package org.hatask.internal.autoconfigure.store;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.SecretCheck;
import org.hatask.internal.autoconfigure.properties.SecurityProperties;
import org.hatask.internal.link.protocol.ClusterKeys;

/**
 * Finds the cluster key, the shared secret with which nodes authenticate each other. The key comes from
 * {@code ha.security.key}. If that property is missing and all nodes must be on this machine, the key comes from a file
 * of the current user.
 *
 * <p>The key is never kept in the coordination store, because every reader of the store could then act as a node.
 */
final class ClusterKeyLookup {

    private ClusterKeyLookup() {}

    /**
     * Returns the keys of this node, or {@link ClusterKeys#NONE} if the node has no key and needs none. Links and the
     * development server need a key. With a database, a node that accepts no links may also start without one.
     *
     * @param listens whether the application has a web server that listens on a port
     * @throws MissingSecretException if a required secret is missing
     */
    static ClusterKeys find(HaProperties properties, CoordinationEndpoint endpoint, boolean listens) {
        boolean usesDatabase = properties.coordination().usesDatabase();
        if (!properties.link().enabled()
                && (usesDatabase || properties.zookeeper().isExternal())) {
            requireSecrets(endpoint, false);
            return ClusterKeys.NONE;
        }
        if (!usesDatabase) {
            return find(properties.security(), endpoint);
        }
        try {
            return find(properties.security(), endpoint);
        } catch (MissingSecretException e) {
            if (listens || properties.link().port() != null) {
                throw e.orWithoutLinks();
            }
            return ClusterKeys.NONE;
        }
    }

    /**
     * Returns the cluster key, followed by the other keys that this node accepts during a key rotation.
     *
     * @throws MissingSecretException if the nodes may be on several machines and the key or the ZooKeeper
     *     credentials are missing
     */
    static ClusterKeys find(SecurityProperties security, CoordinationEndpoint endpoint) {
        byte[] configured = security.keyBytes();
        requireSecrets(endpoint, configured == null);
        byte[] key = configured != null ? configured : readLocalKey(endpoint);
        return new ClusterKeys(Stream.concat(Stream.of(key), security.acceptedKeyBytes().stream())
                .toList());
    }

    private static void requireSecrets(CoordinationEndpoint endpoint, boolean lacksKey) {
        if (!endpoint.isOnThisMachine() && (lacksKey || endpoint.isUnauthenticated())) {
            throw MissingSecretException.of(endpoint, lacksKey);
        }
    }

    static byte[] readLocalKey(CoordinationEndpoint endpoint) {
        Path directory = endpoint.directory();
        try {
            return SecretCheck.bytes(new LocalKeyFile(directory).readOrCreate());
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            throw MissingSecretException.forKeyFile(directory, e);
        }
    }
}
