package org.hatask.internal.masteronly;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Predicate;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Controls the {@code @Scheduled} methods of {@code @MasterOnly} beans (the <em>marked</em> beans). The methods are
 * scheduled at each start of the bean, and cancelled at each stop. Without this class, Spring would schedule them as soon
 * as the bean is created.
 *
 * <p>One post-processor before Spring's scheduling processor wraps the bean in an object that Spring ignores. A second
 * one directly after Spring's processor unwraps the bean, so no other processor sees the wrapper.
 */
final class DeferredSchedules {

    /** The bean whose methods the current thread is scheduling. */
    private static final ScopedValue<Object> STARTING = ScopedValue.newInstance();

    private final Predicate<String> isMarked;
    private final Set<ScheduledAnnotationBeanPostProcessor> schedulers = new CopyOnWriteArraySet<>();

    DeferredSchedules(Predicate<String> isMarked) {
        this.isMarked = isMarked;
    }

    /** A wrapper that Spring's scheduling processor ignores. */
    private record HiddenBean(Object bean) implements AopInfrastructureBean {}

    /** Inserts the two post-processors. Is called for each marked bean, because Spring moves its processor while it registers the others. */
    synchronized void install(AbstractBeanFactory beans) {
        List<BeanPostProcessor> processors = beans.getBeanPostProcessors();
        for (int i = 0; i < processors.size(); i++) {
            if (processors.get(i) instanceof ScheduledAnnotationBeanPostProcessor scheduler
                    && (i == 0 || !(processors.get(i - 1) instanceof HidingProcessor))) {
                schedulers.add(scheduler);
                processors.add(i + 1, new RevealingProcessor());
                processors.add(i, new HidingProcessor());
                i += 2;
            }
        }
    }

    void start(String name, Object instance) {
        ScopedValue.where(STARTING, instance)
                .run(() -> schedulers.forEach(scheduler -> scheduler.postProcessAfterInitialization(instance, name)));
    }

    static boolean isStarting(Object bean) {
        return STARTING.isBound() && STARTING.get() == bean;
    }

    /**
     * Cancels the bean's schedules. Spring 6 registers them under the proxy, and Spring 7 under the innermost target.
     */
    void cancel(String name, Object instance) {
        for (Object proxyOrTarget = instance;
                proxyOrTarget != null;
                proxyOrTarget = AopProxyUtils.getSingletonTarget(proxyOrTarget)) {
            for (ScheduledAnnotationBeanPostProcessor scheduler : schedulers) {
                scheduler.postProcessBeforeDestruction(proxyOrTarget, name);
            }
        }
    }

    private final class HidingProcessor implements BeanPostProcessor {

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return isMarked.test(beanName) ? new HiddenBean(bean) : bean;
        }
    }

    private static final class RevealingProcessor implements BeanPostProcessor {

        @Override
        public Object postProcessAfterInitialization(Object bean, String beanName) {
            return bean instanceof HiddenBean hiddenBean ? hiddenBean.bean() : bean;
        }
    }
}
