package org.hatask.internal.autoconfigure.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.TestNodes;
import org.hatask.internal.autoconfigure.store.ClusterAccess;
import org.hatask.internal.node.Engine;
import org.hatask.spi.CandidateSupplier;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.assertj.AssertableWebApplicationContext;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClientAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.cloud.commons.util.InetUtilsProperties;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.BlockingLoadBalancerClientAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.context.support.TestPropertySourceUtils;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.web.client.RestClient;

/** Checks that the starter does not interfere with an application's own beans and settings. */
@EachGeneration
class CoexistenceTest {

    private final WebApplicationContextRunner application = new WebApplicationContextRunner()
            .withConfiguration(Boot.REST_CLIENT)
            .withConfiguration(AutoConfigurations.of(
                    LoadBalancerAutoConfiguration.class,
                    BlockingLoadBalancerClientAutoConfiguration.class,
                    SimpleDiscoveryClientAutoConfiguration.class,
                    UtilAutoConfiguration.class))
            .withPropertyValues(
                    TestNodes.KEY,
                    "ha.zookeeper.connect-string=127.0.0.1:1",
                    "ha.zookeeper.connection-timeout=10ms",
                    "spring.cloud.discovery.client.simple.instances.shop[0].uri=http://shop.example:81");

    private final WebApplicationContextRunner withStarter = application.withConfiguration(
            AutoConfigurations.of(HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class));

    @Test
    @Extended
    void theRestClientUsesTheSameHttpClientWithAndWithoutTheStarter() {
        application.run(without ->
                withStarter.run(with -> assertThat(requestFactory(with)).isEqualTo(requestFactory(without))));
    }

    private static Class<?> requestFactory(AssertableWebApplicationContext context) {
        RestClient client = context.getBean(RestClient.Builder.class).build();
        return ReflectionTestUtils.getField(client, "clientRequestFactory").getClass();
    }

    @Test
    void otherServicesAreBalancedOverTheirOwnInstances() {
        withStarter.run(context -> {
            ServiceInstance shop = context.getBean(LoadBalancerClient.class).choose("shop");
            assertThat(shop.getHost()).isEqualTo("shop.example");
            assertThat(shop.getPort()).isEqualTo(81);
        });
    }

    @Test
    void nothingOfTheLoadBalancerIsInTheApplicationsOwnContext() {
        withStarter.run(context -> {
            assertThat(context).doesNotHaveBean(ServiceInstanceListSupplier.class);
            assertThat(context).doesNotHaveBean(ReactorServiceInstanceLoadBalancer.class);
            assertThat(context.getBean(LoadBalancerClientFactory.class)
                            .getInstance(CandidateSupplier.SERVICE_ID, ReactorServiceInstanceLoadBalancer.class))
                    .isNotNull();
        });
    }

    @Test
    void theNodeStartsWhereSpringCloudLoadBalancerIsSwitchedOff() {
        withStarter
                .withPropertyValues("spring.cloud.loadbalancer.enabled=false")
                .run(context -> {
                    assertThat(context).hasNotFailed().doesNotHaveBean(LoadBalancerClientFactory.class);
                    assertThat(context).hasSingleBean(Engine.class);
                });
    }

