package org.hatask.internal.execute;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.TaskContext;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.CallerContext;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.DefaultAdvisorChainFactory;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/**
 * Runs the other advice of a bean with tasks, such as transactions and retries. Each advice runs on one side of a call:
 *
 * <ul>
 * <li>On the calling node: {@code @Async}, and Spring Modulith's tracking of an event publication. A durable task needs
 *     neither, because the task store replaces both.
 * <li>On the executing node: all other advice, under a {@link StopGuard}.
 * </ul>
 *
 * <p>If the target of the proxy is another proxy, the same rules apply to the advice of that proxy. Thread-safe.
 */
public final class AdviceChain {

    private static final String MODULITH_ADVICE =
            "org.springframework.modulith.events.support.CompletionRegisteringAdvisor";

    /** The class is named, because spring-tx is optional. */
    private static final String TRANSACTION_ADVICE =
            "org.springframework.transaction.interceptor.TransactionAspectSupport";

    /** The dispatch of a call. */
    public interface Dispatch {

        @Nullable
        Object run() throws Throwable;
    }

    private record Key(
            List<Advisor> advisors, Method method, @Nullable Class<?> targetClass) {}

    private record Interceptors(List<Object> calling, List<Object> executing) {}

    private final Advice dispatchingAdvice;
    private final Map<Key, Interceptors> cache = new ConcurrentReferenceHashMap<>();

    /** @param dispatchingAdvice the advice that uses this chain, and is therefore not part of the chain */
    public AdviceChain(Advice dispatchingAdvice) {
        this.dispatchingAdvice = dispatchingAdvice;
    }

    /** Runs the advice of the executing node, and the method. */
    public @Nullable Object execute(MethodInvocation invocation) throws Throwable {
        if (!(TaskContext.find().orElse(null) instanceof RunningAttempt attempt)
                || !(invocation instanceof ProxyMethodInvocation call && call.getProxy() instanceof Advised proxy)
                || !hasOtherAdvice(proxy, call)) {
            return invocation.proceed();
        }
        return new ExecutingInvocation(proxy, call.getThis(), call, new StopGuard(attempt)).proceed();
    }

    /** Runs the advice of the calling node around the dispatch of a direct call. */
    public @Nullable Object call(MethodInvocation invocation, CallerContext context, Dispatch dispatch)
            throws Throwable {
        if (!(invocation instanceof ProxyMethodInvocation call && call.getProxy() instanceof Advised proxy)
                || !hasOtherAdvice(proxy, call)) {
            return dispatch.run();
        }
        List<Object> interceptors = new ArrayList<>();
        for (Advised each = proxy; each != null; ) {
            Object target = each == proxy ? call.getThis() : AopProxyUtils.getSingletonTarget(each);
            interceptors.addAll(interceptors(each, target, call.getMethod()).calling());
            each = asProxy(target);
        }
        if (interceptors.isEmpty()) {
            return dispatch.run();
        }
        // Spring's TaskDecorator passes only thread-locals to the thread of @Async.
        Bindings bindings = context.captureBindings();
        return new CallingInvocation(call, interceptors, () -> bindings.call(dispatch::run)).start();
    }

    /**
     * Calls a target that the innermost advice has looked up, because the proxy has none. If the invocation executes a task, the
     * advice of that target runs under the rules of this class. The exception is a direct call that needs advice of the calling node,
     * such as {@code @Async}. The calling node could not apply that advice, so the target's proxy applies it.
     */
    public static @Nullable Object forward(MethodInvocation invocation, Object target) throws Throwable {
        Advised inner = asProxy(target);
        return inner != null && invocation instanceof ExecutingInvocation call && !call.lacksCallingAdviceOf(inner)
                ? call.proceedIn(inner)
                : AopUtils.invokeJoinpointUsingReflection(target, invocation.getMethod(), invocation.getArguments());
    }

    private static boolean hasOtherAdvice(Advised proxy, MethodInvocation call) {
        return proxy.getAdvisorCount() > 1 || asProxy(call.getThis()) != null;
    }

    /** Returns the object if it is a proxy of Spring AOP, and otherwise null. */
    public static @Nullable Advised asProxy(@Nullable Object object) {
        return object instanceof Advised proxy && AopUtils.isAopProxy(object) ? proxy : null;
    }

