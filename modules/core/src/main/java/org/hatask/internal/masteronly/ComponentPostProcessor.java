package org.hatask.internal.masteronly;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.internal.cluster.DefaultReturnValue;
import org.hatask.internal.proxy.ProxyingPostProcessor;
import org.hatask.internal.proxy.TestSupport;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.Lifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.util.ClassUtils;

/**
 * Finds the beans with {@link MasterOnly}, and keeps Spring from running their lifecycle
 * methods, scheduled methods and event listeners. Thread-safe.
 */
public final class ComponentPostProcessor extends ProxyingPostProcessor implements BeanFactoryPostProcessor {

    private final Map<String, MasterOnly> created = new ConcurrentHashMap<>();
    private final Map<String, AtomicReference<@Nullable ComponentRun>> runs = new ConcurrentHashMap<>();
    private final DeferredSchedules schedules = new DeferredSchedules(created::containsKey);

    /** Spares each instance of a prototype or of a request-scoped bean the check of its methods. */
    private final Set<Class<?>> checkedTypes = ConcurrentHashMap.newKeySet();

    /** The public names of all components. Null until the {@link ComponentScanner} has found them. */
    private volatile @Nullable List<String> scanned;

    public ComponentPostProcessor(ConfigurableListableBeanFactory beans) {
        super(beans);
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
        ScheduledMethodProcessor.install(factory);
    }

    /** Refuses each other marked bean from now on, because nothing would start or stop that bean. */
    void onScanned(List<ComponentDefinition> components) {
        scanned = components.stream().map(ComponentDefinition::name).toList();
    }

    /** Refuses a marked bean that needs the advice of this processor, but was created before the processor was registered. */
    void requireGuard(String name) {
        Object bean = created.containsKey(name) ? null : beans.getSingleton(name);
        if (bean != null && AopUtils.canApply(new GuardedMethods(), bean.getClass()) && !TestSupport.isMock(bean)) {
            String why = "was created before HA Task could proxy it, so its listeners would run on every node";
            throw MasterOnlyValidator.invalid(name, bean.getClass(), why, "Inject it into post-processors with @Lazy.");
        }
    }

    DeferredSchedules schedules() {
        return schedules;
    }

    /** Returns the holder of the bean's latest run. */
    AtomicReference<@Nullable ComponentRun> runOf(String name) {
        return runs.computeIfAbsent(name, any -> new AtomicReference<>());
    }

    /** Returns the annotation of a bean, which need not exist yet, or null. */
    @Nullable
    MasterOnly annotation(String name) {
        MasterOnly found = created.get(name);
        return found != null ? found : beans.findAnnotationOnBean(name, MasterOnly.class, false);
    }

    /** Returns the name under which a bean is injected. With cold standby, that is the name of its proxy. */
    static String publicName(String name) {
        return ScopedProxyUtils.isScopedTarget(name) ? ScopedProxyUtils.getOriginalBeanName(name) : name;
    }

    /** Returns the annotation of a bean that is being initialized, or null. */
    @Nullable
    MasterOnly annotation(Object bean, String name) {
        if (!beans.containsBeanDefinition(name) || bean instanceof AopInfrastructureBean) {
            return null;
        }
        Method factory = ((RootBeanDefinition) beans.getMergedBeanDefinition(name)).getResolvedFactoryMethod();
        MasterOnly found =
                factory == null ? null : AnnotatedElementUtils.findMergedAnnotation(factory, MasterOnly.class);
        return found != null
                ? found
                : AnnotatedElementUtils.findMergedAnnotation(AopUtils.getTargetClass(bean), MasterOnly.class);
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (scanned != null && !checkedTypes.contains(bean.getClass())) {
            // The scanner has seen only the declared type of this bean.
            new MasterOnlyValidator(beans).checkMethods(publicName(name), bean.getClass());
            checkedTypes.add(bean.getClass());
        }
        if (recordIfMarked(bean, name)) {
            IdleBeanCheck check = new IdleBeanCheck(beans, name, AopUtils.getTargetClass(bean));
            if (scanned == null) {
                check.beforeInitialization();
            } else {
                check.run();
            }
        }
        return bean;
    }

