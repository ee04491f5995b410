package org.hatask.test;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.WorkerStore;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Wraps the task store of one node, so that a test can cut the node off or kill it. Thread-safe. */
final class TaskStoreConnection implements BeanPostProcessor {

    /** The methods that do not access the stored data, or that only prepare a later write. */
    private static final Set<String> LOCAL_METHODS = Set.of(
            "fits",
            "describeSizeLimit",
            "requireStorable",
            "joinsTransaction",
            "close",
            "toString",
            "hashCode",
            "equals",
            "joinsTransactionsOf",
            "identity",
            "beforeCommit",
            "reachesStore",
            "insertMarkers",
            "onCompletion");

    /** The parts of the store, which have the same faults. */
    private static final Set<Class<?>> PARTS =
            Set.of(WorkerStore.class, ScheduleStore.class, JournalStore.class, JournalStore.TaskTransaction.class);

    private final MovableClock clock;

    private volatile boolean isKilled;
    private volatile boolean isCutOff;

    /** Releases the node's latest registration in the task store, under which the node claims durable tasks. */
    private volatile Runnable releaseRegistration = () -> {};

    TaskStoreConnection(MovableClock clock) {
        this.clock = clock;
    }

    /** Wraps the task store of the node. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof JdbcTaskStore store) {
            clock.attach(store.testControls()::setClockOffset);
            return wrap(store, DurableStore.class);
        } else if (bean instanceof TaskManager manager) {
            clock.attach(manager::setClockOffset);
        }
        return bean;
    }

    /** Returns a proxy of the store, or of one of its parts, that simulates the faults of this node. */
    private Object wrap(Object store, Class<?> type) {
        return Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> invoke(store, method, arguments));
    }

    void setCut(boolean cutOff) {
        isCutOff = cutOff;
    }

    /** Discards all later writes of the node. */
    void kill() {
        isKilled = true;
    }

    /** Ends the lease of a killed node, which would otherwise have to expire. */
    void releaseWorker() {
        releaseRegistration.run();
    }

    private @Nullable Object invoke(Object store, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        if (method.getName().equals("reserved")) {
            return wrap(((DurableStore) store).reserved(), DurableStore.class);
        }
        Class<?> type = method.getReturnType();
        if (PARTS.contains(type)) {
            Object part = method.invoke(store);
            return part == null ? null : wrap(part, type);
        }
        boolean isLocal = LOCAL_METHODS.contains(method.getName());
        if (isKilled && !isLocal) {
            return answerAfterKill(method);
        }
        if (isCutOff && !isLocal) {
            throw new StoreUnavailableException("This node is cut off from the task store.", null);
        }
        if (method.getName().equals("register") && arguments != null) {
            releaseRegistration = () -> ((WorkerStore) store).release(String.valueOf(arguments[0]));
        }
        return AopUtils.invokeJoinpointUsingReflection(store, method, arguments == null ? new Object[0] : arguments);
    }

    /**
     * Answers a killed node, whose threads cannot be stopped at once. The node finds that its tasks are gone, so that its
     * context closes without waiting for the store.
     */
    private static @Nullable Object answerAfterKill(Method method) {
        return switch (method.getName()) {
            case "now" -> Instant.now();
            case "renew" -> RenewalResult.RENEWED;
            case "checkpointNumbers" -> Map.of();
            case "succeed" -> Set.of();
            case "find", "summaries", "change", "claim", "write" ->
                method.getReturnType() == List.class ? List.of() : Optional.empty();
            case "release", "markStopping", "saveActivity", "checkCleanup" -> null;
            default -> throw new StoreUnavailableException("the test has stopped or killed this node", null);
        };
    }
}
