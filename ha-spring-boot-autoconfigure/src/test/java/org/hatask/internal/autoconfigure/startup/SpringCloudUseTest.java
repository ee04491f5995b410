package org.hatask.internal.autoconfigure.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.AnnotatedGenericBeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.env.MockEnvironment;

/** Tests the signs of use. {@code NeighboursTest} starts applications with the real libraries. */
class SpringCloudUseTest {

    private static final SpringCloudUse NOTHING = new SpringCloudUse(false, false);
    private static final SpringCloudUse COMMONS = new SpringCloudUse(true, false);
    private static final SpringCloudUse EVERYTHING = new SpringCloudUse(true, true);

    private static final List<String> ADDED =
            ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(name -> name.startsWith("org.springframework.cloud."))
                    .toList();

    private final MockEnvironment environment = new MockEnvironment();
    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.cloud.function.context.config.ContextFunctionCatalogAutoConfiguration",
                "org.springframework.cloud.stream.function.FunctionConfiguration",
                "org.springframework.boot.actuate.autoconfigure.cloudfoundry.servlet.CloudFoundryActuatorAutoConfiguration",
                "net.devh.boot.grpc.client.autoconfigure.GrpcDiscoveryClientAutoConfiguration",
                "com.example.loadbalancer.ProxyAutoConfiguration"
            })
    void aLibraryThatNeedsNoSpringCloudTurnsNothingOnAndStaysOnItself(String autoConfiguration) {
        assertThat(find(autoConfiguration)).isEqualTo(NOTHING);
        assertThat(NOTHING.wants(autoConfiguration)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "com.alibaba.cloud.nacos.NacosConfigAutoConfiguration",
                "io.awspring.cloud.autoconfigure.config.parameterstore.ParameterStoreReloadAutoConfiguration",
                "org.springframework.cloud.openfeign.loadbalancer.FeignLoadBalancerAutoConfiguration",
                "org.springframework.cloud.gateway.discovery.GatewayDiscoveryClientAutoConfiguration",
                "org.springframework.cloud.kubernetes.commons.discovery.KubernetesDiscoveryPropertiesAutoConfiguration"
            })
    void anotherCloudLibraryTurnsOnOnlyContextAndCommons(String autoConfiguration) {
        assertThat(find(autoConfiguration)).isEqualTo(COMMONS);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "com.alibaba.cloud.nacos.discovery.NacosDiscoveryClientConfiguration",
                "org.springframework.cloud.netflix.eureka.EurekaDiscoveryClientConfiguration",
                "com.example.registry.CompanyDiscoveryClientAutoConfiguration"
            })
    void aDiscoveryLibraryTurnsEverythingOn(String autoConfiguration) {
        assertThat(find(autoConfiguration)).isEqualTo(EVERYTHING);
    }

    @ParameterizedTest
    @CsvSource({
        "spring.cloud.loadbalancer.enabled, true, true, true",
        "spring.cloud.discovery.client.simple.instances.shop[0].uri, http://shop.example, true, true",
        "spring.cloud.discovery.enabled, false, true, false",
        "management.endpoint.refresh.access, unrestricted, true, false",
        "management.endpoints.web.exposure.include, refresh, true, false",
        "management.endpoints.web.exposure.include, *, false, false",
        "spring.cloud.loadbalancer.enabled, false, false, false",
        "spring.cloud.loadbalancer.zone, east, false, false"
    })
    void aPropertyTurnsOnThePartThatItNeeds(String name, String value, boolean commons, boolean loadBalancer) {
        environment.setProperty(name, value);

        assertThat(find()).isEqualTo(new SpringCloudUse(commons, loadBalancer));
    }

    interface BalancedClient {
        @Bean
        @LoadBalanced
        Object client();
    }

    interface OwnDiscovery extends DiscoveryClient {}

    interface DiscoveryBean {
        @Bean
        OwnDiscovery discovery();
    }

    interface ReactiveDiscoveryBean {
        @Bean
        ReactiveDiscoveryClient discovery();
    }

    interface OwnSupplier extends ServiceInstanceListSupplier {}

    @LoadBalancerClient("shop")
    interface ConfiguredService {}

    @LoadBalancerClients(defaultConfiguration = Object.class)
    interface ConfiguredDefaults {}

    @ParameterizedTest
    @ValueSource(
            classes = {
                BalancedClient.class,
                OwnDiscovery.class,
                DiscoveryBean.class,
                ReactiveDiscoveryBean.class,
                OwnSupplier.class,
                ConfiguredService.class,
                ConfiguredDefaults.class
            })
    void aComponentThatNeedsTheLoadBalancerTurnsEverythingOn(Class<?> component) {
        assertThat(findWith(component)).isEqualTo(EVERYTHING);
    }

    @LoadBalancerClient("ha-task")
    interface ConfiguredTasks {}

    @Test
    void theBalancerOfTheTasksTurnsNothingOn() {
        assertThat(findWith(ConfiguredTasks.class)).isEqualTo(NOTHING);
    }

    @RefreshScope
    interface Prices {}

    @Test
    void aRefreshableComponentTurnsOnOnlyContextAndCommons() {
        assertThat(findWith(Prices.class)).isEqualTo(COMMONS);
    }

    @Test
    void eachPartHasItsOwnAutoConfigurations() {
        String cloud = "org.springframework.cloud.";

        assertThat(ADDED.stream().filter(NOTHING::wants))
                .containsExactly(cloud + "loadbalancer.config.LoadBalancerAutoConfiguration");
        assertThat(ADDED.stream().filter(COMMONS::wants))
                .contains(
                        cloud + "commons.util.UtilAutoConfiguration", cloud + "autoconfigure.RefreshAutoConfiguration")
                .doesNotContain(
                        cloud + "loadbalancer.config.BlockingLoadBalancerClientAutoConfiguration",
                        cloud + "client.loadbalancer.reactive.LoadBalancerBeanPostProcessorAutoConfiguration");
        assertThat(ADDED.stream().filter(name -> !EVERYTHING.wants(name)))
                .containsExactly(cloud + "configuration.CompatibilityVerifierAutoConfiguration");
    }

    private SpringCloudUse findWith(Class<?> component) {
        beans.registerBeanDefinition("component", new AnnotatedGenericBeanDefinition(component));
        return find();
    }

    private SpringCloudUse find(String... foreignAutoConfigurations) {
        return SpringCloudUse.find(
                Stream.concat(ADDED.stream(), Stream.of(foreignAutoConfigurations))
                        .toList(),
                environment,
                beans);
    }
}
