package org.hatask.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.NodeHealthChangedEvent.Status.PROBING;
import static org.hatask.NodeHealthChangedEvent.Status.RAMPING;
import static org.hatask.NodeHealthChangedEvent.Status.SICK;
import static org.hatask.NodeHealthChangedEvent.Status.SUSPECT;
import static org.hatask.NodeHealthChangedEvent.Status.UP;
import static org.hatask.internal.failure.HealthFixture.BATCH;
import static org.hatask.internal.failure.HealthFixture.SUCCEEDED;
import static org.hatask.internal.failure.HealthFixture.TIMED_OUT;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.failure.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;

/**
 * "A batch system finishes tasks within 5 minutes; a server is faulty when a single task has not ended after 10 minutes. A
 * recovered server gets tasks again." To the second, on the side of the caller.
 */
class BatchFailureDetectionTest {

    private final HealthFixture judge = new HealthFixture(3);

    @Test
    void aServerIsFaultyWhenASingleTaskHasNotEndedAfterTenMinutes() {
        judge.call("n3", BATCH, Duration.ofMinutes(5), SUCCEEDED);
        AttemptPermit trial = judge.startAttempt("n2", BATCH);

        judge.advanceSeconds(9 * 60 + 59);
        assertThat(judge.status("n2")).as("9:59").isEqualTo(UP);

        trial.complete(TIMED_OUT, judge.advanceSeconds(1).nanos);
        assertThat(judge.status("n2")).as("10:00").isEqualTo(SICK);
        assertThat(judge.reason("n2")).contains("bean.batch").contains("timeout");
        assertThat(judge.admittedIds()).containsExactly("n1", "n3");

        judge.advanceSeconds(61);
        assertThat(judge.status("n2")).isEqualTo(PROBING);
        judge.calls(5, "n2", Duration.ZERO, SUCCEEDED);
        assertThat(judge.status("n2")).isEqualTo(RAMPING);
    }

    @Test
    void longCallsWithinTheirTimeoutLeaveTheNodeHealthy() {
        List<AttemptPermit> trials =
                Stream.generate(() -> judge.startAttempt("n2", BATCH)).limit(20).toList();

        judge.advanceSeconds(4 * 60);
        trials.forEach(trial -> trial.complete(SUCCEEDED, judge.nanos));

        assertThat(judge.changes).isEmpty();
    }

    @Test
    void aSicknessIsToldAlthoughASuspicionOvertakesIt() {
        whenTheBreakerOfN2Opens(() -> judge.words.put("n2", word("n2", "task x is stuck")));

        judge.makeSick("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> SUSPECT");
    }

    @Test
    void aSicknessIsToldAlthoughItsNodeLeavesAtOnce() {
        whenTheBreakerOfN2Opens(() -> judge.members = List.of(judge.node("n1"), judge.node("n3")));

        judge.makeSick("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK");
    }

    @Test
    void aSicknessIsToldAlthoughItsNodeIsOutOfReachAtOnce() {
        whenTheBreakerOfN2Opens(() -> {
            judge.unreachable.add("n2");
            judge.nanos += Duration.ofSeconds(1).toNanos();
        });

        judge.makeSick("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> UNREACHABLE");
    }

    /** This happens and the timer fires, before the thread whose call opened the breaker comes to tell of it. */
    private void whenTheBreakerOfN2Opens(Runnable happening) {
        judge.registry
                .circuitBreaker("ha-task-n2")
                .getEventPublisher()
                .onStateTransition(event -> judge.onNextViewRead(() -> {
                    happening.run();
                    judge.advance(Duration.ZERO);
                }));
    }

    @Test
    void oneShortTimeoutDoesNotMakeANodeSick() {
        judge.call("n2", HealthFixture.BRIEF, Duration.ofMillis(600), TIMED_OUT);

        assertThat(judge.status("n2")).isEqualTo(UP);
    }

