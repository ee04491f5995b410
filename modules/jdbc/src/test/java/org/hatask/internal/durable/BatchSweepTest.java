package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.BatchState;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what nodes see while a cancellation has reached only some children. */
class BatchSweepTest {

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final AtomicLong seconds = new AtomicLong(1000);
    private final TaskStore store = stores.openWithClock(() -> Instant.ofEpochSecond(seconds.get()));

    @SuppressWarnings("NullAway") // A sweep needs neither the registry nor the cluster.
    private final BatchSteps steps =
            new BatchSteps(store, null, null, Duration.ofDays(1), (batch, now) -> false, id -> {}, task -> {});

    private String runningBatch(@Nullable String parentId, int children) {
        Batch batch = Batch.create(Batch.idFor(String.valueOf(parentId)), store.now());
        batch.parent = new Batch.Parent("parent", parentId, 1, "incarnation", null, null);
        batch.then = StagedTask.child(0, task("then"));
        batch.size = new Batch.Size(children, 0, children);
        batch.state = BatchState.RUNNING;
        List<TaskRecord> tasks = new ArrayList<>();
        for (int i = 0; i < children; i++) {
            batch.unsettle(i, 1);
            tasks.add(task(BatchIds.child(batch.id(), i)));
        }
        batch.writes = batch.writes.withSubmitted(tasks);
        batch.write(store, store.now());
        return batch.id();
    }

    private TaskRecord task(String id) {
        return TaskRecord.submitted(id, "part", "()", "[]", store.now(), "n1", null, Duration.ZERO, null, 1);
    }

    @Test
    void theCountsAdvanceDuringASweep() {
        String id = runningBatch(null, 1000);
        steps.change(id, batch -> BatchSteps.cancel(batch, store.now()));

        for (int page = 0; page < 2; page++) {
            seconds.incrementAndGet();
            steps.advance(store.findBatches(List.of(id)).get(0));
        }

        assertThat(Batch.find(store, id).orElseThrow().status().cancelled()).isBetween(1L, 999L);
    }

    @Test
    void theChildrenOfAnInnerBatchSeeTheCancellationAfterASecond() {
        String outer = runningBatch(null, 1);
        String child = BatchIds.child(runningBatch(BatchIds.child(outer, 0), 1), 0);
        CancellingBatches cancelling = new CancellingBatches(store, () -> TimeUnit.SECONDS.toNanos(seconds.get()));
        assertThat(cancelling.contains(child)).isFalse();

        steps.change(outer, batch -> BatchSteps.cancel(batch, store.now()));

        assertThat(cancelling.contains(child)).as("answered without a read").isFalse();
        seconds.incrementAndGet();
        assertThat(cancelling.contains(child)).isTrue();
        assertThat(cancelling.contains("another task")).isFalse();
    }
}
