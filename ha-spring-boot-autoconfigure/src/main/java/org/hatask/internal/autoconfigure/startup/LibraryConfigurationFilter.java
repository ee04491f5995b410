package org.hatask.internal.autoconfigure.startup;

import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Skips the auto-configurations of the starter's libraries that would change the application:
 *
 * <ul>
 *   <li>The parts of Spring Cloud that the application does not use itself. They add interceptors for HTTP clients, health indicators
 *       and a writable endpoint; see {@link SpringCloudUse}.
 *   <li>Those of Resilience4j, except for the circuit breakers, unless the application declares or configures that library. Their
 *       aspects slow the startup; see {@link UnusedResilience4j}.
 *   <li>A part of Resilience4j whose bean has the name of one of the application's components, such as {@code rateLimiterAspect}.
 *       The startup would fail.
 * </ul>
 */
final class LibraryConfigurationFilter implements AutoConfigurationImportFilter, BeanFactoryAware, EnvironmentAware {

    private static final List<String> AUTO_CONFIGURATIONS = ImportCandidates.load(
                    AutoConfiguration.class, LibraryConfigurationFilter.class.getClassLoader())
            .getCandidates();
    private static final Pattern RESILIENCE4J_PART =
            Pattern.compile("resilience4j.*(Bulkhead|CircuitBreaker|RateLimiter|Retry|TimeLimiter|Timer)");

    private Environment environment = new StandardEnvironment();
    private ConfigurableListableBeanFactory beans = new DefaultListableBeanFactory();

    private final Supplier<SpringCloudUse> springCloud =
            SingletonSupplier.of(() -> SpringCloudUse.find(AUTO_CONFIGURATIONS, environment, beans));

    /**
     * Returns whether the application depends on Resilience4j. The starter excludes the jar of the bulkhead, and so does Spring Cloud's
     * starter for Resilience4j.
     */
    static boolean isResilience4jDeclared() {
        return ClassUtils.isPresent(UnusedResilience4j.PACKAGE + "bulkhead.Bulkhead", null)
                || AUTO_CONFIGURATIONS.stream()
                        .anyMatch(name -> name.startsWith("org.springframework.cloud.circuitbreaker.resilience4j."));
    }

    static boolean isResilience4jConfigured(Environment environment) {
        return HaDefaults.hasProperties(environment, "resilience4j");
    }

    static boolean isResilience4jUsed(Environment environment) {
        return isResilience4jDeclared() || isResilience4jConfigured(environment);
    }

    @Override
    public void setEnvironment(Environment environment) {
        this.environment = environment;
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        beans = (ConfigurableListableBeanFactory) beanFactory;
    }

    @Override
    public boolean[] match(@Nullable String[] candidates, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[candidates.length];
        // Without this auto-configuration, nothing would refuse an annotation that has lost its aspect.
        boolean onlyBreakers = Arrays.asList(candidates).contains("org.hatask.autoconfigure.HaAutoConfiguration")
                && !isResilience4jUsed(environment);
        for (int i = 0; i < candidates.length; i++) {
            String candidate = candidates[i];
            // Spring Boot also passes the classes that an auto-configuration imports.
            matches[i] =
                    candidate == null || !AUTO_CONFIGURATIONS.contains(candidate) || isWanted(candidate, onlyBreakers);
        }
        return matches;
    }

    private boolean isWanted(String name, boolean onlyBreakers) {
        Matcher part = RESILIENCE4J_PART.matcher(name);
        if (!part.find()) {
            return springCloud.get().wants(name);
        }
        if (onlyBreakers
                && name.startsWith(UnusedResilience4j.PACKAGE)
                && !part.group(1).equals("CircuitBreaker")) {
            return false;
        }
        return Stream.of("Aspect", "Registry")
                .noneMatch(suffix -> beans.containsBeanDefinition(StringUtils.uncapitalize(part.group(1)) + suffix));
    }
}
