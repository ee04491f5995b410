package org.hatask.test;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.Set;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.durable.ReservedConnections;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Wraps the task store of one node, so that a test can cut the node off or kill it. Thread-safe. */
final class TaskStoreConnection implements BeanPostProcessor {

    /** The methods that do not access the stored data. */
    private static final Set<String> LOCAL_METHODS = Set.of(
            "fits",
            "supportsFlowControl",
            "supportsBatches",
            "joinsTransaction",
            "addListener",
            "toString",
            "hashCode",
            "equals");

    private final MovableClock clock;

    /** Receives the requests of a killed node, whose threads cannot be stopped at once. Null while the node lives. */
    private volatile @Nullable TaskStore storeAfterKill;

    private volatile boolean isCutOff;

    /** Releases the node's latest registration in the task store, under which the node claims durable tasks. */
    private volatile Runnable releaseRegistration = () -> {};

    TaskStoreConnection(MovableClock clock) {
        this.clock = clock;
    }

    /** Wraps a task store that the application has configured. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof JdbcTaskStore store) {
            clock.attach(store);
        }
        return bean instanceof TaskStore store ? wrap(store) : bean;
    }

    /** Returns a proxy of the store that simulates the faults of this node. */
    TaskStore wrap(TaskStore store) {
        Class<?>[] types = store instanceof ReservedConnections
                ? new Class<?>[] {TaskStore.class, ReservedConnections.class}
                : new Class<?>[] {TaskStore.class};
        return (TaskStore) Proxy.newProxyInstance(
                TaskStore.class.getClassLoader(),
                types,
                (proxy, method, arguments) -> invoke(store, method, arguments));
    }

    void setCut(boolean cutOff) {
        isCutOff = cutOff;
    }

    /** Discards all later writes of the node. */
    void kill() {
        storeAfterKill = new MemoryTaskStore(Clock.systemUTC(), Integer.MAX_VALUE);
    }

    /** Ends the lease of a killed node, which would otherwise have to expire. */
    void releaseWorker() {
        releaseRegistration.run();
    }

    private @Nullable Object invoke(TaskStore store, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        if (method.getDeclaringClass() == ReservedConnections.class) {
            return wrap(((ReservedConnections) store).reserved());
        }
        if (method.getName().equals("isShared")) {
            return true; // The nodes of a test share even a memory store.
        }
        TaskStore afterKill = storeAfterKill;
        if (afterKill == null && isCutOff && !LOCAL_METHODS.contains(method.getName())) {
            throw new StoreUnavailableException("This node is cut off from the task store.", null);
        }
        if (afterKill == null && method.getName().equals("register") && arguments != null) {
            releaseRegistration = () -> store.release(String.valueOf(arguments[0]));
        }
        try {
            return method.invoke(afterKill != null ? afterKill : store, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
