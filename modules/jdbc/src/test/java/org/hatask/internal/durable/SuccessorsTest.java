package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SuccessorsTest {

    private static final Lease LEASE = new Lease("w.1", "n1");

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final TaskStore store = stores.open();
    private final Successors successors = new Successors(store, Duration.ofMinutes(1));

    private TaskRecord submit(String id, String predecessor) {
        return store.submit(List.of(TaskRecord.submitted(
                                id, "task", "()void", "[]", store.now(), "n1", null, Duration.ZERO, null, 1)
                        .withFlow(new TaskFlow(null, 0, false, predecessor))))
                .get(0);
    }

    @Test
    void allWaitingPredecessorsAreCancelled() {
        submit("first", null);
        submit("second", "first");

        assertThat(successors.replacementStep(
                        submit("third", "second").claimedBy(LEASE, store.now(), 0, NodeLoss.RERUN)))
                .isNull();

        assertThat(store.find(List.of("first", "second")))
                .extracting(TaskRecord::state)
                .containsOnly(TaskState.CANCELLED);
    }

    @Test
    void aSuccessorWaitsIfAnEarlierTaskWasClaimedAgain() {
        store.replace(List.of(submit("first", null).claimedBy(LEASE, store.now(), 0, NodeLoss.RERUN)));
        submit("second", "first");
        TaskRecord third = submit("third", "second").claimedBy(LEASE, store.now(), 0, NodeLoss.RERUN);

        // The second call finds the direct predecessor already cancelled.
        for (int i = 0; i < 2; i++) {
            TaskRecord released = successors.replacementStep(third).apply(third);

            assertThat(released.state()).isEqualTo(TaskState.PENDING);
            assertThat(released.dueAt()).isAfter(store.now());
        }
        assertThat(store.find(List.of("first")).get(0).state()).isEqualTo(TaskState.RUNNING);
    }
}
