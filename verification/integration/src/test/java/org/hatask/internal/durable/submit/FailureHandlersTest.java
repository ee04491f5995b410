package org.hatask.internal.durable.submit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.Delivery.DURABLE;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.value.FailedTaskValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests which changes submit which handler, on nodes with different tasks. The clock stands still. */
class FailureHandlersTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
    private static final TaskFailure THREW = new TaskFailure(TaskFailure.Kind.THREW, "no", null);

    static class Jobs {
        @HaTask(name = "mail", delivery = DURABLE, onFailure = "refund")
        public void mail(String to) {}

        @HaTask(name = "mail", delivery = DURABLE)
        public void mailWithoutHandler(String to) {}

        @HaTask(name = "refund", delivery = DURABLE, priority = -1000, retry = @Retry(maxAttempts = 4))
        public void refund(FailedTask failed) {}

        @HaTask(name = "alert", delivery = DURABLE)
        public void alert(FailedTask failed) {}
    }

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final TaskStore store = stores.openWithClock(() -> NOW);
    private final AtomicInteger lastId = new AtomicInteger();
    private final FailureHandlers withHandler = node(null, "mail", "refund");
    private final FailureHandlers withDefault = node("alert", "mailWithoutHandler", "refund", "alert");
    private final FailureHandlers withoutTasks = node(null);

    private FailureHandlers node(String defaultHandler, String... methods) {
        return new FailureHandlers(
                store,
                new TaskRegistry(
                        Stream.of(methods)
                                .map(method -> Tasks.of(Jobs.class, method))
                                .toList(),
                        Map.of(),
                        defaultHandler),
                new ClusterState(aNode("n1", "i1").build(), Runnable::run),
                () -> "h" + lastId.incrementAndGet());
    }

    private TaskRecord submit(FailureHandlers node, String arguments) {
        TaskRecord task = TaskRecord.draft(
                        "d" + lastId.incrementAndGet(), "mail", arguments, NOW, "n1", null, Duration.ZERO, null, 2)
                .toRecord();
        String handler = node.registry()
                .find("mail")
                .map(mail -> OnFailure.describe(node.registry(), mail, false))
                .orElse(null);
        return store.submit(List.of(task.edit(draft -> draft.onFailure = handler)))
                .get(0);
    }

    private TaskRecord change(FailureHandlers node, TaskRecord task, UnaryOperator<TaskRecord> transition) {
        store.change(
                List.of(task.id()),
                stored -> stored.equals(task) ? transition.apply(stored) : stored,
                node::handlerFor);
        return store.find(List.of(task.id())).get(0);
    }

    private TaskRecord start(TaskRecord task) {
        return change(withoutTasks, task, waiting -> waiting.claimedBy(new Lease("w.1", "n2"), NOW, 0, NodeLoss.RERUN));
    }

    private TaskRecord fail(FailureHandlers node, TaskRecord task) {
        return change(node, start(task), running -> Transitions.markFailed(running, NOW, THREW, null));
    }

    private List<TaskRecord> waiting(String name) {
        return store.find(store.list(new TaskQuery(name, Set.of(TaskState.PENDING), null, 100)).stream()
                .map(TaskRecord::id)
                .toList());
    }

    private List<FailedTask> refunds() {
        return waiting("refund").stream()
                .map(handler -> FailureSnapshot.read(handler.arguments(), withHandler.registry(), Tasks.CODEC))
                .toList();
    }

    @Test
    void aNodeWithoutTheTaskSubmitsTheHandlerWithItsSettingsAndTheContextOfTheCaller() {
        TaskRecord task = change(
                withHandler,
                submit(withHandler, "[\"ann\"]"),
                stored -> stored.edit(draft -> draft.context = "tenant"));

        fail(withoutTasks, task);

        assertThat(waiting("refund")).singleElement().satisfies(handler -> {
            assertThat(handler.failureOf()).isEqualTo(task.id());
            assertThat(handler.maxAttempts()).isEqualTo(4);
            assertThat(handler.flow().priority()).isEqualTo(-1000);
            assertThat(handler.context()).isEqualTo("tenant");
        });
        assertThat(refunds())
                .containsExactly(new FailedTaskValue(
                        task.id(),
                        "mail",
                        null,
                        List.of("ann"),
                        FailedTask.Reason.THREW,
                        "no",
                        null,
                        1,
                        "n2",
                        null,
                        null,
                        NOW));
    }

    @Test
    void theHandlerOfAMemberGetsTheIdOfItsBatch() {
        TaskRecord member = submit(withHandler, "[\"ann\"]").edit(draft -> {
            draft.id = "member";
            draft.batch = new BatchMember("batch", 0, false);
        });

        fail(withHandler, store.submit(List.of(member)).get(0));

        assertThat(refunds()).extracting(FailedTask::batchId).containsExactly("batch");
    }

    @Test
    void theHandlerOfEitherVersionPrecedesTheDefaultHandler() {
        fail(withHandler, submit(withDefault, "[\"ann\"]"));
        fail(withDefault, submit(withHandler, "[\"bob\"]"));

        assertThat(waiting("refund")).hasSize(2);
        assertThat(waiting("alert")).isEmpty();
    }

    @Test
    void aRepeatedWriteAndLaterChangesSubmitNoSecondHandler() {
        TaskRecord running = start(submit(withHandler, "[\"ann\"]"));
        UnaryOperator<TaskRecord> failure = task -> Transitions.markFailed(task, NOW, THREW, null);

        change(withHandler, running, failure);
        change(withHandler, change(withHandler, running, failure), Transitions::dismissFailure);

        assertThat(refunds()).hasSize(1);
    }

    @Test
    void afterAnOperatorsRetryOnlyTheLastFailedAttemptSubmitsAnotherHandler() {
        TaskRecord task = change(
                withHandler,
                fail(withHandler, submit(withHandler, "[\"ann\"]")),
                failed -> Transitions.retry(failed, NOW));
        UnaryOperator<TaskRecord> retryable = running -> Transitions.markFailed(running, NOW, THREW, Duration.ZERO);

        task = change(withHandler, start(task), retryable);
        assertThat(refunds()).hasSize(1);
        change(withHandler, start(task), retryable);

        assertThat(refunds()).extracting(FailedTask::attempts).containsExactlyInAnyOrder(1, 3);
    }

    @Test
    void aTaskThatKillsItsNodesIsReportedWhenItIsParked() {
        UnaryOperator<TaskRecord> lost = running -> Transitions.markLost(running, NOW, "Lost.", 2);

        TaskRecord task = change(withoutTasks, start(submit(withHandler, "[\"ann\"]")), lost);
        assertThat(refunds()).isEmpty();
        change(withoutTasks, start(task), lost);

        assertThat(refunds()).extracting(FailedTask::reason).containsExactly(FailedTask.Reason.PARKED);
    }

    @Test
    void aHandlerDoesNotStartWithoutTheArguments() {
        fail(withHandler, submit(withHandler, "[{"));

        assertThatExceptionOfType(CodecException.class).isThrownBy(this::refunds);
    }

    @Test
    void theFailedRunOfAScheduleIsReportedWithItsPlannedTime() {
        TaskRecord run = TaskRecord.draft("s", "mail", "[\"ann\"]", NOW, "n1", null, Duration.ZERO, null, 1)
                .toRecord()
                .edit(draft -> draft.schedule = new ScheduledRun("", NOW.minusSeconds(7200)));

        fail(withHandler, store.submit(List.of(run)).get(0));

        assertThat(refunds()).extracting(FailedTask::scheduledTime).containsExactly(NOW.minusSeconds(7200));
    }

    @Test
    void largeValuesAreLeftOutSoThatTheHandlerFits() {
        TaskFailure large = new TaskFailure(TaskFailure.Kind.THREW, "no", "x".repeat(1000));

        change(
                withHandler,
                start(submit(withHandler, "[\"ann\"]")),
                running -> Transitions.markFailed(running, NOW, large, null));
        fail(withHandler, submit(withHandler, "[\"" + "x".repeat(990) + "\"]"));

        assertThat(waiting("refund")).allMatch(store::fits);
        assertThat(refunds()).extracting(FailedTask::arguments).containsExactlyInAnyOrder(List.of("ann"), null);
    }

    @Test
    void theDefaultHandlerGetsTheFailureOfAnotherHandlerButNotItsOwn() {
        fail(withDefault, submit(withHandler, "[\"ann\"]"));

        fail(withDefault, waiting("refund").get(0));
        assertThat(waiting("alert")).hasSize(1);
        fail(withDefault, waiting("alert").get(0));

        assertThat(waiting("alert")).isEmpty();
    }

    @Test
    void aTaskWithACorruptHandlerDescriptionFailsWithoutAHandler() {
        String json = "{\"handler\":{\"task\":\"%s\",\"maxAttempts\":%d,\"priority\":%d}}";
        assertThat(OnFailure.read(json.formatted("refund", 1, 0))).isPresent();
        for (String corrupt : List.of(
                "",
                "{\"handler\":{}}",
                json.formatted("refund", 0, 0),
                json.formatted("refund", 1, 1001),
                json.formatted("re\\u0000fund", 1, 0),
                json.formatted("x".repeat(256), 1, 0))) {
            String id = start(submit(withoutTasks, "[]")).id();
            stores.jdbc().update("UPDATE ha_task SET on_failure = ? WHERE id = ?", corrupt, id);

            TaskRecord failed = change(
                    withoutTasks,
                    store.find(List.of(id)).get(0),
                    running -> Transitions.markFailed(running, NOW, THREW, null));

            assertThat(failed.state()).isEqualTo(TaskState.FAILED);
        }
        assertThat(waiting(null)).isEmpty();
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> FailureSnapshot.read("{}", withHandler.registry(), Tasks.CODEC));
    }
}
