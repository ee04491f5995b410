package org.hatask.internal.dispatch;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;

/**
 * Intercepts the scheduled tasks of a bean behind a scoped proxy. Spring's scheduler calls the target bean and so
 * bypasses {@link HaTaskInterceptor}, which is on the scoped proxy. This interceptor redirects the scheduler's call
 * (the <em>firing</em>) to that proxy. The executor's later call of the method passes through.
 */
public final class ScopedFiringInterceptor implements MethodInterceptor {

    private final Map<Method, TaskDefinition> tasks;
    private final Supplier<Object> scopedProxy;

    public ScopedFiringInterceptor(Map<Method, TaskDefinition> tasks, Supplier<Object> scopedProxy) {
        this.tasks = Map.copyOf(tasks);
        this.scopedProxy = scopedProxy;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        TaskDefinition task = HaTaskInterceptor.taskOf(invocation, tasks);
        if (task == null || !FiringProcessor.isFiring(task)) {
            return invocation.proceed();
        }
        Object proxy = scopedProxy.get();
        Method method = AopUtils.selectInvocableMethod(task.method(), proxy.getClass());
        return AopUtils.invokeJoinpointUsingReflection(proxy, method, invocation.getArguments());
    }
}
