package org.hatask.internal.autoconfigure;

import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.link.MemoryPort;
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

/** Who this node is: known from the start but for the port, which the web server tells. */
final class NodeIdentity {

    private static final Logger log = LoggerFactory.getLogger(NodeIdentity.class);
    private static final int MAX_VERSION_LENGTH = 64;

    private final HaProperties.NodeProperties properties;
    private final ApplicationContext context;
    private final String host;
    private final String incarnation = HexFormat.of().formatHex(randomBytes());
    private final Instant startedAt = Instant.now();
    private final String id;

    /**
     * @param allOnThisMachine whether all nodes are
     */
    NodeIdentity(HaProperties.NodeProperties properties, boolean allOnThisMachine, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
        this.host = host(properties, allOnThisMachine, context.getEnvironment());
        this.id = id(properties, context.getEnvironment());
    }

    private static byte[] randomBytes() {
        byte[] bytes = new byte[12];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    private static String host(
            HaProperties.NodeProperties properties, boolean allOnThisMachine, Environment environment) {
        if (StringUtils.hasText(properties.host())) {
            return properties.host();
        }
        InetAddress bound = environment.getProperty("server.address", InetAddress.class);
        if (bound != null && !bound.isAnyLocalAddress()) {
            return bound.getHostAddress();
        }
        if (allOnThisMachine) {
            return "127.0.0.1";
        }
        InetUtilsProperties wanted =
                Binder.get(environment).bindOrCreate("spring.cloud.inetutils", InetUtilsProperties.class);
        try (InetUtils addresses = new InetUtils(wanted)) {
            return addresses.findFirstNonLoopbackHostInfo().getIpAddress();
        }
    }

    /** Whether nobody can reach these servers but from this machine. */
    static boolean isLoopback(String connectString) {
        return Arrays.stream(connectString.replaceFirst("/.*", "").split(","))
                .map(server -> server.strip().replaceFirst(":\\d+$", ""))
                .allMatch(server -> server.equals("localhost") || server.startsWith("127.") || server.equals("[::1]"));
    }

    /**
     * With a random port, and where there is no web server to give one, no name is the same after a restart: so the incarnation is as
     * good as any.
     */
    private String id(HaProperties.NodeProperties properties, Environment environment) {
        if (StringUtils.hasText(properties.id())) {
            return properties.id();
        }
        String port = environment.getProperty("server.port", "8080");
        boolean named = context.getBeanProvider(EmbeddedServer.class).getIfAvailable() != null && !port.equals("0");
        return host.replaceAll("[^A-Za-z0-9._-]", "_") + ":" + (named ? port : incarnation.substring(0, 8));
    }

    String id() {
        return id;
    }

    /** This node before its web server listens. */
    Node provisional() {
        return node(URI.create("http://" + host), properties.masterEligible(), properties.acceptsTasks());
    }

    /** This node as others see it. Where nobody can reach it, it only calls. */
    Node complete() {
        EmbeddedServer embedded = context.getBeanProvider(EmbeddedServer.class).getIfAvailable();
        EmbeddedServer.RunningServer server = embedded == null ? null : embedded.runningServer();
        if (context.getBeanProvider(MemoryPort.class).getIfAvailable() != null) {
            return node(inMemory(server), properties.masterEligible(), properties.acceptsTasks());
        }
        LinkServerAdapter door =
                context.getBeanProvider(LinkServerAdapter.class).getIfAvailable();
        String closed = unreachableReason(server, door);
        if (closed != null || server == null || door == null) {
            String sentence = "Node {} only calls tasks on other nodes, executes none and is never master, since {}";
            if (properties.acceptsTasks()) {
                log.warn(sentence + ". If that is meant, say so with ha.node.accepts-tasks=false", id, closed);
            } else {
                log.info(sentence, id, closed);
            }
            return node(URI.create("http://" + bracketed(host)), false, false);
        }
        return node(uri(server, door.path()), properties.masterEligible(), properties.acceptsTasks());
    }

    private URI uri(EmbeddedServer.RunningServer server, String path) {
        String scheme = ServerTls.of(context.getEnvironment()) != null ? "https" : "http";
        return URI.create(scheme + "://" + bracketed(host) + ":" + server.port() + path);
    }

    /** Other nodes of this process need no server to reach it; but each has an address of its own. */
    private URI inMemory(EmbeddedServer.@Nullable RunningServer server) {
        return server != null && server.port() > 0
                ? uri(server, "")
                : URI.create("http://" + bracketed(host) + "/" + URLEncoder.encode(id, StandardCharsets.UTF_8));
    }

    private static @Nullable String unreachableReason(
            EmbeddedServer.@Nullable RunningServer server, @Nullable LinkServerAdapter door) {
        if (server == null || server.port() < 0) {
            return "it has no web server that listens: add spring-boot-starter-web or spring-boot-starter-webflux";
        }
        return door != null
                ? door.unsupportedReason(server)
                : "its web server " + server.name()
                        + " accepts no links: use a servlet container with WebSocket support, or WebFlux on Netty"
                        + " (spring-boot-starter-reactor-netty)";
    }

    private static String bracketed(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    private Node node(URI uri, boolean masterEligible, boolean acceptsTasks) {
        return new Node(
                        id,
                        incarnation,
                        uri,
                        NodeState.UP,
                        masterEligible,
                        acceptsTasks,
                        properties.weight(),
                        zone(),
                        startedAt)
                .withVersion(version());
    }

    /** That of the application's load-balanced clients, unless the node has one of its own. */
    private @Nullable String zone() {
        String own = properties.zone();
        return own != null ? own : context.getEnvironment().getProperty("spring.cloud.loadbalancer.zone");
    }

    /** Spring Boot takes it from the jar's manifest, unless it is set. */
    private @Nullable String version() {
        String version = context.getEnvironment().getProperty("spring.application.version");
        return StringUtils.hasText(version) ? OneLine.of(version, MAX_VERSION_LENGTH) : null;
    }
}
