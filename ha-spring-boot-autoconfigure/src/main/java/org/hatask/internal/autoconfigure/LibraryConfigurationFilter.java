package org.hatask.internal.autoconfigure;

import java.util.Arrays;
import java.util.List;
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
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Skips the auto-configurations of Spring Cloud and Resilience4j that HA Task does not need, unless the application uses the
 * library itself. The starter excludes a jar of each library, so that jar shows that the application has declared the library.
 */
final class BundledLibraries implements AutoConfigurationImportFilter, BeanFactoryAware, EnvironmentAware {

    private static final ClassLoader LOADER = BundledLibraries.class.getClassLoader();
    private static final List<String> AUTO_CONFIGURATIONS =
            ImportCandidates.load(AutoConfiguration.class, LOADER).getCandidates();
    private static final String CLOUD = "org.springframework.cloud.";
    private static final String CLOUD_STARTER = "META-INF/maven/org.springframework.cloud/spring-cloud-starter/pom.xml";
    private static final Pattern BUNDLED_CLOUD_PACKAGES =
            Pattern.compile(Pattern.quote(CLOUD) + "(autoconfigure|client|commons|configuration|loadbalancer)\\.");

    private final boolean cloudDeclared = isSpringCloudDeclared();
    private final boolean resilience4jDeclared = isResilience4jDeclared();

    /** Whether the application's beans or properties use Spring Cloud, even without a dependency of its own. */
    private boolean cloudUsed;

    /** Returns whether the application depends on a starter or on a further module of Spring Cloud. */
    static boolean isSpringCloudDeclared() {
        return LOADER.getResource(CLOUD_STARTER) != null
                || AUTO_CONFIGURATIONS.stream()
                        .filter(name -> name.startsWith(CLOUD))
                        .anyMatch(name -> !BUNDLED_CLOUD_PACKAGES.matcher(name).lookingAt());
    }

    static boolean isResilience4jDeclared() {
        return ClassUtils.isPresent("io.github.resilience4j.retry.Retry", LOADER);
    }

    @Override
    public void setEnvironment(Environment environment) {
        Binder binder = Binder.get(environment);
        cloudUsed |= Stream.of("spring.cloud.discovery", "management.endpoint.refresh")
                .anyMatch(prefix -> binder.bind(prefix, Bindable.mapOf(String.class, String.class))
                        .isBound());
    }

    @Override
    public void setBeanFactory(BeanFactory beanFactory) {
        cloudUsed |= beanFactory instanceof BeanDefinitionRegistry beans
                && (usesAnnotation(beans, CLOUD + "context.config.annotation.RefreshScope")
                        || usesAnnotation(beans, CLOUD + "client.loadbalancer.LoadBalanced"));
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
        for (int i = 0; i < candidates.length; i++) {
            String candidate = candidates[i];
            // Spring Boot also passes the classes that an auto-configuration imports.
            matches[i] = candidate == null || !AUTO_CONFIGURATIONS.contains(candidate) || isNeeded(candidate);
        }
        return matches;
    }

    private boolean isNeeded(String name) {
        if (name.equals(CLOUD + "configuration.CompatibilityVerifierAutoConfiguration")) {
            return cloudDeclared;
        }
        if (name.startsWith(CLOUD)) {
            return cloudDeclared
                    || cloudUsed
                    || name.equals(CLOUD + "loadbalancer.config.LoadBalancerAutoConfiguration");
        }
        return resilience4jDeclared || !name.startsWith("io.github.resilience4j.") || name.contains(".circuitbreaker.");
    }
}
