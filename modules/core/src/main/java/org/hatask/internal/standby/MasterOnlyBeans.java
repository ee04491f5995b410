package org.hatask.internal.standby;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.hatask.MasterOnly;
import org.hatask.internal.component.InvalidMasterOnlyException;
import org.hatask.internal.component.MasterOnlyValidator;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.util.ClassUtils;

/**
 * Removes the beans marked with {@link MasterOnly} from the application's startup, because they may exist only while
 * this node is the master. {@link ColdStandby} creates them on promotion to master. Each bean moves to the {@link
 * PrimaryScope}, and a proxy is injected instead. This post-processor is registered only on nodes with cold standby.
 *
 * <p>The annotation is found on the bean's class, on its supertypes, and on its {@code @Bean} method. If a {@code
 * @Bean} method returns an interface, an annotation on the implementing class is not found.
 */
public final class MasterOnlyBeans implements BeanDefinitionRegistryPostProcessor {

    private final Map<String, Boolean> declaredLazy = new HashMap<>();

    private @Nullable PrimaryScope scope;

    /** Returns the instance of a marked bean, or null if the bean does not exist now. */
    public @Nullable Object instance(String name) {
        return scope().existing(name);
    }

    PrimaryScope scope() {
        if (scope == null) {
            throw new IllegalStateException("The bean definitions have not been processed yet");
        }
        return scope;
    }

    /**
     * Records which beans are declared lazy, before Spring Boot's lazy initialization makes all beans lazy. A promotion
     * must still create the beans that are lazy only because of that setting.
     */
    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
        for (String name : registry.getBeanDefinitionNames()) {
            declaredLazy.put(name, registry.getBeanDefinition(name).isLazyInit());
        }
    }

    /** @throws InvalidMasterOnlyException if a marked bean does not support {@link MasterOnly} */
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
        DefaultListableBeanFactory beans = (DefaultListableBeanFactory) factory;
        Map<String, MarkedBean> marked = new LinkedHashMap<>();
        MasterOnlyValidator validator = new MasterOnlyValidator(beans);
        for (String name : beans.getBeanDefinitionNames()) {
            BeanDefinition definition = beans.getBeanDefinition(name);
            boolean proxy = definition instanceof RootBeanDefinition root && root.getDecoratedDefinition() != null;
            if (!definition.isAbstract()
                    && !proxy
                    && beans.findAnnotationOnBean(name, MasterOnly.class, false) != null) {
                Class<?> type = beans.getType(name, false);
                validator.check(original(name), type, beans.getMergedBeanDefinition(name));
                if (type != null) {
                    requireProxy(name, type);
                    marked.put(
                            name, new MarkedBean(name, type, declaredLazy.getOrDefault(name, definition.isLazyInit())));
                }
            }
        }
        PrimaryScope newScope = new PrimaryScope(beans, marked);
        beans.registerScope(PrimaryScope.NAME, newScope);
        DependenciesFirst.install(beans, newScope);
        marked.values().forEach(bean -> replace(beans, bean));
        scope = newScope;
    }

    private static void requireProxy(String name, Class<?> type) {
        if (!PrimaryProxyFactoryBean.canExtend(type) && ClassUtils.getAllInterfacesForClass(type).length == 0) {
            throw MasterOnlyValidator.invalid(
                    name,
                    type,
                    "has a " + (Modifier.isFinal(type.getModifiers()) ? "final" : "private")
                            + " class without an interface, so no proxy can be created",
                    "Make the class neither final (a record is final, too) nor private, or let it implement an interface.");
        }
    }

    private static String original(String name) {
        return ScopedProxyUtils.isScopedTarget(name) ? ScopedProxyUtils.getOriginalBeanName(name) : name;
    }

    private static void replace(DefaultListableBeanFactory beans, MarkedBean bean) {
        Integer order = order(beans, bean);
        BeanDefinition target = beans.getBeanDefinition(bean.name());
        target.setScope(PrimaryScope.NAME);
        // Spring reads this attribute to find annotated methods on the class behind a proxy.
        target.setAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE, bean.type());
        // Remove the definition first, because overriding a definition may be disabled.
        beans.removeBeanDefinition(bean.name());
        BeanDefinitionHolder holder = ScopedProxyUtils.createScopedProxy(
                new BeanDefinitionHolder(target, bean.name()), beans, PrimaryProxyFactoryBean.canExtend(bean.type()));
        RootBeanDefinition proxy = (RootBeanDefinition) holder.getBeanDefinition();
        proxy.setBeanClass(PrimaryProxyFactoryBean.class);
        proxy.getPropertyValues().removePropertyValue("targetBeanName");
        proxy.getPropertyValues().removePropertyValue("proxyTargetClass");
        proxy.getConstructorArgumentValues().addIndexedArgumentValue(0, bean.name());
        proxy.getConstructorArgumentValues().addIndexedArgumentValue(1, bean.type());
        proxy.setAttribute(FactoryBean.OBJECT_TYPE_ATTRIBUTE, bean.type());
        proxy.setAttribute(AutoProxyUtils.ORIGINAL_TARGET_CLASS_ATTRIBUTE, bean.type());
        if (order != null) {
            proxy.setAttribute(AbstractBeanDefinition.ORDER_ATTRIBUTE, order);
        }
        beans.registerBeanDefinition(bean.name(), proxy);
    }

    /** Returns the {@code @Order} of the {@code @Bean} method, which the proxy's definition does not inherit. */
    private static @Nullable Integer order(DefaultListableBeanFactory beans, MarkedBean bean) {
        RootBeanDefinition definition = (RootBeanDefinition) beans.getMergedBeanDefinition(bean.name());
        if (definition.getAttribute(AbstractBeanDefinition.ORDER_ATTRIBUTE) instanceof Integer order) {
            return order;
        }
        Method method = definition.getResolvedFactoryMethod();
        return method == null ? null : OrderUtils.getOrder(method);
    }
}
