package org.hatask.internal.boot3;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.spring6.circuitbreaker.configure.CircuitBreakerConfigurationProperties;
import io.github.resilience4j.springboot3.circuitbreaker.autoconfigure.CircuitBreakerAutoConfiguration;
import io.github.resilience4j.springboot3.circuitbreaker.autoconfigure.CircuitBreakersHealthIndicatorAutoConfiguration;
import io.github.resilience4j.springboot3.circuitbreaker.monitoring.health.CircuitBreakersHealthIndicator;
import org.hatask.internal.autoconfigure.ApplicationBreakers;
import org.springframework.boot.actuate.health.StatusAggregator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;

/** A sick node is no reason for this one to call itself sick: Resilience4j's health indicator looks at the application's breakers. */
@AutoConfiguration(
        after = CircuitBreakerAutoConfiguration.class,
        before = CircuitBreakersHealthIndicatorAutoConfiguration.class)
@ConditionalOnClass({CircuitBreakersHealthIndicator.class, StatusAggregator.class})
@ConditionalOnBean(CircuitBreakerRegistry.class)
@ConditionalOnProperty("management.health.circuitbreakers.enabled")
public class BreakersHealthAutoConfiguration {

    /** By the name under which Resilience4j's own gives way. */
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
