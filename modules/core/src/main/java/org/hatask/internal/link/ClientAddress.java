package org.hatask.internal.link;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The address of a client that tries to open a link, as reported by the web server. Used to log refused attempts and to
 * limit those log lines per client. Behind a proxy the value comes from a header and cannot be trusted. Only valid IP
 * addresses are therefore logged, and all other values count as one client.
 *
 * @param text the address for log messages
 * @param group the key that identifies one client: an IPv4 address, or the /64 prefix of an IPv6 address, because one
 *     client usually controls a whole prefix
 */
public record ClientAddress(String text, String group) {

    private static final Pattern IPV4 = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
    private static final Pattern IPV6 = Pattern.compile("\\[?([0-9A-Fa-f:.]{2,45})(%[0-9A-Za-z]{1,16})?]?");
    private static final ClientAddress UNREADABLE = new ClientAddress("an unreadable address", "");

    public static ClientAddress of(@Nullable String remote) {
        if (remote == null) {
            return UNREADABLE;
        }
        if (IPV4.matcher(remote).matches()) {
            return new ClientAddress(remote, remote);
        }
        var ipv6 = IPV6.matcher(remote);
        if (!ipv6.matches() || remote.indexOf(':') < 0) {
            return UNREADABLE;
        }
        try {
            // A literal with a colon and hexadecimal digits never causes a DNS lookup.
            InetAddress address = InetAddress.getByName(ipv6.group(1));
            byte[] bytes = address.getAddress();
            // Four bytes result from an IPv4 address in IPv6 notation. Otherwise the group is the first eight bytes,
            // padded with zeros.
            return bytes.length == 4
                    ? new ClientAddress(address.getHostAddress(), address.getHostAddress())
                    : new ClientAddress(
                            address.getHostAddress(),
                            InetAddress.getByAddress(Arrays.copyOf(Arrays.copyOf(bytes, 8), 16))
                                    .getHostAddress());
        } catch (UnknownHostException e) {
            return UNREADABLE;
        }
    }
}
