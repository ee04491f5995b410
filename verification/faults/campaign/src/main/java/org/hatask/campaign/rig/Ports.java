package org.hatask.campaign.rig;

import java.net.InetSocketAddress;

/** Creates addresses on the loopback interface. */
final class Ports {

    private Ports() {}

    static InetSocketAddress loopback(int port) {
        return new InetSocketAddress("127.0.0.1", port);
    }
}
