package org.hatask.internal.standby;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.Scope;

/**
 * The Spring scope for {@code @MasterOnly} beans (the <em>marked</em> beans), which exist only while this node is the
 * master (the <em>primary</em>). {@link ColdStandby} opens the scope on promotion to master and closes it on demotion;
 * a node with a closed scope is on <em>standby</em>. The scope holds the instances in creation order (dependencies
 * first).
 *
 * <p>Each bean has two names. Its own name belongs to a proxy, and its <em>target name</em> to the instance.
 *
 * <p>A thread must hold {@link #lock} to create or destroy beans. That is the thread that promotes or demotes, or the
 * first caller of a lazy bean. Calls of existing beans need no lock.
 */
final class PrimaryScope implements Scope {

    static final String NAME = "ha-primary";

    private static final Logger log = LoggerFactory.getLogger(PrimaryScope.class);

    /** Determines whether beans may be created. */
    enum ScopePhase {
        CLOSED,
        /** Only the promoting thread may create beans. */
        OPENING,
        /** Any thread may create a bean. */
        OPEN,
        CLOSING
    }

    /** Is notified of the creation of beans, on the creating thread. */
    interface CreationListener {

        void creating(MarkedBean bean);

        void created(MarkedBean bean);

        void creationFailed(MarkedBean bean);
    }

    private final ConfigurableListableBeanFactory beans;
    private final Map<String, MarkedBean> markedBeans;
    private final Map<String, Object> instances = new ConcurrentHashMap<>();

    // The lock guards the four collections below.
    private final ReentrantLock lock = new ReentrantLock();
    private final Deque<MarkedBean> newestFirst = new ArrayDeque<>();
    private final Map<String, Runnable> destructionCallbacks = new LinkedHashMap<>();
    private final Map<String, Set<MarkedBean>> injectedDependencies = new HashMap<>();
    private final Set<String> beansInCreation = new LinkedHashSet<>();

    private final BusyThreads busyThreads = new BusyThreads();

    private volatile @Nullable CreationListener listener;

    private volatile ScopePhase phase = ScopePhase.CLOSED;

    PrimaryScope(ConfigurableListableBeanFactory beans, Map<String, MarkedBean> markedBeans) {
        this.beans = beans;
        this.markedBeans = markedBeans;
    }

    void listener(CreationListener newListener) {
        this.listener = newListener;
    }

    ScopePhase phase() {
        return phase;
    }

    void phase(ScopePhase next) {
        phase = next;
    }

    ReentrantLock lock() {
        return lock;
    }

    BusyThreads busy() {
        return busyThreads;
    }

    /** Returns the marked bean with this target name, or null if the name belongs to another bean. */
    @Nullable
    MarkedBean findByTargetName(@Nullable String targetName) {
        return ScopedProxyUtils.isScopedTarget(targetName)
                ? markedBeans.get(ScopedProxyUtils.getOriginalBeanName(targetName))
                : null;
    }

    /** Returns the instance or null, without creating the bean. */
    @Nullable
    Object existing(String name) {
        return instances.get(name);
    }

    /** Returns the instance, and creates the bean first if the phase allows. Returns null on standby. */
    @Nullable
    Object getOrCreate(MarkedBean bean) {
        Object instance = instances.get(bean.name());
        if (instance == null && mayCreate()) {
            // Spring calls get() of this scope, which creates and stores the instance.
            beans.getBean(bean.targetName());
            instance = instances.get(bean.name());
        }
        return instance;
    }

    private boolean mayCreate() {
        return phase == ScopePhase.OPEN || phase == ScopePhase.OPENING && lock.isHeldByCurrentThread();
    }

    /** Returns the existing beans, newest first. */
    List<MarkedBean> newestFirst() {
        return List.copyOf(newestFirst);
    }

    /** Returns the existing beans in creation order. */
    List<MarkedBean> oldestFirst() {
        List<MarkedBean> existing = new ArrayList<>(newestFirst);
        Collections.reverse(existing);
        return existing;
    }

