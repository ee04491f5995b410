package org.hatask.internal.intercept;

import java.util.stream.Stream;
import org.hatask.internal.execute.AdviceChain;
import org.hatask.internal.proxy.ProxyingPostProcessor;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;

/**
 * Completes the proxies after all other post-processors have added their advice. Makes the {@link HaTaskInterceptor}
 * the outermost advice again, because advice around the interceptor would run on both the calling and the executing
 * node. Adds a {@link NestedRetryGuard} to proxies with retry advice.
 *
 * <p>Implements {@link MergedBeanDefinitionPostProcessor} only because Spring runs such post-processors last.
 */
public final class AdviceOrderPostProcessor extends ProxyingPostProcessor implements MergedBeanDefinitionPostProcessor {

    private final HaTaskBeanPostProcessor tasks;

    public AdviceOrderPostProcessor(ConfigurableListableBeanFactory beans, HaTaskBeanPostProcessor tasks) {
        super(beans);
        this.tasks = tasks;
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition definition, Class<?> type, String name) {}

    @Override
    protected Object wrapIfNecessary(Object bean, String name) {
        Advised outermost = AdviceChain.asProxy(bean);
        for (Advised each = outermost;
                each != null;
                each = AdviceChain.asProxy(AopProxyUtils.getSingletonTarget(each))) {
            if (!each.isFrozen()) {
                NestedRetryGuard.addTo(each);
            }
        }
        if (outermost == null || outermost.isFrozen()) {
            return bean;
        }
        Advisor dispatching = HaTaskInterceptor.findAdvisor(bean);
        boolean hasOwnTasks = tasks.proxies().find(name) != null;
        if (dispatching == null) {
            // In a circular reference, the post-processor of @Async or @Validated wraps the raw bean and not our proxy.
            return hasOwnTasks ? tasks.wrapIfNecessary(bean, name) : bean;
        }
        int position = outermost.indexOf(dispatching);
        // A task is executed on its own bean, so the additional advice of an alias can run only before the dispatch.
        if (position > 0 || (position < 0 && (hasOwnTasks || repeatsAdviceOfTarget(outermost)))) {
            outermost.removeAdvisor(dispatching);
            outermost.addAdvisor(0, dispatching);
            if (hasOwnTasks) {
                tasks.proxies().put(name, bean);
            }
        }
        return bean;
    }

    /** Recognizes the second proxy that Spring creates if a {@code @Bean} method returns another bean. */
    private static boolean repeatsAdviceOfTarget(Advised proxy) {
        return AopProxyUtils.getSingletonTarget(proxy) instanceof Advised target
                && Stream.of(proxy.getAdvisors())
                        .allMatch(each -> target.indexOf(each) >= 0 || each.getAdvice() instanceof NestedRetryGuard);
    }
}
