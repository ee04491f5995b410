package org.hatask.internal.intercept;

import org.hatask.internal.execute.NestedRetryGuard;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Completes the proxies after all other post-processors have added their advice. Makes the {@link HaTaskInterceptor}
 * the outermost advice again, because advice around the interceptor would run on both the calling and the executing
 * node. Adds a {@link NestedRetryGuard} to proxies with retry advice.
 *
 * <p>Implements {@link MergedBeanDefinitionPostProcessor} only because Spring runs such post-processors last.
 */
public final class AdviceOrderPostProcessor implements MergedBeanDefinitionPostProcessor {

    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {}

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        Advised outermost = asProxy(bean);
        for (Advised each = outermost; each != null; each = asProxy(AopProxyUtils.getSingletonTarget(each))) {
            if (!each.isFrozen()) {
                NestedRetryGuard.addTo(each);
            }
        }
        if (outermost != null && !outermost.isFrozen()) {
            Advisor dispatching = findDispatchingAdvisor(outermost);
            if (dispatching != null && outermost.indexOf(dispatching) != 0) {
                outermost.removeAdvisor(dispatching);
                outermost.addAdvisor(0, dispatching);
            }
        }
        return bean;
    }

    private static @Nullable Advisor findDispatchingAdvisor(Advised outermost) {
        for (Advised each = outermost; each != null; each = asProxy(AopProxyUtils.getSingletonTarget(each))) {
            for (Advisor advisor : each.getAdvisors()) {
                if (advisor.getAdvice() instanceof HaTaskInterceptor) {
                    return advisor;
                }
            }
        }
        return null;
    }

    private static @Nullable Advised asProxy(@Nullable Object object) {
        return object instanceof Advised proxy && AopUtils.isAopProxy(object) ? proxy : null;
    }
}
