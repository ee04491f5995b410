package org.hatask.internal.dispatch;

import java.lang.reflect.Method;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.hatask.internal.execute.ScheduledTimes;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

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

    @Override
    protected Runnable createRunnable(Object target, Method method, @Nullable String qualifier) {
        return new Firing((ScheduledMethodRunnable) super.createRunnable(target, method, qualifier), method);
    }

    /** Returns whether the current thread is running a {@code @Scheduled} firing. */
    static boolean isFiring() {
        return FIRED_METHOD.get() != null;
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
        return ScheduledTimes.scheduledTime(task.timings(), ZonedDateTime.now(ZoneId.systemDefault()));
    }

    /**
     * Marks the thread and delegates to Spring's runnable. Extends {@link ScheduledMethodRunnable}, because code that
     * lists scheduled methods checks for that type.
     */
    private static final class Firing extends ScheduledMethodRunnable {

        private final ScheduledMethodRunnable springRunnable;
        private final Method declaredMethod;

        Firing(ScheduledMethodRunnable springRunnable, Method declaredMethod) {
            super(springRunnable.getTarget(), springRunnable.getMethod());
            this.springRunnable = springRunnable;
            this.declaredMethod = declaredMethod;
        }

        @Override
        public @Nullable String getQualifier() {
            return springRunnable.getQualifier();
        }

        @Override
        public void run() {
            FIRED_METHOD.set(declaredMethod);
            try {
                springRunnable.run();
            } finally {
                FIRED_METHOD.remove();
            }
        }
    }
}
