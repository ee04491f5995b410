package org.hatask.internal.link;

import java.net.InetAddress;
import java.util.HexFormat;

/**
 * The address of a client that tries to open a link. Used to log refused attempts, and to limit those log lines per client.
 *
 * @param text the address for log messages
 * @param group the key that identifies one client: an IPv4 address, or the /64 prefix of an IPv6 address, because one
 *     client usually controls a whole prefix
 */
record ClientAddress(String text, String group) {

    static ClientAddress of(InetAddress address) {
        byte[] bytes = address.getAddress();
        return new ClientAddress(
                address.getHostAddress(), HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 8)));
    }
}
