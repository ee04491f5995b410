package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.StoredRecurrence;
import org.hatask.internal.durable.model.TaskRecord;
import org.junit.jupiter.api.Test;

/** Tests a record with a corrupt recurrence in a store that cannot detect the corruption, such as a custom store. */
class CorruptRecurrenceTest {

    static final StoredRecurrence CORRUPT = new StoredRecurrence("{garbage", "[]");

    private final MemoryTaskStore store = new MemoryTaskStore(Clock.systemUTC(), 1000);
    private final Schedules schedules =
            new Schedules(store, mock(), mock(), mock(), () -> "id", Duration.ofMinutes(1), mock(), event -> {});
    private final TaskRecord corrupt = withCorruptRule(TaskRecord.submitted(
            "t", "task", "()void", "[]", store.now(), "a", Schedules.KEY + " daily", Duration.ZERO, null, 1));
    private final TaskRecord running = corrupt.leasedTo(new Lease("a.1", "a")).started(store.now(), 0, NodeLoss.FAIL);

    static TaskRecord withCorruptRule(TaskRecord task) {
        return new TaskRecord(
                task.id(),
                task.version(),
                task.task(),
                task.signature(),
                task.arguments(),
                task.state(),
                task.submittedAt(),
                task.submittedBy(),
                task.key(),
                task.dueAt(),
                null,
                task.maxAttempts(),
                0,
                0,
                0,
                task.lease(),
                false,
                task.attempts(),
                null,
                null,
                null,
                null,
                null,
                null,
                CORRUPT,
                task.flow(),
                null);
    }

    @Test
    void aClaimedRunIsParkedAndKeepsItsRule() {
        TaskRecord parked =
                Objects.requireNonNull(schedules.replacementStep(running)).apply(running);
        FailureLog.logIfFailed(running, parked, null);

        assertThat(parked.state()).isEqualTo(TaskState.PARKED);
        assertThat(parked.failedAt()).isNotNull();
        assertThat(parked.recurrence()).isEqualTo(CORRUPT);
    }

    @Test
    void theLeaseCheckOfTheWorkerDoesNotFail() {
        assertThat(TaskRuns.mayRunElsewhere(running, Instant.now())).isFalse();
    }

    @Test
    void theListOfSchedulesOmitsTheRecord() {
        store.submit(List.of(corrupt));

        assertThat(schedules.list(10)).isEmpty();
    }

    @Test
    void anOperatorCanCancelTheRecord() {
        assertThat(Transitions.cancel(corrupt, store.now()).state()).isEqualTo(TaskState.CANCELLED);
    }
}
