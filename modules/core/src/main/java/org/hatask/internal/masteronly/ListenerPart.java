package org.hatask.internal.masteronly;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.HaException;
import org.hatask.TaskContext;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Runs one message listener of a {@code @MasterOnly} bean, from one start of the component to its stop. Each start creates a
 * new container, so no connection, thread or prefetched message outlasts the mastership. See {@link MessageListeners}.
 */
final class ListenerPart implements Lifecycle {

    /** Without these settings, Kafka and RabbitMQ deliver all fetched messages before the container stops. */
    private static final List<String> STOP_AFTER_CURRENT_MESSAGE =
            List.of("containerProperties.stopImmediate", "forceStop");

    /** The meta-annotation of all listener and handler annotations. */
    private static final String MESSAGE_MAPPING = "org.springframework.messaging.handler.annotation.MessageMapping";

    /**
     * An endpoint that was withheld from its registry.
     *
     * @param definition the library's description of the listener
     * @param factory the library's container factory
     * @param containers the containers that lookups in the registry return in addition to its own, by id
     */
    record Endpoint(Object definition, Object factory, Map<String, Lifecycle> containers) {}

    private final Endpoint endpoint;
    private final Object bean;
    private final String id;

    /** Each running call of the bean holds the read lock. */
    private final ReadWriteLock calls = new ReentrantReadWriteLock();

    private volatile @Nullable SmartLifecycle container;

    ListenerPart(Endpoint endpoint, Object bean) {
        this.endpoint = endpoint;
        this.bean = bean;
        this.id = String.valueOf(new BeanWrapperImpl(endpoint.definition()).getPropertyValue("id"));
    }

    /** @throws InvalidMasterOnlyException if the listener cannot follow the mastership */
    static void validate(BeanWrapper endpoint, Class<?> type) {
        String subject = type.getName() + " is marked with @MasterOnly but ";
        if (endpoint.isReadableProperty("group") && StringUtils.hasText((String) endpoint.getPropertyValue("group"))) {
            throw new InvalidMasterOnlyException(
                    subject + "has a listener in a container group, which could start the listener on any node.",
                    "Remove the container group from the listener, and look the container up by its id.");
        }
        ReflectionUtils.doWithMethods(type, method -> {
            if ((Modifier.isPrivate(method.getModifiers())
                            || Modifier.isFinal(method.getModifiers() | type.getModifiers()))
                    && MergedAnnotations.from(method).isPresent(MESSAGE_MAPPING)) {
                throw new InvalidMasterOnlyException(
                        subject + "its listener method " + method.getName() + " cannot be intercepted.",
                        "Make the method neither private nor final, and the class not final.");
            }
        });
    }

    static Object proxy(Object target, MethodInterceptor interceptor) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(true);
        factory.addAdvice(interceptor);
        return factory.getProxy(target.getClass().getClassLoader());
    }

    @Override
    public void start() {
        // The threads of the container do not inherit the context.
        TaskContext context = TaskContext.current();
        new BeanWrapperImpl(endpoint.definition()).setPropertyValue("bean", proxy(bean, call -> call(context, call)));
        SmartLifecycle created = createContainer();
        container = created;
        BeanWrapper settings = new BeanWrapperImpl(created);
        STOP_AFTER_CURRENT_MESSAGE.stream()
                .filter(settings::isWritableProperty)
                .forEach(property -> settings.setPropertyValue(property, true));
        try {
            if (created instanceof InitializingBean initializing) {
                initializing.afterPropertiesSet();
            }
        } catch (Exception e) {
            throw new HaException("Failed to initialize " + this, e);
        }
        endpoint.containers().put(id, created);
        if (created.isAutoStartup()) {
            created.start();
        }
    }

    private SmartLifecycle createContainer() {
        Method create = Objects.requireNonNull(ReflectionUtils.findMethod(
                endpoint.factory().getClass(), "createListenerContainer", (Class<?>[]) null));
        ReflectionUtils.makeAccessible(create);
        return (SmartLifecycle)
                Objects.requireNonNull(ReflectionUtils.invokeMethod(create, endpoint.factory(), endpoint.definition()));
    }

    private @Nullable Object call(TaskContext context, MethodInvocation call) throws Exception {
        calls.readLock().lock();
        try {
            // Parts stop one after the other, so another slow listener may delay stop(). The current message is still
            // delivered, because an exception could make the container discard the message.
            SmartLifecycle current = container;
            if (context.isCancelled() && current != null && current.isRunning()) {
                current.stop(() -> {});
            }
            return TaskContext.callWith(context, () -> {
                try {
                    return call.proceed();
                } catch (Throwable e) {
                    ReflectionUtils.rethrowException(e);
                    return null;
                }
            });
        } finally {
            calls.readLock().unlock();
        }
    }

    /** The application decides when a container without automatic startup runs, so such a container never counts as stopped. */
    @Override
    public boolean isRunning() {
        SmartLifecycle current = container;
        return current != null && (!current.isAutoStartup() || (current.isRunning() && hasAllConsumers(current)));
    }

    /** A Kafka container keeps running after a fatal error has stopped one of its consumers. */
    private static boolean hasAllConsumers(Lifecycle container) {
        BeanWrapper state = new BeanWrapperImpl(container);
        return !state.isReadableProperty("inExpectedState")
                || Boolean.TRUE.equals(state.getPropertyValue("inExpectedState"));
    }

    @Override
    public void stop() {
        SmartLifecycle current = container;
        if (current == null) {
            return;
        }
        container = null;
        endpoint.containers().remove(id, current);
        try {
            current.stop();
        } finally {
            awaitCalls(); // Destroying a JMS container interrupts its listener.
            destroy(current);
        }
    }

    private void destroy(Lifecycle stopped) {
        try {
            if (stopped instanceof DisposableBean disposable) {
                disposable.destroy();
            }
        } catch (Exception e) {
            throw new HaException("Failed to destroy " + this, e);
        } finally {
            awaitCalls();
        }
    }

    /** Containers wait at most a few seconds for a listener, but the next master must not start before the listener's end. */
    @SuppressWarnings("LockNotBeforeTry") // No code runs under the lock.
    private void awaitCalls() {
        calls.writeLock().lock();
        calls.writeLock().unlock();
    }

    @Override
    public String toString() {
        return "message listener '" + id + "'";
    }
}
