package org.hatask.internal.autoconfigure.startup;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.config.ConfigurationException;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.SpringBootVersion;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Removes the aspect of the circuit breakers if only the starter has added Resilience4j, because Spring matches each aspect against every
 * method of every bean. {@link LibraryConfigurationFilter} skips the other aspects. Then refuses each bean with an annotation of
 * Resilience4j that no aspect would apply. Thread-safe.
 */
public final class UnusedResilience4j
        implements BeanFactoryPostProcessor, BeanPostProcessor, SmartInitializingSingleton {

    static final String PACKAGE = "io.github.resilience4j.";
    private static final String BREAKER_ASPECT = "circuitBreakerAspect";

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;
    private final Set<Class<?>> acceptedTypes = ConcurrentHashMap.newKeySet();
    private volatile boolean checksBeans;

    public UnusedResilience4j(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
    }

    /** Returns how the application gets all of Resilience4j. */
    static String remedy() {
        boolean boot3 = String.valueOf(SpringBootVersion.getVersion()).startsWith("3.");
        return "Add the dependency io.github.resilience4j:resilience4j-spring-boot" + (boot3 ? 3 : 4)
                + " to your application, and do not exclude resilience4j-bulkhead. Annotations also need spring-boot-starter-"
                + (boot3 ? "aop." : "aspectj.");
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory same) {
        if (LibraryConfigurationFilter.isResilience4jDeclared()) {
            return;
        }
        boolean configured = LibraryConfigurationFilter.isResilience4jConfigured(environment);
        // Properties bring no missing jar. But a test slice has no aspects even if the whole application has them.
        checksBeans = !configured || beans.containsBean("circuitBreakerRegistry");
        if (!configured
                && beans instanceof BeanDefinitionRegistry registry
                && registry.containsBeanDefinition(BREAKER_ASPECT)
                && registry.getBeanDefinition(BREAKER_ASPECT) instanceof AnnotatedBeanDefinition aspect
                && aspect.getFactoryMethodMetadata() != null
                && aspect.getFactoryMethodMetadata().getDeclaringClassName().startsWith(PACKAGE + "springboot")) {
            registry.removeBeanDefinition(BREAKER_ASPECT);
        }
    }

    /** Checks the real class, which a bean method or a factory bean may hide behind its declared type. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (checksBeans) {
            check(name, bean.getClass());
            check(name, AopProxyUtils.ultimateTargetClass(bean));
        }
        return bean;
    }

    /** Checks the beans that this post-processor has not seen: lazy beans, prototypes, and beans that existed before it. */
    @Override
    public void afterSingletonsInstantiated() {
        if (checksBeans) {
            beans.getBeanNamesIterator().forEachRemaining(name -> check(name, typeOf(name)));
        }
    }

    private @Nullable Class<?> typeOf(String name) {
        try {
            return beans.getType(name, /* allowFactoryBeanInit= */ false);
        } catch (CannotLoadBeanClassException e) {
            return null; // Spring accepts such a lazy bean until it is used.
        }
    }

    private void check(String bean, @Nullable Class<?> type) {
        if (type == null || type.getClassLoader() == null || acceptedTypes.contains(type)) {
            return;
        }
        checkAnnotations(bean, type, type.getName());
        for (Method method : methodsOf(type)) {
            checkAnnotations(bean, method, type.getName() + "." + method.getName());
        }
        check(bean, type.getSuperclass());
        for (Class<?> implemented : type.getInterfaces()) {
            check(bean, implemented);
        }
        acceptedTypes.add(type);
    }

    private static Method[] methodsOf(Class<?> type) {
        try {
            return ReflectionUtils.getDeclaredMethods(type);
        } catch (IllegalStateException e) {
            return new Method[0]; // A method names a missing class, so no aspect could inspect this type either.
        }
    }

    private void checkAnnotations(String bean, AnnotatedElement element, String place) {
        MergedAnnotations.from(element).stream()
                .<Class<?>>map(annotation -> annotation.getType())
                .filter(annotation -> annotation.getName().startsWith(PACKAGE)
                        && annotation.getPackageName().endsWith(".annotation")
                        && !hasAspect(annotation))
                .findFirst()
                .ifPresent(annotation -> {
                    throw new ConfigurationException(
                            "The bean '" + bean + "' has the annotation @" + annotation.getSimpleName()
                                    + " of Resilience4j on " + place + ", but no aspect would apply it."
                                    + " HA Task's starter includes Resilience4j only for the circuit breakers of nodes.",
                            remedy());
                });
    }

    private boolean hasAspect(Class<?> annotation) {
        String aspect =
                annotation.getName().replace(PACKAGE, PACKAGE + "spring6.").replace(".annotation.", ".configure.")
                        + "Aspect";
        ClassLoader loader = annotation.getClassLoader();
        return ClassUtils.isPresent(aspect, loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(aspect, loader), true, false).length > 0;
    }
}
