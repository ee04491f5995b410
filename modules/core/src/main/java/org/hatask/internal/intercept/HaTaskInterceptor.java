package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.HaTaskRejectedException;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.RoleRule;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.Coroutines;
import org.hatask.internal.definition.KotlinFunctions;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.FutureFailures;
import org.hatask.internal.execute.AdviceChain;
import org.hatask.internal.execute.Nesting;
import org.hatask.internal.execute.TaskInvoker;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/**
 * The entry point of every task call: the advice on the proxy of a bean with {@code @HaTask} methods. Passes a call to
 * the task store if the task is durable, and otherwise (a <em>direct</em> call) to the {@link Dispatcher}. Thread-safe.
 */
public final class HaTaskInterceptor implements MethodInterceptor {

    private final Map<Method, TaskDefinition> tasks;
    private final Supplier<Services> engine;
    private final Supplier<@Nullable Object> spyBeingStubbed;
    private final boolean onlyExecutes;
    private final AdviceChain advice = new AdviceChain(this);
    private final Map<Method, Optional<TaskDefinition>> taskByCalledMethod = new ConcurrentHashMap<>();

    /**
     * The services that the interceptor needs. They are looked up at the first call, because beans are proxied before
     * the engine exists.
     *
     * @param dispatcher executes direct calls
     * @param invoker recognizes the executor's own calls, which must not be dispatched again
     * @param cluster supplies the view of the cluster
     * @param mastership reports whether this node is the master
     * @param durable stores durable calls
     * @param checks report state of the caller that the task will not have
     * @param submissionCheck authorizes and validates durable calls, and all calls of a client
     * @param callerContext finds the user of a subscriber
     */
    public record Services(
            Dispatcher dispatcher,
            TaskInvoker invoker,
            ClusterState cluster,
            Mastership mastership,
            DurableCalls durable,
            List<CallerCheck> checks,
            SubmissionCheck submissionCheck,
            CallerContext callerContext) {}

    /**
     * @param spyBeingStubbed supplies the target while a test stubs one of its methods, which starts no task; otherwise null
     * @param onlyExecutes whether an outer proxy has already dispatched all calls
     */
    public HaTaskInterceptor(
            Map<Method, TaskDefinition> tasks,
            Supplier<Services> engine,
            Supplier<@Nullable Object> spyBeingStubbed,
            boolean onlyExecutes) {
        this.onlyExecutes = onlyExecutes;
        this.spyBeingStubbed = spyBeingStubbed;
        this.tasks = Map.copyOf(tasks);
        this.engine = engine;
    }

    /** Returns the advisor with such an interceptor in the bean's proxy or in a proxy behind that one, or null. */
    static @Nullable Advisor findAdvisor(@Nullable Object bean) {
        if (!(bean instanceof Advised proxy && AopUtils.isAopProxy(bean))) {
            return null;
        }
        for (Advisor advisor : proxy.getAdvisors()) {
            if (advisor.getAdvice() instanceof HaTaskInterceptor) {
                return advisor;
            }
        }
        return findAdvisor(AopProxyUtils.getSingletonTarget(proxy));
    }

    /** Returns whether the bean of this name only returns or wraps another bean, to which the tasks belong. */
    static boolean isAlias(@Nullable Object bean, String beanName) {
        Advisor advisor = findAdvisor(bean);
        return advisor != null
                && advisor.getAdvice() instanceof HaTaskInterceptor found
                && found.tasks.values().stream()
                        .noneMatch(task -> task.signature().beanName().equals(beanName));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        TaskDefinition task = taskOf(invocation);
        if (task == null) {
            return invocation.proceed();
        }
        if (onlyExecutes || engine.get().invoker().consumeMarker(task)) {
            return advice.execute(invocation);
        }
        Object spy = spyBeingStubbed.get();
        if (spy != null) {
            return AopUtils.invokeJoinpointUsingReflection(spy, invocation.getMethod(), invocation.getArguments());
        }
        Services services = engine.get();
        SubmissionCheck.Submission call =
                () -> task.signature().isReactive() || task.signature().isSuspending()
                        ? defer(task, invocation, services)
                        : dispatch(task, invocation, services);
        Object result;
        if (CallCapture.offer(task, arguments(task, invocation))) {
            result = resultOfCapturedCall(task);
        } else if (task.isDurable() || task.isImported()) {
            result = services.submissionCheck().checkAndSubmit(task, invocation.getArguments(), call);
        } else {
            result = call.submit();
        }
        if (task.signature().isSuspending()) {
            return Coroutines.suspendCaller(
                    task, invocation.getArguments(), result instanceof Mono<?> mono ? mono : Mono.justOrEmpty(result));
        }
        return result;
    }

