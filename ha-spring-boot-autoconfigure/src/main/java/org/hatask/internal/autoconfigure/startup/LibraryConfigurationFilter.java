package org.hatask.internal.autoconfigure.startup;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Skips the auto-configurations of the starter's libraries that would change the application:
 *
 * <ul>
 *   <li>Those of Spring Cloud, unless the application uses that library itself. They add interceptors for HTTP clients, health
 *       indicators and a writable endpoint.
 *   <li>Those of Resilience4j, except for the circuit breakers, unless the application declares or configures that library. Their
 *       aspects slow the startup; see {@link UnusedResilience4j}.
 *   <li>A part of Resilience4j whose bean has the name of one of the application's components, such as {@code rateLimiterAspect}.
 *       The startup would fail.
 * </ul>
 */
final class LibraryConfigurationFilter implements AutoConfigurationImportFilter, BeanFactoryAware, EnvironmentAware {

    private static final ClassLoader LOADER = LibraryConfigurationFilter.class.getClassLoader();
    private static final List<String> AUTO_CONFIGURATIONS =
            ImportCandidates.load(AutoConfiguration.class, LOADER).getCandidates();
    private static final String CLOUD = "org.springframework.cloud.";
    private static final String CLOUD_STARTER = "META-INF/maven/org.springframework.cloud/spring-cloud-starter/pom.xml";
    private static final Pattern ADDED_CLOUD_PACKAGES =
            Pattern.compile(Pattern.quote(CLOUD) + "(autoconfigure|client|commons|configuration|loadbalancer)\\.");
    private static final Pattern RESILIENCE4J_PART =
            Pattern.compile("resilience4j.*(Bulkhead|CircuitBreaker|RateLimiter|Retry|TimeLimiter|Timer)");

    private final boolean cloudDeclared = isSpringCloudDeclared();

    /** Whether the application's beans or properties use Spring Cloud, even without a dependency of its own. */
    private boolean cloudUsed;

    private boolean resilience4jUsed = isResilience4jDeclared();

    private Set<String> beanNames = Set.of();

    /** Returns whether the application depends on a starter or on a further module of Spring Cloud. */
    static boolean isSpringCloudDeclared() {
        return LOADER.getResource(CLOUD_STARTER) != null
                || AUTO_CONFIGURATIONS.stream()
                        .filter(name -> name.startsWith(CLOUD))
                        .anyMatch(name -> !ADDED_CLOUD_PACKAGES.matcher(name).lookingAt());
    }

    /**
     * Returns whether the application depends on Resilience4j. The starter excludes the jar of the bulkhead, and so does Spring Cloud's
     * starter for Resilience4j.
     */
    static boolean isResilience4jDeclared() {
        return ClassUtils.isPresent(UnusedResilience4j.PACKAGE + "bulkhead.Bulkhead", null)
                || AUTO_CONFIGURATIONS.stream()
                        .anyMatch(name -> name.startsWith(CLOUD + "circuitbreaker.resilience4j."));
    }

    static boolean isResilience4jConfigured(Environment environment) {
        return HaDefaults.hasProperties(environment, "resilience4j");
    }

    @Override
    public void setEnvironment(Environment environment) {
        resilience4jUsed |= isResilience4jConfigured(environment);
        cloudUsed |= HaDefaults.hasProperties(environment, "spring.cloud.discovery")
                || HaDefaults.hasProperties(environment, "management.endpoint.refresh")
                || HaDefaults.exposes(environment, "refresh");
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        if (beanFactory instanceof BeanDefinitionRegistry beans) {
            beanNames = Set.of(beans.getBeanDefinitionNames());
            cloudUsed |= usesAnnotation(beans, CLOUD + "context.config.annotation.RefreshScope")
                    || usesAnnotation(beans, CLOUD + "client.loadbalancer.LoadBalanced");
        }
    }

    private static boolean usesAnnotation(BeanDefinitionRegistry beans, String annotation) {
        return Arrays.stream(beans.getBeanDefinitionNames())
                .anyMatch(name -> beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition bean
                        && (bean.getMetadata().isAnnotated(annotation)
                                || bean.getMetadata().hasAnnotatedMethods(annotation)));
    }

    @Override
    public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[candidates.length];
        // Without this auto-configuration, nothing would refuse an annotation that has lost its aspect.
        boolean onlyBreakers =
                !resilience4jUsed && Arrays.asList(candidates).contains("org.hatask.autoconfigure.HaAutoConfiguration");
        for (int i = 0; i < candidates.length; i++) {
            String candidate = candidates[i];
            // Spring Boot also passes the classes that an auto-configuration imports.
            matches[i] =
                    candidate == null || !AUTO_CONFIGURATIONS.contains(candidate) || isWanted(candidate, onlyBreakers);
        }
        return matches;
    }

    private boolean isWanted(String name, boolean onlyBreakers) {
        if (name.equals(CLOUD + "configuration.CompatibilityVerifierAutoConfiguration")) {
            return cloudDeclared;
        }
        if (name.startsWith(CLOUD)) {
            return cloudDeclared
                    || cloudUsed
                    || name.equals(CLOUD + "loadbalancer.config.LoadBalancerAutoConfiguration");
        }
        Matcher part = RESILIENCE4J_PART.matcher(name);
        if (!part.find()) {
            return true;
        }
        if (onlyBreakers
                && name.startsWith(UnusedResilience4j.PACKAGE)
                && !part.group(1).equals("CircuitBreaker")) {
            return false;
        }
        return Stream.of("Aspect", "Registry")
                .noneMatch(suffix -> beanNames.contains(StringUtils.uncapitalize(part.group(1)) + suffix));
    }
}
