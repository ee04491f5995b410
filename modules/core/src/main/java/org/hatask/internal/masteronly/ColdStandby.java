package org.hatask.internal.masteronly;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.MasterOnly;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.masteronly.StandbyStatus.StandbyState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.Scope;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.Lifecycle;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;

/**
 * The Spring scope that holds the components of a cold standby. The thread of the current {@link MastershipRunner} creates and destroys
 * the instances, and owns the state. Other threads only read the instances and the status.
 */
public final class ColdStandby implements Scope, BeanDefinitionRegistryPostProcessor, SmartInitializingSingleton {

    static final String SCOPE = "ha-primary";

    private static final Logger log = LoggerFactory.getLogger(ColdStandby.class);
    private static final Set<ComponentState> IN_TRANSITION =
            Set.of(ComponentState.STARTING, ComponentState.STOPPING, ComponentState.STUCK);

    private final DefaultListableBeanFactory beans;
    private final Set<String> names = new HashSet<>();
    private final Map<String, Object> instances = new ConcurrentHashMap<>();
    private final Set<String> inCreation = new HashSet<>();
    private final List<String> creationOrder = new ArrayList<>();
    private final Map<String, Runnable> destructionCallbacks = new HashMap<>();

    private volatile @Nullable Thread promotingThread;
    private volatile @Nullable String currentBean;
    private volatile @Nullable String problem;
    private volatile StandbyState state = StandbyState.STANDBY;
    private volatile Instant since = Instant.now();

    public ColdStandby(ConfigurableListableBeanFactory beans) {
        this.beans = (DefaultListableBeanFactory) beans;
    }

    /** Does nothing. The interface makes this class run before the ordinary post-processors, which must see the proxies. */
    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {}

    /** Moves the components to this scope, and puts a proxy in the place of each. */
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
        beans.registerScope(SCOPE, this);
        DependenciesFirst.install(beans, this);
        for (String name : ComponentScanner.candidates(beans)) {
            if (beans.findAnnotationOnBean(name, MasterOnly.class, false) != null) {
                Class<?> type = beans.getType(name, false);
                new MasterOnlyValidator(beans)
                        .check(ComponentPostProcessor.publicName(name), type, beans.getMergedBeanDefinition(name));
                StandbyProxyFactory.replace(beans, this, name, Objects.requireNonNull(type));
                names.add(name);
            }
        }
    }

    /** Unregisters the targets as listeners, because their proxies already receive each event. */
    @Override
    public void afterSingletonsInstantiated() {
        ApplicationEventMulticaster events = beans.getBean(
                AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME, ApplicationEventMulticaster.class);
        names.forEach(name -> events.removeApplicationListenerBean(ScopedProxyUtils.getTargetBeanName(name)));
    }

    public boolean contains(String name) {
        return names.contains(name);
    }

    StandbyState state() {
        return state;
    }

    /** Changes the state. Only the thread that has entered {@code STARTING} may create beans, until the next change. */
    void enter(StandbyState next) {
        promotingThread = next == StandbyState.STARTING ? Thread.currentThread() : null;
        if (next == StandbyState.ACTIVE) {
            problem = null;
        }
        currentBean = null;
        since = Instant.now();
        state = next;
    }

    void fail(@Nullable String reason) {
        problem = reason;
        enter(StandbyState.FAILED);
    }

    StandbyStatus status(List<ComponentStatus> components) {
        StandbyState current = state;
        int started = 0;
        String bean = currentBean;
        for (ComponentStatus component : components) {
            Object instance = existing(component.name());
            if (component.state() == ComponentState.RUNNING || (instance != null && !(instance instanceof Lifecycle))) {
                started++;
            }
            if (bean == null && IN_TRANSITION.contains(component.state())) {
                bean = component.name();
            }
        }
        return new StandbyStatus(current, since, started, components.size(), bean, problem);
    }

    /** Returns the innermost bean that is being created or destroyed, or whose creation has just failed. */
    @Nullable
    String currentBean() {
        return currentBean;
    }

    /** Returns the names of the existing beans, dependencies first. */
    List<String> creationOrder() {
        return List.copyOf(creationOrder);
    }

    @Nullable
    Object existing(String name) {
        return instances.get(name);
    }

    /** Returns the instance. If there is none, the promoting thread creates the bean, and other threads get null. */
    @Nullable
    Object getOrCreate(String name) {
        if (isPromoting() && contains(name)) {
            beans.getBean(ScopedProxyUtils.getTargetBeanName(name)); // Spring calls get() of this scope.
        }
        return existing(name);
    }

    private boolean isPromoting() {
        return Thread.currentThread().equals(promotingThread);
    }

    /** Returns whether the current thread is creating this bean. */
    boolean isCreating(String name) {
        return isPromoting() && inCreation.contains(name);
    }

    /**
     * Returns the instance, or the proxy on standby. An exception would fail a whole lookup such as
     * {@code getBeansOfType}, whereas the proxy fails only when called, with a clear message.
     */
    @Override
    public Object get(String targetName, ObjectFactory<?> factory) {
        String name = ScopedProxyUtils.getOriginalBeanName(targetName);
        Object instance = existing(name);
        if (instance != null) {
            return instance;
        }
        return isPromoting() ? create(name, factory) : beans.getBean(name);
    }

    @SuppressWarnings("EqualsNull") // Spring replaces a null bean with a placeholder that equals null.
    private Object create(String name, ObjectFactory<?> factory) {
        String dependent = currentBean;
        currentBean = name;
        inCreation.add(name);
        try {
            Object instance = factory.getObject();
            if (instance.equals(null)) {
                throw new IllegalStateException(
                        "The @Bean method returned null, which is not allowed for the @MasterOnly bean '" + name + "'");
            }
            instances.put(name, instance);
            creationOrder.add(name);
            currentBean = dependent;
            return instance;
        } finally {
            inCreation.remove(name);
        }
    }

    /** Destroys the bean. A failure is only logged. */
    void destroy(String name) {
        currentBean = name;
        Runnable callback = destructionCallbacks.remove(name);
        try {
            if (callback != null) {
                callback.run();
            }
        } catch (RuntimeException | Error e) {
            log.warn(
                    "Failed to destroy the @MasterOnly bean '{}', so its resources may stay open. Fix its destroy method",
                    name,
                    e);
        }
        instances.remove(name);
        creationOrder.remove(name);
    }

    @Override
    public @Nullable Object remove(String targetName) {
        throw new UnsupportedOperationException("'" + targetName
                + "' cannot be removed from its scope: a @MasterOnly bean exists until this node is demoted");
    }

    @Override
    public void registerDestructionCallback(String targetName, Runnable callback) {
        destructionCallbacks.put(ScopedProxyUtils.getOriginalBeanName(targetName), callback);
    }

    @Override
    public @Nullable Object resolveContextualObject(String key) {
        return null;
    }

    @Override
    public @Nullable String getConversationId() {
        return null;
    }
}
