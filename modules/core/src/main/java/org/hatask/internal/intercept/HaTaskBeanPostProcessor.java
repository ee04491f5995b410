package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.MasterOnly;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.proxy.ProxyingPostProcessor;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.proxy.TestSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.util.function.SingletonSupplier;

/**
 * Adds a {@link HaTaskInterceptor} to every bean with {@code @HaTask} methods, so that a call of such a method is
 * dispatched to a node of the cluster. The interceptor is the outermost advice, so a call is dispatched first, and
 * other advice such as a transaction starts on the executing node.
 */
public final class HaTaskBeanPostProcessor extends ProxyingPostProcessor {

    /**
     * The beans that calls pass through. Each bean with tasks is registered as their dependent, so that Spring destroys
     * them after that bean and its callers.
     */
    private static final List<String> ENGINE_BEAN_NAMES = List.of("haEngine", "haTasks");

    private final TaskProxies proxies;
    private final Supplier<TaskDefinitionFactory> definitions;
    private final Supplier<HaTaskInterceptor.Services> engine;
    private final BooleanSupplier standalone;
    private final Map<Class<?>, Boolean> hasTasks = new ConcurrentHashMap<>();

    /** Null until the {@link TaskRegistrar} has collected the tasks. */
    private volatile @Nullable TaskRegistry registry;

    public HaTaskBeanPostProcessor(
            ConfigurableListableBeanFactory beans,
            Supplier<TaskDefinitionFactory> definitions,
            Supplier<HaTaskInterceptor.Services> engine,
            BooleanSupplier standalone) {
        super(beans);
        this.proxies = new TaskProxies(beans);
        this.definitions = SingletonSupplier.of(definitions);
        this.engine = SingletonSupplier.of(engine);
        this.standalone = standalone;
    }

    /** Follows Spring's auto-proxy creator directly, so that each post-processor that sees its proxies also sees ours. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE + 1;
    }

    public TaskProxies proxies() {
        return proxies;
    }

    /** Refuses each bean from now on whose tasks are not in the registry. */
    void onTasksCollected(TaskRegistry collected) {
        registry = collected;
    }

    /** Returns the tasks that a bean of this name and type declares, without their timings. */
    public Map<Method, TaskDefinition> definitions(String beanName, Class<?> type) {
        return definitions.get().definitions(beanName, type);
    }

    /** Returns the tasks with their timings. An expression in {@code @Scheduled} may call other beans, so these must be complete. */
    Map<Method, TaskDefinition> definitionsWithTimings(String beanName, Class<?> type) {
        return definitions.get().definitions(beanName, type, new EmbeddedValueResolver(beans));
    }

    void checkCallsOnThis(String beanName, Class<?> type, @Nullable MasterOnly masterOnly) {
        definitions.get().checkCallsOnThis(beanName, type, masterOnly);
    }

    void checkInterfaces(String beanName, Class<?> type) {
        definitions.get().checkInterfaces(beanName, type);
    }

    void refuseNonPublicSchedules(String beanName, Class<?> type) {
        definitions.get().refuseNonPublicSchedules(beanName, type);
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
        Class<?> target = AopProxyUtils.ultimateTargetClass(bean);
        if (hasTasks(target)) {
            return target;
        }
        return Proxy.isProxyClass(bean.getClass()) && hasTasks(bean.getClass()) ? bean.getClass() : null;
    }

