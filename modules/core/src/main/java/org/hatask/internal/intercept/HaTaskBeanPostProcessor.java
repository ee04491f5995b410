package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Adds a {@link HaTaskInterceptor} to every bean with {@code @HaTask} methods, so that a call of such a method is
 * dispatched to a node of the cluster. The interceptor is the outermost advice, so a call is dispatched first, and
 * other advice such as a transaction starts on the executing node.
 */
public final class HaTaskBeanPostProcessor implements BeanPostProcessor {

    /**
     * The beans that calls pass through. Each bean with tasks is registered as their dependent, so that Spring destroys
     * them after that bean and its callers.
     */
    private static final List<String> ENGINE_BEAN_NAMES = List.of("haEngine", "haTasks");

    private final ConfigurableListableBeanFactory beans;
    private final Supplier<TaskDefinitionFactory> definitions;
    private final Supplier<HaTaskInterceptor.Services> engine;
    private final BooleanSupplier standalone;
    private final Map<Class<?>, Boolean> hasTasks = new ConcurrentHashMap<>();

    public HaTaskBeanPostProcessor(
            ConfigurableListableBeanFactory beans,
            Supplier<TaskDefinitionFactory> definitions,
            Supplier<HaTaskInterceptor.Services> engine,
            BooleanSupplier standalone) {
        this.beans = beans;
        this.definitions = SingletonSupplier.of(definitions);
        this.engine = SingletonSupplier.of(engine);
        this.standalone = standalone;
    }

    /** Returns the tasks that a bean of this name and type declares. */
    public Map<Method, TaskDefinition> definitions(String beanName, Class<?> type) {
        return definitions.get().definitions(beanName, type);
    }

    /** Returns whether the type has tasks. The result is cached, because scanning all methods of all beans is slow. */
    boolean hasTasks(Class<?> type) {
        return hasTasks.computeIfAbsent(type, TaskDefinitionFactory::hasTasks);
    }

    /**
     * Returns the class that declares the bean's tasks, or null if the bean has none. This is usually the target
     * class. For a repository or client that is generated from an interface, only the proxy class has the task
     * methods.
     */
    @Nullable
    Class<?> typeWithTasks(Object bean) {
        Class<?> target = AopUtils.getTargetClass(bean);
        if (hasTasks(target)) {
            return target;
        }
        return Proxy.isProxyClass(bean.getClass()) && hasTasks(bean.getClass()) ? bean.getClass() : null;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        Class<?> target = typeWithTasks(bean);
        if (target == null || isMockInStandaloneNode(bean)) {
            return bean;
        }
        ENGINE_BEAN_NAMES.forEach(name -> beans.registerDependentBean(name, beanName));
        if (ScopedProxyUtils.isScopedTarget(beanName)
                && beans.containsBean(ScopedProxyUtils.getOriginalBeanName(beanName))) {
            return behindScopedProxy(bean, beanName, target);
        }
        Map<Method, TaskDefinition> tasks = definitions(beanName, target);
        return intercepted(
                bean, beanName, target, new HaTaskInterceptor(tasks, engine, TestSupport.spyBeingStubbed(bean), false));
    }

    /** A mock is not intercepted, because Mockito's stubbing and verification work only on the test's thread. */
    private boolean isMockInStandaloneNode(Object bean) {
        return standalone.getAsBoolean() && TestSupport.isMock(bean) && !TestSupport.isSpy(bean);
    }

    /** Returns the product of a factory bean. Spring Cloud hides its scoped proxies from post-processors, so they are intercepted here. */
    Object productOf(String beanName) {
        Object product = beans.getBean(beanName);
        synchronized (product) {
            boolean hidden = product instanceof ScopedObject && !TaskRegistrar.isIntercepted(product);
            return hidden && isRefreshable(ScopedProxyUtils.getTargetBeanName(beanName))
                    ? postProcessAfterInitialization(product, beanName)
                    : product;
        }
    }

    /** Returns whether Spring Cloud replaces the bean at a refresh. All callers share such a bean. */
    boolean isRefreshable(String beanName) {
        String scope = String.valueOf(beans.getMergedBeanDefinition(beanName).getScope());
        return beans.getRegisteredScope(scope) instanceof RefreshScope;
    }

    /**
     * Checks the target of a scoped proxy, which dispatches the tasks. The proxy of a refreshable bean calls its target by
     * reflection, so a second interceptor must bring the target's advice under the rules for tasks.
     */
    private Object behindScopedProxy(Object bean, String beanName, Class<?> target) {
        String proxyName = ScopedProxyUtils.getOriginalBeanName(beanName);
        if (!TaskRegistrar.isIntercepted(productOf(proxyName))) {
            throw new InvalidTaskException(
                    "Bean '" + proxyName + "' of " + target.getName()
                            + " has tasks, but its declared type hides them from its scoped proxy.",
                    "Let its @Bean method return " + target.getName() + " or an interface with @HaTask methods.");
        }
        if (!(bean instanceof Advised) || !isRefreshable(beanName)) {
            return bean;
        }
        Map<Method, TaskDefinition> tasks = definitions(proxyName, target);
        return intercepted(bean, proxyName, target, new HaTaskInterceptor(tasks, engine, () -> null, true));
    }

    private Object intercepted(Object bean, String beanName, Class<?> target, MethodInterceptor interceptor) {
        if (bean instanceof Advised advised && !advised.isFrozen()) {
            advised.addAdvisor(0, new DefaultPointcutAdvisor(interceptor));
            return bean;
        }
        try {
            return newProxy(bean, interceptor);
        } catch (AopConfigException e) {
            throw new InvalidTaskException(
                    "Bean '" + beanName + "' of " + target.getName() + " has tasks but cannot be proxied: "
                            + e.getMessage() + ".",
                    "Make the class neither final nor private, or let it implement an interface with its tasks.");
        }
    }

    /** Creates a class proxy, as Spring Boot does by default, or an interface proxy for a final class. */
    private Object newProxy(Object bean, MethodInterceptor interceptor) {
        ProxyFactory factory = new ProxyFactory();
        if (Modifier.isFinal(bean.getClass().getModifiers())) {
            factory.setInterfaces(ClassUtils.getAllInterfacesForClass(bean.getClass()));
        } else {
            factory.setProxyTargetClass(true);
        }
        factory.setTarget(bean);
        factory.addAdvisor(new DefaultPointcutAdvisor(interceptor));
        return factory.getProxy(beans.getBeanClassLoader());
    }
}
