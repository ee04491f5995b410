package org.hatask.annotations;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.resilience4j.bulkhead.Bulkhead;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.micrometer.annotation.Timer;
import io.github.resilience4j.ratelimiter.annotation.RateLimiter;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests when an application with AspectJ gets the aspects of Resilience4j. {@code UnusedResilience4jTest} has the refusals. */
class Resilience4jAspectsTest {

    private static final String EXCLUDE_OTHER_LIBRARIES =
            ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(name -> !name.matches(".*(hatask|resilience4j|AopAutoConfiguration).*"))
                    .collect(Collectors.joining(",", "spring.autoconfigure.exclude=", ""));

    @EnableAutoConfiguration
    static class Application {}

    /** Is public, because the filtering class loader defines the proxy. */
    public static class Bank {

        private final AtomicInteger calls = new AtomicInteger();

        @Retry(name = "bank")
        @CircuitBreaker(name = "bank")
        @RateLimiter(name = "bank")
        public int failOnce() {
            if (calls.incrementAndGet() == 1) {
                throw new IllegalStateException("The bank is busy");
            }
            return calls.get();
        }

        @TimeLimiter(name = "bank")
        @Timer(name = "bank")
        public void neverCalled() {}
    }

    private final ApplicationContextRunner declared = new ApplicationContextRunner()
            .withPropertyValues(EXCLUDE_OTHER_LIBRARIES, "ha.standalone=true")
            .withUserConfiguration(Application.class);

    /** Lacks the jar of the bulkhead, like an application that has only the starter. */
    private final ApplicationContextRunner undeclared =
            declared.withClassLoader(new FilteredClassLoader(Bulkhead.class));

    @Test
    void theStarterAloneAddsTheBreakersAndNoAspect() {
        undeclared.run(context -> {
            assertThat(context).hasSingleBean(CircuitBreakerRegistry.class);
            assertThat(context.getBeanNamesForAnnotation(Aspect.class)).isEmpty();
        });
    }

    @Test
    void aDependencyKeepsTheAspects() {
        assertRetries(declared);
    }

    @Test
    void aPropertyKeepsTheAspects() {
        assertRetries(undeclared.withPropertyValues("resilience4j.retry.configs.default.wait-duration=1ms"));
    }

    @Test
    void anApplicationWithoutTheEngineKeepsTheAspects() {
        assertRetries(undeclared.withPropertyValues(
                EXCLUDE_OTHER_LIBRARIES + ",org.hatask.autoconfigure.HaAutoConfiguration"));
    }

    private static void assertRetries(ApplicationContextRunner application) {
        application
                .withBean(Bank.class)
                .run(context ->
                        assertThat(context.getBean(Bank.class).failOnce()).isEqualTo(2));
    }
}
