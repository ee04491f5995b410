package org.hatask.autoconfigure.boot4;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerConfigurationProperties;
import io.github.resilience4j.springboot.circuitbreaker.autoconfigure.CircuitBreakerAutoConfiguration;
import io.github.resilience4j.springboot.circuitbreaker.autoconfigure.CircuitBreakersHealthIndicatorAutoConfiguration;
import io.github.resilience4j.springboot.circuitbreaker.monitoring.health.CircuitBreakersHealthIndicator;
import org.hatask.internal.autoconfigure.web.ApplicationBreakers;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.health.actuate.endpoint.StatusAggregator;
import org.springframework.context.annotation.Bean;

/**
 * Restricts Resilience4j's health indicator to the application's circuit breakers, so that a sick peer does not make
 * this node unhealthy.
 */
@AutoConfiguration(
        after = CircuitBreakerAutoConfiguration.class,
        before = CircuitBreakersHealthIndicatorAutoConfiguration.class)
@ConditionalOnClass({CircuitBreakersHealthIndicator.class, StatusAggregator.class})
@ConditionalOnBean(CircuitBreakerRegistry.class)
@ConditionalOnProperty("management.health.circuitbreakers.enabled")
public class BreakersHealthAutoConfiguration {

    /** Uses the bean name of Resilience4j's own indicator, which then backs off. */
    @Bean
    @ConditionalOnMissingBean(name = "circuitBreakersHealthIndicator")
    CircuitBreakersHealthIndicator circuitBreakersHealthIndicator(
            CircuitBreakerRegistry registry,
            CircuitBreakerConfigurationProperties properties,
            StatusAggregator aggregator) {
        return new CircuitBreakersHealthIndicator(
                ApplicationBreakers.of(registry, properties.getInstances().keySet()), properties, aggregator);
    }
}
