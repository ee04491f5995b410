package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.PROBING;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.BreakerStatus.UP;
import static org.hatask.internal.health.HealthFixture.BROKE;
import static org.hatask.internal.health.HealthFixture.QUOTE;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests this requirement with a set {@code slowAfter} and exact timing: "An online system answers within 500 ms on average; a server is
 * faulty when within one minute 80 % of the answers took longer than 1 s, timeouts included. A recovered server gets tasks again."
 */
class OnlineFailureDetectionTest {

    private static final Duration USUAL = Duration.ofMillis(500);

    private final HealthFixture fixture = new HealthFixture(3);

    @Test
    void aNodeIsSlowAsSoonAsEightyPercentOfItsCallsInAMinuteWereSlow() {
        fixture.calls(2, "n2", USUAL, SUCCEEDED);
        fixture.calls(1, "n2", Duration.ofSeconds(1), SUCCEEDED);
        fixture.calls(11, "n2", Duration.ofMillis(1001), SUCCEEDED);
        assertThat(fixture.advanceSeconds(1).avoidedIds()).as("11 of 14").isEmpty();

        fixture.calls(1, "n2", Duration.ofSeconds(2), SUCCEEDED);

        assertThat(fixture.advanceSeconds(1).avoidedIds()).containsExactly("n2");
        assertThat(fixture.health.slowness(fixture.node("n2")).reason())
                .isEqualTo("12 of its 15 calls within 1m were slow; task bean.quote exceeds its slowAfter");
        assertThat(fixture.admittedIds()).contains("n2");
        assertThat(fixture.everReported).isEmpty();
    }

    @Test
    void aNodeThatStaysSlowIsReportedAfterTwoWindowsAndUntilOneWindowAfterItsEnd() {
        Traffic traffic = new Traffic(fixture);

        traffic.load(120, QUOTE, 3, node -> node.equals("n2") ? 2000 : 500);
        assertThat(fixture.everReported).isEmpty();
        traffic.load(20, QUOTE, 3, node -> node.equals("n2") ? 2000 : 500);
        assertThat(fixture.health.faultyNodes()).containsExactly("n2");

        traffic.load(70, QUOTE, 3, node -> 500);
        assertThat(fixture.avoidedIds()).isEmpty();
        assertThat(fixture.health.faultyNodes()).containsExactly("n2");
        traffic.load(60, QUOTE, 3, node -> 500);
        assertThat(fixture.health.faultyNodes()).isEmpty();
    }

    @Test
    void ifMostNodesAreSlowNoneIsAvoidedAndThePanicFollowsAfterTwoWindows() {
        Traffic traffic = new Traffic(fixture);

        traffic.load(100, QUOTE, 3, node -> node.equals("n1") ? 500 : 2000);
        assertThat(fixture.avoidedIds()).isEmpty();
        assertThat(fixture.panic).isFalse();

        traffic.load(40, QUOTE, 3, node -> node.equals("n1") ? 500 : 2000);
        assertThat(fixture.panic).isTrue();
    }

    @Test
    void aSlowNodeIsNotAvoidedIfASickOneHasUsedUpTheMaximumShare() {
        fixture.calls(10, "n3", Duration.ofSeconds(2), SUCCEEDED);
        assertThat(fixture.advanceSeconds(1).avoidedIds()).containsExactly("n3");

        fixture.makeSick("n2");

        assertThat(fixture.avoidedIds()).doesNotContain("n3");
        assertThat(fixture.admittedIds()).containsExactly("n1", "n3");
    }

    @Test
    void aNodeBecomesSickWhenItsOldSuccessesLeaveTheWindow() {
        fixture.calls(3, "n2", Duration.ZERO, SUCCEEDED);
        fixture.advanceSeconds(30);
        fixture.calls(10, "n2", Duration.ZERO, BROKE);
        fixture.advanceSeconds(29);
        assertThat(fixture.status("n2")).as("10 of 13, second 59").isEqualTo(UP);

        fixture.advanceSeconds(1);

        assertThat(fixture.status("n2")).as("10 of 10, second 60").isEqualTo(SICK);
    }

    @Test
    void fewerSlowCallsThanTheMinimumDoNotMakeANodeSlow() {
        fixture.calls(9, "n2", Duration.ofMillis(1001), SUCCEEDED);
        assertThat(fixture.advanceSeconds(1).avoidedIds()).isEmpty();

        fixture.calls(1, "n2", Duration.ofMillis(1001), SUCCEEDED);

        assertThat(fixture.advanceSeconds(1).avoidedIds()).containsExactly("n2");
    }

    @Test
    void anOverloadNamesTheTaskThatWaitsNowAndEndsWithTheWait() {
        TaskDefinition next = Tasks.of(HealthFixture.SampleTasks.class, "byKey");
        fixture.startAttempt("n2", QUOTE);
        fixture.startAttempt("n2", next);
        fixture.overloaded.put("n2", List.of(QUOTE.name()));
        assertThat(fixture.advanceSeconds(2).health.overload(fixture.node("n2")).reason())
                .contains(QUOTE.name());

        fixture.overloaded.put("n2", List.of(next.name()));
        assertThat(fixture.advanceSeconds(1).health.overload(fixture.node("n2")).reason())
                .contains(next.name());

        fixture.overloaded.clear();
        assertThat(fixture.advanceSeconds(1).health.overload(fixture.node("n2")))
                .isNull();
    }

