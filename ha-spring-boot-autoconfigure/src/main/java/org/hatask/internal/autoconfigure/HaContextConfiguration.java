package org.hatask.internal.autoconfigure;

import io.micrometer.context.ContextRegistry;
import org.hatask.internal.execute.CallerContext;
import org.hatask.internal.tracing.PropagatedContext;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** What travels with a task beside its arguments, where the application can name it. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(ContextRegistry.class)
class HaContextConfiguration {

    @Bean
    @ConditionalOnMissingBean
    CallerContext haCallerContext() {
        return new PropagatedContext(ContextRegistry.getInstance());
    }
}
