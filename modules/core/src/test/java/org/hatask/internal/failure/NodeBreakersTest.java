package org.hatask.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.NodeHealthChangedEvent.Status.PROBING;
import static org.hatask.NodeHealthChangedEvent.Status.SICK;
import static org.hatask.NodeHealthChangedEvent.Status.SUSPECT;
import static org.hatask.NodeHealthChangedEvent.Status.UP;
import static org.hatask.internal.failure.Judge.BROKE;
import static org.hatask.internal.failure.Judge.QUOTE;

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

/** The nodes' circuit breakers as Resilience4j's users find them, and as they may change them. */
class NodeBreakersTest {

    private final Judge judge = new Judge(3);

    private CircuitBreaker breaker(String id) {
        return judge.registry.find("ha-task-" + id).orElseThrow();
    }

    private List<String> names() {
        return judge.registry.getAllCircuitBreakers().stream()
                .map(CircuitBreaker::getName)
                .sorted()
                .toList();
    }

    private List<String> allowed() {
        return judge.health.notBarred(judge.members).stream()
                .map(node -> node.id())
                .toList();
    }

    @Test
    void everyNodeHasOneUnderItsId() {
        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n2", "ha-task-n3");

        judge.sicken("n2");

        assertThat(breaker("n2").getState()).isEqualTo(State.OPEN);
    }

    @Test
    void aNodeThatHasLeftHasNone() {
        judge.members = judge.members.subList(0, 2);
        judge.pass(Duration.ZERO);

        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n2");
    }

    @Test
    void aRestartedNodeHasANewOneUnderTheSameName() {
        CircuitBreaker before = breaker("n3");

        judge.restart("n3");

        assertThat(names()).hasSize(3);
        assertThat(breaker("n3")).isNotSameAs(before);
    }

    @Test
    void aNodeWhoseBreakerIsForcedOpenGetsNoWorkUntilItIsClosed() {
        breaker("n2").transitionToForcedOpenState();
        judge.pass(Duration.ofHours(1));

        assertThat(judge.fit()).containsExactly("n1", "n3");
        assertThat(allowed()).containsExactly("n1", "n3");
        assertThat(judge.status("n2")).isEqualTo(SICK);
        assertThat(judge.reason("n2")).isEqualTo("its circuit breaker was forced open by hand");

        breaker("n2").transitionToClosedState();
        judge.pass(Duration.ZERO);

        assertThat(allowed()).containsExactly("n1", "n2", "n3");
        assertThat(judge.status("n2")).isEqualTo(UP);
        assertThat(judge.share("n2")).isEqualTo(100);
    }

    @Test
    void theGuardDoesNotOverruleWhoeverForcedItOpen() {
        breaker("n2").transitionToForcedOpenState();
        breaker("n3").transitionToForcedOpenState();
        judge.pass(Duration.ZERO);

        assertThat(judge.panic).isFalse();
        assertThat(allowed()).containsExactly("n1");
    }

    @Test
    void whatWasForcedOpenStaysSoWhenTheNodeIsStartedAgain() {
        breaker("n2").transitionToForcedOpenState();
        judge.pass(Duration.ZERO);

        judge.restart("n2");

        assertThat(breaker("n2").getState()).isEqualTo(State.FORCED_OPEN);
        assertThat(allowed()).containsExactly("n1", "n3");
    }

    @Test
    void soItDoesWhenTheNewProcessTakesThePlaceOfTheOldWithinOneTick() {
        breaker("n2").transitionToForcedOpenState();
        judge.pass(Duration.ZERO);

        judge.members = List.of(judge.node("n1"), Judge.node("n2", "b"), judge.node("n3"));

        assertThat(allowed()).as("before the timer fires").containsExactly("n1", "n3");
        judge.pass(Duration.ZERO);
        assertThat(allowed()).containsExactly("n1", "n3");
    }

