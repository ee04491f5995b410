package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.hatask.BatchState;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class BatchStagingTest {

    private static final String ID = Batch.idFor("parent");

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final TaskStore store = stores.open();

    private BatchStaging stagingWithChild(@Nullable String parentId, int attempt, String arguments) {
        BatchStaging staging = new BatchStaging(
                store,
                new BatchStaging.Position(ID, new Batch.Size(0, 0, 0)),
                new Batch.Parent("parent", parentId, attempt, "incarnation", null, null),
                StagedTask.child(0, task("then", "")),
                () -> true,
                closed -> {});
        staging.add(List.of(id -> task(id, arguments)));
        return staging;
    }

    private TaskRecord task(String id, String arguments) {
        return TaskRecord.submitted(id, "part", "()", arguments, store.now(), "n1", null, Duration.ZERO, null, 1);
    }

    @Test
    void aSupersededAttemptCannotOverwriteTheChildrenOfItsSuccessor() {
        BatchStaging frozen = stagingWithChild("parent", 1, "first");
        stagingWithChild("parent", 2, "second").seal();

        assertThatThrownBy(frozen::seal).hasMessageContaining("superseded");
        assertThat(store.chunk(ID, 0).orElseThrow()).contains("second");
    }

    @Test
    void aDirectCallThatIsRepeatedAfterItsSuccessChangesNothing() {
        stagingWithChild(null, 1, "first").seal();
        stagingWithChild(null, 2, "second").seal();

        assertThat(store.chunk(ID, 0).orElseThrow()).contains("first");
        assertThat(Batch.find(store, ID).orElseThrow().state).isEqualTo(BatchState.RELEASING);
    }

    @Test
    void aSubmissionAfterTheParentHasFinishedIsRejected() {
        BatchStaging staging = stagingWithChild("parent", 1, "first");
        staging.seal();

        assertThatThrownBy(() -> staging.add(List.of(id -> task(id, "late")))).hasMessageContaining("already finished");
    }

    @Test
    void retentionKeepsAParentUntilItsBatchWasChecked() {
        Instant tomorrow = store.now().plus(Duration.ofDays(1));
        assertThat(Batches.limitPruning(store, tomorrow)).isEqualTo(tomorrow);
        Instant beforeSuccess = store.now();

        stagingWithChild("parent", 1, "first").seal();

        assertThat(Batches.limitPruning(store, tomorrow)).isBefore(beforeSuccess);
    }
}
