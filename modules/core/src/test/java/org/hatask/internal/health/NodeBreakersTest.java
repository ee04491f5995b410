package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.PROBING;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.BreakerStatus.UP;
import static org.hatask.internal.health.HealthFixture.BATCH;
import static org.hatask.internal.health.HealthFixture.BROKE;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.hatask.internal.cluster.Node;
import org.junit.jupiter.api.Test;

/** Tests how users of Resilience4j can see and change the nodes' circuit breakers. */
class NodeBreakersTest {

    private final HealthFixture fixture = new HealthFixture(3);

    private CircuitBreaker breaker(String id) {
        return fixture.registry.find("ha-task-" + id).orElseThrow();
    }

    private List<String> names() {
        return fixture.registry.getAllCircuitBreakers().stream()
                .map(CircuitBreaker::getName)
                .sorted()
                .toList();
    }

    @Test
    void everyNodeHasABreakerNamedAfterItsId() {
        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n2", "ha-task-n3");

        fixture.makeSick("n2");

        assertThat(breaker("n2").getState()).isEqualTo(State.OPEN);
    }

    @Test
    void theBreakerOfADepartedNodeIsRemoved() {
        fixture.members = fixture.members.subList(0, 2);
        fixture.advance(Duration.ZERO);

        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n2");
    }

    @Test
    void aRestartedNodeGetsANewBreakerWithTheSameName() {
        CircuitBreaker before = breaker("n3");

        fixture.restart("n3");

        assertThat(names()).hasSize(3);
        assertThat(breaker("n3")).isNotSameAs(before);
    }

    @Test
    void aNodeWhoseBreakerIsForcedOpenIsSickUntilItIsClosed() {
        breaker("n2").transitionToForcedOpenState();
        fixture.advance(Duration.ZERO).advance(Duration.ofHours(1));

        assertThat(fixture.admittedIds()).containsExactly("n1", "n3");
        assertThat(fixture.status("n2")).isEqualTo(SICK);
        assertThat(fixture.reason("n2")).isEqualTo("its circuit breaker was forced open by an operator");

        breaker("n2").transitionToClosedState();
        fixture.advance(Duration.ZERO);

        assertThat(fixture.admittedIds()).containsExactly("n1", "n2", "n3");
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void aNodeWhoseBreakerIsForcedOpenGetsCallsAsTheLastResort() {
        breaker("n2").transitionToForcedOpenState();
        fixture.advance(Duration.ZERO);
        assertThat(fixture.startAttempt("n2", QUOTE)).isNull();

        fixture.unreachable.add("n3");
        fixture.advanceSeconds(1).makeSick("n1");

        assertThat(fixture.admittedIds()).containsExactly("n1", "n2");
        fixture.call("n2", BATCH, Duration.ofMinutes(10), TIMED_OUT);
        assertThat(breaker("n2").getState()).isEqualTo(State.FORCED_OPEN);
    }

    @Test
    void aRestartEndsAForcedState() {
        breaker("n2").transitionToForcedOpenState();
        fixture.advance(Duration.ZERO);

        fixture.members = List.of(fixture.node("n1"), HealthFixture.node("n2", "b"), fixture.node("n3"));

        assertThat(fixture.admittedIds()).containsExactly("n1", "n2", "n3");
        assertThat(breaker("n2").getState()).isEqualTo(State.CLOSED);
    }

    @Test
    void failedCallsToADepartedProcessCreateNoBreakerAndDoNotAffectItsSuccessor() {
        Node gone = fixture.node("n2");
        fixture.members = List.of(fixture.node("n1"), fixture.node("n3"));
        fixture.advance(Duration.ZERO);

        for (int i = 0; i < 10; i++) {
            fixture.health
                    .startAttempt(gone, fixture.attempt(QUOTE), null, true, fixture.nanos)
                    .complete(BROKE, fixture.nanos);
        }
        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n3");
        fixture.members = List.of(fixture.node("n1"), HealthFixture.node("n2", "b"), fixture.node("n3"));
        fixture.advance(Duration.ZERO);

        assertThat(fixture.admittedIds()).containsExactly("n1", "n2", "n3");
        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void aNodeWithADisabledBreakerIsNeverExcluded() {
        breaker("n2").transitionToDisabledState();
        fixture.advance(Duration.ZERO);

        fixture.calls(100, "n2", Duration.ZERO, BROKE);
        fixture.call("n2", BATCH, Duration.ofMinutes(10), TIMED_OUT);
        fixture.advance(Duration.ZERO);

        assertThat(fixture.admittedIds()).contains("n2");
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void theApplicationsBreakerConfigurationOverridesTheSettings() {
        CircuitBreakerConfig own = CircuitBreakerConfig.custom()
                .slidingWindowType(SlidingWindowType.COUNT_BASED)
                .slidingWindowSize(4)
                .minimumNumberOfCalls(4)
                .failureRateThreshold(50)
                .waitDurationInOpenState(Duration.ofSeconds(7))
                .permittedNumberOfCallsInHalfOpenState(1)
                .ignoreExceptions(Throwable.class)
                .build();
        HealthFixture other =
                new HealthFixture(3, HealthFixture.DEFAULTS, CircuitBreakerRegistry.of(Map.of("ha-task", own)));

        other.calls(4, "n2", Duration.ZERO, BROKE);
        assertThat(other.status("n2")).isEqualTo(SICK);
        assertThat(other.reason("n2")).startsWith("4 of 4 recent calls were lost");
        other.advanceSeconds(6);
        assertThat(other.status("n2")).isEqualTo(SICK);
        other.advanceSeconds(2);
        assertThat(other.status("n2")).isEqualTo(PROBING);
        assertThat(other.startAttempt("n2", QUOTE)).isNotNull();
        assertThat(other.startAttempt("n2", QUOTE)).as("a second probe").isNull();
    }

    @Test
    void theBreakersOfTheApplicationAreLeftAlone() {
        CircuitBreakerRegistry registry = CircuitBreakerRegistry.ofDefaults();
        CircuitBreaker payment = registry.circuitBreaker("n1");
        HealthFixture other = new HealthFixture(2, HealthFixture.DEFAULTS, registry);

        other.makeSick("n1");

        assertThat(registry.find("n1")).containsSame(payment);
        assertThat(payment.getState()).isEqualTo(State.CLOSED);
        assertThat(registry.getDefaultConfig()).isEqualTo(payment.getCircuitBreakerConfig());
    }

    @Test
    void aBreakerThatWasRemovedFromTheRegistryIsRegisteredAgain() {
        CircuitBreaker before = breaker("n2");
        fixture.registry.remove("ha-task-n2");

        fixture.advance(Duration.ZERO);

        assertThat(breaker("n2")).isSameAs(before);
    }
}
