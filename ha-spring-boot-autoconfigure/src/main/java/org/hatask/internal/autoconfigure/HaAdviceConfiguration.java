package org.hatask.internal.autoconfigure;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Combines tasks with the application's other advice and with its event listeners. */
@Configuration(proxyBeanMethods = false)
class HaAdviceConfiguration {

    @Bean
    static AdviceOrderPostProcessor haAdviceOrderPostProcessor() {
        return new AdviceOrderPostProcessor();
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "org.springframework.transaction.event.TransactionalEventListener")
    static class WithTransactions {

        @Bean
        static DurableListenerFactory haDurableListenerFactory(ListableBeanFactory beans) {
            return new DurableListenerFactory(beans);
        }
    }
}
