package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.StaleEpochException;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskOutcomeUnknownException.Reason;
import org.hatask.TaskState;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.FakeHealthGate;
import org.hatask.internal.durable.model.Avoidance;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.durable.worker.OutcomeRules.StopReason;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.health.Verdict;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class OutcomeRulesTest {

    static class Jobs {
        @HaTask(
                delivery = Delivery.DURABLE,
                retry = @Retry(delay = "10s", jitter = 0, noRetryFor = IllegalArgumentException.class))
        public CompletableFuture<String> invoice() {
            return CompletableFuture.completedFuture("done");
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(noRetryFor = HaTaskTimeoutException.class))
        public void charge() {}

        @HaTask(delivery = Delivery.DURABLE, then = "close")
        public void split() {}
    }

    static class UnprintableException extends RuntimeException {
        @Override
        public String toString() {
            throw new IllegalStateException("no text");
        }
    }

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Lease LEASE = new Lease("w.1", "n1");
    private static final TaskDefinition INVOICE = Tasks.of(Jobs.class, "invoice");

    private static final Outcome.Failed THREW = Outcome.Failed.of(new IOException("disk full"));
    private static final Outcome.Failed NO_RETRY = Outcome.Failed.of(new IllegalArgumentException("no such order"));
    private static final Outcome.Failed OUTAGE = Outcome.Failed.of(new SQLException("no connection", "08006"));
    private static final Outcome.Failed READ_ONLY = Outcome.Failed.of(new SQLException("read-only", "25006"));
    private static final Outcome.Failed FENCED = Outcome.Failed.of(new StaleEpochException("stale"));
    private static final Outcome.Failed UNREADABLE = Outcome.Failed.of(new UnreadableTaskException("unknown", null));
    private static final Outcome TIMED_OUT = new Outcome.Unknown("too long", true);
    private static final Outcome INTERRUPTED = Outcome.Unknown.interrupted("shutdown");

    private final TaskStore store = mock();
    private StopReason stopReason = StopReason.NONE;
    private OutcomeRules rules;

    @BeforeEach
    void createTheRulesOfTheFirstOfThreeNodes() {
        when(store.now()).thenReturn(NOW);
        when(store.fits(any())).thenReturn(true);
        Node self = aNode("n1", "i1").build();
        ClusterState cluster = new ClusterState(self, Runnable::run);
        cluster.setMembers(
                List.of(self, aNode("n2", "i2").build(), aNode("n3", "i3").build()), OperatorCommands.NONE);
        Verdict verdict = new Verdict(cluster::view, new FakeHealthGate(), () -> 0);
        DurableDependencies dependencies = new DurableDependencies(
                cluster, null, null, null, verdict, null, Tasks.CODEC, null, null, null, null, null, false, "");
        rules = new OutcomeRules(store, dependencies, () -> stopReason);
    }

    /** Each row has an outcome, and the record after it with {@code NodeLoss.RERUN} and with {@code NodeLoss.FAIL}. */
    static Stream<Arguments> outcomes() {
        String retried = "RETRY_WAIT after FAILED (THREW)";
        String rerun = "PENDING after INTERRUPTED";
        String notRerun = "FAILED after INTERRUPTED (OUTCOME_UNKNOWN)";
        return Stream.of(
                always(new Outcome.Succeeded("done"), "SUCCEEDED after SUCCEEDED"),
                always(new Outcome.Snoozed(Duration.ofMinutes(1), "not ready"), "RETRY_WAIT after SNOOZED"),
                always(THREW, retried),
                always(NO_RETRY, "FAILED after FAILED (THREW)"),
                always(READ_ONLY, "RETRY_WAIT after FAILED (READ_ONLY)"),
                always(TIMED_OUT, "RETRY_WAIT after TIMED_OUT (TIMED_OUT)"),
                always(new Outcome.Refused(Refusal.BUSY, "busy"), "PENDING"),
                always(new Outcome.Refused(Refusal.BAD_ARGUMENTS, "unknown"), "PENDING (UNREADABLE)"),
                always(UNREADABLE, "PENDING (UNREADABLE)"),
                arguments(INTERRUPTED, rerun, notRerun),
                arguments(nestedCall(Reason.INTERRUPTED), rerun, notRerun),
                arguments(nestedCall(Reason.LOST), "PENDING after LOST", retried),
                arguments(new Outcome.Cancelled(), rerun, notRerun),
                arguments(
                        new Outcome.Unknown("engine error", false),
                        "RETRY_WAIT after FAILED (OUTCOME_UNKNOWN)",
                        "FAILED after FAILED (OUTCOME_UNKNOWN)"));
    }

    private static Arguments always(Outcome outcome, String expected) {
        return arguments(outcome, expected, expected);
    }

    @ParameterizedTest
    @MethodSource("outcomes")
    void anOutcomeDecidesTheStateOfTheTask(Outcome outcome, String withRerun, String withFail) {
        assertThat(describe(after(running(), outcome))).isEqualTo(withRerun);
        assertThat(describe(after(running(NodeLoss.FAIL, 3), outcome))).isEqualTo(withFail);
    }

    @Test
    void aCancelledAttemptEndsTheTaskIfTheRequestIsStored() {
        TaskRecord requested = running().edit(draft -> draft.cancelRequested = true);

        assertThat(describe(after(requested, new Outcome.Cancelled()))).isEqualTo("CANCELLED after CANCELLED");
    }

    @Test
    void noOutcomeRepeatsATaskWhoseTransactionHasCommittedBeforeItsResult() {
        ClaimedTask claimed = claimed(INVOICE, running());
        claimed.markCommittedBeforeResult();
        Outcome snoozed = new Outcome.Snoozed(Duration.ZERO, "not ready");

        assertThat(List.of(THREW, OUTAGE, FENCED, UNREADABLE, TIMED_OUT, INTERRUPTED, snoozed, nestedCall(Reason.LOST)))
                .map(outcome -> after(claimed, outcome))
                .allMatch(ended -> ended.state() == TaskState.FAILED)
                .allMatch(ended -> ended.failure().message().contains("would repeat its changes"));
        assertThat(rules.lostTransition(claimed, "Stopped.").apply(running()).state())
                .isEqualTo(TaskState.FAILED);
        assertThat(after(claimed, new Outcome.Succeeded("done")).state()).isEqualTo(TaskState.SUCCEEDED);
        stopReason = StopReason.SHUTDOWN;
        assertThat(isInterruption(claimed, THREW, false)).isFalse();
    }

    @Test
    void aSuccessStoresItsResult() {
        TaskRecord done = after(running(), new Outcome.Succeeded("done"));

        assertThat(Tasks.CODEC.readStoredResult(INVOICE, done.result())).isEqualTo("done");
    }

    @Test
    void aTaskWhoseResultIsTooLargeSucceedsWithoutTheResult() {
        when(store.fits(any())).thenReturn(false);

        TaskRecord done = after(running(), new Outcome.Succeeded("large value"));

        assertThat(done.state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(done.result()).contains("too large for the task store").doesNotContain("large value");
    }

    @Test
    void aRecordThatTheStoreRejectsLosesOnlyItsResultAndItsSerializedException() {
        Throwable rejection = new SQLException("packet too large");
        TaskRecord done = rules.withoutValues(after(running(), new Outcome.Succeeded("large value")), rejection);
        assertThat(done.state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(done.result()).contains("packet too large").doesNotContain("large value");

        TaskRecord failed = after(running(), THREW);
        assertThat(failed.failure().error()).isNotNull();
        assertThat(rules.withoutValues(failed, rejection).failure())
                .isEqualTo(new TaskFailure(TaskFailure.Kind.THREW, "java.io.IOException: disk full", null));
    }

    @Test
    void anOutcomeThatCannotBeSerializedFailsTheTaskWithoutARetry() {
        TaskRecord failed = after(running(), Outcome.Failed.of(new UnprintableException()));

        assertThat(describe(failed)).isEqualTo("FAILED after FAILED (OUTCOME_UNKNOWN)");
    }

    @Test
    void thePausesOfExceptionsAndTimeoutsGrowUntilTheLastAttemptHasFailed() {
        for (Outcome outcome : List.of(THREW, TIMED_OUT)) {
            TaskRecord first = after(running(), outcome);
            TaskRecord second = after(claim(first, 0), outcome);

            assertThat(first.dueAt()).isEqualTo(NOW.plusSeconds(10));
            assertThat(second.dueAt()).isEqualTo(NOW.plusSeconds(20));
            assertThat(after(claim(second, 0), outcome).state()).isEqualTo(TaskState.FAILED);
        }
    }

    @Test
    void aTimeoutIsNotRetriedIfNoRetryForNamesIt() {
        ClaimedTask claimed = claimed(Tasks.of(Jobs.class, "charge"), running());

        assertThat(after(claimed, TIMED_OUT).state()).isEqualTo(TaskState.FAILED);
    }

    @Test
    void aRefusedTaskWaitsAsLongAsTheExecutorAsksButAtLeast200Milliseconds() {
        assertThat(after(running(), new Outcome.Refused(Refusal.BUSY, "busy")).dueAt())
                .isEqualTo(NOW.plusMillis(200));
        assertThat(after(running(), new Outcome.Refused(Refusal.BUSY, "busy", Duration.ofSeconds(3)))
                        .dueAt())
                .isEqualTo(NOW.plusSeconds(3));
    }

    @Test
    void aDatabaseOutageEarnsFurtherAttemptsUnlessTheTaskMustRunAtMostOnce() {
        assertThat(after(running(NodeLoss.RERUN, 1), OUTAGE).state()).isEqualTo(TaskState.RETRY_WAIT);
        assertThat(after(running(NodeLoss.FAIL, 1), OUTAGE).state()).isEqualTo(TaskState.FAILED);
    }

    @Test
    void aLostConnectionContinuesTheOutageOfAReadOnlyDatabase() {
        TaskRecord again = claim(after(running(), READ_ONLY), 0);

        assertThat(after(again, OUTAGE).hasFailedAsReadOnly()).isTrue();
        assertThat(after(again, THREW).hasFailedAsReadOnly()).isFalse();
        assertThat(after(running(), OUTAGE).hasFailedAsReadOnly()).isFalse();
    }

    @Test
    void anExceptionThatAStepHasPassedToTheCatchBlocksIsAnOrdinaryFailure() {
        for (Outcome.Failed failed :
                List.of(OUTAGE, UNREADABLE, nestedCall(Reason.INTERRUPTED), nestedCall(Reason.LOST))) {
            ClaimedTask claimed = claimed(INVOICE, running(NodeLoss.RERUN, 1));
            claimed.markOrdinary(failed);

            assertThat(describe(after(claimed, failed))).isEqualTo("FAILED after FAILED (THREW)");
        }
    }

    @Test
    void aFailureNamesTheStepThatHasCausedIt() {
        ClaimedTask claimed = claimed(INVOICE, running());
        claimed.markFailedStep("print", THREW.error());
        assertThat(after(claimed, THREW).failure().step()).isEqualTo("print");
        assertThat(after(claimed, NO_RETRY).failure().step()).isNull();
        assertThat(after(claimed, TIMED_OUT).failure().step()).isNull();

        claimed.markFailedStep("send", new InterruptedException());
        assertThat(after(claimed, TIMED_OUT).failure().step()).isEqualTo("send");
    }

    @Test
    void onlyTheFirstRejectionByTheFenceInAnEpochIsAnInterruption() {
        TaskRecord fenced = after(claim(submitted(3), 7), FENCED);
        assertThat(describe(fenced)).isEqualTo("PENDING after FENCED");
        assertThat(fenced.dueAt()).isEqualTo(NOW.plusSeconds(2));

        assertThat(describe(after(claim(fenced, 7), FENCED))).isEqualTo("RETRY_WAIT after FAILED (THREW)");
        assertThat(describe(after(claim(fenced, 8), FENCED))).isEqualTo("PENDING after FENCED");
        assertThat(describe(after(running(), FENCED)))
                .as("a task without an epoch")
                .isEqualTo("RETRY_WAIT after FAILED (THREW)");
    }

    @Test
    void anUnreadableParentIsSetAsideAndKeepsTheNumberOfItsAttempt() {
        TaskRecord parent = after(claimed(Tasks.of(Jobs.class, "split"), running()), UNREADABLE);

        assertThat(describe(parent)).isEqualTo("PENDING after INTERRUPTED (UNREADABLE)");
        assertThat(parent.unreadableOn()).containsExactly("i1");
    }

    @Test
    void anUnreadableThenTaskFailsIfItMustRunAtMostOnce() {
        BatchMember then = new BatchMember("batch", null, false);

        assertThat(describe(after(running(NodeLoss.RERUN, 1).edit(draft -> draft.batch = then), UNREADABLE)))
                .isEqualTo("PENDING (UNREADABLE)");
        assertThat(describe(after(running(NodeLoss.FAIL, 1).edit(draft -> draft.batch = then), UNREADABLE)))
                .isEqualTo("FAILED after FAILED (THREW)");
    }

    @Test
    void aTaskThatHasFailedOnAllOtherNodesAvoidsOnlyThisNode() {
        for (Outcome outcome : List.of(THREW, TIMED_OUT)) {
            assertThat(after(failedOn("n2"), outcome).avoidance().failedOn()).containsOnly("n1", "n2");
            assertThat(after(failedOn("n2", "n3"), outcome).avoidance().failedOn())
                    .containsOnly("n1");
        }
    }

    @Test
    void anInterruptionCountsAsANodeDeathOnlyAfterAnEngineFailure() {
        stopReason = StopReason.SHUTDOWN;
        assertThat(after(running(), INTERRUPTED).nodeDeaths()).isZero();

        stopReason = StopReason.ENGINE_FAILURE;
        assertThat(after(running(), INTERRUPTED).nodeDeaths()).isEqualTo(1);
    }

    @Test
    void theThirdLostAttemptParksTheTaskUnlessTheAttemptHasAdvanced() {
        ClaimedTask claimed = claimed(INVOICE, running().edit(draft -> draft.nodeDeaths = 2));
        assertThat(after(claimed, nestedCall(Reason.LOST)).state()).isEqualTo(TaskState.PARKED);

        claimed.setAdvanced(true);
        assertThat(after(claimed, nestedCall(Reason.LOST)).state()).isEqualTo(TaskState.PENDING);
    }

    @Test
    void anExceptionDuringAShutdownIsAnInterruptionUnlessNoRetryForNamesIt() {
        ClaimedTask claimed = claimed(INVOICE, running());
        assertThat(isInterruption(claimed, THREW, false)).isFalse();

        stopReason = StopReason.SHUTDOWN;
        assertThat(isInterruption(claimed, THREW, false)).isTrue();
        assertThat(isInterruption(claimed, NO_RETRY, false)).isFalse();
    }

    @Test
    void afterAStoredStepOnlyAnExceptionThatHasBypassedTheCatchBlocksIsAnInterruption() {
        stopReason = StopReason.SHUTDOWN;
        ClaimedTask claimed = claimed(INVOICE, running());
        assertThat(isInterruption(claimed, THREW, true)).isFalse();

        claimed.markFromStep(THREW);
        assertThat(isInterruption(claimed, THREW, true)).isTrue();

        claimed.markOrdinary(THREW);
        assertThat(isInterruption(claimed, THREW, true)).isFalse();
    }

    @Test
    void afterAnEngineFailureOnlyAnExceptionThatAStopCanCauseIsAnInterruption() {
        stopReason = StopReason.ENGINE_FAILURE;
        ClaimedTask claimed = claimed(INVOICE, running());

        assertThat(isInterruption(claimed, THREW, false)).isFalse();
        assertThat(isInterruption(claimed, Outcome.Failed.of(new RejectedExecutionException()), false))
                .isTrue();
    }

    @Test
    void theRulesForAFixedTimeDoNotReadTheClockOfTheStore() {
        when(store.now()).thenThrow(new IllegalStateException("outage"));
        rules = rules.at(NOW.plusSeconds(5));

        assertThat(after(running(), THREW).dueAt()).isEqualTo(NOW.plusSeconds(15));
    }

    private boolean isInterruption(ClaimedTask claimed, Outcome.Failed failed, boolean hasStoredStep) {
        return rules.afterShutdownRule(claimed, failed, () -> hasStoredStep) instanceof Outcome.Unknown unknown
                && unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED;
    }

    private TaskRecord after(TaskRecord running, Outcome outcome) {
        return after(claimed(INVOICE, running), outcome);
    }

    private TaskRecord after(ClaimedTask claimed, Outcome outcome) {
        return rules.finalTransition(claimed, outcome, null).apply(claimed.record());
    }

    /** Returns the state, the end of the last attempt if there is an attempt, and the kind of the failure if there is a failure. */
    private static String describe(TaskRecord task) {
        return task.state()
                + (task.attempt() == 0 ? "" : " after " + task.lastAttempt().end())
                + (task.failure() == null ? "" : " (" + task.failure().kind() + ")");
    }

    private static Outcome.Failed nestedCall(Reason reason) {
        return Outcome.Failed.of(new TaskOutcomeUnknownException("unknown", "mail", "t2", "n2", reason, null));
    }

    private static ClaimedTask claimed(TaskDefinition task, TaskRecord running) {
        return new ClaimedTask(LEASE.worker(), task, running, 0, 0, List.of(), null);
    }

    private static TaskRecord failedOn(String... nodes) {
        return running().edit(draft -> draft.avoidance = new Avoidance(Set.of(nodes), null));
    }

    private static TaskRecord running() {
        return running(NodeLoss.RERUN, 3);
    }

    private static TaskRecord running(NodeLoss onNodeLoss, int maxAttempts) {
        return submitted(maxAttempts).claimedBy(LEASE, NOW, 0, onNodeLoss);
    }

    private static TaskRecord claim(TaskRecord waiting, long epoch) {
        return waiting.claimedBy(LEASE, NOW, epoch, NodeLoss.RERUN);
    }

    private static TaskRecord submitted(int maxAttempts) {
        return TaskRecord.draft("t1", "invoice", "[]", NOW, "n1", null, Duration.ZERO, null, maxAttempts)
                .toRecord();
    }
}
