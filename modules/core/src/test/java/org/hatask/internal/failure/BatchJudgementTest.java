package org.hatask.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.NodeHealthChangedEvent.Status.PROBING;
import static org.hatask.NodeHealthChangedEvent.Status.RAMPING;
import static org.hatask.NodeHealthChangedEvent.Status.SICK;
import static org.hatask.NodeHealthChangedEvent.Status.SUSPECT;
import static org.hatask.NodeHealthChangedEvent.Status.UP;
import static org.hatask.internal.failure.Judge.BATCH;
import static org.hatask.internal.failure.Judge.SUCCEEDED;
import static org.hatask.internal.failure.Judge.TIMED_OUT;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.failure.Fitness.Trial;
import org.junit.jupiter.api.Test;

/**
 * "A batch system finishes tasks within 5 minutes; a server is faulty when a single task has not ended after 10 minutes. A
 * recovered server gets tasks again." To the second, on the side of the caller.
 */
class BatchJudgementTest {

    private final Judge judge = new Judge(3);

    @Test
    void aServerIsFaultyWhenASingleTaskHasNotEndedAfterTenMinutes() {
        judge.call("n3", BATCH, Duration.ofMinutes(5), SUCCEEDED);
        Trial trial = judge.begin("n2", BATCH);

        judge.passSeconds(9 * 60 + 59);
        assertThat(judge.status("n2")).as("9:59").isEqualTo(UP);

        trial.ended(TIMED_OUT, judge.passSeconds(1).nanos);
        assertThat(judge.status("n2")).as("10:00").isEqualTo(SICK);
        assertThat(judge.reason("n2")).contains("bean.batch").contains("timeout");
        assertThat(judge.fit()).containsExactly("n1", "n3");

        judge.passSeconds(61);
        assertThat(judge.status("n2")).isEqualTo(PROBING);
        judge.calls(5, "n2", Duration.ZERO, SUCCEEDED);
        assertThat(judge.status("n2")).isEqualTo(RAMPING);
    }

    @Test
    void longCallsWithinTheirTimeoutLeaveTheNodeHealthy() {
        List<Trial> trials =
                Stream.generate(() -> judge.begin("n2", BATCH)).limit(20).toList();

        judge.passSeconds(4 * 60);
        trials.forEach(trial -> trial.ended(SUCCEEDED, judge.nanos));

        assertThat(judge.changes).isEmpty();
    }

    @Test
    void aSicknessIsToldAlthoughASuspicionOvertakesIt() {
        whenTheBreakerOfN2Opens(() -> judge.words.put("n2", word("n2", "task x is stuck")));

        judge.sicken("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> SUSPECT");
    }

    @Test
    void aSicknessIsToldAlthoughItsNodeLeavesAtOnce() {
        whenTheBreakerOfN2Opens(() -> judge.members = List.of(judge.node("n1"), judge.node("n3")));

        judge.sicken("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK");
    }

    @Test
    void aSicknessIsToldAlthoughItsNodeIsOutOfReachAtOnce() {
        whenTheBreakerOfN2Opens(() -> {
            judge.unreachable.add("n2");
            judge.nanos += Duration.ofSeconds(1).toNanos();
        });

        judge.sicken("n2");

        assertThat(judge.changes).containsExactly("n2 UP -> SICK", "n2 SICK -> UNREACHABLE");
    }

    /** This happens and the timer fires, before the thread whose call opened the breaker comes to tell of it. */
    private void whenTheBreakerOfN2Opens(Runnable happening) {
        judge.registry
                .circuitBreaker("ha-task-n2")
                .getEventPublisher()
                .onStateTransition(event -> judge.next(() -> {
                    happening.run();
                    judge.pass(Duration.ZERO);
                }));
    }

    @Test
    void oneShortTimeoutDoesNotMakeANodeSick() {
        judge.call("n2", Judge.BRIEF, Duration.ofMillis(600), TIMED_OUT);

        assertThat(judge.status("n2")).isEqualTo(UP);
    }

    @Test
    void whatANodeSaysOfItselfIsBelieved() {
        judge.words.put("n2", word("n2", "task x is stuck"));
        assertThat(judge.pass(Duration.ZERO).status("n2")).isEqualTo(SUSPECT);
        assertThat(judge.reason("n2")).isEqualTo("task x is stuck");

        judge.words.put("n2", word("n2", null));

        assertThat(judge.pass(Duration.ZERO).status("n2")).isEqualTo(PROBING);
    }

    @Test
    void theSameTaskOverdueOnTwoNodesIsASickTaskAndNoFurtherNodeIsEjectedForIt() {
        judge.words.put("n2", word("n2", null, overdue("t1", "n2", 600_000)));
        assertThat(judge.pass(Duration.ZERO).status("n2")).isEqualTo(SUSPECT);

        judge.words.put("n3", word("n3", null, overdue("t2", "n3", 600_000)));
        judge.pass(Duration.ZERO);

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
        judge.pass(Duration.ZERO);
        judge.words.put("n2", word("n2", null));
        judge.passSeconds(10 * 60 + 30);

        judge.words.put("n3", word("n3", null, overdue("t1", "n3", 600_000)));
        judge.pass(Duration.ZERO);

        assertThat(judge.status("n3")).isEqualTo(UP);
        assertThat(judge.sickTasks).hasSize(1);
    }

    @Test
    void whatOthersSayOfANodeOnlyShowsThatTheTaskIsSick() {
        // n3 has called n2, and n2 itself says nothing.
        judge.words.put("n3", word("n3", null, overdue("t1", "n2", 600_000)));
        assertThat(judge.pass(Duration.ZERO).status("n2")).isEqualTo(UP);

        judge.words.put("n1", word("n1", null, overdue("t2", "n1", 600_000)));
        judge.pass(Duration.ZERO);

        assertThat(judge.sickTasks).hasSize(1);
        assertThat(judge.health.isBlamed("report", "n1")).isFalse();
    }

    @Test
    void twoNodesThatFindOutAtTheSameTimeBlameTheOneWhereItBegan() {
        judge.words.put("n3", word("n3", null, overdue("t2", "n3", 600_100)));
        judge.pass(Duration.ZERO);
        judge.words.put("n2", word("n2", null, overdue("t1", "n2", 600_900)));
        judge.pass(Duration.ZERO);

        assertThat(judge.status("n2")).isEqualTo(SUSPECT);
        assertThat(judge.status("n3")).isEqualTo(PROBING);
    }

    @Test
    void aSilentNodeIsUnreachableUntilItSpeaksAgain() {
        judge.unreachable.add("n2");
        assertThat(judge.fit()).as("at once").containsExactly("n1", "n3");
        assertThat(judge.passSeconds(1).status("n2").name()).as("when it lasts").isEqualTo("UNREACHABLE");

        // It may be tried again, and nobody has.
        judge.unreachable.remove("n2");
        assertThat(judge.passSeconds(1).status("n2").name()).isEqualTo("UNREACHABLE");

        judge.words.put("n2", word("n2", null));
        assertThat(judge.passSeconds(1).status("n2")).isEqualTo(UP);
    }

    private SelfReport word(String id, String suspect, Overdue... overdue) {
        return new SelfReport(id, judge.node(id).incarnation(), suspect, List.of(overdue));
    }

    private static Overdue overdue(String taskId, String node, long millis) {
        return new Overdue("report", taskId, node, millis);
    }
}