    private boolean recordIfMarked(Object bean, String name) {
        MasterOnly found = annotation(bean, name);
        if (found != null) {
            List<String> known = scanned;
            if (known != null && !known.contains(publicName(name))) {
                throw MasterOnlyValidator.invalid(
                        name, bean.getClass(), "was not found at startup", "Let a @Bean method return this class.");
            }
            created.put(name, found);
            schedules.install((AbstractBeanFactory) beans);
        }
        return created.containsKey(name);
    }

    /** Adds the advice that lets event listeners run only within a {@link ComponentRun}. */
    @Override
    protected Object wrapIfNecessary(Object bean, String name) {
        if (!recordIfMarked(bean, name) || !AopUtils.canApply(new GuardedMethods(), AopUtils.getTargetClass(bean))) {
            return bean;
        }
        AtomicReference<@Nullable ComponentRun> run = runOf(publicName(name));
        Advisor guard =
                new DefaultPointcutAdvisor(new GuardedMethods(), (MethodInterceptor) call -> invoke(run.get(), call));
        // The guard must run on the thread of the method, and must include the commit of its transaction.
        Advisor[] advisors = bean instanceof Advised advised ? advised.getAdvisors() : new Advisor[0];
        int position = advisors.length;
        while (position > 0 && !(advisors[position - 1] instanceof AsyncAnnotationAdvisor)) {
            position--;
        }
        return advise(bean, name, position, guard);
    }

    private static @Nullable Object invoke(@Nullable ComponentRun run, MethodInvocation call) throws Throwable {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Object result = run == null
                ? null
                : run.invoke(() -> {
                    try {
                        return call.proceed();
                    } catch (Throwable e) {
                        failure.set(e);
                        return null;
                    }
                });
        Throwable thrown = failure.get();
        if (thrown != null) {
            throw thrown;
        }
        return result != null ? result : DefaultReturnValue.of(call.getMethod().getReturnType());
    }

    /** Returns whether the method listens to events and is not a task. A task is sent to the master instead of being skipped. */
    static boolean isListener(Method method, Class<?> type) {
        boolean onApplicationEvent = ApplicationListener.class.isAssignableFrom(type)
                && method.getName().equals("onApplicationEvent")
                && method.getParameterCount() == 1
                && ApplicationEvent.class.isAssignableFrom(method.getParameterTypes()[0]);
        return (onApplicationEvent || AnnotatedElementUtils.hasAnnotation(method, EventListener.class))
                && !AnnotatedElementUtils.hasAnnotation(method, HaTask.class);
    }

    /** Matches the listeners, and the scheduled methods that leave the scheduler's thread. */
    private static final class GuardedMethods extends StaticMethodMatcherPointcut {

        @Override
        public boolean matches(Method called, Class<?> type) {
            Method method = AopUtils.getMostSpecificMethod(called, type);
            return isListener(method, type)
                    || (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                            && !AnnotatedElementUtils.hasAnnotation(method, HaTask.class)
                            && !AnnotatedElementUtils.findMergedRepeatableAnnotations(
                                            method, Scheduled.class, Schedules.class)
                                    .isEmpty());
        }
    }

    /**
     * Hides beans from Spring's lifecycle processor. The processor keeps its settings, and only gets a bean factory that
     * omits these beans. Must be called before the context looks up the processor, at the end of its refresh.
     */
    void hideLifecycles(Set<String> names) {
        String processorName = AbstractApplicationContext.LIFECYCLE_PROCESSOR_BEAN_NAME;
        if (!beans.containsLocalBean(processorName)) {
            beans.registerSingleton(processorName, new DefaultLifecycleProcessor());
        }
        if (!(beans.getBean(processorName) instanceof DefaultLifecycleProcessor processor)) {
            throw new InvalidMasterOnlyException(
                    "The bean '" + processorName + "' would start the @MasterOnly beans " + names + " on every node.",
                    "Let its class extend DefaultLifecycleProcessor.");
        }
        ProxyFactory factory = new ProxyFactory(ConfigurableListableBeanFactory.class, (MethodInterceptor) call -> {
            Object result = call.proceed();
            return result instanceof String[] found
                            && Arrays.asList(call.getArguments()).contains(Lifecycle.class)
                    ? Arrays.stream(found).filter(name -> !names.contains(name)).toArray(String[]::new)
                    : result;
        });
        factory.setTarget(beans);
        processor.setBeanFactory(
                (ConfigurableListableBeanFactory) factory.getProxy(ClassUtils.getDefaultClassLoader()));
    }
}
