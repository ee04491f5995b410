package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.BreakerStatus.PROBING;
import static org.hatask.internal.health.BreakerStatus.SICK;
import static org.hatask.internal.health.BreakerStatus.UP;
import static org.hatask.internal.health.HealthFixture.BATCH;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;
import static org.hatask.internal.health.HealthFixture.TIMED_OUT;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;

/**
 * Tests this requirement on the caller's side, with exact timing: "A batch system finishes tasks within 5 minutes; a server is faulty
 * when a single task has not ended after 10 minutes. A recovered server gets tasks again."
 */
class BatchFailureDetectionTest {

    private final HealthFixture fixture = new HealthFixture(3);

    @Test
    void aServerIsFaultyWhenASingleTaskHasNotEndedAfterTenMinutes() {
        fixture.call("n3", BATCH, Duration.ofMinutes(5), SUCCEEDED);
        AttemptPermit trial = fixture.startAttempt("n2", BATCH);

        fixture.advanceSeconds(9 * 60 + 59);
        assertThat(fixture.status("n2")).as("9:59").isEqualTo(UP);

        trial.complete(TIMED_OUT, fixture.advanceSeconds(1).nanos);
        assertThat(fixture.status("n2")).as("10:00").isEqualTo(SICK);
        assertThat(fixture.reason("n2")).contains("bean.batch").contains("timeout");
        assertThat(fixture.admittedIds()).containsExactly("n1", "n3");
        assertThat(fixture.health.faultyNodes())
                .as("one call is no reason for an alert")
                .isEmpty();

        fixture.advanceSeconds(61);
        assertThat(fixture.status("n2")).isEqualTo(PROBING);
        fixture.calls(5, "n2", Duration.ZERO, SUCCEEDED);
        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void longCallsWithinTheirTimeoutLeaveTheNodeHealthy() {
        List<AttemptPermit> trials = Stream.generate(() -> fixture.startAttempt("n2", BATCH))
                .limit(20)
                .toList();

        fixture.advanceSeconds(4 * 60);
        trials.forEach(trial -> trial.complete(SUCCEEDED, fixture.nanos));

        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void aSicknessIsReportedAlthoughItsNodeLeavesAtOnce() {
        whenTheBreakerOfN2Opens(() -> fixture.members = List.of(fixture.node("n1"), fixture.node("n3")));

        fixture.makeSick("n2");

        assertThat(fixture.changes).containsExactly("n2 UP -> SICK");
    }

    @Test
    void aSicknessIsReportedAlthoughItsNodeIsUnreachableAtOnce() {
        whenTheBreakerOfN2Opens(() -> {
            fixture.unreachable.add("n2");
            fixture.nanos += Duration.ofSeconds(1).toNanos();
        });

        fixture.makeSick("n2");

        assertThat(fixture.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> UNREACHABLE");
    }

    /** Runs the action and a timer tick after a call has opened the breaker, but before the calling thread publishes the change. */
    private void whenTheBreakerOfN2Opens(Runnable happening) {
        fixture.registry
                .circuitBreaker("ha-task-n2")
                .getEventPublisher()
                .onStateTransition(event -> fixture.onNextViewRead(() -> {
                    happening.run();
                    fixture.advance(Duration.ZERO);
                }));
    }

    @Test
    void oneShortTimeoutDoesNotMakeANodeSick() {
        fixture.call("n2", HealthFixture.BRIEF, Duration.ofMillis(600), TIMED_OUT);

        assertThat(fixture.status("n2")).isEqualTo(UP);
    }

    @Test
    void aTimeoutOnAFewOtherNodesDoesNotExcuseANodeThatKeepsTimingOut() {
        HealthFixture fixture = new HealthFixture(4);
        fixture.call("n3", HealthFixture.BRIEF, Duration.ofMillis(600), TIMED_OUT);
        List.of("n1", "n3", "n4")
                .forEach(id -> fixture.call(id, HealthFixture.BRIEF, Duration.ofMillis(10), SUCCEEDED));
        fixture.advanceSeconds(1);

        for (int i = 0; i < 10; i++) {
            fixture.call("n2", HealthFixture.BRIEF, Duration.ofMillis(600), TIMED_OUT);
        }

        assertThat(fixture.status("n2")).isEqualTo(SICK);
    }

    @Test
    void sickNodesRecoverAndThePanicEndsWithoutAnyCall() {
        assertThat(fixture.makeSick("n2").makeSick("n3").panic).isTrue();
        assertThat(fixture.health.faultyNodes()).containsExactly("n2", "n3");
        assertThat(fixture.advanceSeconds(31).advanceSeconds(29).status("n2")).isEqualTo(PROBING);

        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(UP);
        assertThat(fixture.panic).isFalse();
        assertThat(fixture.health.faultyNodes()).isEmpty();
    }

    @Test
    void probingWaitsForARunningProbeAndEndsWhenNoFurtherOneFollows() {
        fixture.makeSick("n2").advanceSeconds(31);
        AttemptPermit probe = fixture.startAttempt("n2", BATCH);
        assertThat(fixture.advanceSeconds(4 * 60).status("n2")).isEqualTo(PROBING);

        probe.complete(SUCCEEDED, fixture.nanos);

        assertThat(fixture.advanceSeconds(29).status("n2")).isEqualTo(PROBING);
        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(UP);
    }

    @Test
    void anUnreachableNodeStaysUnreachableUntilALinkOpens() {
        fixture.unreachable.add("n2");
        assertThat(fixture.admittedIds()).as("at once").containsExactly("n1", "n3");
        assertThat(fixture.advanceSeconds(1).status("n2").name())
                .as("when the condition persists")
                .isEqualTo("UNREACHABLE");

        fixture.unreachable.remove("n2");
        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(UP);
    }
}
