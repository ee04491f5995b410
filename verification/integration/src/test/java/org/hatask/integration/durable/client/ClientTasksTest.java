package org.hatask.integration.durable.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.PENDING;
import static org.hatask.TaskState.RUNNING;
import static org.hatask.TaskState.SUCCEEDED;
import static org.hatask.integration.durable.client.Rendering.ALERTS;
import static org.hatask.integration.durable.client.Rendering.BULK_RUNS;
import static org.hatask.integration.durable.client.Rendering.DEFAULT_HANDLER;
import static org.hatask.integration.durable.client.Rendering.STARTS;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.hatask.BatchState;
import org.hatask.DurableTask;
import org.hatask.FailedTask;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.StoreInternals;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.durable.client.Rendering.NewInvoice;
import org.hatask.integration.durable.client.Rendering.NewPrinter;
import org.hatask.integration.durable.client.Rendering.Renderer;
import org.hatask.internal.durable.DurableStore;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the stored work of a client. Each test starts with only the client. */
@TasksInH2
@HaClusterTest(nodes = 0, classes = Rendering.class)
@Timeout(120)
@Extended
class ClientTasksTest {

    private static final Duration LONG = Duration.ofSeconds(40);
    private static final Duration A_MOMENT = Duration.ofMillis(300);

    private HaTestCluster cluster;
    private HaTestNode api;
    private HaTasks tasks;
    private Renderer renderer;
    private TransactionTemplate transaction;

    @BeforeEach
    void startTheClient(HaTestCluster empty) {
        Rendering.reset();
        cluster = empty;
        api = cluster.add("api", Rendering.API);
        tasks = api.bean(HaTasks.class);
        renderer = api.bean(Renderer.class);
        transaction = new TransactionTemplate(api.bean(PlatformTransactionManager.class));
    }

    @AfterEach
    void openTheGate() {
        Rendering.openGate();
    }

    private TaskState state(DurableTask task) {
        return tasks.find(task.id()).orElseThrow().state();
    }

    private void awaitState(DurableTask task, TaskState expected) {
        await().atMost(LONG).untilAsserted(() -> assertThat(state(task)).isEqualTo(expected));
    }

    private static void awaitStarts(int count) {
        await().atMost(LONG)
                .during(A_MOMENT)
                .untilAsserted(() -> assertThat(STARTS).hasSize(count));
    }

    private static void awaitOneAlert(DurableTask task, FailedTask.Reason reason) {
        await().atMost(LONG).during(A_MOMENT).until(() -> ALERTS.size() == 1);
        assertThat(ALERTS.getFirst().id()).isEqualTo(task.id());
        assertThat(ALERTS.getFirst().reason()).isEqualTo(reason);
    }

    @Test
    void aCommittedSubmissionRunsOnceAndARolledBackOneNever() {
        cluster.add("worker");

        transaction.executeWithoutResult(status -> {
            renderer.pdf("rolled back");
            status.setRollbackOnly();
        });
        transaction.executeWithoutResult(_ -> renderer.pdf("committed"));

        awaitStarts(1);
        assertThat(STARTS).containsExactly("committed");
        assertThat(tasks.list("pdf", Set.of(), 10)).singleElement().satisfies(task -> {
            assertThat(task.submittedBy()).isEqualTo("api");
            assertThat(task.node()).isEqualTo("worker");
        });
    }

    @Test
    void theOptionsOfPrepareReachAWorkerThatJoinsLater() {
        DurableTask first =
                tasks.prepare(() -> renderer.pdf("first")).idempotencyKey("a").submit();
        DurableTask duplicate =
                tasks.prepare("pdf", "duplicate").sharedIdempotencyKey("a").submit();
        tasks.prepare("pdf", "replaced").idempotencyKey("b").submit();
        tasks.prepare("pdf", "newest").idempotencyKey("b").replaceWaiting().submit();
        tasks.prepare("pdf", "urgent").priority(5).submit();
        tasks.prepare("pdf", "reactive").priority(-5).submitReactive().block();
        DurableTask later =
                tasks.prepare("pdf", "later").startAfter(Duration.ofHours(1)).submit();
        DurableTask cancelled = tasks.prepare("pdf", "cancelled")
                .startAt(Instant.now().plus(Duration.ofHours(1)))
                .submit();
        assertThat(duplicate.id()).isEqualTo(first.id());
        assertThat(tasks.find("pdf", "a")).map(DurableTask::id).contains(first.id());

        cluster.add("worker");

        awaitStarts(4);
        assertThat(STARTS).containsExactly("urgent", "first", "newest", "reactive");
        assertThat(tasks.cancel(cancelled.id())).isTrue();
        assertThat(tasks.runNow(later.id())).isTrue();
        awaitState(later, SUCCEEDED);
        assertThat(state(cancelled)).isEqualTo(CANCELLED);
    }

