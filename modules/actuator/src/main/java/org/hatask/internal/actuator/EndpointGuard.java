package org.hatask.internal.actuator;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What holds at the endpoint beside the application's own rules, since in an application without a login there are none. A page of a
 * stranger can make the browser of somebody who may reach a node ask it under the stranger's own name (DNS rebinding): such a name is
 * none of ours.
 */
public final class EndpointGuard {

    /** How a proxy tells that it is one. */
    private static final Set<String> PROXY_HEADERS =
            Set.of("forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "via");

    private static final Pattern ADDRESS = Pattern.compile("\\[[0-9a-f:.]+]|\\d+(\\.\\d+){3}");

    /** A proxy on this machine may pass on the name that a stranger has called, and that may be any other address. */
    private static final Pattern LOOPBACK_HOST = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

    private final boolean loopbackOnly;
    private final Set<String> names;

    /**
     * @param onlyThisMachine whether to hide the endpoint from requests that seem to come from elsewhere. This is a guess, which a
     *     proxy can defeat
     * @param names by which this node is addressed, besides {@code localhost} and any IP address
     */
    public EndpointGuard(boolean onlyThisMachine, Stream<String> names) {
        this.loopbackOnly = onlyThisMachine;
        this.names = Stream.concat(Stream.of("localhost"), names)
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** What a request is answered with. */
    public enum AccessDecision {
        /** As the endpoint wants. */
        ALLOW,
        /** As if there were no endpoint. */
        NOT_FOUND,
        FORBIDDEN
    }

    /**
     * @param write whether it wants to change something
     * @param loggedIn whether the application knows who asks
     * @param receivedAt address of this machine at which the connection came in, or null where it is not known, or not known whether a
     *     proxy made it. Unlike the other side's address, no header of a proxy changes it
     * @param host the header of this name, with or without a port
     * @param headers names of all headers
     */
    public record EndpointRequest(
            boolean write,
            boolean loggedIn,
            @Nullable String receivedAt,
            @Nullable String host,
            Stream<String> headers) {}

    public AccessDecision decide(EndpointRequest request) {
        String host = name(request.host());
        if (loopbackOnly
                && !(LOOPBACK_HOST.matcher(host).matches()
                        && isLoopback(request.receivedAt())
                        && isDirect(request.headers()))) {
            return AccessDecision.NOT_FOUND;
        }
        boolean known = names.contains(host) || ADDRESS.matcher(host).matches();
        return known || request.loggedIn() || !request.write() ? AccessDecision.ALLOW : AccessDecision.FORBIDDEN;
    }

    private static String name(@Nullable String host) {
        return host == null ? "" : host.toLowerCase(Locale.ROOT).replaceFirst(":\\d*$", "");
    }

    private static boolean isLoopback(@Nullable String address) {
        try {
            return address != null && InetAddress.getByName(address).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private static boolean isDirect(Stream<String> headers) {
        return headers.noneMatch(name -> PROXY_HEADERS.contains(name.toLowerCase(Locale.ROOT)));
    }
}
