package org.hatask.internal.failure;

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
 * The nodes' circuit breakers in a registry of Resilience4j, beside those of the application. Its monitor guards which process a
 * node's name stands for.
 */
public final class NodeBreakers {

    /** Name of the configuration that they share, and beginning of their names. */
    public static final String SHARED = "ha-task";

    /** What one second of a breaker's time stands for is each task's own threshold. */
    static final Duration SLOW = Duration.ofSeconds(1);

    private final CircuitBreakerRegistry registry;
    private final CircuitBreakerConfig config;

    /**
     * @param registry may hold a configuration named {@link #SHARED}, which then counts instead of the settings
     * @param nanoTime monotonic clock of windows and quarantines
     * @param clock for people, who read when something happened
     */
    public NodeBreakers(CircuitBreakerRegistry registry, FailureSettings settings, LongSupplier nanoTime, Clock clock) {
        this.registry = registry;
        CircuitBreakerConfig wanted = registry.getConfiguration(SHARED).orElseGet(() -> wanted(settings));
        this.config = complete(wanted, clock(nanoTime, clock));
        registry.addConfiguration(SHARED, config);
    }

    private static CircuitBreakerConfig wanted(FailureSettings settings) {
        // One by one: the method that takes all three is missing in Resilience4j 2.3.
        return CircuitBreakerConfig.custom()
                .slidingWindowType(SlidingWindowType.TIME_BASED)
                .slidingWindowSize((int) settings.window().toSeconds())
                .minimumNumberOfCalls(settings.minimumCalls())
                .failureRateThreshold(settings.badRate())
                .permittedNumberOfCallsInHalfOpenState(FailureSettings.PROBES)
                .waitIntervalFunctionInOpenState(
                        IntervalFunction.ofExponentialBackoff(settings.quarantine(), 2, settings.longestQuarantine()))
                .build();
    }

    /** With all that is not a matter of taste: what counts as an answer, and when the breaker looks at the clock. */
    private static CircuitBreakerConfig complete(CircuitBreakerConfig wanted, Clock clock) {
        CircuitBreakerConfig.Builder config = CircuitBreakerConfig.custom()
                .slidingWindowType(wanted.getSlidingWindowType())
                .slidingWindowSize(wanted.getSlidingWindowSize())
                .minimumNumberOfCalls(wanted.getMinimumNumberOfCalls())
                .failureRateThreshold(wanted.getFailureRateThreshold())
                .permittedNumberOfCallsInHalfOpenState(wanted.getPermittedNumberOfCallsInHalfOpenState())
                .waitIntervalFunctionInOpenState(wanted.getWaitIntervalFunctionInOpenState())
                .slowCallDurationThreshold(SLOW)
                .slowCallRateThreshold(100);
        try {
            return SinceVersion23.complete(config, clock).build();
        } catch (LinkageError olderVersion) {
            return config.build();
        }
    }

    /**
     * What Resilience4j has since 2.3. An application that imports Spring Cloud's BOM gets 2.2, whose windows are always
     * synchronised and which reads the system's clock; that only a test must be able to replace.
     */
    private static final class SinceVersion23 {

        static CircuitBreakerConfig.Builder complete(CircuitBreakerConfig.Builder config, Clock clock) {
            // The lock-free window reads the system's clock whatever it is given.
            return config.slidingWindowSynchronizationStrategy(SlidingWindowSynchronizationStrategy.SYNCHRONIZED)
                    .clock(clock);
        }
    }

    /** The name under which people find the breaker of a node. */
    static String nameOf(Node node) {
        return SHARED + "-" + node.id();
    }

    /** Whether the breaker is that of a node, and not one of the application's own. */
    public static boolean isOfNode(CircuitBreaker breaker) {
        return breaker.getName().startsWith(SHARED + "-");
    }

    /** A new one for a new process. It takes the place of that of the node's former process, and of whatever has its name. */
    synchronized CircuitBreaker add(Node node) {
        registry.remove(nameOf(node));
        return registry.circuitBreaker(nameOf(node), config);
    }

    /** One that people do not find. */
    CircuitBreaker unlisted(Node node) {
        return CircuitBreaker.of(nameOf(node), config);
    }

    /** The application may have made its registry anew, as it does when its configuration is refreshed. */
    synchronized void keep(CircuitBreaker breaker) {
        String name = breaker.getName();
        if (registry.find(name).isEmpty()) {
            registry.circuitBreaker(name, config);
            registry.replace(name, breaker);
        }
    }

    /** The process has gone; another one of that name may have come already. */
    synchronized void remove(CircuitBreaker breaker) {
        if (registry.find(breaker.getName()).filter(known -> known == breaker).isPresent()) {
            registry.remove(breaker.getName());
        }
    }

    /** Begins at the time of day and then goes on with the monotonic clock. */
    private static Clock clock(LongSupplier nanoTime, Clock clock) {
        Instant begin = clock.instant();
        long beginNanos = nanoTime.getAsLong();
        InstantSource time = () -> begin.plusNanos(nanoTime.getAsLong() - beginNanos);
        return time.withZone(ZoneOffset.UTC);
    }
}
