package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimedTasksTest {

    static class Jobs {
        @HaTask(name = "mail", delivery = Delivery.DURABLE)
        public void mail() {}
    }

    private final TaskDefinition mail = Tasks.of(Jobs.class, "mail");
    private final ClaimedTasks tasks = new ClaimedTasks(1, name -> false, name -> null, Map.of(), id -> false);
    private final ClaimedTask first = new ClaimedTask("w.1", mail, mock(), 0, 0, List.of(), null);
    private final ClaimedTask second = new ClaimedTask("w.1", mail, mock(), 0, 0, List.of(), null);

    @BeforeEach
    void claimTwoTasksForOneSlot() {
        tasks.add(List.of(first));
        tasks.add(List.of(second));
        assertThat(tasks.assignSlot()).isSameAs(first);
    }

    @Test
    void theSameProgressIsNotWrittenAgain() {
        long later = Duration.ofMinutes(1).toNanos();
        first.setProgress("half");
        assertThat(first.startProgressWrite(0)).isEqualTo("half");
        first.finishProgressWrite();

        first.setProgress("half");
        assertThat(first.startProgressWrite(later)).isNull();
        first.setProgress("all");
        assertThat(first.startProgressWrite(later)).isEqualTo("all");
    }

    @Test
    void ownSlotsAreExactAndLeaveTheSharedSlotsFree() {
        ClaimedTasks node = new ClaimedTasks(4, name -> true, name -> null, Map.of("mail", 20), id -> false);
        for (int i = 0; i < 20; i++) {
            node.add(List.of(new ClaimedTask("w.1", mail, mock(), 0, 0, List.of(), null)));
            assertThat(node.assignSlot()).isNotNull();
        }

        assertThat(node.capacity(List.of("mail", "report"))).isEqualTo(Map.of("mail", 0, "report", 4));
    }

    @Test
    void aSlotIsFreeBeforeTheLastChangeIsWritten() {
        assertThat(tasks.assignSlot()).isNull();

        tasks.finish(first);

        assertThat(tasks.assignSlot()).isSameAs(second);
        assertThat(tasks.all()).containsExactly(first, second);
    }

    @Test
    void claimsPauseWhileLargeTasksWaitForASlotOrForTheirLastChange() {
        ClaimedTask large = new ClaimedTask("w.1", mail, mock(), 0, 0, List.of(), null);
        when(large.record().payloadLength()).thenReturn(20_000_000L);
        tasks.add(List.of(large));
        assertThat(tasks.claimCapacity()).isZero();

        tasks.finish(large);
        assertThat(tasks.claimCapacity()).isZero();

        tasks.remove(large, true);
        assertThat(tasks.claimCapacity()).isPositive();
    }

    private ClaimedTasks afterFinishing(int count, int slots) {
        ClaimedTasks node = new ClaimedTasks(slots, name -> false, name -> null, Map.of(), id -> false);
        for (int i = 0; i < count; i++) {
            ClaimedTask claimed = afterDeaths(0);
            node.add(List.of(claimed));
            claimed.markStart(Duration.ofSeconds(1).toNanos());
            node.finish(node.assignSlot());
            node.remove(claimed, true);
        }
        return node;
    }

    @ParameterizedTest
    @CsvSource({"3, 1, 0", "10, 16, 0", "60, 4, 60", "150, 4, 100"})
    void aBusyNodePrefetchesAsManyTasksAsItHasJustFinished(int finished, int slots, int expected) {
        ClaimedTasks node = afterFinishing(finished, slots);
        assertThat(node.prefetchCount("mail")).isEqualTo(expected);
        assertThat(node.prefetchCount("report")).isZero();

        node.add(List.of(afterDeaths(0), afterDeaths(0), afterDeaths(0)));
        assertThat(node.prefetchCount("mail")).as("while tasks wait").isZero();
    }

    @Test
    void onlyTasksThatHaveJustStartedAllowLargeClaimsAndWrites() {
        ClaimedTasks node = afterFinishing(150, 1);

        node.forgetSlowTasks(Duration.ofMillis(1010).toNanos());
        assertThat(node.prefetchCount("mail")).isEqualTo(100);
        assertThat(node.finishingCapacity()).isEqualTo(104);
        assertThat(node.hasStream()).isTrue();

        node.forgetSlowTasks(Duration.ofMillis(1300).toNanos());
        assertThat(node.prefetchCount("mail")).isZero();
        assertThat(node.finishingCapacity()).isEqualTo(4);
        assertThat(node.hasStream()).isFalse();
    }

    @Test
    void aFreeSlotGoesToTheHighestRank() {
        ClaimedTask urgent = new ClaimedTask("w.1", mail, mock(), 0, 1, List.of(), null);
        tasks.add(List.of(urgent));

        tasks.finish(first);

        assertThat(tasks.assignSlot()).isSameAs(urgent);
    }

    /** In each round, a new node takes all the tasks that it may, and crashes if the leaking task is among them. */
    @ParameterizedTest
    @CsvSource({"0", "1", "2"})
    void aTaskThatAdvancesAndLeaksMemoryIsParkedByItsTwelfthCrashAndParksNoOtherTask(int leaking) {
        Instant now = Instant.EPOCH;
        List<TaskRecord> stored = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            stored.add(TaskRecord.draft("" + i, "mail", "[]", now, "n1", null, Duration.ZERO, null, 1)
                    .toRecord());
        }
        while (stored.stream().anyMatch(TaskRecord::isWaiting)) {
            ClaimedTasks node = new ClaimedTasks(9, name -> false, name -> null, Map.of(), id -> false);
            List<ClaimedTask> running = new ArrayList<>();
            for (TaskRecord task : stored) {
                if (task.isWaiting() && task.nodeDeaths() <= node.maxNodeDeaths()) {
                    TaskRecord claimed = task.claimedBy(new Lease("w.1", "n1"), now, 0, NodeLoss.RERUN);
                    running.add(new ClaimedTask("w.1", mail, claimed, 0, 0, List.of(), null));
                    assertThat(node.add(running.subList(running.size() - 1, running.size())))
                            .isEmpty();
                }
            }
            boolean crashes =
                    running.stream().anyMatch(each -> each.record().id().equals("" + leaking));
            for (ClaimedTask each : running) {
                int index = Integer.parseInt(each.record().id());
                if (index == leaking) {
                    stored.set(index, Transitions.markLostAdvancing(each.record(), now, "Lost.", 3));
                } else if (crashes) {
                    stored.set(index, Transitions.markLost(each.record(), now, "Lost.", 3));
                } else {
                    stored.set(index, Transitions.markSucceeded(each.record(), now, "[]"));
                }
            }
        }

        TaskRecord parked = stored.remove(leaking);
        assertThat(parked.state()).isEqualTo(TaskState.PARKED);
        assertThat(parked.attempt()).isEqualTo(12);
        assertThat(stored).extracting(TaskRecord::state).containsOnly(TaskState.SUCCEEDED);
    }

    private ClaimedTask afterDeaths(int deaths) {
        TaskRecord record = mock();
        when(record.nodeDeaths()).thenReturn(deaths);
        return new ClaimedTask("w.1", mail, record, 0, 0, List.of(), null);
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "2, 1", "1, 2"})
    void aSuspectStartsOnlyAfterTheReleaseOfAConflictingSuspectIsWritten(int deaths, int otherDeaths) {
        ClaimedTasks node = new ClaimedTasks(9, name -> false, name -> null, Map.of(), id -> false);
        ClaimedTask kept = afterDeaths(deaths);
        ClaimedTask other = afterDeaths(otherDeaths);

        assertThat(node.add(List.of(kept, other))).containsExactly(other);
        assertThat(node.assignSlot()).isNull();

        node.remove(other, true);
        assertThat(node.assignSlot()).isSameAs(kept);
        assertThat(node.maxNodeDeaths()).isLessThan(otherDeaths);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, false", "2, 0, false", "0, 2, false", "2, 2, true"})
    void tasksWithNodeDeathsRunTogetherUnlessTheyAreConflictingSuspects(
            int deaths, int otherDeaths, boolean awaitsResult) {
        ClaimedTasks node = new ClaimedTasks(9, name -> false, name -> null, Map.of(), id -> awaitsResult);

        for (ClaimedTask claimed : List.of(afterDeaths(deaths), afterDeaths(otherDeaths))) {
            assertThat(node.add(List.of(claimed))).isEmpty();
            assertThat(node.assignSlot()).isSameAs(claimed);
        }
    }

    @Test
    void finishingATaskTwiceThrowsAndFreesNoSecondSlot() {
        tasks.finish(first);
        tasks.assignSlot();

        assertThatIllegalStateException().isThrownBy(() -> tasks.finish(first));
        assertThat(tasks.capacity(List.of("mail"))).containsEntry("mail", 0);
    }

    @Test
    void anAttemptWhoseOutcomeWasNotWrittenIsRememberedUntilItIsReconciled() {
        tasks.start(List.of(first), mock());
        tasks.finish(first);
        tasks.remove(first, false);

        assertThat(tasks.all()).containsExactly(second);
        assertThat(tasks.unrecordedTasks()).containsExactly(first);
        tasks.markReconciled(first);
        assertThat(tasks.unrecordedTasks()).isEmpty();
    }

    @Test
    void closingPreventsStartsAndEndsWithTheLastChange() {
        assertThat(tasks.close()).containsExactly(second);
        assertThat(tasks.start(List.of(first), mock())).isFalse();

        tasks.remove(second, true);
        tasks.finish(first);
        assertThat(tasks.emptyFuture()).isNotDone();
        tasks.remove(first, true);
        assertThat(tasks.emptyFuture()).isDone();
    }
}
