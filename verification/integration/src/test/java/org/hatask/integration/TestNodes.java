package org.hatask.integration;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.curator.test.TestingServer;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.TestZooKeeper;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.security.crypto.password.NoOpPasswordEncoder;

/**
 * Runs several nodes of one application in this JVM, each with its own web server, on a real ZooKeeper server. Use this class
 * to test web servers, ZooKeeper or network traffic. Other tests use {@link org.hatask.test.HaClusterTest} and {@link
 * EngineAlone}.
 */
public final class TestNodes implements AutoCloseable {

    /** Long enough for any election on a busy machine. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Sets the cluster's key, so that no test creates a key file in the home directory. */
    public static final String KEY = "ha.security.key=F/zHe+TieDOBbeqnl1cGavDvMQzHFqXdPvEvlWY/9Uk=";

    /**
     * Extends the connect timeout for tests that count attempts per node. A JVM's first link is slow, so calls would go
     * elsewhere.
     */
    public static final String LONG_CONNECT_TIMEOUT = "ha.link.connect-timeout=20s";

    /** Enables metrics, tracing, HTTP clients and the whole actuator. */
    public static final String ALL_AUTO_CONFIGURATIONS = Boot.NO_DATABASE;

    /** Gives details and commands to a test without a login. */
    private static final List<String> OPEN_ENDPOINT =
            List.of("management.endpoint.ha.show-details=always", "management.endpoint.ha.command-roles=*");

    /** Matches auto-configurations that few tests need and that would slow down the start of all others. */
    private static final Pattern SELDOM_NEEDED = Pattern.compile("org\\.springframework\\.boot\\..*("
            + "[mM]etrics|[oO]bservation|Observability|tracing|OpenTelemetry|[cC]lient|jdbc|sql|transaction|cache|Jmx|audit|info|exchanges|mappings"
            + "|(Beans|Report|Dump|Loggers|LogFileWeb|Sbom|ScheduledTasks|Shutdown|Startup)Endpoint).*"
            + "|io\\.github\\.resilience4j\\..*(Bulkhead|RateLimiter|Retry|TimeLimiter|Timer).*");

    private static final String EXCLUDE_SELDOM_NEEDED =
            ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(SELDOM_NEEDED.asMatchPredicate())
                    .collect(Collectors.joining(",", "spring.autoconfigure.exclude=", ""));

    private final Class<?> application;
    private final List<String> properties;
    private final TestingServer zooKeeper;
    private final Map<String, ConfigurableApplicationContext> nodes = new LinkedHashMap<>();
    private boolean hasTaskDatabase;

    /** @param properties applied to every node */
    public TestNodes(Class<?> application, String... properties) throws Exception {
        this.application = application;
        this.properties = new ArrayList<>(OPEN_ENDPOINT);
        this.properties.addAll(List.of(properties));
        // A tick of 200 ms makes leases quick.
        // The session timeout stays normal, because a busy machine stalls for seconds.
        this.zooKeeper = TestZooKeeper.start(200);
    }

    /** Returns a builder for a web application, for tests that configure the coordination store themselves. */
    public static SpringApplicationBuilder application(Class<?> application) {
        return new SpringApplicationBuilder(application)
                .bannerMode(Banner.Mode.OFF)
                .initializers(context -> context.addBeanFactoryPostProcessor(TestNodes::disableSlowFeatures))
                .properties(
                        "server.port=0",
                        "spring.application.name=test",
                        "spring.jmx.enabled=false",
                        "management.tracing.enabled=false",
                        EXCLUDE_SELDOM_NEEDED);
    }

    /**
     * Disables BCrypt, which is deliberately slow on every request, and Jackson's mixin scan, which reads all classes at every
     * start.
     */
    @SuppressWarnings("deprecation")
    private static void disableSlowFeatures(ConfigurableListableBeanFactory beans) {
        beans.registerSingleton("passwords", NoOpPasswordEncoder.getInstance());
        Stream.of(beans.getBeanDefinitionNames())
                .filter(name -> name.contains("MixinModule"))
                .forEach(((BeanDefinitionRegistry) beans)::removeBeanDefinition);
    }

    /**
     * Makes the nodes store their tasks in a new H2 database. Call this method before the first node starts. A node has
     * two slots for each task, unless the test sets {@code ha.durable.slots}.
     */
    public TestNodes withTasksInH2() {
        hasTaskDatabase = true;
        properties.addAll(List.of(
                "ha.task-store.type=jdbc",
                "ha.task-store.data-source=taskDatabase",
                "spring.datasource.name=" + UUID.randomUUID()));
        return this;
    }

    /** Makes details and commands need a role, as they do by default. Call this method before the first node starts. */
    public TestNodes withProtectedEndpoint() {
        properties.removeAll(OPEN_ENDPOINT);
        return this;
    }