    private static @Nullable Object resultOfCapturedCall(TaskDefinition task) {
        if (!task.signature().async() || task.signature().isSuspending()) {
            return null;
        }
        RuntimeException noResult = new IllegalStateException("Task " + task
                + " has no result inside prepare(…). Submit the task, and pass its id to HaTasks.result(…).");
        return task.signature().isReactive()
                ? Mono.error(noResult)
                : CompletableFuture.failedFuture(FutureFailures.wrap(noResult));
    }

    /** Returns the arguments without the continuation of a Kotlin {@code suspend} function. */
    private static @Nullable Object[] arguments(TaskDefinition task, MethodInvocation invocation) {
        @Nullable Object[] all = invocation.getArguments();
        int declared = task.signature().parameterTypes().size();
        return all.length > declared ? Arrays.copyOf(all, declared) : all;
    }

    private Mono<?> defer(TaskDefinition task, MethodInvocation invocation, Services services) {
        // The subscription may happen on another thread than the call of the method.
        int depthAtAssembly = Nesting.depthOfNextCall();
        return services.callerContext()
                .deferCall(context -> Nesting.continueAt(
                        Math.max(
                                depthAtAssembly,
                                context.<Integer>getOrEmpty(Nesting.class).orElse(0)),
                        () -> dispatchAsMono(task, invocation, services, context)));
    }

    private Mono<?> dispatchAsMono(
            TaskDefinition task, MethodInvocation invocation, Services services, ContextView context) {
        try {
            services.checks().forEach(check -> check.beforeSubscription(task, context));
            if (task.isDurable()
                    && (task.placement().offRole() == OffRole.FORWARD
                            || unmetRequirement(task, invocation, services) == null)
                    && services.durable().callAtCommit(task, arguments(task, invocation), context)) {
                return Mono.empty();
            }
            return dispatch(task, invocation, services) instanceof CompletableFuture<?> future
                    ? Mono.fromFuture(future)
                    : Mono.empty();
        } catch (Throwable e) {
            return Mono.error(e);
        }
    }

    /** Applies {@code @Async} to a direct call. A durable task is stored on the caller's thread, in its transaction. */
    private @Nullable Object dispatch(TaskDefinition task, MethodInvocation invocation, Services services)
            throws Throwable {
        if (task.schedule().isDeclared() && !task.isDurable() && task.flow().limit() != null) {
            throw new HaTaskRejectedException(
                    "Task " + task
                            + " was not started: it is scheduled and has a limit, which a direct call would bypass."
                            + " Start an extra run with HaSchedules.runNow(\"" + task + "\"), or set"
                            + " delivery = DURABLE, so that each call waits for the limit.",
                    task.name(),
                    null);
        }
        return task.isDurable()
                ? call(task, invocation, services)
                : advice.call(invocation, services.callerContext(), () -> call(task, invocation, services));
    }

    private static @Nullable Object call(TaskDefinition task, MethodInvocation invocation, Services services)
            throws Throwable {
        // With SKIP or REJECT the call is never sent to another node, so this node must have the role and the labels.
        String lacking =
                task.placement().offRole() == OffRole.FORWARD ? null : unmetRequirement(task, invocation, services);
        if (lacking != null) {
            services.checks().forEach(check -> check.afterCall(task, false, null));
            if (task.placement().offRole() == OffRole.SKIP) {
                return resultOfSkippedCall(task);
            }
            throw new HaTaskRejectedException(
                    "Task " + task + " was not executed: it requires " + lacking
                            + " and has offRole = REJECT, but node "
                            + services.cluster().view().self().id() + " does not have " + lacking + ".",
                    task.name(),
                    null);
        }
        if (Schedulers.isInNonBlockingThread()
                && (task.isDurable() || !task.signature().async())) {
            throw blockingCallError(task);
        }
        if (task.isDurable()) {
            beforeCall(task, services);
            return services.durable().call(task, arguments(task, invocation));
        }
        Object result = null;
        boolean returned = false;
        try {
            Set<String> transactions = beforeCall(task, services);
            result = task.signature().async()
                    ? services.dispatcher().callAsync(task, arguments(task, invocation), transactions)
                    : services.dispatcher().call(task, arguments(task, invocation), transactions);
            returned = true;
            return result;
        } finally {
            for (CallerCheck check : services.checks()) {
                check.afterCall(task, returned, result);
            }
        }
    }

