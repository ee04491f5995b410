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
    void theSameTaskOverdueOnTwoNodesIsASickTaskAndOnlyTheFirstNodeIsResponsible() {
        fixture.reports.put("n2", report("n2", overdue("t1", "n2", 600_000)));
        fixture.advance(Duration.ZERO);

        fixture.reports.put("n3", report("n3", overdue("t2", "n3", 600_000)));
        fixture.advance(Duration.ZERO);

        assertThat(responsibleNodes()).containsExactly("n2");
        assertThat(fixture.sickTasks).singleElement().satisfies(task -> {
            assertThat(task.task()).isEqualTo("report");
            assertThat(task.nodes()).containsExactly("n2", "n3");
        });
        assertThat(fixture.health.sickTasks()).isEqualTo(fixture.sickTasks);
    }

    @Test
    void aTaskThatMovesOnToASecondNodeAndIsOverdueThereIsSickToo() {
        fixture.reports.put("n2", report("n2", overdue("t1", "n2", 600_000)));
        fixture.advance(Duration.ZERO);
        fixture.reports.put("n2", report("n2"));
        fixture.advanceSeconds(10 * 60 + 30);

        fixture.reports.put("n3", report("n3", overdue("t1", "n3", 600_000)));
        fixture.advance(Duration.ZERO);

        assertThat(responsibleNodes()).containsExactly("n2");
        assertThat(fixture.sickTasks).hasSize(1);
    }

    @Test
    void reportsOfOtherNodesOnlyShowThatTheTaskIsSick() {
        // Only the caller n3 reports the overdue task; n2 does not.
        fixture.reports.put("n3", report("n3", overdue("t1", "n2", 600_000)));
        assertThat(fixture.advance(Duration.ZERO).status("n2")).isEqualTo(UP);

        fixture.reports.put("n1", report("n1", overdue("t2", "n1", 600_000)));
        fixture.advanceSeconds(2);

        assertThat(fixture.sickTasks).hasSize(1);
        assertThat(fixture.health.isNodeResponsible("report", "n1")).isFalse();
    }

    @Test
    void twoNodesThatFindOutAtTheSameTimeBlameTheOneWhereItBegan() {
        fixture.reports.put("n3", report("n3", overdue("t2", "n3", 600_100)));
        fixture.advance(Duration.ZERO);
        fixture.reports.put("n2", report("n2", overdue("t1", "n2", 600_900)));
        fixture.advance(Duration.ZERO);

        assertThat(responsibleNodes()).containsExactly("n2");
    }

    @Test
    void reportsOfDifferentAgesDoNotMoveTheBlameBackAndForth() {
        for (int second = 0; second < 5; second++) {
            fixture.reports.put("n2", report("n2", overdue("t1", "n2", 7_000 + second * 1_000)));
            fixture.advance(Duration.ofMillis(500));
            assertThat(responsibleNodes()).containsExactly("n2");
            fixture.reports.put("n3", report("n3", overdue("t2", "n3", 7_510 + second * 1_000)));
            fixture.advance(Duration.ofMillis(500));
            assertThat(responsibleNodes()).containsExactly("n2");
        }
    }

    @Test
    void sickNodesRecoverAndThePanicEndsWithoutAnyCall() {
        assertThat(fixture.makeSick("n2").makeSick("n3").panic).isTrue();
        assertThat(fixture.advanceSeconds(31).advanceSeconds(29).status("n2")).isEqualTo(PROBING);

        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(UP);
        assertThat(fixture.panic).isFalse();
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
    void aTaskIsSickUntilAMinuteAfterItWasLastOverdue() {
        List.of("n2", "n3").forEach(id -> fixture.reports.put(id, report(id, overdue("t", id, 7_000))));
        fixture.advance(Duration.ZERO).reports.clear();

        assertThat(fixture.advanceSeconds(60).health.sickTasks()).hasSize(1);
        assertThat(fixture.advanceSeconds(1).health.sickTasks()).isEmpty();
        assertThat(fixture.advanceSeconds(1).sickTasks).as("notifications").hasSize(1);
    }

    @Test
    void aSilentNodeIsUnreachableUntilItSpeaksAgain() {
        fixture.unreachable.add("n2");
        assertThat(fixture.admittedIds()).as("at once").containsExactly("n1", "n3");
        assertThat(fixture.advanceSeconds(1).status("n2").name())
                .as("when the condition persists")
                .isEqualTo("UNREACHABLE");

        // The backoff is over, but no dial has succeeded yet.
        fixture.unreachable.remove("n2");
        assertThat(fixture.advanceSeconds(1).status("n2").name()).isEqualTo("UNREACHABLE");

        fixture.reports.put("n2", report("n2"));
        assertThat(fixture.advanceSeconds(1).status("n2")).isEqualTo(UP);
    }

    /** Returns the nodes that become unfit if the task {@code report} gets stuck there. */
    private Stream<String> responsibleNodes() {
        return Stream.of("n1", "n2", "n3").filter(id -> fixture.health.isNodeResponsible("report", id));
    }

    private HealthReport report(String id, OverdueTask... overdue) {
        return new HealthReport(id, fixture.node(id).incarnation(), List.of(overdue), List.of(), List.of());
    }

    private static OverdueTask overdue(String taskId, String node, long millis) {
        return new OverdueTask("report", taskId, node, millis);
    }
}
