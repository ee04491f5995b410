package org.hatask.internal.node;

import java.util.Locale;

/** Classifies a node's host by the machines that can reach it. Uses no DNS lookup. */
enum HostScope {
    LOOPBACK("a loopback address"),
    WILDCARD("the wildcard address"),
    LINK_LOCAL("a link-local address"),
    CONTAINER_BRIDGE("an address of a container bridge network"),
    /** Other machines may be able to reach the host. */
    ROUTABLE("a routable address");

    private final String description;

    HostScope(String description) {
        this.description = description;
    }

    static HostScope of(String host, Machine.Kind kind) {
        String address = host.toLowerCase(Locale.ROOT).replaceAll("[\\[\\]]", "");
        if (address.matches("localhost(\\.localdomain)?|127(\\.\\d+){3}|[0:]*:0*1")) {
            return LOOPBACK;
        }
        if (address.matches("0\\.0\\.0\\.0|[0:]+")) {
            return WILDCARD;
        }
        if (address.matches("169\\.254(\\.\\d+){2}|fe[89ab].:.*")) {
            return LINK_LOCAL;
        }
        // Docker and Podman use these networks by default. Servers and pods also use the networks of Compose.
        // 172.31 is excluded, because it is the default network of AWS.
        boolean isDefaultBridge = address.matches("(172\\.17|10\\.88)(\\.\\d+){2}|10\\.0\\.2\\.100");
        boolean isComposeBridge = address.matches("172\\.(1[89]|2\\d|30)(\\.\\d+){2}");
        return (isDefaultBridge && kind != Machine.Kind.POD) || (isComposeBridge && kind == Machine.Kind.CONTAINER)
                ? CONTAINER_BRIDGE
                : ROUTABLE;
    }

    String description() {
        return description;
    }
}
