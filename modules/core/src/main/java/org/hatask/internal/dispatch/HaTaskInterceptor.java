package org.hatask.internal.dispatch;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.OffRole;
import org.hatask.TaskContext;
import org.hatask.TaskRejectedException;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.DefaultReturnValue;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskInvoker;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Stands before the tasks of one bean and turns their calls into executions. */
public final class HaTaskInterceptor implements MethodInterceptor {

    private static final Logger log = LoggerFactory.getLogger(HaTaskInterceptor.class);

    private final Map<Method, TaskDefinition> tasks;
    private final Supplier<Engine> engine;
    private final Map<Method, Optional<TaskDefinition>> taskByCalledMethod = new ConcurrentHashMap<>();

    /** Names of the tasks that the application itself has handed to Spring's scheduler. */
    private final Set<String> manuallyScheduled = ConcurrentHashMap.newKeySet();

    /**
     * What the interceptor needs; looked up at the first call, since beans are proxied before the engine exists.
     *
     * @param dispatcher executes calls
     * @param invoker tells which calls are executions already
     * @param cluster the view of the cluster
     * @param mastership whether this node is master
     * @param durable takes the calls that are to be recorded
     * @param schedulers how the names of threads begin that are those of Spring's schedulers
     */
    public record Engine(
            Dispatcher dispatcher,
            TaskInvoker invoker,
            ClusterState cluster,
            Mastership mastership,
            DurableCalls durable,
            List<String> schedulers) {}

    public HaTaskInterceptor(Map<Method, TaskDefinition> tasks, Supplier<Engine> engine) {
        this.tasks = Map.copyOf(tasks);
        this.engine = engine;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        TaskDefinition task = taskOf(invocation);
        if (task == null || engine.get().invoker().consumeMarker(task)) {
            return invocation.proceed();
        }
        Engine ha = engine.get();
        if (!task.isReactive()) {
            return dispatch(task, invocation, ha);
        }
        // The subscription may happen on another thread than the call of the method.
        int assembledAt = Nesting.depthOfNextCall();
        return Mono.deferContextual(context -> Nesting.continueAt(
                Math.max(assembledAt, context.<Integer>getOrEmpty(Nesting.class).orElse(0)),
                () -> dispatchAsMono(task, invocation, ha)));
    }

    private Mono<?> dispatchAsMono(TaskDefinition task, MethodInvocation invocation, Engine ha) {
        try {
            return dispatch(task, invocation, ha) instanceof CompletableFuture<?> future
                    ? Mono.fromFuture(future)
                    : Mono.empty();
        } catch (Throwable e) {
            return Mono.error(e);
        }
    }

    private @Nullable Object dispatch(TaskDefinition task, MethodInvocation invocation, Engine ha) throws Throwable {
        if (FiringProcessor.isFiring(task)) {
            if (ha.durable().isScheduled(task) || !ha.mastership().isHeld()) {
                ha.durable().recordFiring(task, null);
                return defaultResult(task);
            }
            return fire(task, invocation, ha);
        }
        if (isManuallyScheduled(ha) && manuallyScheduled.add(task.name())) {
            log.warn(
                    "Task {} is called by Spring's TaskScheduler. Each node that does so runs it: with HaSchedules it runs once in"
                            + " the cluster",
                    task);
        }
        return call(task, invocation, ha);
    }

    /** Runs a scheduled task that has no stored schedule. Spring's scheduler logs the exception of a failed run. */
    private static @Nullable Object fire(TaskDefinition task, MethodInvocation invocation, Engine ha) throws Throwable {
        try {
            Object result = call(task.asRun(), invocation, ha);
            ha.durable().recordFiring(task, null);
            return result;
        } catch (Throwable e) {
            ha.durable().recordFiring(task, e);
            throw e;
        }
    }

    private static @Nullable Object call(TaskDefinition task, MethodInvocation invocation, Engine ha) throws Throwable {
        if (task.offRole() != OffRole.FORWARD && !hasRole(task, invocation.getArguments(), ha)) {
            if (task.offRole() == OffRole.SKIP) {
                return defaultResult(task);
            }
            throw new TaskRejectedException(
                    "Task " + task + " is for the role " + task.role() + " with offRole = REJECT, and node "
                            + ha.cluster().view().self().id() + " has not that role",
                    task.name(),
                    null);
        }
        if (Schedulers.isInNonBlockingThread() && (task.isDurable() || !task.async())) {
            throw blockingCallError(task);
        }
        if (task.isDurable()) {
            return ha.durable().call(task, invocation.getArguments(), FiringProcessor.consumeFiring(task));
        }
        return task.async()
                ? ha.dispatcher().callAsync(task, invocation.getArguments())
                : ha.dispatcher().call(task, invocation.getArguments());
    }

    /** Whether a scheduler of Spring's has called what {@code @Scheduled} knows nothing of, and that calls the task itself. */
    private static boolean isManuallyScheduled(Engine ha) {
        String thread = Thread.currentThread().getName();
        for (String scheduler : ha.schedulers()) {
            if (thread.startsWith(scheduler)) {
                return !FiringProcessor.isFiring() && TaskContext.find().isEmpty();
            }
        }
        return false;
    }

    private static TaskRejectedException blockingCallError(TaskDefinition task) {
        return new TaskRejectedException(
                "Task " + task + " was not started: it was called on thread "
                        + Thread.currentThread().getName() + ", which serves many requests and must not wait"
                        + (task.isDurable()
                                ? " until a durable task is recorded. Call it on another thread, as with"
                                : ". Let the method return a Mono or a CompletableFuture, or call it on another thread, as with")
                        + " Mono.fromCallable(…).subscribeOn(Schedulers.boundedElastic()).",
                task.name(),
                null);
    }

    private @Nullable TaskDefinition taskOf(MethodInvocation invocation) {
        Optional<TaskDefinition> known = taskByCalledMethod.get(invocation.getMethod());
        if (known == null) {
            known = Optional.ofNullable(taskOf(invocation, tasks));
            taskByCalledMethod.put(invocation.getMethod(), known);
        }
        return known.orElse(null);
    }

    /** A proxy may have no target now, such as that of a bean that lives only on the primary; but it knows its class. */
    static @Nullable TaskDefinition taskOf(MethodInvocation invocation, Map<Method, TaskDefinition> tasks) {
        Object target = invocation.getThis();
        Class<?> type = target != null
                ? target.getClass()
                : invocation instanceof ProxyMethodInvocation own ? AopUtils.getTargetClass(own.getProxy()) : null;
        TaskDefinition task = tasks.get(AopUtils.getMostSpecificMethod(invocation.getMethod(), type));
        // What a repository's interface declares may be implemented by a class that has nothing to do with it.
        return task != null ? task : tasks.get(invocation.getMethod());
    }

    private static boolean hasRole(TaskDefinition task, @Nullable Object[] arguments, Engine ha) {
        return switch (task.role()) {
                    case MASTER ->
                        ha.mastership()
                                        .heldEpoch(ha.cluster()
                                                .view()
                                                .partition(
                                                        task.group(),
                                                        task.balance().key(arguments)))
                                != 0;
                    case WORKER -> !ha.mastership().isHeld();
                    case ANY -> true;
                }
                && ha.cluster().view().self().acceptsTasks();
    }

    private static @Nullable Object defaultResult(TaskDefinition task) {
        return task.async()
                ? CompletableFuture.completedFuture(null)
                : DefaultReturnValue.of(task.method().getReturnType());
    }
}
