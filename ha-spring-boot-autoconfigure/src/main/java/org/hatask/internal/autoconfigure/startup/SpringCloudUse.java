package org.hatask.internal.autoconfigure.startup;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hatask.spi.CandidateSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.ClassUtils;

/**
 * Tells which parts of Spring Cloud the application uses itself. The starter brings Context, Commons and LoadBalancer, so their presence
 * shows nothing. HA Task needs only the factory of load balancers.
 *
 * @param contextAndCommons whether Context and Commons are on. They stay on when in doubt, because a library that needs them fails without them,
 *     while they add only health entries and endpoints to another application
 * @param loadBalancer whether the load balancer applies to HTTP clients. It needs a sign of use, because it takes the host of some
 *     clients' URLs for the name of a service
 */
record SpringCloudUse(boolean contextAndCommons, boolean loadBalancer) {

    private static final String CLOUD = "org.springframework.cloud.";

    /** The auto-configurations in the jars that the starter brings. */
    private static final Pattern BROUGHT_BY_STARTER =
            Pattern.compile(CLOUD + "(autoconfigure|client|commons|configuration|loadbalancer)\\..*");

    /** Those that give HTTP clients a load balancer. The others in {@code client.loadbalancer} act only on the beans of these. */
    private static final Pattern BALANCING =
            Pattern.compile(CLOUD + "(loadbalancer|client\\.loadbalancer\\.reactive)\\..*");

    /** Function and Stream need neither Context nor Commons. */
    private static final Pattern CLOUD_LIBRARY =
            Pattern.compile("(?!" + CLOUD + "(function|stream)\\.).*\\.cloud\\..*");

    /** Gateway and the starters for gRPC only read the discovery clients of other libraries. */
    private static final Pattern DISCOVERY_LIBRARY =
            Pattern.compile("(?!" + CLOUD + "gateway\\.|.*Grpc).*DiscoveryClient.*");

    /** Looks at the class path, the properties and the components. Imported configurations and {@code @Bean} methods are no beans yet. */
    static SpringCloudUse find(
            List<String> autoConfigurations, Environment environment, ConfigurableListableBeanFactory beans) {
        List<String> foreign = autoConfigurations.stream()
                .filter(BROUGHT_BY_STARTER.asMatchPredicate().negate())
                .toList();
        List<AnnotationMetadata> components = Arrays.stream(beans.getBeanDefinitionNames())
                .map(beans::getBeanDefinition)
                .filter(AnnotatedBeanDefinition.class::isInstance)
                .map(bean -> ((AnnotatedBeanDefinition) bean).getMetadata())
                .toList();
        ClassLoader loader = beans.getBeanClassLoader();
        boolean loadBalancer = environment.getProperty("spring.cloud.loadbalancer.enabled", Boolean.class, false)
                // Only the application's own dependency on the load balancer's starter brings this jar.
                || ClassUtils.isPresent("com.stoyanr.evictor.EvictionScheduler", loader)
                || foreign.stream().anyMatch(DISCOVERY_LIBRARY.asMatchPredicate())
                || HaDefaults.hasProperties(environment, "spring.cloud.discovery.client.simple.instances")
                || components.stream()
                        .anyMatch(
                                component -> asksForBalancer(component) || providesServiceInstances(component, loader));
        boolean contextAndCommons = loadBalancer
                || hasCloudStarter()
                || foreign.stream().anyMatch(CLOUD_LIBRARY.asMatchPredicate())
                || HaDefaults.hasProperties(environment, "spring.cloud.discovery")
                || HaDefaults.hasProperties(environment, "management.endpoint.refresh")
                || HaDefaults.exposes(environment, "refresh")
                || components.stream().anyMatch(component -> uses(component, "context.config.annotation.RefreshScope"));
        return new SpringCloudUse(contextAndCommons, loadBalancer);
    }

    /** Returns whether the application has {@code spring-cloud-starter}, which our starter does not bring. */
    static boolean hasCloudStarter() {
        return SpringCloudUse.class.getResource(
                        "/META-INF/maven/org.springframework.cloud/spring-cloud-starter/pom.xml")
                != null;
    }

    /** Returns whether an auto-configuration applies. Only those of the starter's own jars are ever skipped. */
    boolean wants(String autoConfiguration) {
        return switch (autoConfiguration) {
            case CLOUD + "loadbalancer.config.LoadBalancerAutoConfiguration" -> true;
            // It would refuse the starter's own version of Spring Cloud on an older Spring Boot.
            case CLOUD + "configuration.CompatibilityVerifierAutoConfiguration" -> hasCloudStarter();
            default ->
                BALANCING.matcher(autoConfiguration).matches()
                        ? loadBalancer
                        : contextAndCommons
                                || !BROUGHT_BY_STARTER
                                        .matcher(autoConfiguration)
                                        .matches();
        };
    }

    private static boolean asksForBalancer(AnnotationMetadata component) {
        MergedAnnotation<?> client =
                component.getAnnotations().get(CLOUD + "loadbalancer.annotation.LoadBalancerClient");
        return (client.isPresent() && !client.getString("name").equals(CandidateSupplier.SERVICE_ID))
                || uses(component, "loadbalancer.annotation.LoadBalancerClients")
                || uses(component, "client.loadbalancer.LoadBalanced");
    }

    /** Returns whether the component, or one of its {@code @Bean} methods, provides the instances of services. */
    private static boolean providesServiceInstances(AnnotationMetadata component, @Nullable ClassLoader loader) {
        return Stream.concat(
                        Stream.of(component.getClassName()),
                        component.getAnnotatedMethods(Bean.class.getName()).stream()
                                .map(MethodMetadata::getReturnTypeName))
                .filter(type -> ClassUtils.isPresent(type, loader))
                .map(type -> ClassUtils.resolveClassName(type, loader))
                .anyMatch(type -> Stream.of(
                                DiscoveryClient.class, ReactiveDiscoveryClient.class, ServiceInstanceListSupplier.class)
                        .anyMatch(source -> source.isAssignableFrom(type)));
    }

    private static boolean uses(AnnotationMetadata component, String annotation) {
        return component.isAnnotated(CLOUD + annotation) || component.hasAnnotatedMethods(CLOUD + annotation);
    }
}
