package org.hatask.neighbours;

import static org.hatask.neighbours.Neighbour.AWS_PARAMETER_STORE;
import static org.hatask.neighbours.Neighbour.AWS_S3;
import static org.hatask.neighbours.Neighbour.DATA_ELASTICSEARCH;
import static org.hatask.neighbours.Neighbour.EUREKA_THROUGH_A_LIBRARY;
import static org.hatask.neighbours.Neighbour.GATEWAY_WEBFLUX;
import static org.hatask.neighbours.Neighbour.NACOS_CONFIG;
import static org.hatask.neighbours.Neighbour.NACOS_DISCOVERY;
import static org.hatask.neighbours.Neighbour.NACOS_DISCOVERY_ON_BOOT_3;
import static org.hatask.neighbours.Neighbour.SENTINEL;

import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * All that the starter may change in an application. A difference is a fact with {@code +} if the starter adds it, or with {@code -} if
 * the starter removes it. If a new row changes behaviour, add it to "What your application notices" in {@code docs/dependencies.md}.
 */
enum AllowedDifference {
    HA_TASK(all(), "\\+ auto-configuration org.hatask.*", "\\+ health ha", "\\+ endpoint ha(-path)?"),
    FACTORY_OF_LOAD_BALANCERS(all(), "\\+ .*cloud.loadbalancer.config.LoadBalancerAutoConfiguration"),
    CIRCUIT_BREAKERS(
            all(),
            "\\+ .*resilience4j.*\\.(circuitbreaker|verifier)\\..*",
            "\\+ endpoint (circuitbreakers|circuitbreakerevents.*)"),
    REACTOR_AND_NETTY(all(), "\\+ .*\\.(Reactor|Netty|ReactiveHttpClient|ClientHttpConnector)AutoConfiguration"),
    ACTUATOR(
            neighbour -> !neighbour.project.hasActuator(),
            "\\+ auto-configuration .*(\\.actuate\\.|\\.health\\.|\\.metrics\\.|Observation|Endpoint).*",
            "\\+ health (diskSpace|livenessState|ping|readinessState|ssl)",
            "\\+ health (elasticsearch|mongo|redis|sentinel)",
            "\\+ endpoint (beans|caches|conditions|configprops|env|health|info|loggers|mappings|metrics)(-.*)?",
            "\\+ endpoint (sbom(-id)?|scheduledtasks|self|threaddump|integrationgraph|sentinel)"),
    REACTIVE_CLIENTS(
            only(DATA_ELASTICSEARCH, SENTINEL),
            "\\+ .*\\.Reactive(Elasticsearch(Client|Repositories)|SentinelCircuitBreaker)AutoConfiguration"),
    /** HA Task checks the version instead, unless the application has {@code spring-cloud-starter}. */
    NO_VERSION_CHECK(
            only(NACOS_DISCOVERY, NACOS_DISCOVERY_ON_BOOT_3, NACOS_CONFIG, AWS_PARAMETER_STORE, SENTINEL),
            "- .*CompatibilityVerifierAutoConfiguration"),
    CACHES_OF_THE_BALANCERS_STARTER(
            only(EUREKA_THROUGH_A_LIBRARY),
            "- .*\\.(CachesEndpoint|LoadBalancerCache)AutoConfiguration",
            "- endpoint caches(-cache)?"),
    /** A route with {@code lb://} finds no instance in both cases. */
    GATEWAY_FILTER(
            only(GATEWAY_WEBFLUX),
            "- .*GatewayNoLoadBalancerClientAutoConfiguration",
            "\\+ .*GatewayReactiveLoadBalancerClientAutoConfiguration"),
    CONTEXT_AND_COMMONS_WHEN_IN_DOUBT(
            only(AWS_S3, SENTINEL),
            "\\+ auto-configuration org.springframework.cloud.(autoconfigure|client|commons)\\..*",
            "\\+ health (discoveryComposite|refreshScope)",
            "\\+ endpoint (features|refresh)"),
    BALANCER_BESIDE_A_DISCOVERY_CLIENT(
            only(NACOS_DISCOVERY, NACOS_DISCOVERY_ON_BOOT_3),
            "\\+ auto-configuration .*\\.loadbalancer\\..*",
            "- restClientGroup: the stub answers .*",
            "\\+ restClientGroup: .*No instances available.*");

    private final Predicate<Neighbour> neighbours;
    private final String pattern;

    AllowedDifference(Predicate<Neighbour> neighbours, String... patterns) {
        this.neighbours = neighbours;
        this.pattern = String.join("|", patterns);
    }

    static boolean covers(Neighbour neighbour, String difference) {
        return Stream.of(values()).anyMatch(row -> row.neighbours.test(neighbour) && difference.matches(row.pattern));
    }

    private static Predicate<Neighbour> all() {
        return neighbour -> true;
    }

    private static Predicate<Neighbour> only(Neighbour... neighbours) {
        return Set.of(neighbours)::contains;
    }
}
