package com.example.traced;

import com.alibaba.ttl.TransmittableThreadLocal;
import io.micrometer.context.ContextRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import org.slf4j.LoggerFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Keeps the tenant of a request in two variables that Alibaba's agent passes on. Only one of them is registered for tasks. */
@Configuration(proxyBeanMethods = false)
class Tenants {

    private static final ThreadLocal<String> REGISTERED = new TransmittableThreadLocal<>();
    private static final ThreadLocal<String> UNREGISTERED = new TransmittableThreadLocal<>();

    Tenants() {
        ContextRegistry.getInstance().registerThreadLocalAccessor("tenant", REGISTERED);
    }

    /** Logs the tenants of the current thread. An agent adds the thread's trace to the line. */
    static void log(String work, int request) {
        LoggerFactory.getLogger(Tenants.class).info("{} {} {} {}", work, request, REGISTERED.get(), UNREGISTERED.get());
    }

    @Bean
    Filter tenantFilter() {
        return (request, response, chain) -> {
            String tenant = ((HttpServletRequest) request).getHeader("tenant");
            REGISTERED.set(tenant);
            UNREGISTERED.set(tenant);
            try {
                chain.doFilter(request, response);
            } finally {
                REGISTERED.remove();
                UNREGISTERED.remove();
            }
        };
    }
}