    private void registerTaskDatabase(ConfigurableApplicationContext context) {
        if (hasTaskDatabase) {
            RootBeanDefinition definition = new RootBeanDefinition(FlakyDatabase.class);
            definition.setDefaultCandidate(false); // Otherwise Spring Boot starts JPA, which is slow.
            ((BeanDefinitionRegistry) context).registerBeanDefinition("taskDatabase", definition);
        }
    }

    public TestingServer zooKeeper() {
        return zooKeeper;
    }

    /** Starts a node without waiting for it to join. */
    public ConfigurableApplicationContext start(String id, String... moreProperties) {
        return start(application, id, moreProperties);
    }

    /** Starts a node with a different application, for example another version. */
    public ConfigurableApplicationContext start(Class<?> other, String id, String... moreProperties) {
        List<String> all = new ArrayList<>(List.of(
                KEY,
                // Without the development server, the application has to expose the endpoint itself.
                "management.endpoints.web.exposure.include=health,ha",
                "ha.node.id=" + id,
                "ha.zookeeper.connect-string=" + zooKeeper.getConnectString(),
                "ha.zookeeper.tick-time=200ms",
                "logging.level.org.apache.zookeeper=ERROR",
                "logging.level.org.apache.curator=ERROR"));
        all.addAll(properties);
        all.addAll(List.of(moreProperties));
        ConfigurableApplicationContext context = application(other)
                .initializers(this::registerTaskDatabase)
                .properties(all.toArray(String[]::new))
                .run();
        nodes.put(id, context);
        return context;
    }

    /** Starts nodes and waits until all see each other and the same master. */
    public TestNodes startAll(String... ids) {
        for (String id : ids) {
            start(id);
        }
        awaitAgreement();
        return this;
    }

    public void awaitAgreement() {
        List<HaCluster> all =
                nodes.keySet().stream().map(id -> bean(id, HaCluster.class)).toList();
        Set<String> running = incarnations(all.stream().map(HaCluster::self));
        await().until(() -> {
            Set<String> leading =
                    incarnations(all.stream().filter(HaCluster::isMaster).map(HaCluster::self));
            return leading.size() == 1
                    && nodes.values().stream().noneMatch(TestNodes::seesStartingMember)
                    && all.stream()
                            .allMatch(node -> incarnations(node.members().stream())
                                            .equals(running)
                                    && incarnations(node.master().stream()).equals(leading));
        });
    }

    private static boolean seesStartingMember(ConfigurableApplicationContext node) {
        return node.getBean(ClusterParts.class).state().view().members().stream()
                .anyMatch(member -> member.marks().starting());
    }

    private static Set<String> incarnations(Stream<HaNode> nodes) {
        return nodes.map(HaNode::incarnation).collect(Collectors.toSet());
    }

    public Mastership mastership(String id) {
        return node(id).getBean(ClusterParts.class).election().mastership();
    }

    public ConfigurableApplicationContext node(String id) {
        return nodes.get(id);
    }

    public <T> T bean(String id, Class<T> type) {
        return node(id).getBean(type);
    }

    public int port(String id) {
        return node(id).getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    /** Returns the address that the node announces for links, or null if the node does not listen. */
    public URI linkUri(String id) {
        return bean(id, ClusterParts.class).state().view().self().linkUri();
    }

    /** Returns the master's id as the first node reports it. Waits until that node reports a master. */
    public String masterId() {
        HaCluster first = bean(nodes.keySet().iterator().next(), HaCluster.class);
        return first.master()
                .or(() -> await().until(first::master, Optional::isPresent))
                .orElseThrow()
                .id();
    }

    /** Submits an operator command on a node and waits for the command to finish. */
    public OperatorAction execute(String at, OperatorAction.CommandKind kind, String node) {
        return Operator.execute(node(at), kind, node);
    }

    /**
     * Makes the node master, with a promote command if necessary. The initial master depends on the election strategy, and with
     * {@code lowest-node-id} that master may be about to hand over to a lower id.
     */
    public void makeMaster(String id) {
        if (!mastership(id).isHeld()) {
            execute(id, OperatorAction.CommandKind.PROMOTE, id);
        }
        await().until(() -> mastership(id).isHeld()
                && nodes.values().stream()
                        .allMatch(context -> context.getBean(HaCluster.class)
                                .master()
                                .filter(master -> master.id().equals(id))
                                .isPresent()));
    }

    /** Returns the sorted ids of all running nodes except the master. */
    public List<String> workerIds() {
        String master = masterId();
        return nodes.keySet().stream().filter(id -> !id.equals(master)).sorted().toList();
    }

    /** Stops a node gracefully. */
    public void stop(String id) {
        nodes.remove(id).close();
    }

    /** Removes a node that the test has already closed. */
    public void forget(String id) {
        nodes.remove(id);
    }

    @Override
    public void close() throws IOException {
        List.copyOf(nodes.values()).forEach(ConfigurableApplicationContext::close);
        zooKeeper.close();
    }
}
