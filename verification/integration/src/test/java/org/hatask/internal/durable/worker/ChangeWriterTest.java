package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.hatask.NodeLoss;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.internal.durable.FlakyStore.NetworkState;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.ChangeWriter.WriteResult;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.AdditionalAnswers;
import org.mockito.Mockito;

@Timeout(60)
class ChangeWriterTest {

    private static final String WORKER = "w.1";
    private static final Lease LEASE = new Lease(WORKER, "n1");

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final DurableStore store = stores.open();
    private final FlakyStore flaky = new FlakyStore(store);
    private final ChangeWriter writer =
            new ChangeWriter(EngineInternals.writer(flaky.store()), () -> false, "ha-durable-writer");

    @BeforeEach
    void register() {
        store.workers().register(WORKER, "n1", "i1", Duration.ofMinutes(1));
    }

    @AfterEach
    void end() {
        writer.close();
    }

    private ClaimedTask claimed(String id) {
        store.submit(List.of(TaskRecord.draft(id, "task", "[]", store.now(), "n1", null, Duration.ZERO, null, 2)
                .toRecord()));
        TaskRecord pending = kept(id);
        TaskRecord leased = pending.claimedBy(LEASE, store.now(), 0, NodeLoss.RERUN);
        assertThat(TestWrites.write(store, leased)).isTrue();
        return new ClaimedTask(WORKER, Mockito.mock(TaskDefinition.class), kept(id), 0, 0, List.of(), null);
    }

    private TaskRecord kept(String id) {
        return store.find(List.of(id)).get(0);
    }

    private CompletableFuture<WriteResult> start(ClaimedTask claimed) {
        return writer.change(claimed, record -> Transitions.withProgress(record, "started"));
    }

    private CompletableFuture<WriteResult> succeed(ClaimedTask claimed) {
        return writer.change(claimed, record -> Transitions.markSucceeded(record, store.now(), "1"));
    }

    private static WriteResult get(CompletableFuture<WriteResult> written) throws Exception {
        return written.get(20, TimeUnit.SECONDS);
    }