    @Override
    protected Object wrapIfNecessary(Object bean, String beanName) {
        Class<?> target = typeWithTasks(bean);
        if (target == null || HaTaskInterceptor.findAdvisor(bean) != null || isMockInStandaloneNode(bean)) {
            return bean;
        }
        ENGINE_BEAN_NAMES.forEach(name -> beans.registerDependentBean(name, beanName));
        if (ScopedProxyUtils.isScopedTarget(beanName)
                && beans.containsBean(ScopedProxyUtils.getOriginalBeanName(beanName))) {
            return behindScopedProxy(bean, beanName, target);
        }
        Map<Method, TaskDefinition> tasks = definitions(beanName, target);
        Supplier<@Nullable Object> spy = TestSupport.spyBeingStubbed(bean);
        if (!beans.containsBeanDefinition(beanName)) {
            refuseInnerBean(beanName, target);
            Supplier<HaTaskInterceptor.Services> checkedEngine = () -> {
                requireRegistered(
                        beanName,
                        target,
                        tasks,
                        "Move the methods with @HaTask to a singleton bean, and call that bean.");
                return engine.get();
            };
            return intercepted(bean, beanName, target, new HaTaskInterceptor(tasks, checkedEngine, spy, false));
        }
        requireRegistered(
                beanName,
                target,
                tasks,
                "Declare its type as " + target.getName()
                        + " in the @Bean method or the FactoryBean, or let Spring create it at startup.");
        Object proxy = intercepted(bean, beanName, target, new HaTaskInterceptor(tasks, engine, spy, false));
        proxies.put(beanName, proxy);
        return proxy;
    }

    /** Of all objects without a bean definition, only an inner bean has a dependent before it is initialized. */
    private void refuseInnerBean(String beanName, Class<?> target) {
        String[] owners = beans.getDependentBeans(beanName);
        if (owners.length > 0) {
            throw new InvalidTaskException(
                    "The inner bean of " + target.getName() + " in bean '" + owners[0]
                            + "' has tasks, but no name under which a node could look it up.",
                    "Declare it as a top-level bean with an id.");
        }
    }

    private void requireRegistered(String beanName, Class<?> target, Map<Method, TaskDefinition> tasks, String remedy) {
        TaskRegistry known = registry;
        for (TaskDefinition task : tasks.values()) {
            if (known != null
                    && known.find(task.name())
                            .filter(found -> found.signature().beanName().equals(beanName))
                            .isEmpty()) {
                throw new InvalidTaskException(
                        "No node can run task '" + task + "' of '" + beanName + "' (" + target.getName()
                                + "), because the task was not found at startup.",
                        remedy);
            }
        }
    }

    /** A mock is not intercepted, because Mockito's stubbing and verification work only on the test's thread. */
    private boolean isMockInStandaloneNode(Object bean) {
        return standalone.getAsBoolean() && TestSupport.isMock(bean) && !TestSupport.isSpy(bean);
    }

    /** Returns the product of a factory bean. Spring Cloud hides its scoped proxies from post-processors, so they are intercepted here. */
    Object productOf(String beanName) {
        Object product = beans.getBean(beanName);
        synchronized (product) {
            return product instanceof ScopedObject && isRefreshable(ScopedProxyUtils.getTargetBeanName(beanName))
                    ? wrapIfNecessary(product, beanName)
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
        if (HaTaskInterceptor.findAdvisor(productOf(proxyName)) == null) {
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

    private Object guardNonPublicMethods(Object bean, String beanName, Class<?> target) {
        Map<Method, String> refusals = definitions.get().refusedMethods(beanName, target);
        if (refusals.isEmpty()) {
            return bean;
        }
        Set<String> ownTasks = definitions(beanName, target).values().stream()
                .map(TaskDefinition::name)
                .collect(Collectors.toSet());
        Supplier<@Nullable Object> spy = TestSupport.spyBeingStubbed(bean);
        return advise(bean, beanName, 0, new NonPublicCallGuard(refusals, ownTasks, () -> spy.get() != null).advisor());
    }

    private Object intercepted(Object bean, String beanName, Class<?> target, MethodInterceptor interceptor) {
        try {
            return advise(
                    guardNonPublicMethods(bean, beanName, target),
                    beanName,
                    0,
                    new DefaultPointcutAdvisor(interceptor));
        } catch (AopConfigException e) {
            throw new InvalidTaskException(
                    "Bean '" + beanName + "' of " + target.getName() + " has tasks but cannot be proxied: "
                            + e.getMessage() + ".",
                    "Make the class neither final nor private, or let it implement an interface with its tasks.");
        }
    }
}
