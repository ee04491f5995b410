package org.hatask.integration.durable.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.durable.flow.LimitedTasks.MOST_RUNNING;
import static org.hatask.integration.durable.flow.LimitedTasks.STARTS;
import static org.hatask.integration.durable.flow.LimitedTasks.gate;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.IntStream;
import org.hatask.DurableTask;
import org.hatask.HaSchedules;
import org.hatask.HaTaskTimeoutException;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Tests limits, order and priorities on two nodes with default settings. */
@TasksInH2
@HaClusterTest(
        nodes = 2,
        classes = {EngineAlone.Application.class, LimitedTasks.class})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class LimitedTasksTest {

    static final Duration LONG = Duration.ofSeconds(60);

    final HaTestCluster cluster;
    final HaTasks tasks;
    final TaskOperator operator;

    LimitedTasksTest(HaTestCluster cluster) {
        this.cluster = cluster;
        tasks = cluster.node("n1").bean(HaTasks.class);
        operator = TaskOperator.at(cluster.node("n2"));
    }

    @AfterEach
    void reset() {
        LimitedTasks.reset();
    }

    void awaitSuccess(List<DurableTask> submitted) {
        submitted.forEach(
                task -> assertThat(tasks.result(task.id(), Void.class)).succeedsWithin(LONG));
    }

    static void awaitStarts(String... names) {
        await().atMost(LONG).untilAsserted(() -> assertThat(STARTS).containsExactly(names));
    }

    @Test
    void tasksWithOneLimitNameShareItsConcurrencyInTheCluster() {
        gate("a");
        List<DurableTask> submitted = IntStream.range(0, 12)
                .mapToObj(i -> cluster.node("n" + (1 + i % 2))
                        .bean(HaTasks.class)
                        .prepare(i % 3 == 0 ? "flow.export" : "flow.reconcile", "a")
                        .submit())
                .toList();
        awaitStarts("a", "a");

        gate("a").complete(null);

        awaitSuccess(submitted);
        assertThat(MOST_RUNNING).hasValue(2);
    }

    @Test
    void aRetryKeepsItsPlaceInTheOrderOfItsKey() {
        awaitSuccess(tasks.submitAll(List.of("1", "fail", "3", "4").stream()
                .map(name -> tasks.prepare("flow.apply", "anna", name))
                .toList()));

        assertThat(STARTS).containsExactly("1", "fail", "fail", "3", "4");
    }

    @Test
    void aFinalFailureHaltsOnlyItsKeyUntilAnOperatorActs() {
        DurableTask broken = tasks.prepare("flow.apply", "bert", "broken").submit();
        DurableTask next = tasks.prepare("flow.apply", "bert", "next").submit();
        await().atMost(LONG).until(this::reportsHaltedKey);

        awaitSuccess(List.of(tasks.prepare("flow.apply", "carl", "other").submit()));
        operator.retry(broken.id());
        await().atMost(LONG).until(() -> tasks.find(broken.id()).orElseThrow().state() == TaskState.FAILED);
        operator.command("durable", "cancel", "id=" + broken.id());

        awaitSuccess(List.of(next));
        assertThat(STARTS).containsExactly("broken", "broken", "other", "broken", "broken", "next");
        await().atMost(LONG).until(() -> !reportsHaltedKey());
    }

    private boolean reportsHaltedKey() {
        return Operator.read(operator.node(), "status").toString().contains("of task flow.apply is halted");
    }

    @Test
    void aRateSpacesTheStartsOfAllNodes() {
        List<DurableTask> submitted = IntStream.range(0, 10)
                .mapToObj(i -> cluster.node("n" + (1 + i % 2))
                        .bean(HaTasks.class)
                        .prepare("flow.spaced", "a")
                        .submit())
                .toList();

        awaitSuccess(submitted);

        List<Instant> starts = startTimes(submitted);
        for (int i = 1; i < starts.size(); i++) {
            assertThat(starts.get(i)).isAfterOrEqualTo(starts.get(0).plusMillis(50L * (i - 1)));
        }
    }

    List<Instant> startTimes(List<DurableTask> submitted) {
        return submitted.stream()
                .map(task -> operator.attempts(task.id()).get(0).startedAt())
                .sorted()
                .toList();
    }

    @Test
    void anotherTenantOvertakesABacklog() {
        gate("large");
        tasks.submitAll(IntStream.range(0, 20)
                .mapToObj(i -> tasks.prepare("flow.tenant", "large"))
                .toList());
        awaitStarts("large");
        DurableTask small = tasks.prepare("flow.tenant", "small").submit();
        gate("small");

        gate("large").complete(null);

        await().atMost(LONG).until(() -> STARTS.contains("small"));
        assertThat(STARTS.indexOf("small")).isLessThanOrEqualTo(2);
        operator.command("durable", "cancel", "task=flow.tenant", "state=pending");

        gate("small").complete(null);
        awaitSuccess(List.of(small));
    }

    @Test
    void aHigherPriorityStartsFirst() {
        gate("first");
        tasks.prepare("flow.single", "first").submit();
        awaitStarts("first");
        List<DurableTask> submitted = List.of(
                tasks.prepare("flow.single", "low").priority(-5).submit(),
                tasks.prepare("flow.single", "declared").submit(),
                tasks.prepare("flow.single", "high").priority(5).submit());

        gate("first").complete(null);

        awaitSuccess(submitted);
        assertThat(STARTS).containsExactly("first", "high", "declared", "low");
    }

    @Test
    @Extended
    void workThatOutlastsItsTimeoutKeepsItsSlot() {
        gate("stuck");
        tasks.prepare("flow.brief", "stuck").submit();
        tasks.prepare("flow.async", "stuck").submit();
        awaitStarts("stuck", "stuck");
        tasks.prepare("flow.single", "next").submit();
        tasks.prepare("flow.async", "next").submit();

        // A task without a limit loses its claim two seconds after its timeout.
        await().during(Duration.ofMillis(2800)).until(() -> STARTS.size() == 2);
        gate("stuck").complete(null);

        awaitStarts("stuck", "stuck", "next", "next");
    }

    @Test
    @Extended
    void aWaitForAChildUnderTheOwnExhaustedLimitEndsAtTheTimeout() {
        assertThat(tasks.result(tasks.prepare("flow.parent").submit().id(), Void.class))
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseInstanceOf(HaTaskTimeoutException.class);

        awaitStarts("child");
    }

    @Test
    void aScheduleHasTheKeyAndThePriorityOfItsTask() {
        HaSchedules schedules = cluster.node("n1").bean(HaSchedules.class);
        Timing yearly = Timing.cron("0 0 0 29 2 *", ZoneOffset.UTC);

        schedules.put("flow.sync", "main", yearly, "shop");

        schedules.put("flow.sync", "main", yearly, "other shop");
        operator.command("schedules", "run", "task=flow.sync", "id=main");

        awaitStarts("other shop");
        JsonNode stored = await().until(
                        () -> operator.detail("schedules", "flow.sync", "id=main"),
                        found -> found.hasNonNull("record"));
        assertThat(stored.findValue("key").asText()).isEqualTo("other shop");
        assertThat(stored.findValue("priority").asInt()).isEqualTo(3);

        assertThatIllegalArgumentException()
                .isThrownBy(() -> schedules.put("flow.apply", "main", yearly, "anna", "1"))
                .withMessageContaining("its limit is ordered");
    }

    TaskSubmission replacing(String key, String name) {
        return tasks.prepare("flow.plain", name).idempotencyKey(key).replaceWaiting();
    }

    @Test
    void theFutureOfAReplacedTaskCompletesWithTheNewArguments() {
        DurableTask first =
                replacing("debounce", "old").startAfter(Duration.ofHours(1)).submit();

        List<DurableTask> later = tasks.submitAll(List.of(
                tasks.prepare("flow.plain", "a"), replacing("debounce", "new"), tasks.prepare("flow.plain", "b")));

        assertThat(later.get(1).id()).isEqualTo(first.id());
        awaitSuccess(later);
        assertThat(STARTS).containsExactlyInAnyOrder("a", "new", "b");
    }

    @Test
    void aSuccessorCancelsTheRetryOfItsPredecessor() {
        gate("fail");
        DurableTask first = replacing("update", "fail").submit();
        awaitStarts("fail");
        replacing("update", "second").submit();
        DurableTask last = replacing("update", "third").submit();

        gate("fail").complete(null);

        awaitSuccess(List.of(last));
        assertThat(STARTS).containsExactly("fail", "third");
        assertThat(tasks.find(first.id())).map(DurableTask::state).contains(TaskState.CANCELLED);
    }

    @Test
    void anOperatorsRetryDoesNotRunReplacedArguments() {
        gate("broken");
        DurableTask old =
                tasks.prepare("flow.export", "broken").idempotencyKey("price").submit();
        awaitStarts("broken");
        DurableTask latest = tasks.prepare("flow.export", "new")
                .idempotencyKey("price")
                .replaceWaiting()
                .submit();
        gate("broken").complete(null);
        awaitSuccess(List.of(latest));

        operator.retry(old.id());

        await().atMost(LONG)
                .until(() -> tasks.find(old.id()).orElseThrow().state().isFinished());
        assertThat(STARTS).containsExactly("broken", "new");
        assertThat(tasks.find(old.id())).map(DurableTask::state).contains(TaskState.CANCELLED);
    }

    @Test
    void aTaskThatThrowsAfterItsCancellationDoesNotHaltItsKey() {
        gate("broken");
        DurableTask cancelled = tasks.prepare("flow.apply", "dora", "broken").submit();
        DurableTask next = tasks.prepare("flow.apply", "dora", "next").submit();
        awaitStarts("broken");

        assertThat(tasks.cancel(cancelled.id())).isTrue();
        gate("broken").complete(null);

        await().atMost(LONG)
                .until(() -> tasks.find(cancelled.id()).orElseThrow().state().isFinished());
        assertThat(tasks.find(cancelled.id())).map(DurableTask::state).contains(TaskState.CANCELLED);
        awaitSuccess(List.of(next));
    }

    @Test
    void invalidOptionsFailAtTheCall() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> tasks.prepare("flow.plain", "a").replaceWaiting().submit())
                .withMessageContaining("needs an idempotency key");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> tasks.prepare("flow.plain", "a").priority(1001))
                .withMessageContaining("between -1000 and 1000");
    }
}
