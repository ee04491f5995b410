package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalEventPublisher;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A task of a transaction that the store cannot join runs once after the commit, or is parked. */
@HaClusterTest(nodes = 2, classes = UnjoinedSubmissionTest.Application.class)
@TasksInH2
class UnjoinedSubmissionTest {

    private static final Queue<String> SENT = new ConcurrentLinkedQueue<>();

    record Order(String id) {}

    static class Mails {

        @TransactionalEventListener
        @HaTask(name = "confirm", delivery = Delivery.DURABLE, onFailure = "refund")
        public void confirm(Order order) {
            SENT.add(order.id());
        }

        @HaTask(name = "refund", delivery = Delivery.DURABLE)
        public void refund(FailedTask failed) {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Mails.class)
    static class Application {}

    enum Way {
        OTHER_DATA_SOURCE,
        REACTIVE,
        REACTIVE_EVENT
    }

    private final Order order = new Order(UUID.randomUUID().toString());
    private HaTestCluster cluster;
    private HaTestNode caller;
    private HaTasks tasks;
    private List<String> earlier = List.of();

    @BeforeEach
    void start(HaTestCluster started) {
        cluster = started;
        caller = cluster.node("n2");
        tasks = cluster.node("n1").bean(HaTasks.class);
        earlier = stored().stream().map(DurableTask::id).toList();
    }