    @Test
    void callsThatWaitAtTheCallerShowAsAnOverloadUntilTheyHaveStarted() {
        SlotSimulation simulation = new SlotSimulation(fixture, Tasks.of(HealthFixture.SampleTasks.class, "part"));
        simulation.millis = node -> 500;

        simulation.call(120);
        simulation.load(2, 0, new Random(0));
        assertThat(fixture.members)
                .allSatisfy(node ->
                        assertThat(fixture.health.overload(node).reason()).endsWith("wait for a free slot"));

        simulation.load(10, 0, new Random(0));
        assertThat(fixture.members).allMatch(node -> fixture.health.overload(node) == null);
        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void aSetSlowAfterAlsoJudgesTheRunsOfAFanOutButNotTheirWait() {
        SlotSimulation simulation =
                new SlotSimulation(fixture, Tasks.of(HealthFixture.SampleTasks.class, "urgentPart"));
        simulation.millis = node -> node.equals("n2") ? 2000 : 500;

        simulation.fanOut(200);

        assertThat(fixture.everSlow).containsExactly("n2");
    }

    @Test
    void timeoutsShorterThanOneSecondMakeANodeSick() {
        for (int i = 0; i < 10; i++) {
            assertThat(fixture.status("n2")).isEqualTo(UP);
            fixture.call("n2", HealthFixture.BRIEF, Duration.ofMillis(600), TIMED_OUT);
        }

        assertThat(fixture.status("n2")).isEqualTo(SICK);
    }

    @Test
    void hangingCallsMakeANodeSlowForOneWindow() {
        for (int i = 0; i < 10; i++) {
            fixture.startAttempt("n2", QUOTE);
        }

        assertThat(fixture.advanceSeconds(1).avoidedIds()).isEmpty();
        assertThat(fixture.advanceSeconds(1).avoidedIds()).containsExactly("n2");
        assertThat(fixture.advanceSeconds(59).avoidedIds()).containsExactly("n2");
        assertThat(fixture.advanceSeconds(1).avoidedIds()).isEmpty();
    }

    @Test
    void afterQuarantineAndProbesARecoveredServerGetsItsShare() {
        fixture.makeSick("n2");
        fixture.advanceSeconds(30);
        assertThat(fixture.status("n2")).isEqualTo(SICK);
        assertThat(fixture.admittedIds()).doesNotContain("n2");

        fixture.advance(Duration.ofMillis(1));
        assertThat(fixture.status("n2")).isEqualTo(PROBING);
        assertThat(fixture.reason("n2")).startsWith("its quarantine is over; the cause was: 10 of 10 calls");
        assertThat(fixture.admittedIds()).contains("n2");
        assertThat(fixture.avoidedIds()).isEmpty();

        fixture.calls(5, "n2", USUAL, SUCCEEDED);
        assertThat(fixture.status("n2")).isEqualTo(UP);
        assertThat(fixture.admittedIds()).containsExactly("n1", "n2", "n3");
        assertThat(fixture.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> PROBING", "n2 PROBING -> UP");
    }

    @ParameterizedTest
    @EnumSource(names = {"OPEN", "HALF_OPEN", "CLOSED"})
    void aStatusIsPublishedEvenIfItEndsBeforeThePublisherRuns(State overtaken) {
        CircuitBreaker breaker = fixture.registry.circuitBreaker("ha-task-n2");
        Runnable moveOn = () -> {
            if (breaker.getState() == State.HALF_OPEN) {
                fixture.calls(5, "n2", USUAL, SUCCEEDED);
            } else {
                fixture.advanceSeconds(31);
            }
        };
        breaker.getEventPublisher().onStateTransition(event -> {
            if (event.getStateTransition().getToState() == overtaken) {
                fixture.onNextViewRead(moveOn);
            }
        });

        fixture.makeSick("n2");
        moveOn.run();
        moveOn.run();

        assertThat(fixture.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> PROBING", "n2 PROBING -> UP");
    }

    @Test
    void sickAndUnreachableNodesAreNotAdmitted() {
        fixture.makeSick("n2");
        fixture.unreachable.add("n3");

        assertThat(fixture.health.admitNodes(fixture.members)).containsExactly(fixture.node("n1"));
    }

    @Test
    void everyFailedReturnDoublesTheQuarantineUpToFiveMinutes() {
        fixture.makeSick("n2");
        List<Long> quarantines = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            long seconds = 0;
            while (fixture.status("n2") == SICK) {
                fixture.advanceSeconds(1);
                seconds++;
            }
            // A quarantine ends when its duration is exceeded, not when the duration is reached.
            quarantines.add(seconds - 1);
            fixture.calls(5, "n2", Duration.ZERO, BROKE);
            assertThat(fixture.status("n2")).isEqualTo(SICK);
        }

        assertThat(quarantines).containsExactly(30L, 60L, 120L, 240L, 300L, 300L);
        assertThat(fixture.reason("n2")).isEqualTo("5 of 5 probes were lost or have timed out");
    }

    @Test
    void aNodeThatBecomesSickAgainAfterItsProbesIsExcludedAgain() {
        fixture.makeSick("n2");
        fixture.advanceSeconds(31);
        fixture.calls(5, "n2", USUAL, SUCCEEDED);
        assertThat(fixture.status("n2")).isEqualTo(UP);

        fixture.makeSick("n2");

        assertThat(fixture.status("n2")).isEqualTo(SICK);
        assertThat(fixture.admittedIds()).doesNotContain("n2");
    }
}
