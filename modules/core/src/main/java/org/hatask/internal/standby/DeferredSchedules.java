package org.hatask.internal.standby;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Keeps {@code @Scheduled} methods of marked beans back until the whole promotion has succeeded, and cancels them first at
 * its end. Spring would schedule a scoped bean the moment it is made, and would not cancel it at its destruction where a proxy
 * stands before it, since it is asked about the bean behind.
 *
 * <p>Before Spring's processor stands one that hands it something it ignores by its own rule, and behind it one that gives
 * the bean back; so nobody else sees anything of it.
 */
final class DeferredSchedules {

    private final PrimaryScope scope;
    private final List<ScheduledAnnotationBeanPostProcessor> schedulers = new CopyOnWriteArrayList<>();

    DeferredSchedules(PrimaryScope scope) {
        this.scope = scope;
    }

    /** What Spring's processor ignores. */
    private record HiddenBean(Object bean) implements AopInfrastructureBean {}

    /** Once, when all post-processors stand in their order. */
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

    /** Spring 6 knows the schedules of a bean by its proxy, Spring 7 by what stands behind all of its proxies. */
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
