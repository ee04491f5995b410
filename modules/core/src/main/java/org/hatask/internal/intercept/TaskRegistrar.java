package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.MasterOnly;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.LimitSettings;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.definition.TaskWarnings;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.proxy.TestSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ClassUtils;

/**
 * Collects the tasks ({@code @HaTask} methods) of all beans in the {@link TaskRegistry} after the singletons are
 * created, and fails the startup for an invalid task. A bean that has been proxied is inspected by its real class.
 * Other beans, such as lazy ones, are inspected by their declared type, without being instantiated.
 */
public final class TaskRegistrar {

    private static final Logger log = LoggerFactory.getLogger(TaskRegistrar.class);

    /**
     * The scopes with one instance for all callers. {@code ha-primary} is the scope of {@code @MasterOnly} beans,
     * which exist only on the master of the primary-backup topology.
     */
    private static final Set<String> SHARED_SCOPES =
            Set.of(BeanDefinition.SCOPE_SINGLETON, "application", "ha-primary");

    private final ConfigurableListableBeanFactory beans;
    private final HaTaskBeanPostProcessor processor;
    private final TaskProperties properties;
    private final @Nullable String onFailure;
    private volatile @Nullable TaskRegistry registry;

    /**
     * Creates the registrar.
     *
     * @param processor tests whether a class has tasks, and caches the result
     * @param onFailure {@code ha.durable.on-failure}, or null
     */
    public TaskRegistrar(
            ConfigurableListableBeanFactory beans,
            HaTaskBeanPostProcessor processor,
            TaskProperties properties,
            @Nullable String onFailure) {
        this.beans = beans;
        this.processor = processor;
        this.properties = properties;
        this.onFailure = onFailure;
    }

    /**
     * Returns the tasks of this node.
     *
     * @throws IllegalStateException if the singletons are not yet created
     */
    public TaskRegistry registry() {
        TaskRegistry collectedTasks = registry;
        if (collectedTasks == null) {
            throw new IllegalStateException(
                    "Tasks and schedules are not available yet, because the application is still"
                            + " creating its beans. Do not use them in a constructor or in @PostConstruct. Use them in an"
                            + " ApplicationRunner, or in an @EventListener for ApplicationReadyEvent.");
        }
        return collectedTasks;
    }

    /** Returns whether the singletons are created, so that {@link #registry()} is available. */
    public boolean hasCollected() {
        return registry != null;
    }

    public TaskProxies proxies() {
        return processor.proxies();
    }

    /** Collects the tasks. Called once, after the singletons are created. */
    public void collect() {
        Map<String, TaskDefinition> byName = new LinkedHashMap<>();
        TaskWarnings warnings = new TaskWarnings();
        Set<Class<?>> onEveryNode = new LinkedHashSet<>();
        boolean isClient = TaskImports.isClient(beans);
        for (String beanName : beans.getBeanNamesForType(Object.class, true, false)) {
            // The tasks of a scoped bean are registered under the name of its proxy.
            Class<?> type = ScopedProxyUtils.isScopedTarget(beanName) ? null : typeOf(beanName);
            if (type == null) {
                continue;
            }
            MasterOnly masterOnly = beans.findAnnotationOnBean(definitionName(beanName), MasterOnly.class, false);
            if (masterOnly == null) {
                onEveryNode.add(type);
            } else if (isClient) {
                throw new InvalidTaskException(
                        "The application has @ImportHaTasks and the @MasterOnly bean '" + beanName
                                + "', which would never run, because a client never becomes master.",
                        "Move the bean to the application that executes the tasks.");
            }
            boolean hasTasks = processor.hasTasks(type);
            TaskDefinitionFactory.refuseIgnoredAnnotations(beanName, type, hasTasks);
            if (!hasTasks) {
                continue;
            }
            Object bean = existingInstance(beanName);
            if (HaTaskInterceptor.isAlias(bean, beanName)) {
                continue;
            }
            requireSharedScope(beanName, type);
            Collection<TaskDefinition> tasks =
                    processor.definitionsWithTimings(beanName, type).values();
            checkProxied(beanName, bean, tasks);
            if (!beanName.startsWith(TaskDefinition.IMPORT_PREFIX)) {
                refuseInClient(isClient, beanName, tasks);
                if (masterOnly == null) {
                    processor.refuseNonPublicSchedules(beanName, type);
                }
                processor.checkCallsOnThis(beanName, type, masterOnly);
                processor.checkInterfaces(beanName, type);
                warnings.check(type, tasks);
            }
            tasks.forEach(task -> add(byName, task));
        }
        if (isSchedulingOn()) {
            onEveryNode.forEach(warnings::checkSchedules);
        }
        for (String name : properties.checkTasks(byName.keySet())) {
            if (!byName.containsKey(name)) {
                log.warn(
                        "The properties under ha.tasks.\"[{}]\" have no effect, because there is no task of this "
                                + "name. Correct the name or remove the properties. Known tasks: {}",
                        name,
                        byName.keySet());
            }
        }
        Map<String, LimitSettings> limits = configuredLimits(byName.values());
        if (isClient && (!limits.isEmpty() || onFailure != null)) {
            log.warn("The properties ha.limits and ha.durable.on-failure have no effect in an application with"
                    + " @ImportHaTasks. Set them only in the application that executes the tasks");
        }
        registry = new TaskRegistry(byName.values(), limits, isClient ? null : onFailure);
        processor.onTasksCollected(registry());
        warnIfSchedulingIsOff();
    }

