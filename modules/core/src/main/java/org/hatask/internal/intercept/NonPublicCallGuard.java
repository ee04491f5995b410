package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.HaException;
import org.hatask.TaskContext;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;

/**
 * Refuses the calls of the methods to which the {@code @HaTask} of their class does not apply only because they are not public. The tasks of
 * the bean itself may use such a method as a helper, also through the proxy.
 */
final class NonPublicCallGuard extends StaticMethodMatcherPointcut implements MethodInterceptor {

    private final Map<Method, String> refusals;
    private final Set<String> ownTasks;
    private final BooleanSupplier isBeingStubbed;

    /** @param refusals the message for each such method */
    NonPublicCallGuard(Map<Method, String> refusals, Set<String> ownTasks, BooleanSupplier isBeingStubbed) {
        this.refusals = refusals;
        this.ownTasks = ownTasks;
        this.isBeingStubbed = isBeingStubbed;
    }

    Advisor advisor() {
        return new DefaultPointcutAdvisor(this, this);
    }

    @Override
    public boolean matches(Method method, Class<?> targetClass) {
        return refusals.containsKey(method);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        if (TaskContext.find().map(TaskContext::task).filter(ownTasks::contains).isPresent()
                || isBeingStubbed.getAsBoolean()) {
            return invocation.proceed();
        }
        throw new HaException(String.valueOf(refusals.get(invocation.getMethod())));
    }
}
