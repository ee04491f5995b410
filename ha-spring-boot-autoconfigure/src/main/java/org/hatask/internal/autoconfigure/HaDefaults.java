package org.hatask.internal.autoconfigure;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;

/**
 * Defaults that depend on where the application runs, each of which gives way to whatever it says: with the development
 * server, {@code /actuator/ha} is exposed beside {@code /actuator/health}, as {@link EndpointExposure} describes; no endpoint opens only
 * because the starter brings its library; libraries that the starter brings along are quiet where the engine says the same
 * in its own words; and a test joins no cluster.
 */
final class HaDefaults implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    /** Behind who reads all properties, before who sets up logging by them. */
    static final int AFTER_PROPERTIES = LoggingApplicationListener.DEFAULT_ORDER - 5;

    private static final String INCLUDE = "management.endpoints.web.exposure.include";
    private static final String ENABLED = "ha.enabled";
    private static final String SOURCE = "ha-defaults";

    /** Where Spring Boot's test support has what {@code @SpringBootTest} says, which is never nothing. */
    private static final String TEST_PROPERTY_SOURCE = "Inlined Test Properties";

    /** ZooKeeper and Curator report every lost connection with a stack trace; we say it once, and when it is back. */
    private static final Map<String, String> LOG_LEVELS = Map.of(
            "logging.level.org.apache.zookeeper", "ERROR",
            "logging.level.org.apache.zookeeper.client.StaticHostProvider", "OFF",
            "logging.level.org.apache.zookeeper.server.quorum.LearnerHandler", "OFF",
            "logging.level.org.apache.zookeeper.server.quorum.QuorumCnxManager", "OFF",
            "logging.level.org.apache.curator", "ERROR",
            "logging.level.org.apache.curator.framework.recipes.leader.LeaderLatch", "OFF",
            // Warns of a cache that our balancing does not use.
            "logging.level[org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration$LoadBalancerCaffeineWarnLogger]",
                    "ERROR");

    /** They change the application, or tell what else is in it. */
    private static final List<String> SPRING_CLOUD_ENDPOINTS =
            List.of("refresh", "restart", "pause", "resume", "features", "serviceregistry");

    private static final Pattern BUNDLED_CLOUD_PACKAGES = Pattern.compile(
            "org\\.springframework\\.cloud\\.(autoconfigure|client|commons|configuration|loadbalancer)\\.");

    /** Here people see the nodes' breakers; to change one is for whoever the application allows it. */
    private static final Map<String, String> RESILIENCE4J_ENDPOINTS = Map.of(
            "circuitbreakers",
            "read-only",
            "circuitbreakerevents",
            "read-only",
            "timers",
            "none",
            "timerevents",
            "none");

    /** Spring Cloud cannot refresh beans that were processed ahead of time, and Resilience4j's fail the processing if it is to. */
    private static final Map<String, Object> AHEAD_OF_TIME = Map.of("spring.cloud.refresh.enabled", "false");

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        add(event.getEnvironment());
    }

    static void add(ConfigurableEnvironment environment) {
        if (AheadOfTimeCheck.isAheadOfTime()) {
            environment.getPropertySources().addLast(new MapPropertySource("ha-ahead-of-time", AHEAD_OF_TIME));
        }
        if (environment.getPropertySources().contains(TEST_PROPERTY_SOURCE)) {
            // Only the test itself says otherwise: not the application's files, nor the variables of a machine.
            environment
                    .getPropertySources()
                    .addAfter(TEST_PROPERTY_SOURCE, new MapPropertySource("ha-test", Map.of(ENABLED, "false")));
        }
        Map<String, Object> defaults = new HashMap<>(LOG_LEVELS);
        if (!isSet(environment, INCLUDE) && isForDevelopment(environment)) {
            defaults.put(INCLUDE, "health,ha");
        }
        if (!hasOtherModulesOfSpringCloud()) {
            SPRING_CLOUD_ENDPOINTS.forEach(endpoint -> access(environment, defaults, endpoint, "none"));
        }
        if (!ClassUtils.isPresent("io.github.resilience4j.retry.Retry", HaDefaults.class.getClassLoader())) {
            RESILIENCE4J_ENDPOINTS.forEach((endpoint, access) -> access(environment, defaults, endpoint, access));
        }
        environment.getPropertySources().addLast(new MapPropertySource(SOURCE, defaults));
    }

    /** Whether this node is a cluster of its own, as conditions on the property have it; what it may be is checked later. */
    static boolean isStandalone(ConfigurableEnvironment environment) {
        return "false".equalsIgnoreCase(environment.getProperty(ENABLED));
    }

    /** Returns whether the exposure list in effect is the default from this class. A source that was added later can override it. */
    static boolean hasExposedTheEndpoint(Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (new Binder(source).bind(INCLUDE, Bindable.listOf(String.class)).isBound()) {
                return source.getUnderlyingSource() instanceof PropertySource<?> named
                        && named.getName().equals(SOURCE);
            }
        }
        return false;
    }

    /** On the development server, and behind no proxy, whose requests would all come from this machine. */
    private static boolean isForDevelopment(ConfigurableEnvironment environment) {
        return !isStandalone(environment)
                && Stream.of(
                                "ha.zookeeper.connect-string",
                                "ha.zookeeper.embedded.ensemble",
                                "server.forward-headers-strategy",
                                "server.tomcat.remoteip.remote-ip-header",
                                "server.tomcat.remoteip.protocol-header")
                        .noneMatch(property -> isSet(environment, property))
                && !"jdbc".equalsIgnoreCase(environment.getProperty("ha.coordination.type"))
                && CloudPlatform.getActive(environment) == null;
    }

    private static boolean isSet(ConfigurableEnvironment environment, String property) {
        return Binder.get(environment)
                .bind(property, Bindable.listOf(String.class))
                .isBound();
    }

    private static void access(
            ConfigurableEnvironment environment, Map<String, Object> defaults, String endpoint, String access) {
        String prefix = "management.endpoint." + endpoint;
        // The older property and the newer one exclude each other. Whoever has closed all endpoints gets none opened.
        boolean chosen = environment.containsProperty(prefix + ".enabled")
                || environment.containsProperty("management.endpoints.enabled-by-default")
                || "none".equalsIgnoreCase(environment.getProperty("management.endpoints.access.default"));
        if (!chosen) {
            defaults.put(prefix + ".access", access);
        }
    }

    /** The starter brings the modules whose packages are named here; any other one is the application's own choice. */
    private static boolean hasOtherModulesOfSpringCloud() {
        return ImportCandidates.load(AutoConfiguration.class, HaDefaults.class.getClassLoader())
                .getCandidates()
                .stream()
                .filter(name -> name.startsWith("org.springframework.cloud."))
                .anyMatch(name -> !BUNDLED_CLOUD_PACKAGES.matcher(name).lookingAt());
    }

    /** When all the application's own properties are known, and before logging starts by them. */
    @Override
    public int getOrder() {
        return AFTER_PROPERTIES;
    }
}
