package org.hatask.internal.standby;

import java.lang.reflect.Modifier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyFactoryBean;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.BeanClassLoaderAware;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Creates the proxy that is injected instead of a {@code @MasterOnly} bean, because the bean itself exists only while
 * this node is the master. Extends {@link ScopedProxyFactoryBean}, because other code recognizes scoped proxies by that
 * type. Unlike Spring's proxy, this proxy looks up the bean only in the innermost advice, {@link PrimaryGate}. Outer
 * advice must be able to send the call of a task to another node even if the bean does not exist on this node.
 */
@SuppressWarnings("serial")
final class PrimaryProxyFactoryBean extends ScopedProxyFactoryBean implements BeanClassLoaderAware {

    private final String name;
    private final Class<?> type;
    private @Nullable ClassLoader classLoader;
    private @Nullable Object proxy;

    PrimaryProxyFactoryBean(String name, Class<?> type) {
        this.name = name;
        this.type = type;
    }

    /** Returns whether the proxy can be a subclass. Otherwise the proxy implements only the interfaces. */
    static boolean canExtend(Class<?> type) {
        return !type.isInterface()
                && !Modifier.isFinal(type.getModifiers())
                && !Modifier.isPrivate(type.getModifiers());
    }

    @Override
    public void setBeanClassLoader(ClassLoader newClassLoader) {
        this.classLoader = newClassLoader;
    }

    /** Builds the proxy. Replaces the superclass's implementation completely. */
    @Override
    public void setBeanFactory(BeanFactory beans) {
        PrimaryScope scope = (PrimaryScope) ((ConfigurableBeanFactory) beans).getRegisteredScope(PrimaryScope.NAME);
        MarkedBean bean = scope == null ? null : scope.findByTargetName(ScopedProxyUtils.getTargetBeanName(name));
        if (scope == null || bean == null) {
            throw new IllegalStateException("Bean '" + name + "' is not marked with @MasterOnly in this bean factory");
        }
        ProxyFactory factory = new ProxyFactory();
        factory.setTargetSource(new NoTarget(bean));
        if (canExtend(type)) {
            factory.setProxyTargetClass(true);
        } else {
            factory.setInterfaces(ClassUtils.getAllInterfacesForClass(type, classLoader));
        }
        factory.addInterface(ScopedObject.class);
        // Prevents auto-proxying: the application's advice is applied to the target bean.
        factory.addInterface(AopInfrastructureBean.class);
        factory.addAdvice(new PrimaryGate(scope, bean));
        proxy = factory.getProxy(classLoader);
    }

    @Override
    public @Nullable Object getObject() {
        return proxy;
    }

    @Override
    public Class<?> getObjectType() {
        return proxy != null ? proxy.getClass() : type;
    }

    /** Provides the target class, but never a target. */
    private record NoTarget(MarkedBean bean) implements TargetSource {

        @Override
        public Class<?> getTargetClass() {
            return bean.type();
        }

        @Override
        public @Nullable Object getTarget() {
            return null;
        }
    }
}
