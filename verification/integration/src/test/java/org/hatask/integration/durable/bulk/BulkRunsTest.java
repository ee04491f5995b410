package org.hatask.integration.durable.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.integration.StoreInternals;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Checks the guarantees of {@code bulk} that each database must keep. */
abstract class BulkRunsTest extends BulkFixture {

    BulkRunsTest(HaTestCluster cluster, String url, String user) {
        super(cluster, url, user);
    }

    @Test
    void oneRunHandlesManyTasksAndEachTaskSucceedsInItsFirstAttempt() {
        submit("index", 150);

        assertOneEffectExcept();
        assertThat(script.runs).hasSizeLessThan(30).allMatch(run -> run.size() <= 100);
        assertThat(records(ids.keySet())).extracting(TaskRecord::attempt).containsOnly(1);
    }

    @Test
    @Extended
    void afterAKillBeforeTheCommitEachEffectExistsOnce() {
        script.inJoinedRun = _ -> script.hang();
        submit("index", 30);
        List<Integer> members = awaitJoinedRun();

        crash();

        assertOneEffectExcept();
        assertThat(members)
                .allSatisfy(item -> assertThat(script.runsWith(item)).containsExactly(members, List.of(item)));
        assertThat(records(members)).extracting(TaskRecord::nodeDeaths).containsOnly(0);
    }

    @Test
    @Extended
    void afterAKillAfterTheCommitNoMemberRunsAgain() {
        CompletableFuture<Void> committed = new CompletableFuture<>();
        script.inJoinedRun =
                _ -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        committed.complete(null);
                        script.hangAndIgnoreInterrupts();
                    }
                });
        submit("index", 30);
        assertThat(committed).succeedsWithin(LONG);
        List<Integer> members = awaitJoinedRun();
        assertThat(records(members)).extracting(TaskRecord::state).containsOnly(SUCCEEDED);

        cluster.kill("n1");
        script.released.complete(null);
        start("n1", false);

        assertOneEffectExcept();
        assertThat(members).allSatisfy(item -> assertThat(script.runsWith(item)).containsExactly(members));
    }

    @Test
    @Proof
    void theRunOfAFrozenNodeCannotCommitAfterItsTasksWereRecovered() {
        CompletableFuture<Integer> completion = new CompletableFuture<>();
        script.inJoinedRun = _ -> {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    completion.complete(status);
                }
            });
            script.hangAndIgnoreInterrupts();
        };
        submit("index", 30);
        List<Integer> members = awaitJoinedRun();
        await().until(() -> effects().size() == 30 - members.size());
        HaNode frozen = bean(HaCluster.class).self();

        cluster.pause("n1");
        try {
            start("n2", false);
            StoreInternals.endLease(cluster.node("n2").context(), frozen);
            await().until(() -> effects().size() == 30);
        } finally {
            cluster.resume("n1");
            script.released.complete(null);
            cluster.kill("n2");
        }

        assertThat(completion).succeedsWithin(LONG).isEqualTo(TransactionSynchronization.STATUS_ROLLED_BACK);
        assertOneEffectExcept();
        assertThat(records(members)).extracting(TaskRecord::lastNode).containsOnly("n2");
    }

    /** The method returns before its node can detect the loss, so only the write of the successes prevents the commit. */
    @Test
    void aRunCannotCommitIfOneMemberHasLostItsClaim() {
        DurableStore store = bean(DurableStore.class);
        script.inJoinedRun = _ -> outsideTheTransaction(() ->
                store.change(ids.get(script.badItem()), task -> Transitions.markLost(task, store.now(), "Frozen.", 3)));

        submit("index", 30);

        assertOneEffectExcept();
        assertThat(awaitJoinedRun()).allMatch(item -> script.runsWith(item).size() > 1);
    }

    @Test
    void onlyTheItemThatThrowsFails() {
        script.withBadItem = _ -> {
            throw new IllegalArgumentException("Bad item");
        };

        submit("index", 100);

        assertOnlyBadItemIs(FAILED);
        int bad = script.badItem();
        assertThat(record(bad).failures()).isEqualTo(2);
        assertThat(script.runsWith(bad)).filteredOn(run -> run.size() == 1).hasSize(2);
        assertThat(tasks().find(ids.get(bad)).orElseThrow().error()).contains("Bad item");
    }

    /** The run holds the locks of its keys for as long as its transaction is open. */
    @Test
    @Proof
    void theLocksOfARunThatIgnoresItsInterruptFailNoOtherMember() {
        outside.execute("CREATE TABLE IF NOT EXISTS bulk_key (item INTEGER PRIMARY KEY)");
        script.inEachRun = items ->
                items.forEach(item -> bean(JdbcTemplate.class).update("INSERT INTO bulk_key VALUES (?)", item));
        script.withBadItem = _ -> script.hangAndIgnoreInterrupts();

        submit("timed", 10);

        assertOnlyBadItemTimesOut();
    }

    void assertOnlyBadItemTimesOut() {
        assertOnlyBadItemIs(FAILED);
        assertThat(record(script.badItem()).failure())
                .extracting(TaskFailure::kind)
                .isEqualTo(TaskFailure.Kind.TIMED_OUT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aMemberThatIsCancelledJustBeforeTheCommitHasNoEffect(int position) {
        script.inJoinedRun = items -> outsideTheTransaction(() -> tasks().cancel(ids.get(items.get(position))));

        submit("index", 30);

        int cancelled = awaitJoinedRun().get(position);
        awaitState(List.of(cancelled), CANCELLED);
        assertOneEffectExcept(cancelled);
    }

    private static void outsideTheTransaction(Runnable work) {
        CompletableFuture.runAsync(work, Thread.ofPlatform()::start).join();
    }

    @Test
    void theChildrenOfABatchAreJoinedAndItsThenTaskRunsOnceAfterThem() {
        script.withBadItem = _ -> {
            throw new IllegalArgumentException("Bad item");
        };

        submitBatch("index", 60);

        assertOnlyBadItemIs(FAILED);
        assertThenTaskSees("59 succeeded, 1 failed, 59 effects");
    }

    void submitBatch(String task, int children) {
        String _ = tasks().batch(
                        "then",
                        () -> IntStream.range(0, children)
                                .forEach(item -> ids.put(
                                        item,
                                        tasks().prepare(task, List.of(item))
                                                .submit()
                                                .id())));
    }

    void assertThenTaskSees(String result) {
        await().until(() -> !script.batches.isEmpty() && isIdle("then"));
        assertThat(script.batches).containsExactly(result);
    }

    @Test
    void withoutATransactionTheSuccessOfEachMemberIsStoredAfterTheRun() {
        submit("withoutTransaction", 100);

        assertOneEffectExcept();
    }
}
