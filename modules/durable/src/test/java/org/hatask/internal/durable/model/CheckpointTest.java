package org.hatask.internal.durable.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the stored form, how steps reset the failures of a task that allows two, and how an advancing attempt resets the node deaths. */
class CheckpointTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private TaskRecord task = TaskRecord.draft("id", "mail", "[]", NOW, "n1", null, Duration.ZERO, null, 2)
            .toRecord();
    private Checkpoint checkpoint = new Checkpoint();

    private void startAttempt(int newSteps) {
        task = task.claimedBy(new Lease("w.1", "n1"), NOW, 0, NodeLoss.RERUN);
        for (int i = 0; i < newSteps; i++) {
            Checkpoint.Change step = new Checkpoint.Change(task.attempt() + "/" + i, "[]", new Checkpoint.Range(0, 0));
            String text = checkpoint.with(List.of(step), task).text();
            checkpoint = new Checkpoint(new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, text, 0));
        }
    }

    private void failAttempt(int newSteps) {
        startAttempt(newSteps);
        TaskRecord running = task;
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        task = Transitions.endWithReset(
                task,
                checkpoint.attemptOfLastReset(),
                reset -> Transitions.markFailed(reset, NOW, failure, Duration.ZERO));
        assertThat(task.hasFailedAttemptOf(running)).isTrue();
    }

    @Test
    void stepsResetTheFailuresAHundredTimes() {
        while (task.isWaiting() && task.attempt() < 200) {
            failAttempt(2);
        }

        assertThat(task.state()).isEqualTo(TaskState.FAILED);
        assertThat(task.attempt()).isEqualTo(102);
    }

    @Test
    void aResetForgetsTheEarlierNodesAndLeavesTheUsualWait() {
        failAttempt(0);
        task = task.edit(draft -> draft.avoidance = draft.avoidance.afterFailureOn("n2"));

        failAttempt(1);

        assertThat(task.avoidance()).isEqualTo(new Avoidance(Set.of("n1"), NOW.plusSeconds(2)));
    }

    private void save(@Nullable String step) {
        Checkpoint.Change change = new Checkpoint.Change(step, "[1]", new Checkpoint.Range(0, 0));
        load(checkpoint.with(List.of(change), task).text());
    }

    private void load(String text) {
        checkpoint = new Checkpoint(new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, text, 0));
    }

    @Test
    void theValueAndTheFirstStepGetAnEmptyVersionForOlderNodes() {
        load("""
                {"steps":{"old":[]},"value":[0],"valueVersion":"2.4","stepVersions":{"old":"2.3"}}""");
        save("new");

        assertThat(checkpoint.text()).isEqualTo("""
                {"steps":{"old":[],"new":[1]},"value":[0],"valueVersion":"","stepVersions":{"old":""}}""");

        load("[0]");
        save(null);

        assertThat(checkpoint.text()).isEqualTo("""
                {"steps":{},"value":[1],"valueVersion":""}""");
    }

    private static List<Checkpoint.Change> step(int number, int length) {
        return List.of(
                new Checkpoint.Change("s" + number, "[\"" + "x".repeat(length) + "\"]", new Checkpoint.Range(0, 0)));
    }

    private Checkpoint loadWith(List<String> blocks) {
        return new Checkpoint(
                new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, checkpoint.text(), 0, 0, 0, blocks, 0));
    }

    @Test
    void aThousandStepsWriteEachResultAFewTimesAndKeepTheirOrder() {
        Checkpoint whole = new Checkpoint();
        long written = 0;
        for (int i = 0; i < 1000; i++) {
            checkpoint = checkpoint.next(step(i, 500), task);
            whole = whole.with(step(i, 500), task);
            written += checkpoint.text().length();
        }
        written += String.join("", checkpoint.blocks()).length();
        Checkpoint loaded = loadWith(checkpoint.blocks());

        assertThat(written).isLessThan(4 * whole.length());
        assertThat(loaded.steps()).containsExactlyEntriesOf(whole.steps());
        assertThat(loaded.text()).isEqualTo(checkpoint.text());
        assertThat(loaded.length()).isEqualTo(checkpoint.length()).isCloseTo(whole.length(), within(5L));
        assertThat(checkpoint.blocks()).allMatch(block -> block.matches("\\{\"steps\":\\{(\"s\\d+\").*\\{\\1:\"\"}}"));
        for (int i = 0; i < 1000; i++) {
            assertThat(loaded.resultOf("s" + i)).isEqualTo(whole.resultOf("s" + i));
        }
    }

    @Test
    void theLengthIsKnownBeforeAChangeAndAnyOrderOfStepsCoversTheirChildren() {
        Random random = new Random(1);
        BitSet covered = new BitSet();
        for (int i = 0; i < 200; i++) {
            int from = random.nextInt(1000);
            Checkpoint.Range children = new Checkpoint.Range(from, from + random.nextInt(8));
            List<Checkpoint.Change> change =
                    List.of(new Checkpoint.Change(i % 7 == 0 ? null : "s" + i, "[" + i + "]", children));
            assertThat(checkpoint.lengthWith(change, task))
                    .isEqualTo(checkpoint.with(change, task).length());
            checkpoint = checkpoint.next(change, task);
            covered.set(children.from(), children.to());
        }

        assertThat(IntStream.range(0, 1010).filter(checkpoint::covers).toArray())
                .isEqualTo(covered.stream().toArray());
    }

    @Test
    void theFormOfOlderNodesEndsWithTheFirstStepAfter16384Characters() {
        checkpoint = checkpoint.next(step(0, 16_384 - "\"s0\":[\"\"]".length()), task);
        checkpoint = checkpoint.next(step(1, 1), task);
        assertThat(checkpoint.blocks()).isEmpty();
        assertThat(checkpoint.text()).startsWith("{\"steps\":{\"s0\":[");

        checkpoint = checkpoint.next(step(2, 1), task);

        assertThat(Checkpoint.countBlocks(checkpoint.text())).isOne();
        assertThat(checkpoint.text())
                .as("Formats 1 and 2 refuse a step that is no array")
                .startsWith("{\"steps\":{\"\":\"");
    }

    @Test
    void aMissingOrForeignBlockMakesTheTaskUnreadable() {
        for (int i = 0; i < 3; i++) {
            checkpoint = checkpoint.next(step(i, 20_000), task);
        }
        String first = checkpoint.blocks().get(0);
        String second = checkpoint.blocks().get(1);

        for (List<String> blocks : List.of(
                List.<String>of(),
                List.of(second),
                List.of(second, first),
                List.of(first.replace('x', 'y'), second),
                List.of("", second))) {
            assertThatThrownBy(() -> loadWith(blocks)).isInstanceOf(UnreadableTaskException.class);
        }
    }

    private void crash(boolean advanced) {
        startAttempt(0);
        task = advanced
                ? Transitions.markLostAdvancing(task, NOW, "Lost.", 3)
                : Transitions.markLost(task, NOW, "Lost.", 3);
    }

    @Test
    void tenCrashesOfAdvancingAttemptsResetTheNodeDeathsAndAnOperatorsRetryAllowsTenMore() {
        for (int round = 0; round < 2; round++) {
            crash(false);
            crash(false);
            for (int deaths : List.of(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 2, 3)) {
                crash(true);
                assertThat(task.nodeDeaths()).isEqualTo(deaths);
            }
            assertThat(task.state()).isEqualTo(TaskState.PARKED);
            task = Transitions.retry(task, NOW);
        }
    }

    @Test
    void aNodeThatWasOnlyFrozenLeavesTheCountAsIfItsAttemptHadNotRun() {
        List.of(false, true, false, true).forEach(this::crash);

        assertThat(Transitions.excuseAttempt(task, 3).nodeDeaths()).isOne();
        assertThat(Transitions.excuseAttempt(task, 2).nodeDeaths()).isOne();
        assertThat(Transitions.excuseAttempt(task, 4).nodeDeaths()).isEqualTo(2);
        for (int attempt : List.of(4, 2, 1, 3)) {
            task = Transitions.excuseAttempt(task, attempt);
        }
        assertThat(task.nodeDeaths()).isZero();
        assertThat(task.lostAdvancing()).isEmpty();
    }

    @Test
    void excusingAnAttemptThatNoLongerCountsLeavesTheTaskParked() {
        List.of(false, true, false, false).forEach(this::crash);

        assertThat(Transitions.excuseAttempt(task, 1).state()).isEqualTo(TaskState.PARKED);
        assertThat(Transitions.excuseAttempt(task, 3).state()).isEqualTo(TaskState.PENDING);
    }

    @Test
    void theStepOfALostAttemptResetsTheFailuresOnceAndKeepsTheNodeDeaths() {
        failAttempt(0);
        startAttempt(1);
        task = Transitions.markLost(task, NOW, "Lost.", 3);

        failAttempt(0);
        assertThat(task.state()).isEqualTo(TaskState.RETRY_WAIT);
        assertThat(task.nodeDeaths()).isOne();

        failAttempt(0);
        assertThat(task.state()).isEqualTo(TaskState.FAILED);
    }
}
