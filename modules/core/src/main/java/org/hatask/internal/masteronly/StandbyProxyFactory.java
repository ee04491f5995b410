package org.hatask.internal.masteronly;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyFactoryBean;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.target.EmptyTargetSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.util.ClassUtils;

/**
 * Creates the proxy that is injected instead of a {@code @MasterOnly} bean, because the bean itself exists only while
 * this node is the master. Extends {@link ScopedProxyFactoryBean}, because other code recognizes scoped proxies by that
 * type. Unlike Spring's proxy, this proxy looks up the bean only in the innermost advice, {@link StandbyInterceptor}. Outer
 * advice must be able to send the call of a task to another node even if the bean does not exist on this node.
 */
@SuppressWarnings("serial")
final class StandbyProxyFactory extends ScopedProxyFactoryBean {

    private final String name;
    private final Class<?> type;
    private final ColdStandby scope;
    private @Nullable Object proxy;

    StandbyProxyFactory(String name, Class<?> type, ColdStandby scope) {
        this.name = name;
        this.type = type;
        this.scope = scope;
    }

    /** Moves the definition of a component to the scope, and registers a proxy under the component's name. */
    static void replace(DefaultListableBeanFactory beans, ColdStandby scope, String name, Class<?> type) {
        if (!canExtend(type) && ClassUtils.getAllInterfacesForClass(type).length == 0) {
            throw MasterOnlyValidator.invalid(
                    name,
                    type,
                    "has a " + (Modifier.isFinal(type.getModifiers()) ? "final" : "private")
                            + " class without an interface, so no proxy can be created",
                    "Make the class neither final (a record is final, too) nor private, or let it implement an interface.");
        }
        Integer order = order(beans, name);
        BeanDefinition target = beans.getBeanDefinition(name);
        target.setScope(ColdStandby.SCOPE);
        // Spring reads this attribute to find annotated methods on the class behind a proxy.
        target.setAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE, type);
        // Remove the definition first, because overriding a definition may be disabled.
        beans.removeBeanDefinition(name);
        BeanDefinitionHolder holder =
                ScopedProxyUtils.createScopedProxy(new BeanDefinitionHolder(target, name), beans, canExtend(type));
        RootBeanDefinition proxy = (RootBeanDefinition) holder.getBeanDefinition();
        proxy.setBeanClass(StandbyProxyFactory.class);
        proxy.getPropertyValues().removePropertyValue("targetBeanName");
        proxy.getPropertyValues().removePropertyValue("proxyTargetClass");
        proxy.getConstructorArgumentValues().addIndexedArgumentValue(0, name);
        proxy.getConstructorArgumentValues().addIndexedArgumentValue(1, type);
        proxy.getConstructorArgumentValues().addIndexedArgumentValue(2, scope);
        proxy.setAttribute(FactoryBean.OBJECT_TYPE_ATTRIBUTE, type);
        proxy.setAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE, type);
        if (order != null) {
            proxy.setAttribute(AbstractBeanDefinition.ORDER_ATTRIBUTE, order);
        }
        beans.registerBeanDefinition(name, proxy);
    }

    /** Returns the {@code @Order} of the {@code @Bean} method, which the proxy's definition does not inherit. */
    private static @Nullable Integer order(DefaultListableBeanFactory beans, String name) {
        RootBeanDefinition definition = (RootBeanDefinition) beans.getMergedBeanDefinition(name);
        if (definition.getAttribute(AbstractBeanDefinition.ORDER_ATTRIBUTE) instanceof Integer order) {
            return order;
        }
        Method method = definition.getResolvedFactoryMethod();
        return method == null ? null : OrderUtils.getOrder(method);
    }

    /** Returns whether the proxy can be a subclass. Otherwise the proxy implements only the interfaces. */
    private static boolean canExtend(Class<?> type) {
        return !type.isInterface()
                && !Modifier.isFinal(type.getModifiers())
                && !Modifier.isPrivate(type.getModifiers());
    }

    /** Builds the proxy. Replaces the superclass's implementation completely. */
    @Override
    public void setBeanFactory(BeanFactory beans) {
        ClassLoader classLoader = ((ConfigurableBeanFactory) beans).getBeanClassLoader();
        ProxyFactory factory = new ProxyFactory();
        factory.setTargetSource(EmptyTargetSource.forClass(type, false));
        if (canExtend(type)) {
            factory.setProxyTargetClass(true);
        } else {
            factory.setInterfaces(ClassUtils.getAllInterfacesForClass(type, classLoader));
        }
        factory.addInterface(ScopedObject.class);
        // Prevents auto-proxying: the application's advice is applied to the target bean.
        factory.addInterface(AopInfrastructureBean.class);
        // A task does not pass through the proxy of the target, which the application may expose.
        factory.setExposeProxy(true);
        factory.addAdvice(new StandbyInterceptor(scope, name, type));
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
}