    /** Runs the checks, and returns the transactions that one of them has found. */
    private static Set<String> beforeCall(TaskDefinition task, Services services) {
        Set<String> transactions = Set.of();
        for (CallerCheck check : services.checks()) {
            check.beforeCall(task);
            transactions = transactions.isEmpty() && !task.isDurable() ? check.callerTransactions(task) : transactions;
        }
        return transactions;
    }

    private static HaTaskRejectedException blockingCallError(TaskDefinition task) {
        return new HaTaskRejectedException(
                "Task " + task + " was not started: it was called on the non-blocking thread "
                        + Thread.currentThread().getName() + ", which must not wait"
                        + (task.isDurable()
                                ? " until a durable task is stored. Use HaTasks.prepare(() -> …).submitReactive(), which"
                                        + " also follows a reactive transaction."
                                : " for a result. Let the method return a Mono or a CompletableFuture, or call the task on"
                                        + " another thread, for example with"
                                        + " Mono.fromCallable(…).subscribeOn(Schedulers.boundedElastic())."),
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

    /**
     * Returns the task of the invoked method, or null. A proxy may have no target, as for a {@code @MasterOnly} bean
     * on a standby node; the target class is then read from the proxy.
     */
    private static @Nullable TaskDefinition taskOf(MethodInvocation invocation, Map<Method, TaskDefinition> tasks) {
        Object target = invocation.getThis();
        Class<?> type = target != null
                ? AopProxyUtils.ultimateTargetClass(target)
                : invocation instanceof ProxyMethodInvocation proxyInvocation
                        ? AopUtils.getTargetClass(proxyInvocation.getProxy())
                        : null;
        TaskDefinition task = tasks.get(AopUtils.getMostSpecificMethod(invocation.getMethod(), type));
        if (task == null) {
            // Since Kotlin 2.2, a class inherits a default method through a bridge method, which is then the task.
            task = tasks.get(ClassUtils.getMostSpecificMethod(invocation.getMethod(), type));
        }
        // The target of a repository proxy may be a class that does not implement the repository's interface.
        return task != null ? task : tasks.get(invocation.getMethod());
    }

    /** Describes the labels or the role that this node lacks for the call. Returns null if this node may execute the call. */
    private static @Nullable String unmetRequirement(
            TaskDefinition task, MethodInvocation invocation, Services services) {
        Set<String> missing = Labels.missing(
                task.placement().requires(), services.cluster().view().self());
        if (!missing.isEmpty()) {
            return Labels.describe(missing);
        }
        return hasRole(task, arguments(task, invocation), services)
                ? null
                : "the role " + task.placement().role();
    }

    private static boolean hasRole(TaskDefinition task, @Nullable Object[] arguments, Services services) {
        ClusterView view = services.cluster().view();
        Partition partition = task.placement().role() == Role.MASTER
                ? view.partition(
                        task.placement().group(), task.placement().balance().key(arguments))
                : Partition.CLUSTER;
        return RoleRule.allowsByLease(services.mastership(), task.placement().role(), partition)
                && view.self().acceptsTasks();
    }

    private static @Nullable Object resultOfSkippedCall(TaskDefinition task) throws ReflectiveOperationException {
        if (task.signature().method().getReturnType() == Optional.class) {
            return Optional.empty();
        }
        Object nothing = task.signature().resultType() instanceof Class<?> type && KotlinFunctions.isUnit(type)
                ? type.getField("INSTANCE").get(null)
                : null;
        return task.signature().async() ? CompletableFuture.completedFuture(nothing) : nothing;
    }
}
