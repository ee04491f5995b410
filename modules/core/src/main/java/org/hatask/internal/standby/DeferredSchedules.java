package org.hatask.internal.standby;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Controls the {@code @Scheduled} methods of {@code @MasterOnly} beans (the <em>marked</em> beans), which exist only
 * while this node is the master. The methods start only after the whole promotion to master has succeeded, and are
 * cancelled first on demotion. Without this class, Spring would schedule a scoped bean as soon as the bean is created.
 * Spring would also fail to cancel the schedules of a proxied bean, because the destruction callback receives the
 * target.
 *
 * <p>One post-processor before Spring's scheduling processor wraps the bean in an object that Spring ignores. A second
 * one directly after Spring's processor unwraps the bean, so no other processor sees the wrapper.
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
        for (Object proxyOrTarget = instance;
                proxyOrTarget != null;
                proxyOrTarget = AopProxyUtils.getSingletonTarget(proxyOrTarget)) {
            for (ScheduledAnnotationBeanPostProcessor scheduler : schedulers) {
                scheduler.postProcessBeforeDestruction(proxyOrTarget, bean.targetName());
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
            return bean instanceof HiddenBean hiddenBean ? hiddenBean.bean() : bean;
        }
    }
}