    @Test
    void changesOfOneTaskAreWrittenInOrder() throws Exception {
        ClaimedTask claimed = claimed("a");
        List<CompletableFuture<WriteResult>> all = new ArrayList<>();
        all.add(start(claimed));
        for (int i = 0; i < 20; i++) {
            String text = "step " + i;
            all.add(writer.change(claimed, record -> Transitions.withProgress(record, text)));
        }
        all.add(succeed(claimed));

        for (CompletableFuture<WriteResult> one : all) {
            assertThat(get(one)).isEqualTo(WriteResult.WRITTEN);
        }
        assertThat(kept("a").state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(kept("a").progress()).isEqualTo("step 19");
        assertThat(claimed.record()).isEqualTo(kept("a"));
    }

    @Test
    void checkpointsOutlastAnOutageAndARejectedOneFailsAlone() throws Exception {
        ClaimedTask good = claimed("good");
        flaky.set(NetworkState.DISCONNECTED);
        start(claimed("other"));
        CompletableFuture<WriteResult> rejected = checkpoint(claimed("bad"), null);
        CompletableFuture<WriteResult> saved = checkpoint(good, "1");

        flaky.set(NetworkState.CONNECTED);

        assertThat(get(saved)).isEqualTo(WriteResult.WRITTEN);
        await().until(rejected::isCompletedExceptionally);
        assertThat(store.journal().checkpoint(good.record()))
                .map(JournalStore.Entry::text)
                .contains("1");
        succeed(good);
        assertThat(get(checkpoint(good, "2"))).isEqualTo(WriteResult.TOO_LATE);
    }

    private CompletableFuture<WriteResult> checkpoint(ClaimedTask claimed, String text) {
        return writer.save(claimed, new JournalStore.Entry(claimed.record(), JournalStore.Kind.CHECKPOINT, text, 0));
    }

    @Test
    void writeWhoseAnswerGotLostIsRecognizedAndNotMadeTwice() throws Exception {
        flaky.set(NetworkState.RESPONSES_LOST, Set.of("succeed", "change")::contains);
        CompletableFuture<WriteResult> success = succeed(claimed("a"));
        await().until(() -> kept("a").state() == TaskState.SUCCEEDED);
        flaky.set(NetworkState.RESPONSES_LOST, "change"::equals);
        CompletableFuture<WriteResult> failure =
                writer.change(claimed("b"), record -> Transitions.markOutcomeUnknown(record, store.now(), "no"));
        await().until(() -> kept("b").state() == TaskState.RETRY_WAIT);
        assertThat(List.of(success, failure)).noneMatch(CompletableFuture::isDone);

        flaky.set(NetworkState.CONNECTED);

        assertThat(List.of(get(success), get(failure))).containsOnly(WriteResult.WRITTEN);
        assertThat(kept("a").attempts()).hasSize(1);
        assertThat(kept("b").failures()).isOne();
    }

    @Test
    void aFailedWriteIsRepeatedWhenTheStoreRecovers() throws Exception {
        ClaimedTask claimed = claimed("a");
        ClaimedTask other = claimed("b");
        get(start(claimed));
        flaky.set(NetworkState.DISCONNECTED);
        CompletableFuture<WriteResult> ended = succeed(claimed);
        CompletableFuture<WriteResult> begun = start(other);
        await().during(Duration.ofMillis(300)).until(() -> !ended.isDone() && !begun.isDone());

        flaky.set(NetworkState.CONNECTED);

        assertThat(get(ended)).isEqualTo(WriteResult.WRITTEN);
        assertThat(get(begun)).isEqualTo(WriteResult.WRITTEN);
        assertThat(kept("a").state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(kept("b").state()).isEqualTo(TaskState.RUNNING);
    }

    @Test
    void transitionIsAppliedAgainAfterAConcurrentChange() throws Exception {
        ClaimedTask claimed = claimed("a");
        get(start(claimed));
        TestWrites.write(store, Transitions.cancel(kept("a"), store.now()));

        assertThat(get(writer.change(
                        claimed,
                        record -> record.cancelRequested()
                                ? Transitions.markCancelled(record, store.now())
                                : Transitions.markSucceeded(record, store.now(), "1"))))
                .isEqualTo(WriteResult.WRITTEN);
        assertThat(kept("a").state()).isEqualTo(TaskState.CANCELLED);
    }

    @Test
    void changeOfATaskClaimedByAnotherWorkerComesTooLate() throws Exception {
        ClaimedTask claimed = claimed("a");
        get(start(claimed));
        TestWrites.write(store, Transitions.markLost(kept("a"), store.now(), "it died", 2));
        TestWrites.write(store, kept("a").claimedBy(new Lease("other.1", "n2"), store.now(), 0, NodeLoss.RERUN));
        TaskRecord others = kept("a");

        assertThat(get(succeed(claimed))).isEqualTo(WriteResult.TOO_LATE);
        assertThat(kept("a")).isEqualTo(others);
    }

    @Test
    void changeOfATaskThatTheSameWorkerHasClaimedAgainComesTooLate() throws Exception {
        ClaimedTask claimed = claimed("a");
        get(start(claimed));
        TestWrites.write(store, Transitions.markLost(kept("a"), store.now(), "it died", 2));
        TestWrites.write(store, kept("a").claimedBy(LEASE, store.now(), 0, NodeLoss.RERUN));

        assertThat(get(succeed(claimed))).isEqualTo(WriteResult.TOO_LATE);
        assertThat(kept("a").state()).isEqualTo(TaskState.RUNNING);
    }

    @Test
    void changeAfterTheLastChangeComesTooLate() throws Exception {
        ClaimedTask claimed = claimed("a");
        start(claimed);
        succeed(claimed);

        assertThat(get(writer.change(claimed, record -> Transitions.withProgress(record, "late"))))
                .isEqualTo(WriteResult.TOO_LATE);
    }

    @Test
    void illegalTransitionOfAHeldTaskFailsInsteadOfComingTooLate() {
        ClaimedTask running = claimed("a");

        assertThatThrownBy(() -> get(writer.change(running, record -> Transitions.retry(record, store.now()))))
                .hasCauseInstanceOf(IllegalStateException.class);
    }

    @Test
    void changesThatArriveDuringAWriteFormOneBatch() throws Exception {
        DurableStore observed = Mockito.spy(store);
        JournalStore journal = Mockito.mock(JournalStore.class, AdditionalAnswers.delegatesTo(store.journal()));
        Mockito.doReturn(journal).when(observed).journal();
        List<ClaimedTask> tasks =
                IntStream.range(0, 50).mapToObj(i -> claimed("t" + i)).toList();
        for (ClaimedTask task : tasks.subList(1, 50)) {
            get(checkpoint(task, "1"));
        }
        tasks.forEach(task -> task.onCheckpointCommitted(1));
        tasks.get(1).onCheckpointCommitted(2);
        CompletableFuture<Void> writing = new CompletableFuture<>();
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        try (ChangeWriter batching = new ChangeWriter(EngineInternals.writer(observed), () -> false, "batching")) {
            batching.change(claimed("first"), record -> {
                writing.complete(null);
                proceed.join();
                return record;
            });
            writing.join();
            for (ClaimedTask task : tasks) {
                batching.change(task, record -> Transitions.markSucceeded(record, store.now(), "1"));
            }
            proceed.complete(null);

            assertThat(batching.close(Duration.ofSeconds(20))).isTrue();
        }
        Mockito.verify(observed).succeed(Mockito.argThat((List<TaskRecord> batch) -> batch.size() == 50));
        Mockito.verify(journal, Mockito.only()).checkpointNumbers(Mockito.any());
        assertThat(tasks).filteredOn(ClaimedTask::hasLostCheckpoint).isEqualTo(tasks.subList(0, 2));
    }

    @Test
    void taskThatTheStoreRefusesDoesNotHoldUpTheOthers() throws Exception {
        ClaimedTask bad = claimed("a");
        ClaimedTask good = claimed("b");
        get(start(bad));
        get(start(good));
        flaky.set(NetworkState.DISCONNECTED);
        CompletableFuture<WriteResult> refused = writer.change(bad, record -> {
            throw new TaskStoreException("too large", null);
        });
        CompletableFuture<WriteResult> written = succeed(good);
        flaky.set(NetworkState.CONNECTED);

        assertThatThrownBy(() -> get(refused)).isInstanceOf(ExecutionException.class);
        assertThat(get(written)).isEqualTo(WriteResult.WRITTEN);
    }

    @Test
    void aLockedTaskDoesNotBlockTheOthers() throws Exception {
        ClaimedTask locked = claimed("a");
        Connection lock = stores.lock("a");
        flaky.set(NetworkState.DISCONNECTED);
        List<CompletableFuture<WriteResult>> others = new ArrayList<>();
        CompletableFuture<WriteResult> never = succeed(locked);
        for (String id : List.of("b", "c", "d")) {
            others.add(start(claimed(id)));
        }
        flaky.set(NetworkState.CONNECTED);

        for (CompletableFuture<WriteResult> one : others) {
            assertThat(get(one)).isEqualTo(WriteResult.WRITTEN);
        }
        assertThat(get(start(claimed("e")))).isEqualTo(WriteResult.WRITTEN);
        assertThat(never).isNotDone();

        lock.close();
        assertThat(writer.close(Duration.ofSeconds(20))).isTrue();
        assertThat(get(never)).isEqualTo(WriteResult.WRITTEN);
    }

    @Test
    void closingWritesPendingChangesAndRejectsNewOnes() throws Exception {
        ClaimedTask claimed = claimed("a");
        get(start(claimed));
        flaky.set(NetworkState.DISCONNECTED);
        CompletableFuture<WriteResult> ended = succeed(claimed);
        await().until(() -> kept("a").state() == TaskState.RUNNING);
        flaky.set(NetworkState.CONNECTED);

        assertThat(writer.close(Duration.ofSeconds(20))).isTrue();

        assertThat(get(ended)).isEqualTo(WriteResult.WRITTEN);
        assertThat(get(start(claimed))).isEqualTo(WriteResult.TOO_LATE);
    }

    @Test
    void closingDoesNotWaitForEverForAStoreThatIsGone() throws Exception {
        ClaimedTask claimed = claimed("a");
        get(start(claimed));
        flaky.set(NetworkState.DISCONNECTED);
        CompletableFuture<WriteResult> ended = succeed(claimed);

        assertThat(writer.close(Duration.ofMillis(200))).isFalse();

        assertThat(get(ended)).isEqualTo(WriteResult.TOO_LATE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChangeWaitsForAnUnavailableOrRejectingStoreUntilAnInterrupt(boolean rejects) throws Exception {
        DurableStore gone = (DurableStore) Proxy.newProxyInstance(
                DurableStore.class.getClassLoader(),
                new Class<?>[] {DurableStore.class},
                (proxy, method, arguments) -> {
                    Thread.currentThread().interrupt();
                    throw rejects
                            ? new SchemaException("no table", "Create it.", null)
                            : new StoreUnavailableException("gone", null);
                });
        ClaimedTask claimed = claimed("a");

        try (ChangeWriter interrupted = new ChangeWriter(EngineInternals.writer(gone), () -> false, "interrupted")) {
            assertThat(get(interrupted.change(claimed, record -> Transitions.withProgress(record, "started"))))
                    .isEqualTo(WriteResult.TOO_LATE);
        }
    }
}
