package org.hatask.internal.durable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.function.Predicate;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.durable.model.WorkerStore;

/** Simulates one node's unreliable connection to a shared task store. Requests or responses can be lost. Thread-safe. */
public final class FlakyStore {

    /** The state of the simulated connection. */
    public enum NetworkState {
        CONNECTED,
        /** The request does not reach the store. */
        DISCONNECTED,
        /** The store executes the request, but the response is lost. */
        RESPONSES_LOST
    }

    private final DurableStore target;

    private volatile NetworkState networkState = NetworkState.CONNECTED;
    private volatile Predicate<String> affectedMethods = method -> true;

    public FlakyStore(DurableStore target) {
        this.target = target;
    }

    public void set(NetworkState newState) {
        set(newState, method -> true);
    }

    /**
     * Sets the state of the connection for some methods only.
     *
     * @param methods selects the affected methods of {@link DurableStore} by name
     */
    public void set(NetworkState newState, Predicate<String> methods) {
        affectedMethods = methods;
        networkState = newState;
    }

    public DurableStore store() {
        return (DurableStore) wrap(DurableStore.class, target);
    }

    private Object wrap(Class<?> type, Object part) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (method.getReturnType() == WorkerStore.class) {
                return wrap(WorkerStore.class, target.workers());
            }
            if (method.getName().equals("reserved")) {
                return proxy;
            }
            NetworkState state = affectedMethods.test(method.getName()) ? networkState : NetworkState.CONNECTED;
            boolean local = method.getDeclaringClass() == Object.class
                    || method.getName().equals("journal");
            if (state == NetworkState.DISCONNECTED && !local) {
                throw new StoreUnavailableException("cut off", null);
            }
            Object result;
            try {
                result = method.invoke(part, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
            if (state == NetworkState.RESPONSES_LOST && !local) {
                throw new StoreUnavailableException("the answer got lost", null);
            }
            return result;
        });
    }
}
