package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.TaskResultException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ThenHandoverTest {

    private static final TaskDefinition TASK = Tasks.of(Jobs.class, "then");

    static class Jobs {

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then() {}
    }

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final TaskStore store = stores.open();
    private final TaskRecord then = TaskRecord.submitted(
                    "id", "then", "()", "", store.now(), "n1", null, Duration.ZERO, null, 1)
            .edit(draft -> draft.batch = new BatchMember("batch", null, false))
            .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN);

    private boolean handsOverTo(Map<String, Integer> tasks) {
        Node other = mock();
        when(other.tasks()).thenReturn(tasks);
        Outcome.Failed failed =
                new Outcome.Failed(new TaskResultException("unreadable", "child", null, null, null), List.of());
        ArgumentCodec codec = mock();
        when(codec.writeErrorForStore(TASK, failed)).thenReturn(new byte[0]);
        ClaimedTask claimed = new ClaimedTask("w.1", TASK, then, 0, 0, List.of());
        TaskRecord after = new OutcomeRules(store, codec, new TaskRegistry(List.of()), () -> List.of(other))
                .step(claimed, failed, null)
                .apply(then);
        return after.state() == TaskState.PENDING && after.failures() == 0;
    }

    @Test
    void aThenTaskWaitsOnlyForAMemberThatHasBothTasks() {
        assertThat(handsOverTo(Map.of("then", 1, "child", 1))).isTrue();
        assertThat(handsOverTo(Map.of("then", 1))).isFalse();
        assertThat(handsOverTo(Map.of("child", 1))).isFalse();
    }
}
