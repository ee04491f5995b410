package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.BatchJobs.CLOSED;
import static org.hatask.BatchJobs.STARTED;
import static org.hatask.BatchesTest.eventually;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.Transitions;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Tests batches whose stored records are changed behind the engine. */
@HaClusterTest(nodes = 0, classes = BatchRecordsTest.Application.class)
@TasksInH2
@Timeout(900)
class BatchRecordsTest {

    private static volatile TaskStore store;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    static class Application {

        @Bean
        BatchJobs jobs(ObjectProvider<HaTasks> tasks) {
            return new BatchJobs(tasks);
        }
    }

    @BeforeEach
    void reset(HaTestCluster cluster) {
        BatchJobs.reset();
        store = cluster.add("n1", "ha.durable.lease=1h").bean(TaskStore.class);
    }

    @Test
    void aDeletedChildCountsAsFailedAndAMissingChunkIsReported(HaTestCluster cluster) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.batch("close", () -> {
            for (int i = 0; i < 2; i++) {
                tasks.prepare("part", i, "").startAfter(Duration.ofDays(1)).submit();
            }
        });
        eventually(() -> tasks.find(BatchIds.child(id, 0)).isPresent() && tasks.cancel(BatchIds.child(id, 0)));
        tamper(id, change -> change.withDeletedTasks(List.of(BatchIds.child(id, 0))));
        tasks.cancel(BatchIds.child(id, 1));

        eventually(() -> !CLOSED.isEmpty());
        assertThat(CLOSED.get(0).batch())
                .extracting(BatchResult::failed, BatchResult::cancelled)
                .containsExactly(1L, 1L);

        String broken = tasks.batch("close", () -> {
            String child = tasks.submit("part", 1, "x".repeat(300_000)).id();
            BatchJobs.submitParts(tasks, 2);
            tamper(BatchIds.batchOf(child).orElseThrow(), change -> change.withDeletedChunks(Set.of(0)));
        });
        eventually(() ->
                String.valueOf(tasks.findBatch(broken).orElseThrow().problem()).contains("Chunk 0"));
        cluster.node("n1").bean(TaskManager.class).batches().cancel(broken);
        eventually(() -> tasks.findBatch(broken).orElseThrow().state() == BatchState.CANCELLED);
    }

    @Proof
    @Test
    void aCorruptBatchIsReportedInTheStatus(HaTestCluster cluster) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        TaskManager manager = cluster.node("n1").bean(TaskManager.class);
        Instant now = store.now();
        String id = BatchIds.PREFIX + "0".repeat(24);

        store.submitBatch(new BatchRecord(id, 0, BatchState.RUNNING, null, now, now, "not JSON"));

        eventually(() -> store.findBatches(List.of(id)).get(0).state() == BatchState.FAILED);
        assertThat(tasks.findBatch(id).orElseThrow().problem()).contains("corrupt");
        eventually(() -> Stream.ofNullable(manager.status())
                .flatMap(status -> status.stuckBatches().stream())
                .anyMatch(batch -> batch.id().equals(id)));
    }

    @Test
    void aChildThatTheCancellationHasNotReachedDoesNotStart(HaTestCluster cluster) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.batch("close", () -> tasks.prepare("part", 1, "")
                .startAfter(Duration.ofMinutes(5))
                .submit());
        eventually(() -> tasks.findBatch(id).orElseThrow().state() == BatchState.RUNNING);

        // The batch is not due, so no sweep cancels the child.
        tamper(
                id,
                change -> BatchChange.of(inState(
                        change.batch(), BatchState.CANCELLING, change.batch().owner())));
        cluster.moveClock(Duration.ofMinutes(5));

        eventually(
                () -> store.find(List.of(BatchIds.child(id, 0))).get(0).state().isFinal());
        assertThat(STARTED).isEmpty();
        eventually(() -> tasks.findBatch(id).orElseThrow().state() == BatchState.CANCELLED);
    }

    @Test
    void aScheduledParentThatIsRetriedAtOnceDoesNotWaitForItsOwnBatch(HaTestCluster cluster) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        CompletableFuture<BatchRecord> staging = new CompletableFuture<>();
        BatchJobs.script = (own, context) -> {
            context.saveCheckpoint("saved");
            staging.complete(store.listBatches(Set.of(), null, 1).get(0));
            throw new IllegalStateException("every attempt");
        };
        String template =
                tasks.prepare("parent").startAfter(Duration.ofDays(1)).submit().id();
        TaskRecord call = store.find(List.of(template)).get(0);
        store.submit(List.of(TaskRecord.submitted(
                        "run",
                        "parent",
                        call.signature(),
                        call.arguments(),
                        store.now(),
                        "n1",
                        null,
                        Duration.ZERO,
                        null,
                        1)
                .withSchedule(new ScheduledRun("s", store.now()))));
        eventually(() -> tasks.findBatch("run")
                .filter(batch -> batch.state() == BatchState.ABANDONED)
                .isPresent());
        assertThat(staging.join().owner()).isNotNull();

        BatchJobs.script = (own, context) -> BatchJobs.submitParts(own, 1);
        TaskRecord retried = Transitions.retry(store.find(List.of("run")).get(0), store.now());
        tamper(staging.join().id(), change -> BatchChange.of(inState(
                        change.batch(), BatchState.STAGING, staging.join().owner()))
                .withReplaced(List.of(retried)));

        eventually(() -> CLOSED.size() == 1);
    }

    private static BatchRecord inState(BatchRecord batch, BatchState state, @Nullable String owner) {
        return new BatchRecord(
                batch.id(),
                batch.version(),
                state,
                owner,
                batch.createdAt(),
                store.now().plus(Duration.ofDays(1)),
                batch.details());
    }

    private static void tamper(String batch, UnaryOperator<BatchChange> change) {
        eventually(() -> store.changeBatch(
                change.apply(BatchChange.of(store.findBatches(List.of(batch)).get(0)))));
    }
}
