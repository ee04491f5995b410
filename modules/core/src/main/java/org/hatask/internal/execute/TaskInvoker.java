package org.hatask.internal.execute;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.Coroutines;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.proxy.TaskProxies;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/**
 * Calls a task's method through the bean's proxy, so that transactions and other advice apply. That proxy also contains
 * HA Task's interceptor, which sends calls to a node. A thread-local marker makes the interceptor pass this call
 * through instead of dispatching it again. Thread-safe.
 */
public final class TaskInvoker {

    private final TaskProxies proxies;
    private final CallerContext callerContext;
    private final Map<String, Method> invocableMethods = new ConcurrentHashMap<>();

    /** Is no {@link ScopedValue}, because the interceptor removes the marker while {@link #invoke} still runs. */
    private final ThreadLocal<@Nullable TaskDefinition> markedTask = new ThreadLocal<>();

    public TaskInvoker(TaskProxies proxies, CallerContext callerContext) {
        this.callerContext = callerContext;
        this.proxies = proxies;
    }

    /** Returns whether the current thread executes a task of this bean that has the role {@code ALL}. */
    public static boolean executesAllTaskOf(String beanName) {
        return TaskContext.find().orElse(null) instanceof RunningAttempt attempt
                && attempt.details().task().placement().role() == Role.ALL
                && attempt.details().task().signature().beanName().equals(beanName);
    }

    /** Returns the class loader of the application. */
    @Nullable
    ClassLoader classLoader() {
        return proxies.classLoader();
    }

    /**
     * Calls the method, and rethrows its exception. A returned {@code Mono} is subscribed to and converted to a future.
     */
    public @Nullable Object invoke(TaskDefinition task, @Nullable Object[] arguments) throws Exception {
        Object bean = proxies.executionTarget(task.signature().beanName());
        Method method = invocableMethods.computeIfAbsent(task.name(), name -> {
            Method invocable = AopUtils.selectInvocableMethod(task.signature().method(), bean.getClass());
            ReflectionUtils.makeAccessible(invocable);
            return invocable;
        });
        markedTask.set(task);
        try {
            return task.signature().isSuspending()
                    ? Coroutines.runTask(task, method, bean, arguments, callerContext.reactorContext())
                    : toFuture(method.invoke(bean, arguments));
        } catch (InvocationTargetException e) {
            if (e.getTargetException() instanceof Exception exception) {
                throw exception;
            }
            if (e.getTargetException() instanceof Error error) {
                throw error;
            }
            throw e;
        } finally {
            markedTask.remove();
        }
    }

    private @Nullable Object toFuture(@Nullable Object result) throws Exception {
        if (result instanceof Future<?> future && !(result instanceof CompletableFuture)) {
            try {
                return CompletableFuture.completedFuture(future.get());
            } catch (ExecutionException e) {
                return CompletableFuture.failedFuture(e.getCause() == null ? e : e.getCause());
            }
        }
        // Reactor operators may call other tasks on any thread, so the Nesting depth goes into the Reactor context.
        return result instanceof Mono<?> mono
                ? mono.contextWrite(callerContext.reactorContext().put(Nesting.class, Nesting.depthOfNextCall()))
                        .toFuture()
                : result;
    }

    /**
     * Returns whether the current call of this task comes from {@link #invoke}. Clears the marker, because nested calls
     * of the same task must be dispatched.
     */
    public boolean consumeMarker(TaskDefinition task) {
        TaskDefinition marked = markedTask.get();
        if (marked == null || !marked.equals(task)) {
            return false;
        }
        markedTask.remove();
        return true;
    }
}
