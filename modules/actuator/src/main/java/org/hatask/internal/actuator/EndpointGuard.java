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
    private static final Set<String> PASSED_ON =
            Set.of("forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "via");

    private static final Pattern ADDRESS = Pattern.compile("\\[[0-9a-f:.]+]|\\d+(\\.\\d+){3}");

    /** A proxy on this machine may pass on the name that a stranger has called, and that may be any other address. */
    private static final Pattern THIS_MACHINE = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

    private final boolean onlyThisMachine;
    private final Set<String> names;

    /**
     * @param onlyThisMachine whether to hide the endpoint from requests that seem to come from elsewhere. This is a guess, which a
     *     proxy can defeat
     * @param names by which this node is addressed, besides {@code localhost} and any IP address
     */
    public EndpointGuard(boolean onlyThisMachine, Stream<String> names) {
        this.onlyThisMachine = onlyThisMachine;
        this.names = Stream.concat(Stream.of("localhost"), names)
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** What a request is answered with. */
    public enum Answer {
        /** As the endpoint wants. */
        ITS_OWN,
        /** As if there were no endpoint. */
        NOT_FOUND,
        FORBIDDEN
    }

    /**
     * @param order whether it wants to change something
     * @param loggedIn whether the application knows who asks
     * @param receivedAt address of this machine at which the connection came in, or null where it is not known, or not known whether a
     *     proxy made it. Unlike the other side's address, no header of a proxy changes it
     * @param host the header of this name, with or without a port
     * @param headers names of all headers
     */
    public record Request(
            boolean order,
            boolean loggedIn,
            @Nullable String receivedAt,
            @Nullable String host,
            Stream<String> headers) {}

    public Answer answer(Request request) {
        String host = name(request.host());
        if (onlyThisMachine
                && !(THIS_MACHINE.matcher(host).matches()
                        && isLoopback(request.receivedAt())
                        && isDirect(request.headers()))) {
            return Answer.NOT_FOUND;
        }
        boolean known = names.contains(host) || ADDRESS.matcher(host).matches();
        return known || request.loggedIn() || !request.order() ? Answer.ITS_OWN : Answer.FORBIDDEN;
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
        return headers.noneMatch(name -> PASSED_ON.contains(name.toLowerCase(Locale.ROOT)));
    }
}
