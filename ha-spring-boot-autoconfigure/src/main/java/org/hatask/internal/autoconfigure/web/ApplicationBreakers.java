package org.hatask.internal.autoconfigure.web;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.health.NodeBreakers;
import org.springframework.aop.support.AopUtils;

/**
 * Creates a view of a circuit breaker registry that hides the breakers which HA Task keeps for the nodes. The health
 * indicator for circuit breakers uses this view, so that the failure of another node does not appear in the health of
 * this application.
 */
public final class ApplicationBreakers {

    private ApplicationBreakers() {}

    /**
     * Returns the view.
     *
     * @param named the breakers that the application has configured by name; these stay visible even if they belong to
     *     a node
     */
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
