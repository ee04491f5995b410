package org.hatask.internal.proxy;

import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.autoproxy.AbstractAutoProxyCreator;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.util.ClassUtils;

/**
 * Advises each bean once: at its early reference, or else after its initialization. Is {@link Ordered}, so that the
 * dependencies of unordered post-processors are advised too. Thread-safe.
 */
public abstract class ProxyingPostProcessor implements SmartInstantiationAwareBeanPostProcessor, Ordered {

    protected final ConfigurableListableBeanFactory beans;

    /** The targets of the early references, by bean name. A name alone is not enough, because Spring may repeat a failed creation. */
    private final Map<String, Object> earlyTargets = new ConcurrentHashMap<>();

    protected ProxyingPostProcessor(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Returns the bean with this processor's advice, or the unchanged bean if it needs none. */
    protected abstract Object wrapIfNecessary(Object bean, String name);

    @Override
    public final Object getEarlyBeanReference(Object bean, String name) {
        earlyTargets.put(name, innermostTarget(bean));
        return wrapIfNecessary(bean, name);
    }

    /** Leaves a bean with an early reference unchanged, because Spring replaces the bean with that reference. */
    @Override
    public final Object postProcessAfterInitialization(Object bean, String name) {
        return earlyTargets.remove(name) == bean ? bean : wrapIfNecessary(bean, name);
    }

    /** Returns the object behind all proxies. */
    public static Object innermostTarget(Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        return target == null ? bean : innermostTarget(target);
    }

    /**
     * Adds the advisor to the bean's proxy. If there is no proxy that can be changed, creates a class proxy, as Spring
     * Boot does by default, or an interface proxy for a final class.
     *
     * @param position the index among the advisors of an existing proxy
     */
    protected final Object advise(Object bean, String name, int position, Advisor advisor) {
        if (bean instanceof Advised advised && !advised.isFrozen()) {
            advised.addAdvisor(position, advisor);
            advised.setExposeProxy(advised.isExposeProxy() || exposesProxies());
            return bean;
        }
        ProxyFactory factory = new ProxyFactory();
        if (Modifier.isFinal(bean.getClass().getModifiers())) {
            factory.setInterfaces(ClassUtils.getAllInterfacesForClass(bean.getClass()));
        } else {
            factory.setProxyTargetClass(true);
            if (beans.containsBeanDefinition(name)) {
                // A later auto-proxy creator would otherwise create an interface proxy,
                // because this proxy implements Advised.
                beans.getBeanDefinition(name).setAttribute(AutoProxyUtils.PRESERVE_TARGET_CLASS_ATTRIBUTE, true);
            }
        }
        factory.setTarget(bean);
        factory.setExposeProxy(exposesProxies());
        factory.addAdvisor(advisor);
        return factory.getProxy(beans.getBeanClassLoader());
    }

    /** Returns whether the application has enabled {@code AopContext.currentProxy()}. */
    private boolean exposesProxies() {
        return ((AbstractBeanFactory) beans)
                .getBeanPostProcessors().stream()
                        .anyMatch(each -> each instanceof AbstractAutoProxyCreator creator && creator.isExposeProxy());
    }
}
