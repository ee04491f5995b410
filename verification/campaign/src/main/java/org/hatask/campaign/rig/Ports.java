package org.hatask.campaign.rig;

import java.net.InetSocketAddress;

/** Ports of the loopback interface. */
final class Ports {

    private Ports() {}

    static InetSocketAddress loopback(int port) {
        return new InetSocketAddress("127.0.0.1", port);
    }
}