    @AfterEach
    void noFailureHandlerWasSubmitted() {
        assertThat(tasks.list("refund", Set.of(), null, 1)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aCommitRunsTheTaskOnceWithoutAnAlarm(Way way) {
        commit(way, () -> {
            assertThat(stored()).singleElement().satisfies(task -> {
                assertThat(tasks.retry(task.id())).isFalse();
                assertThat(tasks.runNow(task.id())).isFalse();
            });
            assertThat(alarms()).isEmpty();
        });

        assertRanOnce();
    }

    @ParameterizedTest
    @EnumSource
    void aCommitThatIsRolledBackLeavesNothing(Way way) {
        assertThatThrownBy(() -> commit(way, () -> {
                    throw new IllegalStateException("constraint");
                }))
                .hasMessage("constraint");

        assertThat(stored()).isEmpty();
    }

    @Test
    void aReactiveRollbackStoresNothing() {
        Mono<Void> work = prepare().submitReactive().then(Mono.error(new IllegalStateException("no stock")));

        assertThatThrownBy(() -> reactive(work, () -> {})).hasMessage("no stock");
        assertThat(stored()).isEmpty();
    }

    @Test
    void withoutATransactionAnEventLoopSubmitsReactively() {
        prepare().submitReactive().subscribeOn(Schedulers.parallel()).block();

        assertRanOnce();
    }

    @Test
    void aPlainCallOnAnEventLoopIsAdvisedOnlyTheReactiveSubmission() {
        Mono<Void> call = Mono.fromRunnable(() -> caller.bean(Mails.class).confirm(order));

        assertThatThrownBy(() -> call.subscribeOn(Schedulers.parallel()).block())
                .hasMessageContaining("submitReactive()")
                .hasMessageNotContaining("boundedElastic");
    }

    @ParameterizedTest
    @EnumSource
    void theTaskOfANodeThatDiesAtTheCommitIsParked(Way way) {
        Throwable failure = catchThrowable(() -> commit(way, () -> cluster.kill("n2")));
        assertThat(failure instanceof StoreUnavailableException).isEqualTo(way == Way.OTHER_DATA_SOURCE);
        cluster.restart("n2");

        DurableTask parked = awaitParked();
        assertThat(parked.error()).contains("If the transaction has committed, retry");
        assertThat(alarms()).containsExactly(parked.id());
        assertThat(SENT).doesNotContain(order.id());
        tasks.retry(parked.id());
        assertRanOnce();
    }

    @Test
    void anUnknownOutcomeParksTheTaskAndARetryKeepsItsDelay() {
        Instant due = store().now().plus(Duration.ofDays(3));
        assertThatThrownBy(() -> onOtherDataSource(() -> prepare().startAt(due).submit(), () -> {
                    throw new TransactionSystemException("no answer", new SQLException());
                }))
                .hasMessage("no answer");

        String id = awaitParked().id();
        tasks.retry(id);
        assertThat(tasks.find(id).orElseThrow().dueAt()).isEqualTo(due);
        tasks.cancel(id);
    }

    @Test
    void aFrozenNodeReplacesItsParkedPlaceholder() {
        commit(Way.OTHER_DATA_SOURCE, this::awaitParked);

        assertRanOnce();
    }

    @Test
    void aFrozenNodeDoesNotRepeatWhatAnOperatorHasRetried() {
        commit(Way.OTHER_DATA_SOURCE, () -> {
            tasks.retry(awaitParked().id());
            assertRanOnce();
        });

        assertRanOnce();
    }

    @Test
    void aDuplicateDuringACommitSurvivesItsRollback() {
        Consumer<HaTasks> submit =
                on -> on.prepare("confirm", order).idempotencyKey(order.id()).submit();
        assertThatThrownBy(() -> onOtherDataSource(() -> submit.accept(caller.bean(HaTasks.class)), () -> {
                    submit.accept(tasks);
                    throw new IllegalStateException("constraint");
                }))
                .hasMessage("constraint");

        assertRanOnce();
    }

    @Test
    void replacementsInOneTransactionLeaveOneTask() {
        TaskSubmission debounced = prepare().idempotencyKey(order.id()).replaceWaiting();
        debounced.startAfter(Duration.ofDays(1));

        onOtherDataSource(() -> caller.bean(HaTasks.class).submitAll(List.of(debounced, debounced)), () -> {});

        assertThat(stored()).extracting(DurableTask::idempotencyKey).containsExactly(order.id());
        tasks.cancel(stored().get(0).id());
    }

    private TaskSubmission prepare() {
        return caller.bean(HaTasks.class).prepare(() -> caller.bean(Mails.class).confirm(order));
    }

    private List<DurableTask> stored() {
        return tasks.list("confirm", Set.of(), null, 100).stream()
                .filter(task -> !earlier.contains(task.id()))
                .toList();
    }

    private TaskStore store() {
        return cluster.node("n1").bean(TaskStore.class);
    }

    private List<String> alarms() {
        return store().failedRuns("confirm", 10).stream().map(run -> run.id()).toList();
    }

    private DurableTask awaitParked() {
        cluster.moveClock(Duration.ofMinutes(1));
        return awaitOnlyTask(TaskState.PARKED);
    }

    private void assertRanOnce() {
        awaitOnlyTask(TaskState.SUCCEEDED);
        assertThat(SENT).containsOnlyOnce(order.id());
        assertThat(alarms()).isEmpty();
    }

    private DurableTask awaitOnlyTask(TaskState state) {
        await().atMost(TestNodes.TIMEOUT)
                .untilAsserted(() ->
                        assertThat(stored()).extracting(DurableTask::state).containsExactly(state));
        return stored().get(0);
    }

    /** Submits the task in a transaction, and runs the action in place of the database's commit. */
    private void commit(Way way, Runnable atCommit) {
        switch (way) {
            case OTHER_DATA_SOURCE ->
                onOtherDataSource(() -> caller.bean(Mails.class).confirm(order), atCommit);
            case REACTIVE -> reactive(prepare().submitReactive(), atCommit);
            case REACTIVE_EVENT ->
                reactive(new TransactionalEventPublisher(caller.context()).publishEvent(order), atCommit);
        }
    }

    @SuppressWarnings("serial")
    private static void onOtherDataSource(Runnable work, Runnable atCommit) {
        new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")) {
                    @Override
                    protected void doCommit(DefaultTransactionStatus status) {
                        // The action stands for other nodes and operators, which are not in this transaction.
                        Mono.fromRunnable(atCommit)
                                .subscribeOn(Schedulers.boundedElastic())
                                .block();
                    }
                })
                .executeWithoutResult(status -> work.run());
    }

    @SuppressWarnings("serial")
    private static void reactive(Mono<Void> work, Runnable atCommit) {
        TransactionalOperator operator = TransactionalOperator.create(new AbstractReactiveTransactionManager() {
            @Override
            protected Object doGetTransaction(TransactionSynchronizationManager manager) {
                return new Object();
            }

            @Override
            protected Mono<Void> doBegin(
                    TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
                return Mono.empty();
            }

            @Override
            protected Mono<Void> doCommit(
                    TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
                return Mono.<Void>fromRunnable(atCommit)
                        .subscribeOn(Schedulers.boundedElastic())
                        .publishOn(Schedulers.parallel());
            }

            @Override
            protected Mono<Void> doRollback(
                    TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
                return Mono.empty();
            }
        });
        operator.transactional(work).subscribeOn(Schedulers.parallel()).block();
    }
}