    private static void refuseInClient(boolean isClient, String beanName, Collection<TaskDefinition> tasks) {
        if (isClient) {
            throw new InvalidTaskException(
                    "The application has @ImportHaTasks and tasks of its own: " + tasks + " of bean '" + beanName
                            + "'. One application executes the tasks of a cluster, and the others are its clients.",
                    "Move these tasks to the executing application and import them too, or remove their @HaTask.");
        }
    }

    /** Refuses the beans with tasks in a child context that has no HA Task of its own, because nothing intercepts their calls. */
    public void checkChildContext(ConfigurableListableBeanFactory child) {
        if (child.getBeanNamesForType(HaTaskBeanPostProcessor.class, true, false).length > 0) {
            return;
        }
        for (String beanName : child.getBeanDefinitionNames()) {
            Object bean = child.getSingleton(beanName);
            Class<?> type = child.getBeanDefinition(beanName).isAbstract()
                    ? null
                    : AutoProxyUtils.determineTargetClass(child, beanName);
            if (type != null
                    && processor.hasTasks(type)
                    && HaTaskInterceptor.findAdvisor(bean) == null
                    && (bean == null || !TestSupport.isMock(bean))) {
                throw new InvalidTaskException(
                        "Bean '" + beanName + "' of "
                                + ClassUtils.getUserClass(type).getName()
                                + " has tasks, but is in a child context, where its methods would run as ordinary methods.",
                        "Declare the bean only in the application's main context.");
            }
        }
    }

    /** Follows Spring, which needs {@code @EnableScheduling} and does not schedule the methods of a mock. */
    public boolean isScheduleEnabled(TaskDefinition task) {
        Object bean = beans.getSingleton(task.signature().beanName());
        return isSchedulingOn() && (bean == null || !TestSupport.isMock(bean) || TestSupport.isSpy(bean));
    }

    /** Returns whether the application has {@code @EnableScheduling}. */
    public boolean isSchedulingOn() {
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length > 0;
    }

    private void warnIfSchedulingIsOff() {
        List<String> scheduled = registry().all().stream()
                .filter(task -> task.schedule().isDeclared())
                .map(TaskDefinition::name)
                .toList();
        if (!scheduled.isEmpty() && !isSchedulingOn()) {
            log.warn(
                    "Tasks {} have @Scheduled, but scheduling is not enabled, so this node does not schedule them. Add @EnableScheduling to the application",
                    scheduled);
        }
    }

    /** Returns {@code ha.limits}, and warns about the names that no task uses. */
    private Map<String, LimitSettings> configuredLimits(Collection<TaskDefinition> tasks) {
        List<String> known = tasks.stream()
                .filter(TaskDefinition::isStored)
                .flatMap(task -> Stream.ofNullable(task.flow().limit()))
                .map(TaskLimit::name)
                .distinct()
                .toList();
        Map<String, LimitSettings> configured = properties.limits(known);
        for (String name : configured.keySet()) {
            if (!known.contains(name)) {
                log.warn(
                        "The properties under ha.limits.\"[{}]\" have no effect, because no durable or scheduled task has"
                                + " a limit of this name. Correct the name, or give a task this limit with @Limit(name) or"
                                + " ha.tasks.\"[name of the task]\".limit.name. Known limits: {}",
                        name,
                        known);
            }
        }
        return configured;
    }