    @Test
    void futuresCompleteAndARunningTaskIsCancelled() {
        CompletableFuture<String> early = renderer.title("a");
        cluster.add("worker");

        assertThat(early).succeedsWithin(LONG).isEqualTo("Title of a");
        assertThat(renderer.title("")).failsWithin(LONG).withThrowableThat().withMessageContaining("no name");
        assertThat(tasks.result(tasks.prepare("title", "b").submit().id(), String.class))
                .succeedsWithin(LONG)
                .isEqualTo("Title of b");

        DurableTask running = tasks.prepare("hold", "running").submit();
        awaitStarts(1);
        assertThat(tasks.cancel(running.id())).isTrue();
        awaitState(running, CANCELLED);
    }

    @Test
    void aClientRecoversALostTaskButLeavesAFailureToTheNextWorker() {
        cluster.add("worker");
        DurableTask again = tasks.prepare("hold", "again").submit();
        DurableTask once = tasks.prepare("once", "once").submit();
        DurableTask unwanted = tasks.prepare("once", "unwanted").submit();
        awaitStarts(3);

        cluster.kill("worker");

        awaitState(again, PENDING);
        tasks.cancel(unwanted.id());
        awaitState(unwanted, CANCELLED);
        assertThat(state(once)).isEqualTo(RUNNING);

        Rendering.openGate();
        cluster.add("next", DEFAULT_HANDLER);
        awaitState(again, SUCCEEDED);
        awaitState(once, FAILED);
        awaitOneAlert(once, FailedTask.Reason.OUTCOME_UNKNOWN);
    }

    @Test
    void aLimitedTaskKeepsItsClaimWhileTheLastWorkerMayStillRunIt() {
        HaNode worker = cluster.add("worker", "ha.durable.lease=5m")
                .bean(HaCluster.class)
                .self();
        DurableTask limited = tasks.prepare("limited", "page").submit();
        awaitStarts(1);

        cluster.cut("worker");

        await().atMost(LONG).during(A_MOMENT).until(() -> StoreInternals.countLeases(api.context()) == 1);
        assertThat(state(limited)).isEqualTo(RUNNING);
        StoreInternals.endLease(api.context(), worker);
        awaitState(limited, PENDING);
    }

    @Test
    void aClientAloneChangesNoHistoryOrScheduleAndLeavesTheExpiryToTheNextWorker() {
        cluster.add("worker", "ha.tasks[pdf].retention=1h");
        DurableTask finished = tasks.prepare("pdf", "finished").submit();
        awaitState(finished, SUCCEEDED);
        DurableStore store = api.bean(DurableStore.class);
        await().atMost(LONG).until(() -> store.retentions().containsKey("pdf"));
        cluster.stop("worker");
        HaSchedules schedules = api.bean(HaSchedules.class);
        schedules.put("pdf", "due", Timing.fixedDelay(Duration.ofHours(1)).startingAt(Instant.now()), "scheduled");
        DurableTask late =
                tasks.prepare("pdf", "late").timeToLive(Duration.ofMillis(1)).submit();

        // The jobs that the client must not run would have a round in this time.
        await().atMost(LONG).during(Duration.ofSeconds(6)).untilAsserted(() -> {
            assertThat(tasks.list("pdf", Set.of(), 10))
                    .extracting(DurableTask::state)
                    .containsExactlyInAnyOrder(SUCCEEDED, PENDING);
            assertThat(store.retentions()).isEqualTo(Map.of("pdf", Duration.ofHours(1)));
            assertThat(schedules.find("cleanUp").orElseThrow().ended()).isFalse();
        });

        cluster.add("next", DEFAULT_HANDLER);
        awaitOneAlert(late, FailedTask.Reason.EXPIRED);
        awaitStarts(2);
        assertThat(STARTS).containsExactly("finished", "scheduled");
    }

    @Test
    void theWorkerRaisesALimitBesideAnOldClient() {
        tasks.submitAll(IntStream.range(0, 12)
                .mapToObj(i -> tasks.prepare("limited", "page " + i))
                .toList());

        cluster.add("worker", "ha.limits.cpu.concurrency=10", "ha.durable.slots=16");

        awaitStarts(10);
    }