    private Interceptors interceptors(Advised proxy, @Nullable Object target, Method method) {
        Class<?> targetClass = target == null ? null : target.getClass();
        return cache.computeIfAbsent(new Key(List.of(proxy.getAdvisors()), method, targetClass), key -> {
            List<Object> all =
                    new ArrayList<>(DefaultAdvisorChainFactory.INSTANCE.getInterceptorsAndDynamicInterceptionAdvice(
                            proxy, method, targetClass));
            all.removeIf(interceptor -> interceptor == dispatchingAdvice);
            return new Interceptors(
                    all.stream().filter(AdviceChain::runsOnCallingNode).toList(),
                    all.stream()
                            .filter(each -> !runsOnCallingNode(each))
                            .flatMap(each -> Supertypes.include(each.getClass(), Set.of(TRANSACTION_ADVICE))
                                    ? Stream.of(each, inside(each))
                                    : Stream.of(each))
                            .toList());
        });
    }

    private static MethodInterceptor inside(Object transactionAdvice) {
        return call ->
                new TransactionalCall(((ExecutingInvocation) call).guard.attempt(), transactionAdvice, call).run();
    }

    private static boolean runsOnCallingNode(Object interceptor) {
        return interceptor instanceof AsyncExecutionInterceptor
                || interceptor.getClass().getName().startsWith(MODULITH_ADVICE);
    }

    /** An invocation that ends in the dispatch instead of the method. */
    private static final class CallingInvocation extends ReflectiveMethodInvocation {

        private final Dispatch dispatch;
        private final CompletableFuture<Void> cancelled = new CompletableFuture<>();

        CallingInvocation(ProxyMethodInvocation call, List<Object> interceptors, Dispatch dispatch) {
            super(call.getProxy(), call.getThis(), call.getMethod(), call.getArguments(), null, interceptors);
            this.dispatch = dispatch;
        }

        /** Runs the advice. {@code @Async} returns a future of its own, whose cancellation must reach the task. */
        @Nullable
        Object start() throws Throwable {
            Object result = proceed();
            if (result instanceof CompletableFuture<?> future) {
                OpenCalls.cancelOnStop(future, () -> cancelled.complete(null));
                future.whenComplete((value, error) -> {
                    if (future.isCancelled()) {
                        cancelled.complete(null);
                    }
                });
            }
            return result;
        }

        @Override
        protected @Nullable Object invokeJoinpoint() throws Throwable {
            if (cancelled.isDone()) {
                throw new CancellationException("The call was cancelled before it had started");
            }
            Object result = dispatch.run();
            if (result instanceof Future<?> future) {
                cancelled.thenRun(() -> future.cancel(true));
            }
            return result;
        }
    }

    /**
     * An invocation in which every call from one advice to the next, or to the method, passes the guard. Advice that
     * repeats a call uses a clone, which shares the guard, on any thread.
     */
    private final class ExecutingInvocation extends ReflectiveMethodInvocation {

        private final StopGuard guard;

        ExecutingInvocation(Advised proxy, @Nullable Object target, MethodInvocation call, StopGuard guard) {
            super(
                    proxy,
                    target,
                    call.getMethod(),
                    call.getArguments(),
                    target == null ? null : target.getClass(),
                    interceptors(proxy, target, call.getMethod()).executing());
            this.guard = guard;
        }

        @Override
        public @Nullable Object proceed() throws Throwable {
            guard.requireNotStopped();
            Object result;
            try {
                result = super.proceed();
            } catch (RerunError e) {
                // A circuit breaker does not release its permit after an Error.
                throw guard.translate(e.exception());
            } catch (Exception e) {
                throw guard.translate(e);
            }
            guard.requireNoHiddenStop();
            return result;
        }

        @Override
        protected @Nullable Object invokeJoinpoint() throws Throwable {
            Advised inner = asProxy(getThis());
            if (inner == null) {
                return guard.tries()
                        .run(() -> TaskContext.find().isPresent() ? super.invokeJoinpoint() : invokeOnThreadOfAdvice());
            }
            return proceedIn(inner);
        }

        /** Returns whether this is a direct call, and the proxy has advice that belongs on the calling node. */
        boolean lacksCallingAdviceOf(Advised inner) {
            return !guard.attempt().isDurable()
                    && !interceptors(inner, AopProxyUtils.getSingletonTarget(inner), getMethod())
                            .calling()
                            .isEmpty();
        }

        @Nullable
        Object proceedIn(Advised inner) throws Throwable {
            TargetSource source = inner.getTargetSource();
            Object innerTarget = source.getTarget();
            try {
                return new ExecutingInvocation(inner, innerTarget, this, guard).proceed();
            } finally {
                if (innerTarget != null && !source.isStatic()) {
                    source.releaseTarget(innerTarget);
                }
            }
        }

        /** Calls the method with its task context and scoped values, after advice such as a bulkhead has changed the thread. */
        private @Nullable Object invokeOnThreadOfAdvice() throws Exception {
            return guard.attempt().callWithin(() -> {
                try {
                    return super.invokeJoinpoint();
                } catch (Throwable e) {
                    ReflectionUtils.rethrowException(e);
                    return null;
                }
            });
        }
    }
}
