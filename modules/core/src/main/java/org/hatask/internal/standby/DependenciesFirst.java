package org.hatask.internal.standby;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory;
import org.springframework.beans.factory.support.InstantiationStrategy;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Orders the creation of {@code @MasterOnly} beans (the <em>marked</em> beans), which exist only while this node is
 * the master. Creates the marked dependencies of a marked bean before that bean uses them. Injection only passes a
 * proxy and creates nothing, so the beans would otherwise be created in the order of their first calls.
 *
 * <p>The bean factory has registered the dependencies of a constructor or factory method before instantiation, and
 * those of fields and setters before initialization. This class hooks into both points.
 */
record DependenciesFirst(PrimaryScope scope, InstantiationStrategy delegate)
        implements InstantiationStrategy, BeanPostProcessor {

    static void install(AbstractAutowireCapableBeanFactory beans, PrimaryScope scope) {
        DependenciesFirst hook = new DependenciesFirst(scope, beans.getInstantiationStrategy());
        beans.setInstantiationStrategy(hook);
        beans.addBeanPostProcessor(hook);
    }

    private void createDependencies(@Nullable String beanName) {
        MarkedBean bean = scope.findByTargetName(beanName);
        if (bean != null && scope.isCreating(bean)) {
            scope.createDependencies(bean);
        }
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String beanName) {
        MarkedBean marked = scope.findByTargetName(beanName);
        if (marked != null && scope.isCreating(marked)) {
            scope.recordDependencies(marked);
            scope.createDependencies(marked);
        }
        return bean;
    }

    @Override
    public Object instantiate(RootBeanDefinition definition, @Nullable String beanName, BeanFactory owner) {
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
