package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.jdbc.tasks.SampleRecords.cancel;
import static org.hatask.internal.jdbc.tasks.SampleRecords.dismissed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failedForGood;
import static org.hatask.internal.jdbc.tasks.SampleRecords.parked;
import static org.hatask.internal.jdbc.tasks.SampleRecords.succeeded;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.hatask.BatchState;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ChildCounts;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks the batches of a {@link TaskStore}. Extend this JUnit class in the same way as
 * {@link TaskStoreConformanceTest}.
 */
@NullMarked
@Timeout(120)
public abstract class BatchConformanceTest {

    private static final String TEXT = "a \"text\" with\nÜ, \0 and \uD83D\uDE00";

    private TaskStore store;
    private Instant now;

    /** Creates the tests. */
    protected BatchConformanceTest() {}

    /** Creates an empty store, never null. Called before each test, and the store is closed after the test. */
    protected abstract TaskStore newStore();

    @BeforeEach
    void open() {
        store = newStore();
        now = store.now();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void aBatchIsReadBackUnchanged() {
        BatchRecord first = batch(BatchState.STAGING, null, 0);
        BatchRecord second =
                new BatchRecord(newId(), 0, BatchState.RUNNING, "owner", now, now.plusSeconds(9), TEXT.repeat(9000));
        store.submitBatch(first);
        write(BatchChange.of(second));

        assertThat(store.findBatches(List.of(first.id(), second.id(), newId())))
                .containsExactlyInAnyOrder(first.withVersion(1), second.withVersion(1));
        assertThat(store.findBatches(List.of())).isEmpty();
    }

    @Test
    void aChangeWithAnOutdatedVersionWritesNothing() {
        BatchRecord created = batch(BatchState.STAGING, null, 0);
        List<TaskRecord> children = children(created, 3);
        BatchRecord first =
                write(BatchChange.of(created).withChunks(Map.of(0, "kept")).withSubmitted(children.subList(0, 2)));
        BatchRecord second = write(BatchChange.of(first).withReplaced(List.of(cancel(find(created, 1), now))));

        for (BatchRecord outdated : List.of(created, first, second.withVersion(3))) {
            assertThat(store.changeBatch(new BatchChange(
                            outdated,
                            Map.of(1, "new"),
                            Set.of(0),
                            children.subList(2, 3),
                            List.of(cancel(find(created, 0), now)),
                            List.of(children.get(1).id()))))
                    .isFalse();
        }

        assertThat(store.findBatches(List.of(created.id()))).containsExactly(second);
        assertThat(store.chunk(created.id(), 0)).contains("kept");
        assertThat(store.chunk(created.id(), 1)).isEmpty();
        assertThat(store.countChildren(created.id(), 0, 3)).isEqualTo(new ChildCounts(1, 0, 1, 0));
    }

    @Test
    void onlyOneOfSeveralConcurrentChangesIsMade() {
        BatchRecord batch = batch(BatchState.RELEASING, null, 0);
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try {
            for (int version = 0; version < 5; version++) {
                BatchChange change = BatchChange.of(batch.withVersion(version))
                        .withSubmitted(List.of(task(BatchIds.child(batch.id(), version))));
                List<CompletableFuture<Boolean>> results = IntStream.range(0, 3)
                        .mapToObj(i -> CompletableFuture.supplyAsync(() -> store.changeBatch(change), threads))
                        .toList();

                assertThat(results.stream().map(CompletableFuture::join)).containsOnlyOnce(true);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void chunksAreOverwrittenAndDeleted() {
        String large = TEXT.repeat(20_000);
        BatchRecord other =
                write(BatchChange.of(batch(BatchState.STAGING, null, 0)).withChunks(Map.of(1, "other")));
        BatchRecord batch =
                write(BatchChange.of(batch(BatchState.STAGING, null, 0)).withChunks(Map.of(0, "a", 1, "b", 2, large)));

        write(BatchChange.of(batch).withChunks(Map.of(0, "")).withDeletedChunks(Set.of(1, 7)));

        assertThat(store.chunk(batch.id(), 0)).contains("");
        assertThat(store.chunk(batch.id(), 1)).isEmpty();
        assertThat(store.chunk(batch.id(), 2)).contains(large);
        assertThat(store.chunk(other.id(), 1)).contains("other");
    }

    @Test
    void aTaskWithAnOutdatedVersionIsSkipped() {
        BatchRecord batch = released(2);

        write(BatchChange.of(batch)
                .withReplaced(List.of(cancel(find(batch, 0), now).withVersion(7), cancel(find(batch, 1), now))));

        assertThat(find(batch, 0).state()).isEqualTo(TaskState.PENDING);
        assertThat(find(batch, 1).state()).isEqualTo(TaskState.CANCELLED);
    }

    @Test
    void aSubmittedTaskKeepsItsKeyAndPriority() {
        BatchRecord batch = batch(BatchState.RELEASING, null, 0);
        TaskRecord child = children(batch, 1).get(0).withFlow(new TaskFlow("tenant", 7, true, null));

        write(BatchChange.of(batch).withSubmitted(List.of(child)));

        assertThat(find(batch, 0).withVersion(0)).isEqualTo(child);
    }

    @Test
    void childrenAreCountedWithinTheRange() {
        released(3);
        BatchRecord batch = released(12);
        write(BatchChange.of(batch).withSubmitted(List.of(task(BatchIds.then(batch.id(), 1)))));
        replace(succeeded(running(batch, 0), now, "1"));
        replace(succeeded(running(batch, 1), now, "1"));
        replace(failedForGood(running(batch, 2), now));
        replace(dismissed(failedForGood(running(batch, 3), now)));
        replace(parked(running(batch, 4), now, "no"));
        replace(cancel(find(batch, 5), now));
        replace(running(batch, 6));

        for (int i = 0; i < 2; i++) {
            assertThat(store.countChildren(batch.id(), 0, 5000)).isEqualTo(new ChildCounts(6, 2, 1, 2));
            assertThat(store.countChildren(batch.id(), 1, 10)).isEqualTo(new ChildCounts(4, 1, 1, 2));
            assertThat(store.countChildren(batch.id(), 5000, 10_000)).isEqualTo(new ChildCounts(0, 0, 0, 0));
            store.runMaintenance();
        }
    }

    @Test
    void onlyAChangeDeletesTheMembersOfABatch() {
        BatchRecord batch = released(3);
        String then = BatchIds.then(batch.id(), 1);
        String noMember = then + "-other";
        store.submit(List.of(task(then), task(noMember))).forEach(task -> replace(cancel(task, now)));
        replace(succeeded(running(batch, 0), now, "1"));
        store.runMaintenance();

        assertThat(store.prune(now.plusSeconds(3600), 100)).isEqualTo(1);
        replace(cancel(find(batch, 1), now));
        List<String> ids =
                List.of(find(batch, 0).id(), find(batch, 1).id(), find(batch, 2).id(), then, noMember);
        assertThat(store.find(ids)).hasSize(4);

        write(BatchChange.of(batch).withDeletedTasks(ids));
        assertThat(store.find(ids)).extracting(TaskRecord::state).containsExactly(TaskState.PENDING);
    }

    @Test
    void aBatchIsDeletedOnlyWithItsCurrentVersion() {
        BatchRecord first = write(BatchChange.of(batch(BatchState.SUCCEEDED, "owner", 0)));
        BatchRecord second = write(BatchChange.of(first));

        store.deleteBatch(first);
        assertThat(store.findBatches(List.of(first.id()))).hasSize(1);

        store.deleteBatch(second);
        assertThat(store.changeBatch(BatchChange.of(second))).isFalse();
        assertThat(store.listBatches(Set.of(), null, 10)).isEmpty();
        assertThat(store.dueBatches(now, 10)).isEmpty();
        assertThat(store.countBatches("owner")).isEmpty();
    }

    @Test
    void batchesAreFoundByTheirTimes() {
        BatchRecord third = write(BatchChange.of(batch(BatchState.RUNNING, null, 3)));
        BatchRecord first = write(BatchChange.of(batch(BatchState.RUNNING, null, 1)));
        BatchRecord second = write(BatchChange.of(batch(BatchState.FAILED, null, 2)));

        assertThat(store.dueBatches(now, 10)).isEmpty();
        assertThat(store.dueBatches(second.checkAt(), 10)).containsExactly(first, second);
        assertThat(store.dueBatches(third.checkAt(), 1)).containsExactly(first);
        assertThat(store.listBatches(Set.of(), null, 2)).containsExactly(third, second);
        assertThat(store.listBatches(Set.of(BatchState.RUNNING), null, 9)).containsExactly(third, first);
        assertThat(store.listBatches(Set.of(), new TaskQuery.Position(third.createdAt(), third.id()), 9))
                .containsExactly(second, first);
    }

    @Test
    void batchesAreCountedByTheirCurrentOwner() {
        write(BatchChange.of(batch(BatchState.RUNNING, "a", 0)));
        write(BatchChange.of(batch(BatchState.RUNNING, "a", 0)));
        write(BatchChange.of(batch(BatchState.RUNNING, "b", 0)));
        BatchRecord failed = write(BatchChange.of(batch(BatchState.FAILED, "a", 0)));
        assertThat(store.countBatches("a")).isEqualTo(Map.of(BatchState.RUNNING, 2, BatchState.FAILED, 1));

        write(BatchChange.of(new BatchRecord(failed.id(), 1, BatchState.FAILED, null, now, now, "")));

        assertThat(store.countBatches("a")).isEqualTo(Map.of(BatchState.RUNNING, 2));
    }

    private static String newId() {
        return BatchIds.PREFIX + UUID.randomUUID().toString().replace("-", "").substring(0, 24);
    }

    private BatchRecord batch(BatchState state, @Nullable String owner, int seconds) {
        return new BatchRecord(newId(), 0, state, owner, now.plusSeconds(seconds), now.plusSeconds(seconds), TEXT);
    }

    private BatchRecord released(int children) {
        BatchRecord batch = batch(BatchState.RUNNING, null, 0);
        return write(BatchChange.of(batch).withSubmitted(children(batch, children)));
    }

    private List<TaskRecord> children(BatchRecord batch, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> task(BatchIds.child(batch.id(), i)))
                .toList();
    }

    private TaskRecord task(String id) {
        return TaskRecord.submitted(id, "part", "()", "[]", now, "n1", null, Duration.ZERO, null, 1);
    }

    private TaskRecord find(BatchRecord batch, int index) {
        return store.find(List.of(BatchIds.child(batch.id(), index))).get(0);
    }

    private TaskRecord running(BatchRecord batch, int index) {
        return find(batch, index).claimedBy(new Lease("w.1", "n1"), now, 0, NodeLoss.RERUN);
    }

    private void replace(TaskRecord changed) {
        assertThat(TestWrites.write(store, changed)).isTrue();
    }

    private BatchRecord write(BatchChange change) {
        assertThat(store.changeBatch(change)).isTrue();
        return change.batch().withVersion(change.batch().version() + 1);
    }
}
