package org.hatask.internal.autoconfigure;

import java.nio.file.Path;
import org.hatask.HaException;
import org.jspecify.annotations.Nullable;

/** A node that would be open to strangers does not start. */
final class MissingSecretException extends HaException {

    private static final String KEY = "\n    ha.security.key, or HA_SECURITY_KEY, from: openssl rand -base64 32";
    private static final String ZOOKEEPER =
            "\n    ha.zookeeper.auth, or HA_ZOOKEEPER_AUTH, from: echo ha:$(openssl rand -hex 16)";

    private MissingSecretException(String problem, String secrets, @Nullable Throwable cause) {
        super(problem, "Set on every node, to the same value:" + secrets, cause);
    }

    /** @param lacksKey whether there is no key */
    static MissingSecretException of(CoordinationEndpoint place, boolean lacksKey) {
        return new MissingSecretException(
                "The nodes of this cluster may be on several machines, since they find each other at " + place.address()
                        + ", and nothing keeps strangers out there.",
                (lacksKey ? KEY : "") + (place.isUnauthenticated() ? ZOOKEEPER : ""),
                null);
    }

    static MissingSecretException forKeyFile(Path directory, Exception cause) {
        return new MissingSecretException(
                "The key by which the nodes of this machine know each other cannot be kept in " + directory + ": "
                        + cause.getMessage() + ".",
                KEY,
                cause);
    }
}
