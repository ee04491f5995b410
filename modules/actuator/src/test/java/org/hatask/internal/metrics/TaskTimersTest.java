package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

class TaskTimersTest {

    @SuppressWarnings("unused")
    static class Desk {
        @HaTask
        public void task() {}

        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        public void index(List<Long> ids) {}
    }

    private static final Node NODE = aNode("n1", "i1").build();

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final AtomicInteger lookups = new AtomicInteger();
    private final TaskDefinition task = Tasks.of(Desk.class, "task");
    private boolean registryFails;
    private final TaskTimers timers = new TaskTimers(this::registry);

    private MeterRegistry registry() {
        lookups.incrementAndGet();
        if (registryFails) {
            throw new IllegalStateException("not yet");
        }
        return registry;
    }

    private Attempt attempt(int number) {
        return new Attempt(task, "t1", number, 0, 0, "n1");
    }

    private void call() {
        TaskObserver.CallObserver call = timers.callStarted(task, "t1");
        TaskObserver.AttemptObserver tried = call.attemptStarted(NODE, attempt(1), true);
        TaskObserver.RunObserver run = timers.runStarted(attempt(1), TaskObserver.AttemptOrigin.LOCAL);
        run.finished(new Outcome.Succeeded(null), 4_000_000);
        tried.finished(new Outcome.Succeeded(null), 14_000_000);
        call.finished(TaskObserver.CallResult.SUCCEEDED, null, 31_000_000);
    }

    private double millis(String timer) {
        return registry.get(timer).timer().totalTime(TimeUnit.MILLISECONDS);
    }

    @Test
    void callsAttemptsAndExecutionsAreTimedSeparately() {
        call();

        assertThat(millis("ha.task.calls")).isEqualTo(31);
        assertThat(millis("ha.task.attempts")).isEqualTo(14);
        assertThat(millis("ha.task.executions")).isEqualTo(4);
    }

    private void runInBulk(int tasks, int number, Outcome outcome) {
        Attempt attempt = Attempt.ofRun(
                Tasks.of(Desk.class, "index"), "t1", number, Partition.CLUSTER, 0, 0, "n1", "", Trace.NONE, tasks);
        timers.runStarted(attempt, TaskObserver.AttemptOrigin.DURABLE).finished(outcome, 4_000_000);
    }

    private long count(String timer, String outcome) {
        return registry.get(timer).tag("outcome", outcome).timer().count();
    }

    @Test
    void aJoinedRunCountsItsTasksAndIsTimedOnce() {
        runInBulk(7, 2, new Outcome.Succeeded(null));

        assertThat(count("ha.task.executions", "succeeded")).isEqualTo(7);
        assertThat(registry.get("ha.task.executions").timer().mean(TimeUnit.MILLISECONDS))
                .isEqualTo(4);
        assertThat(registry.get("ha.task.reexecutions").counter().count()).isEqualTo(7);
        assertThat(millis("ha.task.bulk")).isEqualTo(4);
    }

    @Test
    void aTaskOfAFailedRunCountsAsFailedOnlyIfItHasRunAlone() {
        Outcome failed = Outcome.Failed.of(new IllegalStateException());
        runInBulk(7, 1, failed);
        runInBulk(1, 2, failed);

        assertThat(count("ha.task.executions", "failed")).isOne();
        assertThat(count("ha.task.bulk", "failed")).isEqualTo(2);
    }

    @Test
    void theRegistryIsAskedForAMeterOnceAndNotAtEveryCall() {
        for (int i = 0; i < 1000; i++) {
            call();
        }

        assertThat(lookups).hasValue(3);
        assertThat(registry.get("ha.task.calls").timer().count()).isEqualTo(1000);
    }

    @Test
    void aFailureToCreateAMeterDoesNotFailTheCall() {
        registryFails = true;
        call();

        registryFails = false;
        call();

        assertThat(registry.get("ha.task.calls").timer().count()).isOne();
    }

    @Test
    void aRefusedAttemptThatIsSentAgainCountsAsARefusalAndNotAsARetry() {
        TaskObserver.CallObserver call = timers.callStarted(task, "t1");
        call.attemptStarted(NODE, attempt(1), true).finished(new Outcome.NotSent("x"), 1);
        call.attemptStarted(NODE, attempt(1), true).finished(new Outcome.Unknown("x", true), 1);
        assertThat(registry.find("ha.task.retries").counter()).isNull();
        call.attemptStarted(NODE, attempt(2), true).finished(new Outcome.NotSent("x"), 1);
        call.attemptStarted(NODE, attempt(2), true).finished(new Outcome.Succeeded("x"), 1);

        assertThat(registry.get("ha.task.retries")
                        .tag("reason", "timed_out")
                        .counter()
                        .count())
                .isOne();
        assertThat(registry.get("ha.task.refusals")
                        .tag("reason", "not_sent")
                        .counter()
                        .count())
                .isEqualTo(2);
    }
}
