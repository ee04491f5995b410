package org.hatask.test;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.util.Set;
import org.hatask.durable.MemoryTaskStore;
import org.hatask.durable.StoreUnavailableException;
import org.hatask.durable.TaskStore;
import org.jspecify.annotations.Nullable;

/** A node's way to the durable tasks of the cluster. Thread-safe. */
final class WayToTasks implements InvocationHandler {

    /** What needs no answer of the store. */
    private static final Set<String> LOCAL =
            Set.of("fits", "joinsTransaction", "addListener", "toString", "hashCode", "equals");

    private volatile TaskStore tasks;
    private volatile boolean cut;

    WayToTasks(TaskStore tasks) {
        this.tasks = tasks;
    }

    /** The store, as the node sees it. */
    TaskStore store() {
        return (TaskStore)
                Proxy.newProxyInstance(TaskStore.class.getClassLoader(), new Class<?>[] {TaskStore.class}, this);
    }

    void setCut(boolean now) {
        cut = now;
    }

    /** What the node still writes from now on nobody reads: it does not know that it is dead. */
    void die() {
        tasks = new MemoryTaskStore(Clock.systemUTC(), Integer.MAX_VALUE);
        cut = false;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        if (method.getName().equals("isShared")) {
            return true; // Other than the memory of a process of its own.
        }
        if (cut && !LOCAL.contains(method.getName())) {
            throw new StoreUnavailableException("This node is cut off from the store of durable tasks.", null);
        }
        try {
            return method.invoke(tasks, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }
}
