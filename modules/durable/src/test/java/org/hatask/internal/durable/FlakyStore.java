package org.hatask.internal.durable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Predicate;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;

/** One node's way to a store that others share: it can be cut, before the store hears of a call or before it answers. */
public final class FlakyStore {

    /** What happens to a call. */
    public enum NetworkState {
        CONNECTED,
        /** The store does not hear of it. */
        DISCONNECTED,
        /** The store does it, and the answer is lost. */
        RESPONSES_LOST
    }

    private final TaskStore target;
    private volatile boolean notifiesListeners = true;
    private volatile boolean startsOnClaim = true;
    private volatile @Nullable String lockedId;
    private volatile NetworkState networkState = NetworkState.CONNECTED;
    private volatile Predicate<String> affectedMethods = method -> true;

    public FlakyStore(TaskStore target) {
        this.target = target;
    }

    /** As a database, it does not tell when something may have changed. */
    public FlakyStore withoutNotifications() {
        notifiesListeners = false;
        return this;
    }

    /** Of tasks without retry it only gives: whoever takes one writes himself that it begins. */
    public FlakyStore withoutStartOnClaim() {
        startsOnClaim = false;
        return this;
    }

    private static ClaimRequest asPrefetch(ClaimRequest request) {
        return new ClaimRequest(request.holder(), request.tasks(), request.leaveToOthers(), request.atMost(), true);
    }

    public void set(NetworkState newLine) {
        set(newLine, method -> true);
    }

    /** Changes of this task are not answered any more, as where somebody keeps its row locked. */
    public FlakyStore lock(String id) {
        lockedId = id;
        return this;
    }

    public void unlock() {
        lockedId = null;
    }

    private boolean isLocked(String method, Object[] arguments) {
        return method.equals("replace")
                && ((List<?>) arguments[0])
                        .stream().anyMatch(one -> ((TaskRecord) one).id().equals(lockedId));
    }

    /** @param methods names of those it is true of */
    public void set(NetworkState newLine, Predicate<String> methods) {
        affectedMethods = methods;
        networkState = newLine;
    }

    public TaskStore store() {
        return (TaskStore) Proxy.newProxyInstance(
                TaskStore.class.getClassLoader(), new Class<?>[] {TaskStore.class}, (proxy, method, arguments) -> {
                    NetworkState now = affectedMethods.test(method.getName()) ? networkState : NetworkState.CONNECTED;
                    boolean local =
                            method.getName().equals("addListener") || method.getDeclaringClass() == Object.class;
                    if (method.getName().equals("addListener") && !notifiesListeners) {
                        return null;
                    }
                    if (isLocked(method.getName(), arguments)) {
                        throw new StoreUnavailableException("locked", null);
                    }
                    if (now == NetworkState.DISCONNECTED && !local) {
                        throw new StoreUnavailableException("cut off", null);
                    }
                    if (method.getName().equals("claim") && !startsOnClaim) {
                        arguments[0] = asPrefetch((ClaimRequest) arguments[0]);
                    }
                    Object result;
                    try {
                        result = method.invoke(target, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                    if (now == NetworkState.RESPONSES_LOST && !local) {
                        throw new StoreUnavailableException("the answer got lost", null);
                    }
                    return result;
                });
    }
}