    @Test
    void anOrderedKeyKeepsTheOrderOfCommitsThatWereMadeWithoutAWorker() {
        transaction.executeWithoutResult(_ -> {
            renderer.apply("a", "submitted first");
            CompletableFuture.runAsync(
                            () -> transaction.executeWithoutResult(_ -> renderer.apply("a", "committed first")))
                    .join();
        });
        tasks.prepare("apply", "a", "last").priority(5).submit();
        assertThatThrownBy(() ->
                        api.bean(HaSchedules.class).put("apply", "a", Timing.fixedRate(Duration.ofHours(1)), "a", ""))
                .hasMessageContaining("its limit is ordered");

        cluster.add("worker");

        awaitStarts(3);
        assertThat(STARTS).containsExactly("committed first", "submitted first", "last");
    }

    @Test
    void aTaskWithANewFieldWaitsUntilTheWorkerHasThatField() {
        cluster.add("worker", DEFAULT_HANDLER);

        NewPrinter printer = api.bean(NewPrinter.class);
        DurableTask invoice = tasks.prepare(() -> printer.print(new NewInvoice("Ada", "French")))
                .submit();

        await().atMost(LONG)
                .untilAsserted(
                        () -> assertThat(tasks.find(invoice.id()).orElseThrow().error())
                                .contains("language"));
        assertThat(state(invoice)).isEqualTo(PENDING);
        cluster.restart("worker", Rendering.NEW_WORKER);
        awaitState(invoice, SUCCEEDED);
        assertThat(STARTS).containsExactly("Ada in French");
        assertThat(ALERTS).isEmpty();
    }

    @Test
    void theWorkerJoinsTheBulkTasksOfAClient() {
        List<Long> ids = LongStream.range(0, 50).boxed().toList();
        ids.forEach(id -> renderer.index(List.of(id)));

        cluster.add("worker");

        await().atMost(LONG)
                .until(() -> tasks.list("index", Set.of(SUCCEEDED), 100).size() == ids.size());
        assertThat(BULK_RUNS.stream().flatMap(List::stream)).containsExactlyInAnyOrderElementsOf(ids);
        assertThat(BULK_RUNS).hasSizeLessThan(ids.size() / 5);
    }

    @Test
    void aClientReleasesTheChildrenOfItsBatchAndAWorkerFinishesTheBatch() {
        transaction.executeWithoutResult(status -> {
            tasks.batch("zip", () -> renderer.pdf("rolled back"));
            status.setRollbackOnly();
        });
        String batch = transaction.execute(_ -> tasks.batch("zip", () -> {
            renderer.pdf("page");
            renderer.pdf("page");
        }));

        await().atMost(LONG).until(() -> tasks.list("pdf", Set.of(PENDING), 10).size() == 2);
        cluster.add("worker");

        await().atMost(LONG).until(() -> tasks.findBatch(batch).orElseThrow().state() == BatchState.SUCCEEDED);
        assertThat(STARTS).containsExactly("page", "page", "zip of 2");
    }

    @Test
    void aClientChangesSchedules() {
        cluster.add("worker");
        HaSchedules schedules = api.bean(HaSchedules.class);
        Instant tomorrow = Instant.now().plus(Duration.ofDays(1));

        schedules.put("pdf", "daily", Timing.fixedRate(Duration.ofDays(1)).startingAt(tomorrow), "daily");
        schedules.runNow("pdf", "daily", null);
        schedules.runNow("cleanUp");

        awaitStarts(1);
        await().atMost(LONG).until(() -> cluster.runsOf("cleanUp").size() == 1);
        assertThat(schedules.pause("pdf", "daily")).isTrue();
        assertThat(schedules.remove("pdf", "daily")).isTrue();
        assertThat(cluster.node("worker").bean(HaSchedules.class).find("pdf", "daily"))
                .isEmpty();
    }

    /** No worker claims a task while any registration has the id of another database server. */
    @Test
    void aClientDoesNotKeepTheWorkersFromClaimingAfterADatabaseFailover() {
        cluster.add("worker");
        JdbcTemplate jdbc = new JdbcTemplate(api.bean(DataSource.class));
        assertThat(jdbc.update("UPDATE ha_worker SET server_id = 42")).isEqualTo(2);

        awaitState(tasks.prepare("pdf", "after the failover").submit(), SUCCEEDED);
    }
}
