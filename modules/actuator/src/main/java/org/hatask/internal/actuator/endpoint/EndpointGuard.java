package org.hatask.internal.actuator.endpoint;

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
            name that is not this node's, such as that of a load balancer. Protect the endpoint with a login. If only \
            operators can reach this port, use the node's IP address and set management.endpoint.ha.command-roles=* \
            instead."}""";

    /** The limit for the body of a command, whose parameters are all short. */
    static final int MAX_BODY_BYTES = 64 * 1024;

    /** How much of a refused body is read and discarded, before the server may close the connection. */
    static final long MAX_DISCARDED_BYTES = 128 * 1024 * 1024L;

    /** The JSON body of the status 413. */
    static final String TOO_LARGE = """
            {"message": "The command was refused, because its body is larger than the limit of 64 KiB. Nothing was \
            changed. Send only the parameters of the command."}""";

    /** Headers that identify a proxied request. */
    private static final Pattern PROXY_HEADER =
            Pattern.compile("(?i)(x-)?forwarded(-.*)?|x-real-ip|via|x-envoy-.*|.*-(client|connecting)-ip");

    private static final Pattern ADDRESS = Pattern.compile("\\[[0-9a-f:.]+]|\\d+(\\.\\d+){3}");

    /**
     * Only loopback names count as local, because a local proxy may forward the host that a remote client has
     * requested.
     */
    private static final Pattern LOOPBACK_HOST = Pattern.compile("localhost|127(\\.\\d+){3}|\\[::1]");

    /** A pattern needs no lookup of a name, which a header may have put in place of the address. */
    private static final Pattern LOOPBACK_ADDRESS =
            Pattern.compile("127(\\.\\d+){3}|\\[?(0:0:0:0:0:0:0|:):1(%\\w+)?]?");

    /** Spring Boot drops empty segments, but a security rule for {@code /ha/durable} does not match {@code /ha/durable/}. */
    private static final Pattern EMPTY_SEGMENT = Pattern.compile("/(/|;|$)");

    private final boolean loopbackOnly;
    private final boolean hidesProxies;
    private final Set<String> names;

    /**
     * Creates the guard.
     *
     * @param loopbackOnly whether to hide the endpoint from requests that appear to be remote. This is a heuristic,
     *     which a proxy can defeat
     * @param hidesProxies whether the server may remove the headers of proxies before the guard sees them. Each request then appears to
     *     be remote, because a forged {@code X-Forwarded-For} can leave a loopback address as the only trace
     * @param names the host names of this node, in addition to {@code localhost} and IP addresses
     */
    public EndpointGuard(boolean loopbackOnly, boolean hidesProxies, Stream<String> names) {
        this.hidesProxies = hidesProxies;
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
     * @param protocol such as {@code HTTP/1.1}; null if unknown
     * @param receivedAt the local address of the connection, or null. Unlike the remote address, a forged header cannot make it
     *     a loopback address
     * @param sentFrom the remote address, or null. A server may have replaced it with the address of a proxy's client
     * @param host the {@code Host} header, with or without a port
     * @param headers the names of all headers
     */
    public record EndpointRequest(
            String path,
            boolean write,
            boolean loggedIn,
            @Nullable String protocol,
            @Nullable String receivedAt,
            @Nullable String sentFrom,
            @Nullable String host,
            Stream<String> headers) {}

    public AccessDecision decide(EndpointRequest request) {
        if (EMPTY_SEGMENT.matcher(request.path()).find()) {
            return AccessDecision.NOT_FOUND;
        }
        String host = hostWithoutPort(request.host());
        if (loopbackOnly) {
            return appearsLocal(request, host) ? AccessDecision.ALLOW : AccessDecision.NOT_FOUND;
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
        return address != null && LOOPBACK_ADDRESS.matcher(address).matches();
    }

    /** HTTP/1.0 counts as forwarded, because nginx with only {@code proxy_pass} may use that version and adds no header. */
    private boolean appearsLocal(EndpointRequest request, String host) {
        return !hidesProxies
                && LOOPBACK_HOST.matcher(host).matches()
                && isLoopback(request.receivedAt())
                && isLoopback(request.sentFrom())
                && !"HTTP/1.0".equals(request.protocol())
                && request.headers().noneMatch(PROXY_HEADER.asMatchPredicate());
    }
}
