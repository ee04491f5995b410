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
 * Spring's processor of {@code @Scheduled}, which also marks the thread while it fires a method. That alone tells a firing from any
 * other call of the same method; whoever schedules, lists or observes what is fired finds what Spring has made.
 */
public final class FiringProcessor extends ScheduledAnnotationBeanPostProcessor {

    /** What is being fired on this thread; no more once its task has heard of it. */
    private static final ThreadLocal<@Nullable Method> FIRED = new ThreadLocal<>();

    @Override
    protected Runnable createRunnable(Object target, Method method, @Nullable String qualifier) {
        return new Firing((ScheduledMethodRunnable) super.createRunnable(target, method, qualifier), method);
    }

    /** Whether {@code @Scheduled} has brought this thread here. */
    static boolean isFiring() {
        return FIRED.get() != null;
    }

    static boolean isFiring(TaskDefinition task) {
        return task.scheduled() && task.method().equals(FIRED.get());
    }

    /**
     * Returns the planned time if this call is the firing of the task, otherwise null. Returns it only once, because calls that the method
     * makes in turn are ordinary calls.
     */
    static @Nullable Instant consumeFiring(TaskDefinition task) {
        if (!isFiring(task)) {
            return null;
        }
        FIRED.remove();
        return ScheduledTimes.scheduledTime(task.timings(), ZonedDateTime.now(ZoneId.systemDefault()));
    }

    /** Is what others take it for, and lets Spring's own do the work. */
    private static final class Firing extends ScheduledMethodRunnable {

        private final ScheduledMethodRunnable spring;
        private final Method declared;

        Firing(ScheduledMethodRunnable spring, Method declared) {
            super(spring.getTarget(), spring.getMethod());
            this.spring = spring;
            this.declared = declared;
        }

        @Override
        public @Nullable String getQualifier() {
            return spring.getQualifier();
        }

        @Override
        public void run() {
            FIRED.set(declared);
            try {
                spring.run();
            } finally {
                FIRED.remove();
            }
        }
    }
}
