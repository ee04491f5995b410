package org.hatask.internal.codec;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;

/**
 * Recognizes Spring beans by identity. A field of an exception may refer to a bean, and serializing that field would
 * copy the bean and everything that it refers to. {@link StateFormat} uses this class to omit such fields.
 *
 * <p>Beans come from two sources. As a post-processor, this class receives each bean that the context creates, in any
 * scope, and each product of a factory bean. It runs first, and so receives the instances before they are proxied.
 * Beans that bypass this post-processor, such as registered instances and the beans of parent contexts, come from the
 * singleton registries. Recognizing a bean never creates one. This class holds only weak references. Thread-safe.
 */
public final class KnownBeans implements ApplicationBeans, BeanPostProcessor, PriorityOrdered {

    private final BeanFactory factory;
    private final Set<WeakIdentity> beans = ConcurrentHashMap.newKeySet();
    private final ReferenceQueue<Object> collectedReferences = new ReferenceQueue<>();

    /** The number of singletons when the registries were last read, or -1 if they have not been read completely. */
    private volatile int singletonCount = -1;

    public KnownBeans(BeanFactory factory) {
        this.factory = factory;
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        add(bean);
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        add(bean);
        return bean;
    }

    @Override
    public <T> List<T> ofType(Class<T> type) {
        return factory.getBeanProvider(type).stream().toList();
    }

    @Override
    public boolean contains(Object object) {
        addSingletons();
        return beans.contains(new WeakIdentity(object, null));
    }

    private void addSingletons() {
        int count = 0;
        for (BeanFactory each = factory;
                each instanceof ConfigurableBeanFactory registry;
                each = registry.getParentBeanFactory()) {
            count += registry.getSingletonCount();
        }
        if (count == singletonCount) {
            return;
        }
        for (BeanFactory each = factory;
                each instanceof ConfigurableBeanFactory registry;
                each = registry.getParentBeanFactory()) {
            for (String name : registry.getSingletonNames()) {
                if (registry.isCurrentlyInCreation(name)) {
                    // Getting the singleton now would create an early reference. Read the registries again next time.
                    count = -1;
                } else {
                    add(registry.getSingleton(name));
                }
            }
        }
        singletonCount = count;
    }

    /**
     * Remembers the bean and, if it is a proxy, its targets. Also removes the references to garbage-collected beans.
     */
    private void add(@Nullable Object bean) {
        for (Reference<?> gone = collectedReferences.poll(); gone != null; gone = collectedReferences.poll()) {
            beans.remove(gone);
        }
        for (Object each = bean;
                each != null && !isSharedConstant(each);
                each = AopProxyUtils.getSingletonTarget(each)) {
            beans.add(new WeakIdentity(each, collectedReferences));
        }
    }

    /**
     * Returns whether the bean is an empty immutable JDK collection. All code shares these instances, so they do not
     * identify a bean.
     */
    private static boolean isSharedConstant(Object bean) {
        String name = bean.getClass().getName();
        return (name.startsWith("java.util.ImmutableCollections$") || name.startsWith("java.util.Collections$Empty"))
                && ((bean instanceof Collection<?> items && items.isEmpty())
                        || (bean instanceof Map<?, ?> entries && entries.isEmpty()));
    }
}
