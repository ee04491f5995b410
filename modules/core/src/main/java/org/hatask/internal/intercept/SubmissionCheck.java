package org.hatask.internal.intercept;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.codec.Supertypes;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.proxy.TaskProxies;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/**
 * Runs the method security and the method validation of a durable task before the task is stored, so that the caller
 * gets their exceptions. Calls the bean's own interceptors, and aborts the invocation where the method would start.
 * Rules about the result therefore run only with the task. A client also checks its direct calls, because the executing
 * application may have no method security. Thread-safe.
 */
public final class SubmissionCheck {

    /** Stores the task, and returns the value for the caller. */
    interface Submission {
        @Nullable
        Object submit() throws Throwable;
    }

    /** Aborts an invocation that has passed all checks. */
    private static final class Passed extends RuntimeException {
        Passed() {
            super(null, null, false, false);
        }
    }

    private final ListableBeanFactory beans;
    private final TaskProxies proxies;
    private final CallerContext callerContext;
    private final Map<String, List<Object>> interceptorsByTask = new ConcurrentHashMap<>();

    public SubmissionCheck(ListableBeanFactory beans, TaskProxies proxies, CallerContext callerContext) {
        this.proxies = proxies;
        this.beans = beans;
        this.callerContext = callerContext;
    }

    /**
     * Checks a call of the method, and then submits the task. If a handler of {@code @HandleAuthorizationDenied} replaces
     * the denial with a value, that value is returned and nothing is submitted.
     */
    @Nullable
    Object checkAndSubmit(TaskDefinition task, @Nullable Object[] arguments, Submission submission) throws Throwable {
        Object result;
        try {
            result = check(task, arguments);
        } catch (Passed e) {
            return submission.submit();
        }
        // For a Kotlin suspend function, reactive method security returns a Mono that decides at the subscription.
        return result instanceof Mono<?> decision && submission.submit() instanceof Mono<?> submitted
                ? decision.cast(Object.class).onErrorResume(Passed.class, e -> submitted)
                : result;
    }

    /** Checks a submission by task name, and throws the exception that a call of the method would throw. */
    public void requirePassed(TaskDefinition task, @Nullable Object[] arguments) {
        try {
            // A Kotlin suspend function has its continuation as another parameter.
            if (check(task, Arrays.copyOf(arguments, task.signature().method().getParameterCount()))
                    instanceof Mono<?> decision) {
                decision.contextWrite(callerContext.reactorContext()).block();
            }
        } catch (Passed e) {
            return;
        } catch (Throwable e) {
            ReflectionUtils.rethrowRuntimeException(e);
        }
        throw new HaTaskRejectedException(
                "Task " + task + " was not submitted, because its method security denies access to the caller.",
                task.name(),
                null);
    }

    /** Rejects a task that a schedule could never run, because a scheduled run has no user. */
    public void requireSchedulable(TaskDefinition task) {
        String rule = MethodSecurity.findRuleThatNeedsUser(beans, task);
        if (rule != null) {
            throw new IllegalArgumentException("Task '" + task + "' cannot be scheduled: its " + rule
                    + " needs a user, but a scheduled run has none. Schedule a task without that rule.");
        }
    }

    /** Throws {@link Passed} if the method would start. A returned Mono may signal that exception instead. */
    private @Nullable Object check(TaskDefinition task, @Nullable Object[] arguments) throws Throwable {
        List<Object> interceptors = interceptorsByTask.get(task.name());
        List<Object> layers = interceptors != null && interceptors.isEmpty() ? List.of() : layers(task);
        if (layers.isEmpty()) {
            throw new Passed();
        }
        if (interceptors == null) {
            interceptors = findInterceptors(task, layers);
            interceptorsByTask.put(task.name(), interceptors);
        }
        Object target = layers.get(layers.size() - 1);
        return new ReflectiveMethodInvocation(
                layers.get(0), target, task.signature().method(), arguments, target.getClass(), interceptors) {
            @Override
            protected Object invokeJoinpoint() {
                throw new Passed();
            }
        }.proceed();
    }

    /**
     * Returns the proxies of the task's bean from the outside in, followed by their target. Throws if a scope cannot
     * create the target. The proxy of a cold standby has no target, so the list ends with that proxy.
     */
    private List<Object> layers(TaskDefinition task) throws Exception {
        List<Object> layers = new ArrayList<>();
        Object layer = proxies.executionTarget(task.signature().beanName());
        while (layer != null) {
            layers.add(layer);
            layer = layer instanceof Advised proxy ? proxy.getTargetSource().getTarget() : null;
        }
        return layers;
    }

    private static List<Object> findInterceptors(TaskDefinition task, List<Object> layers) {
        List<Object> interceptors = new ArrayList<>();
        for (Object layer : layers) {
            for (Advisor advisor : layer instanceof Advised proxy ? proxy.getAdvisors() : new Advisor[0]) {
                if ((MethodSecurity.isSecurity(advisor) || isValidation(advisor))
                        && MethodSecurity.applies(advisor, task.signature().method(), AopUtils.getTargetClass(layer))) {
                    interceptors.add(advisor.getAdvice());
                }
            }
        }
        return List.copyOf(interceptors);
    }

    /** Compares names, because {@code MethodValidationInterceptor} cannot be used without Bean Validation. */
    private static boolean isValidation(Advisor advisor) {
        String validation = "org.springframework.validation.beanvalidation.MethodValidationInterceptor";
        return Supertypes.include(advisor.getAdvice().getClass(), Set.of(validation));
    }
}
