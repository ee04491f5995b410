package org.hatask.internal.actuator.endpoint;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Protects {@link HaEndpoint} in addition to the application's security rules, which may not exist. With DNS rebinding,
 * a malicious web page can make a browser send requests to a node under the attacker's host name. The guard therefore
 * rejects unauthenticated commands for unknown host names. If the endpoint is exposed only by the defaults for
 * development, the guard also hides the endpoint from remote clients. Immutable.
 */
public final class EndpointGuard {

    static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    /** The JSON body for {@link AccessDecision#FORBIDDEN}. An application's error page would hide the reason. */
    static final String LOGIN_REQUIRED = """
            {"loginRequired": true, "message": "The command was refused, because it has no login and was sent to a host \
            name that is not this node's, such as that of a load balancer. Protect the endpoint with a login, or use \
            the node's IP address."}""";

    /** The limit for the body of a command, whose parameters are all short. */
    static final int MAX_BODY_BYTES = 64 * 1024;

    /** How much of a refused body is read and discarded, before the server may close the connection. */
    static final long MAX_DISCARDED_BYTES = 128 * 1024 * 1024L;

    /** The JSON body of the status 413. */
    static final String TOO_LARGE = """
            {"message": "The command was refused, because its body is larger than the limit of 64 KiB. Nothing was \
            changed. Send only the parameters of the command."}""";

    /** Headers that identify a proxied request. */
    private static final Set<String> PROXY_HEADERS =
            Set.of("forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "via");

    private static final Pattern ADDRESS = Pattern.compile("\\[[0-9a-f:.]+]|\\d+(\\.\\d+){3}");

    /**
     * Only loopback names count as local, because a local proxy may forward the host that a remote client has
     * requested.
     */
    private static final Pattern LOOPBACK_HOST = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

    /** Spring Boot drops empty segments, but a security rule for {@code /ha/durable} does not match {@code /ha/durable/}. */
    private static final Pattern EMPTY_SEGMENT = Pattern.compile("/(/|;|$)");

    private final boolean loopbackOnly;
    private final Set<String> names;

    /**
     * Creates the guard.
     *
     * @param loopbackOnly whether to hide the endpoint from requests that appear to be remote. This is a heuristic,
     *     which a proxy can defeat
     * @param names the host names of this node, in addition to {@code localhost} and IP addresses
     */
    public EndpointGuard(boolean loopbackOnly, Stream<String> names) {
        this.loopbackOnly = loopbackOnly;
        this.names = Stream.concat(Stream.of("localhost"), names)
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The guard's decision about a request. */
    public enum AccessDecision {
        /** The request is passed to the endpoint. */
        ALLOW,
        /** The response pretends that the endpoint does not exist. */
        NOT_FOUND,
        FORBIDDEN
    }

    /**
     * The properties of a request that the guard checks.
     *
     * @param write whether the request can change state
     * @param loggedIn whether the application has authenticated the caller
     * @param receivedAt the local address of the connection; null if the address is unknown, or if the request may
     *     have come through a proxy whose headers are not visible. Unlike the remote address, this address cannot be
     *     changed by proxy headers
     * @param host the {@code Host} header, with or without a port
     * @param headers the names of all headers
     */
    public record EndpointRequest(
            String path,
            boolean write,
            boolean loggedIn,
            @Nullable String receivedAt,
            @Nullable String host,
            Stream<String> headers) {}

    public AccessDecision decide(EndpointRequest request) {
        if (EMPTY_SEGMENT.matcher(request.path()).find()) {
            return AccessDecision.NOT_FOUND;
        }
        String host = hostWithoutPort(request.host());
        if (loopbackOnly
                && !(LOOPBACK_HOST.matcher(host).matches()
                        && isLoopback(request.receivedAt())
                        && isDirect(request.headers()))) {
            return AccessDecision.NOT_FOUND;
        }
        // DNS rebinding needs a host name, so an IP address is safe.
        boolean isTrustedHost = names.contains(host) || ADDRESS.matcher(host).matches();
        return isTrustedHost || request.loggedIn() || !request.write()
                ? AccessDecision.ALLOW
                : AccessDecision.FORBIDDEN;
    }

    private static String hostWithoutPort(@Nullable String host) {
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
