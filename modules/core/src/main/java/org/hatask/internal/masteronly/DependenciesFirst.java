package org.hatask.internal.masteronly;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory;
import org.springframework.beans.factory.support.InstantiationStrategy;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Creates the components on which a component of a cold standby depends, before that component uses them. Injection only passes a
 * proxy and creates nothing, so the beans would otherwise be created in the order of their first calls.
 *
 * <p>The bean factory has registered the dependencies of a constructor or factory method before instantiation, and
 * those of fields and setters before initialization. This class hooks into both points.
 *
 * @param injected the dependencies of each component at its first initialization. Those that the factory registers later come from
 *     lookups at run time, such as {@code @Lazy}, and must not affect the next promotion. Owned by the promoting thread
 */
record DependenciesFirst(
        AbstractAutowireCapableBeanFactory beans,
        ColdStandby scope,
        InstantiationStrategy delegate,
        Map<String, List<String>> injected)
        implements InstantiationStrategy, BeanPostProcessor {

    static void install(AbstractAutowireCapableBeanFactory beans, ColdStandby scope) {
        DependenciesFirst hook = new DependenciesFirst(beans, scope, beans.getInstantiationStrategy(), new HashMap<>());
        beans.setInstantiationStrategy(hook);
        beans.addBeanPostProcessor(hook);
    }

    private boolean isComponent(String beanName) {
        return ScopedProxyUtils.isScopedTarget(beanName)
                && scope.isCreating(ScopedProxyUtils.getOriginalBeanName(beanName));
    }

    private List<String> registeredDependencies(String targetName) {
        return Stream.of(targetName, ScopedProxyUtils.getOriginalBeanName(targetName))
                .flatMap(name -> Stream.of(beans.getDependenciesForBean(name)))
                .map(ComponentPostProcessor::publicName)
                .toList();
    }

    private void createDependencies(@Nullable String beanName) {
        if (beanName != null && isComponent(beanName)) {
            for (String dependency : injected.getOrDefault(beanName, registeredDependencies(beanName))) {
                // A circular dependency ends at a bean in creation, whose proxy is sufficient.
                if (!scope.isCreating(dependency)) {
                    scope.getOrCreate(dependency);
                }
            }
        }
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        if (isComponent(beanName)) {
            injected.computeIfAbsent(beanName, this::registeredDependencies);
            createDependencies(beanName);
        }
        return bean;
    }

    @Override
    public Object instantiate(RootBeanDefinition definition, @Nullable String beanName, BeanFactory owner) {
        createDependencies(beanName);
        return delegate.instantiate(definition, beanName, owner);
    }

    @Override
    public Object instantiate(
            RootBeanDefinition definition,
            @Nullable String beanName,
            BeanFactory owner,
            Constructor<?> constructor,
            Object... arguments) {
        createDependencies(beanName);
        return delegate.instantiate(definition, beanName, owner, constructor, arguments);
    }

    @Override
    public Object instantiate(
            RootBeanDefinition definition,
            @Nullable String beanName,
            BeanFactory owner,
            @Nullable Object factoryBean,
            Method factoryMethod,
            Object... arguments) {
        createDependencies(beanName);
        return delegate.instantiate(definition, beanName, owner, factoryBean, factoryMethod, arguments);
    }

    @Override
    public Class<?> getActualBeanClass(RootBeanDefinition definition, @Nullable String beanName, BeanFactory owner) {
        return delegate.getActualBeanClass(definition, beanName, owner);
    }
}
