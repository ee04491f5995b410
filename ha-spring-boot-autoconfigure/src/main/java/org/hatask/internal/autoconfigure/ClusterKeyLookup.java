package org.hatask.internal.autoconfigure;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.hatask.internal.link.ClusterKeys;

/**
 * Where the cluster's key comes from: {@code ha.security.key}, and without it, where all nodes can only be on this machine, a file
 * of their user. It is never kept in what the nodes coordinate by, since whoever reads that would be one of them.
 */
final class ClusterKeyLookup {

    private ClusterKeyLookup() {}

    /**
     * @throws MissingSecretException when the nodes may be on several machines, and something is missing that keeps strangers out
     */
    static ClusterKeys find(HaProperties.SecurityProperties security, CoordinationEndpoint place) {
        byte[] configured = security.keyBytes();
        if (!place.isOnThisMachine() && (configured == null || place.isUnauthenticated())) {
            throw MissingSecretException.of(place, configured == null);
        }
        byte[] own = configured != null ? configured : readLocalKey(place);
        return new ClusterKeys(Stream.concat(Stream.of(own), security.acceptedKeyBytes().stream())
                .toList());
    }

    static byte[] readLocalKey(CoordinationEndpoint place) {
        Path directory = place.directory();
        try {
            return SecretCheck.bytes(new LocalKeyFile(directory).readOrCreate());
        } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
            throw MissingSecretException.forKeyFile(directory, e);
        }
    }
}
