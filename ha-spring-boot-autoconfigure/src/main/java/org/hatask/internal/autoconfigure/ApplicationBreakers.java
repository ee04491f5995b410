package org.hatask.internal.autoconfigure;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.failure.NodeBreakers;
import org.springframework.aop.support.AopUtils;

/** The registry of circuit breakers as it is without those of the nodes. */
public final class ApplicationBreakers {

    private ApplicationBreakers() {}

    /** @param named names of the breakers that the application has configured one by one, a node's perhaps */
    public static CircuitBreakerRegistry of(CircuitBreakerRegistry registry, Set<String> named) {
        return (CircuitBreakerRegistry) Proxy.newProxyInstance(
                CircuitBreakerRegistry.class.getClassLoader(),
                new Class<?>[] {CircuitBreakerRegistry.class},
                (proxy, method, arguments) -> "getAllCircuitBreakers".equals(method.getName())
                        ? registry.getAllCircuitBreakers().stream()
                                .filter(breaker -> isIncluded(breaker, named))
                                .collect(Collectors.toSet())
                        : AopUtils.invokeJoinpointUsingReflection(registry, method, arguments));
    }

    private static boolean isIncluded(CircuitBreaker breaker, Set<String> named) {
        return !NodeBreakers.isNodeBreaker(breaker) || named.contains(breaker.getName());
    }
}
