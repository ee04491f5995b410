package org.hatask.internal.health;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowSynchronizationStrategy;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.core.IntervalFunction;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.function.LongSupplier;
import org.hatask.internal.cluster.Node;

/**
 * Registers the circuit breaker of each node in the application's Resilience4j registry, where operators can see and
 * change it. A restarted node gets a new circuit breaker with the same name. The monitor of this object guards the
 * changes to the registry.
 */
public final class NodeBreakers {

    /** Name of the shared configuration, and prefix of the names of the circuit breakers. */
    public static final String SHARED_CONFIG_NAME = "ha-task";

    /** The slow-call threshold of the circuit breakers. No call reaches it, because {@link SlowNodes} judges the durations. */
    private static final Duration SLOW_CALL_THRESHOLD = Duration.ofDays(365);

    private final CircuitBreakerRegistry registry;
    private final CircuitBreakerConfig config;

    /**
     * Registers the shared configuration of the nodes' circuit breakers.
     *
     * @param registry may contain a configuration named {@link #SHARED_CONFIG_NAME}, which then replaces the settings
     * @param nanoTime the monotonic clock for windows and quarantines
     * @param clock the wall clock for the timestamps of events
     */
    public NodeBreakers(CircuitBreakerRegistry registry, FailureSettings settings, LongSupplier nanoTime, Clock clock) {
        this.registry = registry;
        CircuitBreakerConfig base =
                registry.getConfiguration(SHARED_CONFIG_NAME).orElseGet(() -> configFrom(settings));
        this.config = withRequiredSettings(base, clock(nanoTime, clock));
        registry.addConfiguration(SHARED_CONFIG_NAME, config);
    }

    private static CircuitBreakerConfig configFrom(FailureSettings settings) {
        // Use separate setters, because Resilience4j 2.3 lacks the method that sets all three window options.
        return CircuitBreakerConfig.custom()
                .slidingWindowType(SlidingWindowType.TIME_BASED)
                .slidingWindowSize((int) settings.window().toSeconds())
                .minimumNumberOfCalls(settings.minimumCalls())
                .failureRateThreshold(settings.badRate())
                .permittedNumberOfCallsInHalfOpenState(FailureSettings.PROBES)
                .waitIntervalFunctionInOpenState(
                        IntervalFunction.ofExponentialBackoff(settings.quarantine(), 2, settings.maxQuarantine()))
                .build();
    }

    /** Copies the settings that an application may choose, and adds the settings that the engine relies on. */
    private static CircuitBreakerConfig withRequiredSettings(CircuitBreakerConfig base, Clock clock) {
        CircuitBreakerConfig.Builder config = CircuitBreakerConfig.custom()
                .slidingWindowType(base.getSlidingWindowType())
                .slidingWindowSize(base.getSlidingWindowSize())
                .minimumNumberOfCalls(base.getMinimumNumberOfCalls())
                .failureRateThreshold(base.getFailureRateThreshold())
                .permittedNumberOfCallsInHalfOpenState(base.getPermittedNumberOfCallsInHalfOpenState())
                .waitIntervalFunctionInOpenState(base.getWaitIntervalFunctionInOpenState())
                .slowCallDurationThreshold(SLOW_CALL_THRESHOLD)
                .slowCallRateThreshold(100);
        try {
            return SinceVersion23.complete(config, clock).build();
        } catch (LinkageError olderVersion) {
            return config.build();
        }
    }

    /**
     * Uses options that exist since Resilience4j 2.3. Spring Cloud's BOM selects 2.2, whose windows are always synchronised and
     * which reads the system clock. Skipping the options is harmless, because only tests need a different clock.
     */
    private static final class SinceVersion23 {

        static CircuitBreakerConfig.Builder complete(CircuitBreakerConfig.Builder config, Clock clock) {
            // The lock-free window ignores the configured clock.
            return config.slidingWindowSynchronizationStrategy(SlidingWindowSynchronizationStrategy.SYNCHRONIZED)
                    .clock(clock);
        }
    }

    /** Returns the name of a node's circuit breaker in the registry. */
    static String nameOf(Node node) {
        return SHARED_CONFIG_NAME + "-" + node.id();
    }

    /** Returns whether the circuit breaker belongs to a node, not to the application. */
    public static boolean isNodeBreaker(CircuitBreaker breaker) {
        return breaker.getName().startsWith(SHARED_CONFIG_NAME + "-");
    }

    /** Registers a new circuit breaker for a new incarnation. */
    synchronized CircuitBreaker add(Node node) {
        registry.remove(nameOf(node));
        return registry.circuitBreaker(nameOf(node), config);
    }

    /** Creates a circuit breaker that is not in the registry. */
    CircuitBreaker createUnregistered(Node node) {
        return CircuitBreaker.of(nameOf(node), config);
    }

    /** Registers the circuit breaker again if the application has cleared the registry, as a configuration refresh does. */
    synchronized void ensureRegistered(CircuitBreaker breaker) {
        if (registry.circuitBreaker(breaker.getName(), config) != breaker) {
            registry.replace(breaker.getName(), breaker);
        }
    }

    /** Removes the circuit breaker, unless another one has taken its name. */
    synchronized void remove(CircuitBreaker breaker) {
        if (registry.find(breaker.getName()).filter(known -> known == breaker).isPresent()) {
            registry.remove(breaker.getName());
        }
    }

    /** Returns a clock that starts at the wall-clock time and advances with the monotonic clock. */
    private static Clock clock(LongSupplier nanoTime, Clock clock) {
        Instant start = clock.instant();
        long startNanos = nanoTime.getAsLong();
        InstantSource time = () -> start.plusNanos(nanoTime.getAsLong() - startNanos);
        return time.withZone(ZoneOffset.UTC);
    }
}