    /**
     * Returns the instance, or the proxy on standby. An exception would fail a whole lookup such as
     * {@code getBeansOfType}, whereas the proxy fails only when called, with a clear message.
     */
    @Override
    public Object get(String targetName, ObjectFactory<?> factory) {
        MarkedBean bean = findByTargetName(targetName);
        if (bean == null) {
            throw new IllegalStateException(
                    "Scope " + NAME + " is for beans marked with @MasterOnly, not for '" + targetName + "'");
        }
        Object instance = instances.get(bean.name());
        if (instance != null) {
            return instance;
        }
        if (!mayCreate()) {
            return beans.getBean(bean.name());
        }
        lock.lock();
        busyThreads.enter();
        try {
            instance = instances.get(bean.name());
            return instance != null ? instance : mayCreate() ? create(bean, factory) : beans.getBean(bean.name());
        } finally {
            busyThreads.leave();
            lock.unlock();
        }
    }

    private Object create(MarkedBean bean, ObjectFactory<?> factory) {
        CreationListener creationListener = Objects.requireNonNull(listener, "No creation listener is set");
        beansInCreation.add(bean.name());
        creationListener.creating(bean);
        boolean isCreated = false;
        try {
            createDependencies(bean);
            Object instance = factory.getObject();
            // Spring replaces a null bean with a placeholder that equals null.
            if (instance.equals(null)) {
                throw new IllegalStateException(
                        "The @Bean method returned null, which is not allowed for the @MasterOnly bean '" + bean.name()
                                + "'");
            }
            instances.put(bean.name(), instance);
            newestFirst.addFirst(bean);
            isCreated = true;
            creationListener.created(bean);
            return instance;
        } finally {
            beansInCreation.remove(bean.name());
            if (!isCreated) {
                destructionCallbacks.remove(bean.name());
                creationListener.creationFailed(bean);
            }
        }
    }

    /**
     * Creates the marked dependencies that the bean factory has registered for this bean so far. A circular dependency
     * stops at the bean that is being created, whose proxy is sufficient.
     */
    void createDependencies(MarkedBean bean) {
        for (MarkedBean dependency : injectedDependencies.getOrDefault(bean.name(), dependencies(bean))) {
            // The registration also determines the order in which lifecycle beans start and stop.
            beans.registerDependentBean(dependency.name(), bean.name());
            if (!beansInCreation.contains(dependency.name())) {
                getOrCreate(dependency);
            }
        }
    }

    /**
     * Records the dependencies after injection. Dependencies that the factory registers later come from lookups at run
     * time, such as {@code @Lazy}, and must not affect the order of the next promotion.
     */
    void recordDependencies(MarkedBean bean) {
        injectedDependencies.putIfAbsent(bean.name(), dependencies(bean));
    }

    private Set<MarkedBean> dependencies(MarkedBean bean) {
        Set<MarkedBean> found = new LinkedHashSet<>();
        for (String dependentName : List.of(bean.targetName(), bean.name())) {
            for (String name : beans.getDependenciesForBean(dependentName)) {
                MarkedBean dependency =
                        ScopedProxyUtils.isScopedTarget(name) ? findByTargetName(name) : markedBeans.get(name);
                if (dependency != null && !dependency.equals(bean)) {
                    found.add(dependency);
                }
            }
        }
        return found;
    }

    /** Returns whether the current thread is creating this bean. */
    boolean isCreating(MarkedBean bean) {
        return lock.isHeldByCurrentThread() && beansInCreation.contains(bean.name());
    }

    /** Destroys the bean. A failure of its destruction callbacks is only logged. */
    void destroy(MarkedBean bean) {
        String name = bean.name();
        Runnable callback = destructionCallbacks.remove(name);
        try {
            if (callback != null) {
                callback.run();
            }
        } catch (RuntimeException | Error e) {
            log.warn(
                    "Failed to destroy bean '{}'; continuing with the remaining beans."
                            + " Resources of this @MasterOnly bean may stay open. Fix its destroy method",
                    name,
                    e);
        } finally {
            instances.remove(name);
            newestFirst.remove(bean);
        }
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

    /** Returns all marked beans, in the order of their definitions. */
    Collection<MarkedBean> marked() {
        return markedBeans.values();
    }

    /**
     * Tracks the threads that are creating beans, so that a demotion or the shutdown can interrupt them. Thread-safe.
     */
    static final class BusyThreads {

        private final List<Thread> threads = new ArrayList<>();

        synchronized void enter() {
            threads.add(Thread.currentThread());
        }

        synchronized void leave() {
            threads.remove(Thread.currentThread());
        }

        /** Excludes the current thread from further interrupts, and clears its interrupt flag. */
        synchronized void disableInterrupts() {
            threads.removeIf(thread -> thread == Thread.currentThread());
            Thread.interrupted();
        }

        synchronized void interrupt() {
            threads.forEach(Thread::interrupt);
        }
    }
}