    @Test
    void theNodeStartsWithNothingOfSpringCloudConfigured() {
        new WebApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class))
                .withPropertyValues(
                        TestNodes.KEY,
                        "ha.zookeeper.connect-string=127.0.0.1:1",
                        "ha.zookeeper.connection-timeout=10ms")
                .run(context -> assertThat(context).hasNotFailed().hasSingleBean(Engine.class));
    }

    @Configuration(proxyBeanMethods = false)
    static class OwnDiscovery {
        @Bean
        DiscoveryClient ownDiscoveryClient() {
            return new DiscoveryClient() {
                @Override
                public String description() {
                    return "own";
                }

                @Override
                public List<ServiceInstance> getInstances(String service) {
                    return List.of(new DefaultServiceInstance("own-1", service, "own.example", 82, false));
                }

                @Override
                public List<String> getServices() {
                    return List.of("bank");
                }
            };
        }
    }

    @Test
    void noDiscoveryClientListsTheServiceOfHaTask() {
        withStarter.withUserConfiguration(OwnDiscovery.class).run(context -> {
            assertThat(context.getBean("ownDiscoveryClient", DiscoveryClient.class)
                            .getServices())
                    .containsExactly("bank");
            assertThat(context.getBeansOfType(DiscoveryClient.class).values())
                    .allSatisfy(
                            client -> assertThat(client.getServices()).doesNotContain(CandidateSupplier.SERVICE_ID));
        });
    }

    @Test
    void noBeanOfTheStarterIsPrimaryOrOfATypeThatApplicationsInject() {
        application.run(without -> withStarter.run(with -> {
            for (Class<?> type : List.of(
                    java.util.concurrent.Executor.class,
                    com.fasterxml.jackson.databind.ObjectMapper.class,
                    java.util.concurrent.ThreadFactory.class,
                    org.springframework.core.task.AsyncTaskExecutor.class)) {
                assertThat(with.getBeanNamesForType(type))
                        .as("beans of %s", type)
                        .containsExactlyInAnyOrder(without.getBeanNamesForType(type));
            }
        }));
    }

    /** With all interfaces ignored, the address comes from the host name or from the setting, and so varies between machines. */
    @Test
    void aNodeUsesTheAddressConfiguredForSpringCloud() {
        InetUtilsProperties settings = new InetUtilsProperties();
        settings.setIgnoredInterfaces(List.of(".*"));
        settings.setDefaultIpAddress("10.9.8.7");
        try (InetUtils addresses = new InetUtils(settings)) {
            withStarter
                    .withPropertyValues(
                            "ha.zookeeper.connect-string=zookeeper.example:2181",
                            "ha.zookeeper.auth=user:password",
                            TestNodes.KEY,
                            "spring.cloud.inetutils.ignored-interfaces=.*",
                            "spring.cloud.inetutils.default-ip-address=10.9.8.7")
                    .run(context -> assertThat(context.getBean(ClusterAccess.class)
                                    .identity()
                                    .provisional()
                                    .uri())
                            .hasHost(addresses.findFirstNonLoopbackHostInfo().getIpAddress()));
        }
    }

    @Test
    @Extended
    void aNodeIsInTheZoneOfTheLoadBalancedClientsUnlessItHasItsOwn() {
        WebApplicationContextRunner east = withStarter.withPropertyValues("spring.cloud.loadbalancer.zone=east");

        east.run(context -> assertThat(context.getBean(ClusterAccess.class)
                        .identity()
                        .provisional()
                        .zone())
                .isEqualTo("east"));
        east.withPropertyValues("ha.node.zone=west")
                .run(context -> assertThat(context.getBean(ClusterAccess.class)
                                .identity()
                                .provisional()
                                .zone())
                        .isEqualTo("west"));
        east.withPropertyValues("ha.node.zone=")
                .run(context -> assertThat(context.getBean(ClusterAccess.class)
                                .identity()
                                .provisional()
                                .zone())
                        .isNull());
    }

    private static String access(MockEnvironment environment, String endpoint) {
        HaDefaults.addDefaults(environment);
        return environment.getProperty("management.endpoint." + endpoint + ".access");
    }

    @Test
    void theEndpointOfTheBreakersIsReadOnlyByDefault() {
        assertThat(access(new MockEnvironment(), "circuitbreakers")).isEqualTo("read-only");
        assertThat(access(
                        new MockEnvironment()
                                .withProperty("resilience4j.circuitbreaker.instances.bank.sliding-window-size", "5"),
                        "circuitbreakers"))
                .as("when the application uses the library")
                .isNull();
        assertThat(access(
                        new MockEnvironment()
                                .withProperty("management.endpoint.circuitbreakers.access", "unrestricted"),
                        "circuitbreakers"))
                .isEqualTo("unrestricted");
        assertThat(access(
                        new MockEnvironment().withProperty("management.endpoint.circuitbreakers.enabled", "true"),
                        "circuitbreakers"))
                .as("when the older property is set")
                .isNull();
        assertThat(access(
                        new MockEnvironment().withProperty("management.endpoints.access.default", "none"),
                        "circuitbreakers"))
                .as("when all endpoints are disabled")
                .isNull();
    }

    private static String exposed(MockEnvironment environment) {
        HaDefaults.addDefaults(environment);
        return environment.getProperty("management.endpoints.web.exposure.include");
    }

    @Test
    void theEndpointIsExposedWithTheDevelopmentServerUnlessTheApplicationChooses() {
        assertThat(exposed(new MockEnvironment())).isEqualTo("health,ha");
        assertThat(exposed(new MockEnvironment().withProperty("server.request.header.forwarded.strategy", "NONE")))
                .isEqualTo("health,ha");
        assertThat(exposed(new MockEnvironment().withProperty("management.endpoints.web.exposure.include", "info")))
                .isEqualTo("info");
        assertThat(exposed(new MockEnvironment().withProperty("management.endpoints.web.exposure.include[0]", "info")))
                .isNull();
        for (String property : List.of(
                "ha.standalone=true",
                "ha.zookeeper.connect-string=zk:2181",
                "ha.coordination.type=jdbc",
                "server.request.header.forwarded.strategy=web-server",
                "server.forward-headers-strategy=native")) {
            String[] parts = property.split("=");
            assertThat(exposed(new MockEnvironment().withProperty(parts[0], parts[1])))
                    .as(property)
                    .isNull();
        }
    }

    @Test
    void aTestRunsAsASingleNodeClusterByDefault() {
        assertThat(inTest("server.port", "-1").getProperty("ha.standalone")).isEqualTo("true");
        assertThat(inTest("ha.standalone", "false").getProperty("ha.standalone"))
                .isEqualTo("false");
    }

    /** Returns the test environment of an application whose own configuration joins a cluster. */
    private static MockEnvironment inTest(String property, String value) {
        MockEnvironment environment = new MockEnvironment().withProperty("ha.standalone", "false");
        TestPropertySourceUtils.addInlinedPropertiesToEnvironment(environment, property + "=" + value);
        HaDefaults.addDefaults(environment);
        return environment;
    }

    @Test
    void librariesAreQuietUnlessTheApplicationSetsTheirLogLevel() {
        assertThat(logLevels(new MockEnvironment())).containsEntry("org.apache.zookeeper", "ERROR");
        assertThat(logLevels(new MockEnvironment().withProperty("logging.level.org.apache", "DEBUG")))
                .containsOnlyKeys("org.apache");
    }

    @Test
    void theLogOfTheApplicationsOwnLeaderLatchAndAllErrorsOfItsClientStayVisible() {
        Map<String, String> levels = logLevels(new MockEnvironment());

        assertThat(levels.keySet()).noneMatch(LeaderLatch.class.getName()::startsWith);
        assertThat(levels).doesNotContainValue("OFF");
    }

    @Test
    void aNodeThatDoesNotUseZooKeeperLeavesItsLogLevelsAlone() {
        assertThat(logLevels(new MockEnvironment().withProperty("ha.coordination.type", "jdbc"))
                        .keySet())
                .noneMatch(logger -> logger.startsWith("org.apache"));
        assertThat(logLevels(new MockEnvironment().withProperty("ha.standalone", "true"))
                        .keySet())
                .noneMatch(logger -> logger.startsWith("org.apache"));
    }

    private static Map<String, String> logLevels(MockEnvironment environment) {
        exposed(environment);
        return Binder.get(environment)
                .bind("logging.level", Bindable.mapOf(String.class, String.class))
                .orElseGet(Map::of);
    }
}