    /**
     * Rejects beans with per-caller state. Another node would execute the task on its own instance, which lacks that
     * state.
     */
    private void requireSharedScope(String beanName, Class<?> type) {
        String definitionName = definitionName(beanName);
        String scope = beans.containsBeanDefinition(definitionName)
                ? String.valueOf(beans.getMergedBeanDefinition(definitionName).getScope())
                : BeanDefinition.SCOPE_SINGLETON;
        if (!SHARED_SCOPES.contains(scope) && !processor.isRefreshable(definitionName)) {
            throw new InvalidTaskException(
                    "Bean '" + beanName + "' of "
                            + ClassUtils.getUserClass(type).getName()
                            + " has tasks but is of the scope '" + scope
                            + "'. The state of such a bean may belong to one caller, and is then not available on the node that "
                            + "executes the task.",
                    "Move the methods with @HaTask to a singleton or a @RefreshScope bean, and pass the required state as arguments.");
        }
    }

    /** Returns the name of the target if the bean is a scoped proxy. */
    private String definitionName(String beanName) {
        String target = ScopedProxyUtils.getTargetBeanName(beanName);
        return beans.containsBeanDefinition(target) ? target : beanName;
    }

    private @Nullable Class<?> typeOf(String beanName) {
        Object singleton = beans.getSingleton(beanName);
        Object proxy = proxies().find(beanName);
        if (proxy != null && !(proxy instanceof ScopedObject)) {
            return processor.typeWithTasks(proxy);
        }
        Class<?> type = AutoProxyUtils.determineTargetClass(beans, beanName);
        if (type != null && ScopedObject.class.isAssignableFrom(type)) {
            String target = ScopedProxyUtils.getTargetBeanName(beanName);
            return beans.containsBean(target) ? AutoProxyUtils.determineTargetClass(beans, target) : type;
        }
        // Some interface proxies do not record their target class in the bean definition.
        boolean targetClassUnknown = type == null || (Proxy.isProxyClass(type) && type.isInstance(singleton));
        return targetClassUnknown && singleton != null ? AopUtils.getTargetClass(singleton) : type;
    }

    private static void add(Map<String, TaskDefinition> byName, TaskDefinition task) {
        TaskDefinition other = byName.putIfAbsent(task.name(), task);
        if (other != null && !areSameImport(task, other)) {
            throw new InvalidTaskException(
                    "Two tasks have the name '" + task.name() + "': " + describe(other) + " and " + describe(task)
                            + ".",
                    "Give one of them another name with @HaTask(name = \"…\"); a name must be unique in the application.");
        }
    }

    /** Two imported interfaces can inherit a task from the same interface. */
    private static boolean areSameImport(TaskDefinition task, TaskDefinition other) {
        return task.isImported()
                && task.signature().method().equals(other.signature().method())
                && task.signature().text().equals(other.signature().text());
    }

    private static String describe(TaskDefinition task) {
        Method method = task.signature().method();
        return method.getDeclaringClass().getSimpleName() + "." + method.getName() + " of bean '"
                + task.signature().beanName() + "'";
    }

    /** Returns the object that executes the bean's tasks, or null if the bean does not exist yet. */
    private @Nullable Object existingInstance(String beanName) {
        Object bean = beans.containsSingleton(beanName) ? beans.getSingleton(beanName) : null;
        if (bean instanceof FactoryBean<?> factory) {
            // The bean name refers to the factory's product, such as a scoped proxy.
            bean = factory.isSingleton() ? processor.productOf(beanName) : null;
        }
        return bean == null ? null : proxies().executionTarget(beanName);
    }

    private static void checkProxied(String beanName, @Nullable Object bean, Collection<TaskDefinition> tasks) {
        if (bean == null) {
            return;
        }
        if (HaTaskInterceptor.findAdvisor(bean) == null) {
            if (TestSupport.isMock(bean)) {
                return;
            }
            throw new InvalidTaskException(
                    "Bean '" + beanName + "' of " + bean.getClass().getName()
                            + " has tasks but calls of them are not intercepted, because the bean was created before HA"
                            + " Task could proxy it. This happens to dependencies of an ordered BeanPostProcessor or of a "
                            + "BeanFactoryPostProcessor, and to manually registered singletons.",
                    "Remove the post-processor's dependency on the bean, or move the annotated method to a "
                            + "separate bean.");
        }
        for (TaskDefinition task : tasks) {
            try {
                AopUtils.selectInvocableMethod(task.signature().method(), bean.getClass());
            } catch (IllegalStateException e) {
                throw new InvalidTaskException(
                        "Task '" + task.name() + "' of bean '" + beanName
                                + "' cannot be called: the bean is behind an interface proxy and no interface has "
                                + task.signature().method().getName() + ".",
                        "Declare the method in an interface of the bean, or set spring.aop.proxy-target-class=true.");
            }
        }
    }
}
