package org.hatask.internal.autoconfigure;

import io.micrometer.context.ContextRegistry;
import org.hatask.internal.execute.CallerContext;
import org.hatask.internal.tracing.PropagatedContext;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Propagates the caller's thread-local context to tasks if Micrometer's context propagation is on the class path. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(ContextRegistry.class)
class HaContextConfiguration {

    @Bean
    @ConditionalOnMissingBean
    CallerContext haCallerContext() {
        return new PropagatedContext(ContextRegistry.getInstance());
    }
}
