package org.hatask.internal.autoconfigure.startup;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.internal.proxy.TestSupport;
import org.springframework.aot.AotDetector;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ApplicationListener;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Adds default values for Spring properties. The application can override them, with one exception: in a test,
 * the node is standalone and does not encrypt tasks, unless the test's own properties change that.
 *
 * <ul>
 *   <li>With the development server, which is the embedded ZooKeeper that runs if no store is configured, {@code
 *       /actuator/ha} is exposed next to {@code /actuator/health}; see {@code EndpointExposure}.
 *   <li>Resilience4j's endpoint is read-only, unless the application uses that library itself or names the endpoint.
 *   <li>If the node uses ZooKeeper, that library logs only errors.
 *   <li>On a standalone node, the start of a {@code @MasterOnly} bean has time for a breakpoint.
 *   <li>A {@code @SpringBootTest} does not join a cluster.
 * </ul>
 */
public final class HaDefaults implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    /** Runs after the properties are loaded and before logging is configured. */
    public static final int AFTER_PROPERTIES = LoggingApplicationListener.DEFAULT_ORDER - 5;

    private static final String EXPOSURE_PROPERTY = "management.endpoints.web.exposure.include";
    private static final String STANDALONE_PROPERTY = "ha.standalone";
    private static final String START_TIMEOUT_PROPERTY = "ha.master-only.start-timeout";
    private static final String SOURCE_NAME = "ha-defaults";

    /**
     * Spring Cloud cannot refresh AOT-processed beans, so refreshing is switched off. Otherwise Resilience4j would
     * declare refreshable beans, which make the AOT processing fail.
     */
    private static final Map<String, Object> AHEAD_OF_TIME = Map.of("spring.cloud.refresh.enabled", "false");

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        addDefaults(event.getEnvironment());
    }

    static void addDefaults(ConfigurableEnvironment environment) {
        if (isAheadOfTime()) {
            environment.getPropertySources().addLast(new MapPropertySource("ha-ahead-of-time", AHEAD_OF_TIME));
        }
        if (TestSupport.isSpringBootTest(environment)) {
            // Only the test itself can override this value. The application's files and environment variables cannot.
            environment
                    .getPropertySources()
                    .addAfter(
                            TestSupport.TEST_PROPERTY_SOURCE,
                            new MapPropertySource("ha-test", Map.of(STANDALONE_PROPERTY, "true")));
            if (isStandalone(environment)) {
                // Encryption would need the key of production.
                environment
                        .getPropertySources()
                        .addAfter(
                                TestSupport.TEST_PROPERTY_SOURCE,
                                new MapPropertySource("ha-test-store", Map.of("ha.task-store.encrypt", "false")));
            }
        }
        Map<String, Object> defaults = new HashMap<>();
        if (usesZooKeeper(environment)) {
            // ZooKeeper logs a stack trace for every attempt to connect. HA Task logs the loss and the recovery once.
            limitLog(environment, defaults, "org.apache.zookeeper", "ERROR");
        }
        if (!isSet(environment, EXPOSURE_PROPERTY) && isForDevelopment(environment)) {
            defaults.put(EXPOSURE_PROPERTY, "health,ha");
        }
        if (!isSet(environment, START_TIMEOUT_PROPERTY) && isStandalone(environment)) {
            defaults.put(START_TIMEOUT_PROPERTY, "10m");
        }
        if (!LibraryConfigurationFilter.isResilience4jUsed(environment) && !exposes(environment, "circuitbreakers")) {
            makeReadOnly(environment, defaults, "circuitbreakers");
        }
        environment.getPropertySources().addLast(new MapPropertySource(SOURCE_NAME, defaults));
    }

    /** Returns whether AOT processing is running, or the application starts with AOT-generated code. */
    public static boolean isAheadOfTime() {
        return AotDetector.useGeneratedArtifacts() || Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING);
    }

    /**
     * Returns whether {@code ha.standalone} is true, by the same rule as the conditions on that property. {@code
     * PropertyNameCheck} validates the value later.
     */
    public static boolean isStandalone(ConfigurableEnvironment environment) {
        return "true".equalsIgnoreCase(environment.getProperty(STANDALONE_PROPERTY));
    }

    /**
     * Returns whether the exposure list in effect is the default from this class. A source that was added later can
     * override the default.
     */
    public static boolean isEndpointExposedByDefault(Environment environment) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            if (new Binder(source)
                    .bind(EXPOSURE_PROPERTY, Bindable.listOf(String.class))
                    .isBound()) {
                return source.getUnderlyingSource() instanceof PropertySource<?> propertySource
                        && propertySource.getName().equals(SOURCE_NAME);
            }
        }
        return false;
    }

    /**
     * Returns whether the node uses the development server and no proxy is configured. The endpoint that is exposed by
     * default serves only local requests, and behind a proxy all requests could appear to be local. Ahead-of-time
     * processing would fix this default during the build, when the properties of the deployment are still missing.
     */
    private static boolean isForDevelopment(ConfigurableEnvironment environment) {
        return usesZooKeeper(environment)
                && !isAheadOfTime()
                && !isSet(environment, "ha.zookeeper.connect-string")
                && !expectsProxy(environment);
    }

    /** Returns whether the application runs on a cloud platform, or a property makes it evaluate the headers of proxies. */
    public static boolean expectsProxy(Environment environment) {
        Binder binder = Binder.get(environment);
        return CloudPlatform.getActive(environment) != null
                || Stream.of(
                                "server.request.header.forwarded.strategy", // Replaces the next one in Spring Boot 4.2.
                                "server.forward-headers-strategy",
                                "server.tomcat.remoteip.remote-ip-header",
                                "server.tomcat.remoteip.protocol-header")
                        .map(property -> binder.bind(property, String.class).orElseGet(() -> ""))
                        .anyMatch(value -> !value.isBlank() && !value.strip().equalsIgnoreCase("none"));
    }

    private static boolean isSet(ConfigurableEnvironment environment, String property) {
        return Binder.get(environment)
                .bind(property, Bindable.listOf(String.class))
                .isBound();
    }

    static boolean hasProperties(Environment environment, String prefix) {
        return Binder.get(environment)
                .bind(prefix, Bindable.mapOf(String.class, Object.class))
                .isBound();
    }

    /** Returns whether the application exposes the endpoint by its name. A wildcard does not count. */
    static boolean exposes(Environment environment, String endpoint) {
        return Binder.get(environment)
                .bind(EXPOSURE_PROPERTY, Bindable.listOf(String.class))
                .orElseGet(List::of)
                .contains(endpoint);
    }

    private static boolean usesZooKeeper(ConfigurableEnvironment environment) {
        return !isStandalone(environment) && !"jdbc".equalsIgnoreCase(environment.getProperty("ha.coordination.type"));
    }

    /** Sets the level of a logger, unless the application has set a level for the logger or one of its packages. */
    private static void limitLog(
            ConfigurableEnvironment environment, Map<String, Object> defaults, String logger, String level) {
        Map<String, String> levels = Binder.get(environment)
                .bind("logging.level", Bindable.mapOf(String.class, String.class))
                .orElseGet(Map::of);
        if (levels.keySet().stream().noneMatch(name -> logger.equals(name) || logger.startsWith(name + "."))) {
            defaults.put("logging.level[" + logger + "]", level);
        }
    }

    private static void makeReadOnly(
            ConfigurableEnvironment environment, Map<String, Object> defaults, String endpoint) {
        String prefix = "management.endpoint." + endpoint;
        // Spring Boot rejects 'enabled' together with 'access'. And if the application has closed all endpoints, a
        // default of 'read-only' would open this endpoint again.
        boolean applicationDecides = environment.containsProperty(prefix + ".enabled")
                || environment.containsProperty("management.endpoints.enabled-by-default")
                || "none".equalsIgnoreCase(environment.getProperty("management.endpoints.access.default"));
        if (!applicationDecides) {
            defaults.put(prefix + ".access", "read-only");
        }
    }

    @Override
    public int getOrder() {
        return AFTER_PROPERTIES;
    }
}
