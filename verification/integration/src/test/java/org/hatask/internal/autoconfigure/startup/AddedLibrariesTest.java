package org.hatask.internal.autoconfigure.startup;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.integration.Boot;
import org.hatask.support.EachGeneration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.simple.SimpleDiscoveryClientAutoConfiguration;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.configuration.CompatibilityVerifierAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;

/** Runs with the starter's real dependencies, because they decide whether Spring Cloud counts as declared. */
@EachGeneration
class AddedLibrariesTest {

    @ImportAutoConfiguration({
        CompatibilityVerifierAutoConfiguration.class,
        LoadBalancerAutoConfiguration.class,
        RefreshAutoConfiguration.class,
        SimpleDiscoveryClientAutoConfiguration.class,
        UtilAutoConfiguration.class
    })
    static class Application {}

    @RefreshScope
    static class Prices {}

    private final ApplicationContextRunner application =
            new ApplicationContextRunner().withUserConfiguration(Application.class);

    @Test
    void theStarterAloneConfiguresOnlyTheLoadBalancer() {
        application.run(context -> assertThat(context)
                .hasSingleBean(LoadBalancerClientFactory.class)
                .doesNotHaveBean(ContextRefresher.class)
                .doesNotHaveBean(DiscoveryClient.class)
                .doesNotHaveBean(CompatibilityVerifierAutoConfiguration.class));
    }

    @Test
    void anAnnotationOfSpringCloudKeepsItsBeans() {
        application
                .withUserConfiguration(Prices.class)
                .run(context -> assertThat(context).hasSingleBean(ContextRefresher.class));
    }

    @Test
    void configuredServicesKeepTheDiscoveryClient() {
        application
                .withPropertyValues("spring.cloud.discovery.client.simple.instances.shop[0].uri=http://shop.example")
                .run(context -> assertThat(
                                context.getBean(DiscoveryClient.class).getServices())
                        .containsExactly("shop"));
    }

    @Test
    void anExposedRefreshEndpointKeepsItsBeans() {
        application
                .withPropertyValues("management.endpoints.web.exposure.include=health,refresh")
                .run(context -> assertThat(context).hasSingleBean(ContextRefresher.class));
    }

    @EnableAutoConfiguration
    static class Complete {}

    static class OwnComponent {}

    @Test
    void theApplicationsComponentsMayHaveTheNamesOfResilience4jsBeans() {
        new ApplicationContextRunner()
                .withPropertyValues(Boot.NO_DATABASE, "ha.standalone=true")
                .withBean("rateLimiterAspect", OwnComponent.class)
                .withBean("retryRegistry", OwnComponent.class)
                .withBean("circuitBreakerAspect", OwnComponent.class)
                .withUserConfiguration(Complete.class)
                .run(context -> assertThat(context).getBeans(OwnComponent.class).hasSize(3));
    }
}