    @Test
    void aCallerThatStillGoesToAProcessThatHasLeftChangesNothing() {
        Node gone = judge.node("n2");
        breaker("n2").transitionToForcedOpenState();
        judge.pass(Duration.ZERO);
        judge.members = List.of(judge.node("n1"), judge.node("n3"));
        judge.pass(Duration.ZERO);

        judge.health.begin(gone, judge.attempt(QUOTE), true, judge.nanos).ended(BROKE, judge.nanos);
        assertThat(names()).containsExactly("ha-task-n1", "ha-task-n3");
        judge.members = List.of(judge.node("n1"), Judge.node("n2", "b"), judge.node("n3"));
        judge.pass(Duration.ZERO);

        assertThat(allowed()).containsExactly("n1", "n3");
        assertThat(judge.changes).as("once of each process").containsExactly("n2 UP -> SICK", "n2 UP -> SICK");
    }

    @Test
    void whatWasForcedOpenStaysSoWhenAStuckTaskEndsInTheSameMoment() {
        judge.words.put("n2", new SelfReport("n2", judge.node("n2").incarnation(), "a task is stuck", List.of()));
        judge.pass(Duration.ZERO);

        breaker("n2").transitionToForcedOpenState();
        judge.words.clear();
        judge.pass(Duration.ZERO);

        assertThat(allowed()).containsExactly("n1", "n3");
        assertThat(judge.changes).containsExactly("n2 UP -> SUSPECT", "n2 SUSPECT -> SICK");
    }

    @Test
    void aDisabledBreakerLetsEverythingThrough() {
        breaker("n2").transitionToDisabledState();
        judge.pass(Duration.ZERO);
        judge.words.put("n2", new SelfReport("n2", judge.node("n2").incarnation(), "a task is stuck", List.of()));

        judge.calls(100, "n2", Duration.ZERO, BROKE);
        judge.pass(Duration.ZERO);

        assertThat(judge.fit()).contains("n2");
        assertThat(judge.status("n2")).isEqualTo(UP);
    }

    @Test
    void aNodeWithAStuckTaskLooksOpenAndNotForcedOpen() {
        judge.words.put("n2", new SelfReport("n2", judge.node("n2").incarnation(), "a task is stuck", List.of()));
        judge.pass(Duration.ofHours(1));

        assertThat(judge.status("n2")).isEqualTo(SUSPECT);
        assertThat(breaker("n2").getState()).isEqualTo(State.OPEN);

        judge.words.clear();
        judge.pass(Duration.ZERO);

        assertThat(judge.status("n2")).isEqualTo(PROBING);
    }

    @Test
    void aConfigurationOfTheApplicationCountsInsteadOfTheSettings() {
        CircuitBreakerConfig own = CircuitBreakerConfig.custom()
                .slidingWindowType(SlidingWindowType.COUNT_BASED)
                .slidingWindowSize(4)
                .minimumNumberOfCalls(4)
                .failureRateThreshold(50)
                .waitDurationInOpenState(Duration.ofSeconds(7))
                .permittedNumberOfCallsInHalfOpenState(1)
                .ignoreExceptions(Throwable.class)
                .build();
        Judge other = new Judge(3, Judge.DEFAULTS, CircuitBreakerRegistry.of(Map.of("ha-task", own)));

        other.calls(4, "n2", Duration.ZERO, BROKE);
        assertThat(other.status("n2")).isEqualTo(SICK);
        assertThat(other.reason("n2")).startsWith("4 of 4 last calls were bad");
        other.passSeconds(6);
        assertThat(other.status("n2")).isEqualTo(SICK);
        other.passSeconds(2);
        assertThat(other.status("n2")).isEqualTo(PROBING);
        assertThat(other.begin("n2", QUOTE)).isNotNull();
        assertThat(other.begin("n2", QUOTE)).as("a second probe").isNull();
    }

    @Test
    void theBreakersOfTheApplicationAreLeftAlone() {
        CircuitBreakerRegistry registry = CircuitBreakerRegistry.ofDefaults();
        CircuitBreaker payment = registry.circuitBreaker("n1");
        Judge other = new Judge(2, Judge.DEFAULTS, registry);

        other.sicken("n1");

        assertThat(registry.find("n1")).containsSame(payment);
        assertThat(payment.getState()).isEqualTo(State.CLOSED);
        assertThat(registry.getDefaultConfig()).isEqualTo(payment.getCircuitBreakerConfig());
    }

    @Test
    void theyAreBackWhereTheRegistryWasMadeAnew() {
        CircuitBreaker before = breaker("n2");
        judge.registry.remove("ha-task-n2");

        judge.pass(Duration.ZERO);

        assertThat(breaker("n2")).isSameAs(before);
    }
}
