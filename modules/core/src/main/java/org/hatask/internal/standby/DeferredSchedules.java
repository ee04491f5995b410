package org.hatask.internal.standby;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Delays the {@code @Scheduled} methods of marked beans until the whole promotion has succeeded, and cancels them first
 * on demotion. Spring would schedule a scoped bean as soon as the bean is created. Spring would also fail to cancel the
 * schedules of a proxied bean, because the destruction callback receives the target.
 *
 * <p>One post-processor before Spring's scheduling processor wraps the bean in an object that Spring ignores. A second
 * one directly after Spring's processor unwraps the bean, so no other processor sees the wrapper.
 *
 * <p>A <em>marked</em> bean has {@code @PrimaryOnly}, and exists only on the master, which is also called the primary.
 */
final class DeferredSchedules {

    private final PrimaryScope scope;
    private final List<ScheduledAnnotationBeanPostProcessor> schedulers = new CopyOnWriteArrayList<>();

    DeferredSchedules(PrimaryScope scope) {
        this.scope = scope;
    }

    /** A wrapper that Spring's scheduling processor ignores. */
    private record HiddenBean(Object bean) implements AopInfrastructureBean {}

    /** Inserts the two post-processors. Must be called after all post-processors are registered and sorted. */
    void install(AbstractBeanFactory beans) {
        if (!schedulers.isEmpty()) {
            return;
        }
        List<BeanPostProcessor> processors = beans.getBeanPostProcessors();
        for (int i = 0; i < processors.size(); i++) {
            if (processors.get(i) instanceof ScheduledAnnotationBeanPostProcessor scheduler) {
                schedulers.add(scheduler);
                processors.add(i + 1, new RevealingProcessor());
                processors.add(i, new HidingProcessor());
                i += 2;
            }
        }
    }

    void start(MarkedBean bean, Object instance) {
        schedulers.forEach(scheduler -> scheduler.postProcessAfterInitialization(instance, bean.targetName()));
    }

    /**
     * Cancels the bean's schedules. Spring 6 registers them under the proxy, and Spring 7 under the innermost target.
     */
    void cancel(MarkedBean bean, Object instance) {
        for (Object known = instance; known != null; known = AopProxyUtils.getSingletonTarget(known)) {
            for (ScheduledAnnotationBeanPostProcessor scheduler : schedulers) {
                scheduler.postProcessBeforeDestruction(known, bean.targetName());
            }
        }
    }

    private final class HidingProcessor implements BeanPostProcessor {

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return scope.findByTargetName(beanName) == null ? bean : new HiddenBean(bean);
        }
    }

    private static final class RevealingProcessor implements BeanPostProcessor {

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof HiddenBean held ? held.bean() : bean;
        }
    }
}
