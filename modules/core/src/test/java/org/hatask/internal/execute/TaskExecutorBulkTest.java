package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Partition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;
import org.slf4j.MDC;

/** Tests the runs of a task with {@code bulk}. */
class TaskExecutorBulkTest extends TaskExecutorFixture {

    static class Search {
        @HaTask(delivery = Delivery.DURABLE, bulk = 100, retry = @Retry)
        public void index(List<Long> ids) {}
    }

    private Outcome run(int tasks, Callable<?> body) {
        Attempt attempt = Attempt.ofRun(
                Tasks.of(Search.class, "index"),
                "first",
                1,
                Partition.CLUSTER,
                0,
                nanoTime(),
                "n7",
                "",
                Trace.NONE,
                tasks);
        return executor.submitStored(attempt, BodyInvoker.running(body), Mockito.mock(Journal.class))
                .join();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theIdStepsAndCheckpointsThrowWithARemedy(int tasks) {
        Outcome outcome = run(tasks, () -> {
            TaskContext context = TaskContext.current();
            List<ThrowingCallable> uses = List.of(
                    context::taskId,
                    () -> context.checkpoint(Integer.class),
                    () -> context.saveCheckpoint(1),
                    () -> context.step("mail", () -> {}));
            uses.forEach(use -> assertThatIllegalStateException()
                    .isThrownBy(use)
                    .withMessageContainingAll("bean.index has bulk", "or remove bulk"));
            return "checked";
        });

        assertThat(outcome).isEqualTo(new Outcome.Succeeded("checked"));
    }

    @Test
    void theEngineAndTheLogUseTheIdOfTheFirstTask() {
        Outcome outcome = run(3, () -> RunningAttempts.idOf(TaskContext.current()) + " " + MDC.get("ha.task.id"));

        assertThat(outcome).isEqualTo(new Outcome.Succeeded("first first"));
    }

    @Test
    void aFailedRunCountsAgainstTheNodeOnlyIfItHasOneTask() {
        List<Outcome> reported = new CopyOnWriteArrayList<>();
        runListener = (_, outcome, _, _) -> reported.add(outcome);
        Callable<?> fails = () -> {
            throw new IOException("the index is down");
        };

        assertThat(List.of(run(3, fails), run(1, fails))).hasOnlyElementsOfType(Outcome.Failed.class);
        assertThat(reported).hasExactlyElementsOfTypes(Outcome.Unknown.class, Outcome.Failed.class);
        assertThat(((Outcome.Unknown) reported.getFirst()).cause()).isEqualTo(Outcome.Unknown.Cause.INTERRUPTED);
    }
}
