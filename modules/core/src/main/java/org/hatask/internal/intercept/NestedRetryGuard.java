package org.hatask.internal.intercept;

import java.io.Serializable;
import java.util.Set;
import org.aopalliance.aop.Advice;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.execute.StopGuard;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.aspectj.AspectJAroundAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;

/**
 * Applies a {@link StopGuard} to the retries of any bean that a task calls, and ends their pauses. The first try of a call is never refused,
 * because a stopped task may call other beans to clean up. Has no effect outside a task. Thread-safe.
 */
public final class NestedRetryGuard implements MethodInterceptor, Serializable {

    private static final long serialVersionUID = 1L;

    /** The classes are named, because Spring Retry is optional and Spring 6 has no retries. */
    private static final Set<String> RETRY_INTERCEPTORS = Set.of(
            "org.springframework.resilience.retry.AbstractRetryInterceptor",
            "org.springframework.retry.annotation.AnnotationAwareRetryOperationsInterceptor",
            "org.springframework.retry.interceptor.RetryOperationsInterceptor");

    private final String attribute;

    private NestedRetryGuard(int position) {
        this.attribute = NestedRetryGuard.class.getName() + position;
    }

    /** Adds a guard directly inside each advice of the proxy that may repeat a call. */
    public static void addTo(Advised proxy) {
        Advisor[] advisors = proxy.getAdvisors();
        for (int i = advisors.length - 1; i >= 0; i--) {
            boolean guarded = i + 1 < advisors.length && advisors[i + 1].getAdvice() instanceof NestedRetryGuard;
            if (!guarded && mayRetry(advisors[i].getAdvice())) {
                proxy.addAdvisor(i + 1, new DefaultPointcutAdvisor(new NestedRetryGuard(i)));
            }
        }
    }

    /** Recognizes aspects, which include those of Resilience4j, and the interceptors of Spring and Spring Retry. */
    private static boolean mayRetry(Advice advice) {
        return advice instanceof AspectJAroundAdvice || Supertypes.include(advice.getClass(), RETRY_INTERCEPTORS);
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        StopGuard guard = StopGuard.ofCurrentAttempt();
        if (guard == null || !(invocation instanceof ProxyMethodInvocation call)) {
            return invocation.proceed();
        }
        // Each try has a clone of the invocation, and the clones share their attributes.
        if (call.getUserAttribute(attribute) instanceof StopGuard ofFirstTry) {
            ofFirstTry.requireNotStopped();
            return ofFirstTry.runTry(invocation);
        }
        call.setUserAttribute(attribute, guard);
        return guard.runTry(invocation);
    }
}
