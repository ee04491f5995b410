package org.hatask.internal.dispatch;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.hatask.internal.component.ComponentRun;
import org.hatask.internal.execute.Coroutines;
import org.hatask.internal.execute.KotlinFunctions;
import org.hatask.internal.execute.ScheduledTimes;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskDefinitionFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Extends Spring's {@code @Scheduled} processor to mark the thread while the scheduler fires a method. A
 * <em>firing</em> is a call that the scheduler makes because a scheduled time has come. Only this mark distinguishes a
 * firing from an ordinary call of the same method. {@link HaTaskInterceptor} needs the distinction, because the
 * scheduler fires on every node but the task must run only once. Scheduling, listing and observing scheduled methods
 * work as in Spring.
 */
public final class FiringProcessor extends ScheduledAnnotationBeanPostProcessor {

    /** The method that the scheduler is firing on this thread, until {@link #consumeFiring} is called. */
    private static final ThreadLocal<@Nullable Method> FIRED_METHOD = new ThreadLocal<>();

    /** The suspending function that {@link #processScheduled} is registering on this thread. */
    private static final ThreadLocal<@Nullable Method> SUSPENDING_TASK = new ThreadLocal<>();

    /**
     * Spring schedules a Kotlin {@code suspend} function without {@link #createRunnable}, so its firings would not be
     * marked, and would lack the context of a {@code @MasterOnly} bean. A plain method therefore stands in for the
     * function until the runnable is created.
     */
    @Override
    protected void processScheduled(Scheduled scheduled, Method method, Object bean) {
        if (!KotlinFunctions.isSuspending(method) || method.getParameterCount() > 1 || !needsFiring(method, bean)) {
            super.processScheduled(scheduled, method, bean);
            return;
        }
        SUSPENDING_TASK.set(method);
        try {
            super.processScheduled(scheduled, ClassUtils.getMethod(Object.class, "toString"), bean);
        } finally {
            SUSPENDING_TASK.remove();
        }
    }

    private static boolean needsFiring(Method method, Object bean) {
        return ComponentRun.scheduling(bean) != null
                || TaskDefinitionFactory.taskMethods(AopProxyUtils.ultimateTargetClass(bean))
                        .contains(method);
    }

    @Override
    protected Runnable createRunnable(Object target, Method method, @Nullable String qualifier) {
        ComponentRun component = ComponentRun.scheduling(target);
        Method suspending = SUSPENDING_TASK.get();
        if (suspending != null) {
            Method invocable = AopUtils.selectInvocableMethod(suspending, target.getClass());
            return new Firing(new SuspendingRunnable(target, invocable, qualifier), suspending, component);
        }
        return new Firing((ScheduledMethodRunnable) super.createRunnable(target, method, qualifier), method, component);
    }

    static boolean isFiring(TaskDefinition task) {
        return task.scheduled() && task.method().equals(FIRED_METHOD.get());
    }

    /**
     * Returns the scheduled time if this call is the firing of the task, otherwise null. Clears the mark, because
     * nested calls of the method are ordinary calls.
     */
    static @Nullable Instant consumeFiring(TaskDefinition task) {
        if (!isFiring(task)) {
            return null;
        }
        FIRED_METHOD.remove();
        return scheduledTime(task);
    }

    /** Returns the planned time of a firing that happens now. */
    static Instant scheduledTime(TaskDefinition task) {
        return ScheduledTimes.scheduledTime(task.timings(), ZonedDateTime.now(ZoneId.systemDefault()));
    }

    /** Calls a {@code suspend} function and waits for its end. */
    private static final class SuspendingRunnable extends ScheduledMethodRunnable {

        private final @Nullable String qualifier;

        SuspendingRunnable(Object target, Method method, @Nullable String qualifier) {
            super(target, method);
            this.qualifier = qualifier;
            ReflectionUtils.makeAccessible(method);
        }

        @Override
        public @Nullable String getQualifier() {
            return qualifier;
        }

        @Override
        public void run() {
            try {
                Coroutines.run(getMethod(), getTarget(), new Object[0]);
            } catch (InvocationTargetException e) {
                ReflectionUtils.rethrowRuntimeException(e.getTargetException());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Marks the thread and delegates to Spring's runnable. Extends {@link ScheduledMethodRunnable}, because code that
     * lists scheduled methods checks for that type.
     */
    private static final class Firing extends ScheduledMethodRunnable {

        private final ScheduledMethodRunnable springRunnable;
        private final Method declaredMethod;

        /** The run of the {@code @MasterOnly} bean that has the method, or null for other beans. */
        private final @Nullable ComponentRun component;

        Firing(ScheduledMethodRunnable springRunnable, Method declaredMethod, @Nullable ComponentRun component) {
            super(springRunnable.getTarget(), springRunnable.getMethod());
            this.springRunnable = springRunnable;
            this.declaredMethod = declaredMethod;
            this.component = component;
        }

        @Override
        public @Nullable String getQualifier() {
            return springRunnable.getQualifier();
        }

        @Override
        public void run() {
            FIRED_METHOD.set(declaredMethod);
            try {
                if (component == null) {
                    springRunnable.run();
                } else {
                    component.invokeScheduled(declaredMethod, springRunnable);
                }
            } finally {
                FIRED_METHOD.remove();
            }
        }
    }
}
