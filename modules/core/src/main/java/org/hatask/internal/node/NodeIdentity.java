package org.hatask.internal.node;

import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeComponents;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.intercept.TaskImports;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.cloud.commons.util.InetUtilsProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Determines the id, incarnation and address of this node. The id stays the same after a restart, whereas the
 * incarnation is a random value for each run. The port is available only after the web server has started, so the
 * description of the node is first {@link #provisional} and later {@link #complete}.
 */
public final class NodeIdentity {

    /** The properties {@code ha.node.*}. */
    public interface Settings {

        @Nullable
        String id();

        @Nullable
        String host();

        @Nullable
        Integer port();

        @Nullable
        String scheme();

        boolean masterEligible();

        boolean acceptsTasks();

        int weight();

        @Nullable
        String zone();

        Set<String> labels();
    }

    /** The location of the coordination store, which shows whether other nodes can be on other machines. */
    public interface StoreLocation {

        boolean isOnThisMachine();

        boolean hasLoopbackAddress();
    }

    private static final Logger log = LoggerFactory.getLogger(NodeIdentity.class);
    private static final int MAX_VERSION_LENGTH = 64;
    private static final Pattern NEEDS_ESCAPE = Pattern.compile("[^A-Za-z0-9._~/%-]|%(?!\\p{XDigit}{2})");
    private static final HexFormat ESCAPES = HexFormat.ofDelimiter("%").withUpperCase();

    private final Settings properties;
    private final ApplicationContext context;
    private final Machine machine;
    private final StoreLocation endpoint;
    private final String host;
    private final String incarnation = HexFormat.of().formatHex(randomBytes());
    private final Instant startedAt = Instant.now();
    private final String id;
    private final boolean isClient;

    public NodeIdentity(Settings properties, StoreLocation endpoint, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
        this.machine = Machine.detect(context.getEnvironment());
        this.endpoint = endpoint;
        this.host = host(properties, endpoint.isOnThisMachine(), context.getEnvironment());
        this.id = id(properties);
        this.isClient = TaskImports.isClient(context);
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[12];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    private static String host(Settings properties, boolean allOnThisMachine, Environment environment) {
        if (StringUtils.hasText(properties.host())) {
            return properties.host();
        }
        InetAddress serverAddress = environment.getProperty("server.address", InetAddress.class);
        if (serverAddress != null && !serverAddress.isAnyLocalAddress()) {
            return serverAddress.getHostAddress();
        }
        if (allOnThisMachine) {
            return "127.0.0.1";
        }
        InetUtilsProperties inetProperties =
                Binder.get(environment).bindOrCreate("spring.cloud.inetutils", InetUtilsProperties.class);
        try (InetUtils addresses = new InetUtils(inetProperties)) {
            return addresses.findFirstNonLoopbackHostInfo().getIpAddress();
        }
    }

    /** Returns whether all servers in the connect string are loopback addresses. */
    public static boolean isLoopback(String connectString) {
        return Arrays.stream(connectString.replaceFirst("/.*", "").split(","))
                .map(server -> server.strip().replaceFirst(":\\d+$", ""))
                .allMatch(server -> HostScope.of(server, Machine.Kind.SERVER) == HostScope.LOOPBACK);
    }

    /**
     * Returns the configured id, or a name and the port. The name is {@code ha.node.host} if that is suitable, and
     * otherwise the name of the {@link Machine}, because a detected address may be in use on other hosts too. With a
     * random port or without a web server, no stable id exists, so the incarnation replaces the port.
     */
    private String id(Settings properties) {
        if (StringUtils.hasText(properties.id())) {
            return properties.id();
        }
        String name = isNamedByHost() ? host : machine.name();
        return name.replaceAll("[^A-Za-z0-9._-]", "_") + ":"
                + Objects.requireNonNullElse(fixedPort(), incarnation.substring(0, 8));
    }

    /** Returns the announced port, or null if the port is random or the node has no web server. */
    private @Nullable String fixedPort() {
        String port =
                Objects.toString(properties.port(), context.getEnvironment().getProperty("server.port", "8080"));
        return EmbeddedServer.willListen(context) && !port.equals("0") ? port : null;
    }

    private boolean hasConfiguredHost() {
        return StringUtils.hasText(properties.host());
    }

    private boolean isNamedByHost() {
        return hasConfiguredHost() && machine.isIdentifiedBy(host);
    }

    /** Logs a warning if other hosts cannot reach the announced address, or if a promotion would not survive a deployment. */
    public void warnAboutDefaults(Node announced, boolean manualElection) {
        HostScope scope =
                HostScope.of(Objects.requireNonNullElse(announced.linkAddress().getHost(), host), machine.kind());
        boolean hasLocalStore = endpoint.isOnThisMachine() || endpoint.hasLoopbackAddress();
        boolean isIntended = (scope == HostScope.LOOPBACK && hasLocalStore)
                || (scope == HostScope.CONTAINER_BRIDGE && hasConfiguredHost());
        if (announced.acceptsLinks() && scope != HostScope.ROUTABLE && !isIntended) {
            log.warn(
                    "Node {} announces {}, which is {}. Nodes on other hosts cannot call this node. Set ha.node.host to"
                            + " an address that all nodes can reach, and ha.link.announced-port if the port is mapped",
                    id,
                    announced.linkAddress(),
                    scope.description());
        }
        boolean hasStableName = isNamedByHost() || machine.kind() == Machine.Kind.SERVER;
        boolean hasStableId = StringUtils.hasText(properties.id()) || (hasStableName && fixedPort() != null);
        if (manualElection && announced.mayBecomeMaster() && !hasStableId) {
            log.warn(
                    "Node {} has a default id, which can change with a restart or a new container. If this node is the"
                            + " appointed master, the cluster then has no master until an operator promotes a node. Set ha.node.id",
                    id);
        }
    }

    /** Identifies the socket on which the web server listens, or returns null if there is none. */
    @Nullable
    String socket() {
        int port = webPort();
        return port <= 0 ? null : machine.socket(context.getEnvironment().getProperty("server.address", ""), port);
    }

    private int webPort() {
        EmbeddedServer embedded = context.getBeanProvider(EmbeddedServer.class).getIfAvailable();
        return embedded == null ? -1 : embedded.port();
    }

    public String id() {
        return id;
    }

    /** Returns the node's description for the time before the web server has started. */
    public Node provisional() {
        return node(URI.create("http://" + host));
    }

    /** Returns the description that other nodes see, except for the links. */
    Node complete(boolean inMemory) {
        if (hasWebServer()) {
            return node(webUri());
        }
        // Nodes in the same process reach each other by this address, which must therefore be unique.
        String path = inMemory ? "/" + URLEncoder.encode(id, StandardCharsets.UTF_8) : "";
        return node(URI.create("http://" + bracketed(host) + path));
    }

    boolean hasWebServer() {
        return webPort() > 0;
    }

    /** Returns the local address of the link port if {@code ha.link.address} is not set, or null for all addresses. */
    @Nullable
    InetAddress defaultLinkAddress() throws UnknownHostException {
        InetAddress serverAddress = context.getEnvironment().getProperty("server.address", InetAddress.class);
        boolean isDevelopment = endpoint.isOnThisMachine() && HostScope.of(host, machine.kind()) == HostScope.LOOPBACK;
        return isDevelopment && (serverAddress == null || serverAddress.isAnyLocalAddress())
                ? InetAddress.getByName(host)
                : serverAddress;
    }

    /** Returns the host, as part of a URI, at which other nodes reach a link port that has this local address. */
    String linkHost(@Nullable InetAddress local) {
        return bracketed(
                hasConfiguredHost() || local == null || local.isAnyLocalAddress() ? host : local.getHostAddress());
    }

    private URI webUri() {
        String serverScheme = WebSettings.usesTls(context.getEnvironment()) ? "https" : "http";
        String scheme = Objects.requireNonNullElse(properties.scheme(), serverScheme);
        int port = Objects.requireNonNullElse(properties.port(), webPort());
        String server = scheme + "://" + bracketed(host) + ":" + port;
        // Other nodes accept only unreserved characters and escapes in the path. Their calls do not need it.
        String address = server
                + NEEDS_ESCAPE
                        .matcher(WebSettings.basePath(context))
                        .replaceAll(
                                found -> "%" + ESCAPES.formatHex(found.group().getBytes(StandardCharsets.UTF_8)));
        return URI.create(address.length() <= RecordCodec.MAX_ADDRESS_LENGTH ? address : server);
    }

    private static String bracketed(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    private Node node(URI uri) {
        return new Node(
                id,
                incarnation,
                uri,
                NodeState.UP,
                properties.masterEligible(),
                properties.acceptsTasks() && !isClient,
                properties.weight(),
                zone(),
                startedAt,
                /* tasks= */ isClient ? Map.of() : null,
                /* slots= */ Map.of(),
                // The versions of two applications cannot be compared.
                isClient ? null : version(),
                NodeLinks.BOTH,
                /* linkUri= */ null,
                /* linkFingerprint= */ null,
                properties.labels(),
                MissingLabels.NONE,
                List.of(),
                NodeComponents.NONE,
                /* hasTaskStore= */ false,
                /* schedulingOff= */ false,
                NodeMarks.NONE,
                WorkReport.NONE,
                Map.of());
    }

    /** Returns {@code ha.node.zone}, or else the zone of the application's load-balanced clients. */
    private @Nullable String zone() {
        String configuredZone = properties.zone();
        String zone = configuredZone != null
                ? configuredZone
                : context.getEnvironment().getProperty("spring.cloud.loadbalancer.zone");
        return zone == null || zone.isBlank() ? null : zone;
    }

    /** Returns the application's version, which Spring Boot reads from the jar's manifest by default. */
    private @Nullable String version() {
        String version = context.getEnvironment().getProperty("spring.application.version");
        return StringUtils.hasText(version) ? OneLine.of(version, MAX_VERSION_LENGTH) : null;
    }
}