    @Test
    void whatANodeSaysOfItselfIsBelieved() {
        judge.words.put("n2", word("n2", "task x is stuck"));
        assertThat(judge.advance(Duration.ZERO).status("n2")).isEqualTo(SUSPECT);
        assertThat(judge.reason("n2")).isEqualTo("task x is stuck");

        judge.words.put("n2", word("n2", null));

        assertThat(judge.advance(Duration.ZERO).status("n2")).isEqualTo(PROBING);
    }

    @Test
    void theSameTaskOverdueOnTwoNodesIsASickTaskAndNoFurtherNodeIsEjectedForIt() {
        judge.words.put("n2", word("n2", null, overdue("t1", "n2", 600_000)));
        assertThat(judge.advance(Duration.ZERO).status("n2")).isEqualTo(SUSPECT);

        judge.words.put("n3", word("n3", null, overdue("t2", "n3", 600_000)));
        judge.advance(Duration.ZERO);

        assertThat(judge.status("n2")).isEqualTo(SUSPECT);
        assertThat(judge.status("n3")).isEqualTo(UP);
        assertThat(judge.sickTasks).singleElement().satisfies(task -> {
            assertThat(task.task()).isEqualTo("report");
            assertThat(task.nodes()).containsExactly("n2", "n3");
        });
        assertThat(judge.health.sickTasks()).isEqualTo(judge.sickTasks);
    }

    @Test
    void aTaskThatMovesOnToASecondNodeAndIsOverdueThereIsSickToo() {
        judge.words.put("n2", word("n2", null, overdue("t1", "n2", 600_000)));
        judge.advance(Duration.ZERO);
        judge.words.put("n2", word("n2", null));
        judge.advanceSeconds(10 * 60 + 30);

        judge.words.put("n3", word("n3", null, overdue("t1", "n3", 600_000)));
        judge.advance(Duration.ZERO);

        assertThat(judge.status("n3")).isEqualTo(UP);
        assertThat(judge.sickTasks).hasSize(1);
    }

    @Test
    void whatOthersSayOfANodeOnlyShowsThatTheTaskIsSick() {
        // n3 has called n2, and n2 itself says nothing.
        judge.words.put("n3", word("n3", null, overdue("t1", "n2", 600_000)));
        assertThat(judge.advance(Duration.ZERO).status("n2")).isEqualTo(UP);

        judge.words.put("n1", word("n1", null, overdue("t2", "n1", 600_000)));
        judge.advance(Duration.ZERO);

        assertThat(judge.sickTasks).hasSize(1);
        assertThat(judge.health.isNodeResponsible("report", "n1")).isFalse();
    }

    @Test
    void twoNodesThatFindOutAtTheSameTimeBlameTheOneWhereItBegan() {
        judge.words.put("n3", word("n3", null, overdue("t2", "n3", 600_100)));
        judge.advance(Duration.ZERO);
        judge.words.put("n2", word("n2", null, overdue("t1", "n2", 600_900)));
        judge.advance(Duration.ZERO);

        assertThat(judge.status("n2")).isEqualTo(SUSPECT);
        assertThat(judge.status("n3")).isEqualTo(PROBING);
    }

    @Test
    void aSilentNodeIsUnreachableUntilItSpeaksAgain() {
        judge.unreachable.add("n2");
        assertThat(judge.admittedIds()).as("at once").containsExactly("n1", "n3");
        assertThat(judge.advanceSeconds(1).status("n2").name())
                .as("when it lasts")
                .isEqualTo("UNREACHABLE");

        // It may be tried again, and nobody has.
        judge.unreachable.remove("n2");
        assertThat(judge.advanceSeconds(1).status("n2").name()).isEqualTo("UNREACHABLE");

        judge.words.put("n2", word("n2", null));
        assertThat(judge.advanceSeconds(1).status("n2")).isEqualTo(UP);
    }

    private HealthReport word(String id, String suspect, OverdueTask... overdue) {
        return new HealthReport(id, judge.node(id).incarnation(), suspect, List.of(overdue));
    }

    private static OverdueTask overdue(String taskId, String node, long millis) {
        return new OverdueTask("report", taskId, node, millis);
    }
}
