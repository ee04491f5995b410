package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.spy;

import java.time.Clock;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.AwaitedTasks;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** Runs a claim loop with one slot on the engine of a real node. The test starts the jobs of the loop, and moves its clock. */
@HaClusterTest(classes = OrderedPrefetchTest.Application.class, nodes = 1)
@TasksInH2
@Extended
class OrderedPrefetchTest {

    private static final String ORDERED = "ledger.ordered";
    private static final WorkerSettings SETTINGS =
            new WorkerSettings(Duration.ofMinutes(5), 1, Duration.ofSeconds(1), Duration.ofDays(1));
    private static final List<String> STARTS = new CopyOnWriteArrayList<>();
    private static volatile CompletableFuture<Void> gate;
    private static Engine engine;

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final AtomicLong nanos = new AtomicLong(System.nanoTime());
    private final Map<Job, Runnable> actions = new EnumMap<>(Job.class);
    private TaskStore store;
    private BackgroundJobs jobs;
    private ClaimLoop loop;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Ledger.class)
    static class Application {}

    @Component("ledger")
    static class Ledger {

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String account) {
            STARTS.add(TaskContext.current().taskId());
            gate.join();
        }

        @HaTask(delivery = DURABLE)
        public void unlimited(@TaskKey String account) {
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(name = "accounts", ordered = true))
        public void shared(@TaskKey String account) {
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(name = "accounts", ordered = true))
        public void idle(@TaskKey String account) {}

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true, concurrency = 9))
        public void concurrency(@TaskKey String account) {
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(concurrency = 1, perKey = true))
        public void perKey(@TaskKey String account) {
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true, rate = "1/1m", perKey = true))
        public void rate(@TaskKey String account) {
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true, rate = "100/1s", perKey = true))
        public void fastRate(@TaskKey String account) {
            STARTS.add(TaskContext.current().taskId());
            gate.join();
        }

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true), onNodeLoss = NodeLoss.FAIL)
        public void once(@TaskKey String account) {
            gate.join();
        }
    }

    @BeforeAll
    static void findEngine(HaTestCluster cluster) {
        engine = cluster.node("n1").bean(Engine.class);
    }

    @BeforeEach
    void startLoop() {
        store = stores.open();
        TaskStoreMonitor monitor = new TaskStoreMonitor(Clock.systemUTC());
        jobs = spy(new BackgroundJobs(SETTINGS, monitor, /* isClient= */ false));
        doAnswer(call -> actions.put(call.getArgument(0), call.getArgument(1)))
                .when(jobs)
                .start(any(), any());
        DurableDependencies node = new DurableDependencies(engine, "");
        ClusterLimits limits = new ClusterLimits(store, engine.tasks(), node.cluster()::view, () -> {});
        loop = new ClaimLoop(
                EngineInternals.writer(store),
                monitor,
                SETTINGS,
                node,
                limits,
                new AwaitedTasks(store, node),
                List.of(),
                jobs,
                nanos::get);
        loop.start();
        run(Job.RENEW_THE_LEASE);
    }

    @AfterEach
    void stopLoop() {
        gate.complete(null);
        loop.close(Duration.ofSeconds(30));
        jobs.stopAllExcept(Set.of());
    }

    @ParameterizedTest
    @CsvSource({"ordered, 3", "shared, 3", "perKey, 3", "concurrency, 1", "rate, 1", "once, 1"})
    void theFirstTaskOfEachKeyIsPrefetchedIfItHoldsBackOnlyItsKey(String method, int expected) {
        finishQuickTasks("ledger." + method);
        submit("ledger." + method, "a1", "a2", "b1", "b2", "c1", "c2");

        claim();

        assertThat(held()).hasSize(expected).isSubsetOf("a1", "b1", "c1");
    }

    @Test
    void aTaskBehindALongTaskIsReleasedAndKeepsItsPlace() {
        TaskRecord waiting = prefetchBehindALongTask();

        advance(Duration.ofMillis(501));
        run(Job.CHECK_CLAIMED_TASKS);

        awaitRelease();
        assertThat(find("b1").dueAt()).isBeforeOrEqualTo(waiting.dueAt());
        claim();
        assertThat(held()).containsExactly("a1");
        finishAllTasks();
        assertThat(STARTS).containsExactly("a1", "b1", "b2");
    }

    @ParameterizedTest
    @CsvSource({"25, true", "26, false"})
    void aTaskUnderARateStartsOnlyIfItGetsItsSlotInTime(int waitMillis, boolean starts) {
        finishQuickTasks("ledger.fastRate");
        claim(); // Finds nothing, so the next claim is not in advance.
        advance(Duration.ofMillis(50));
        submit("ledger.fastRate", "a1");
        claim();
        submit("ledger.fastRate", "b1");
        claim();
        assertThat(held()).containsExactlyInAnyOrder("a1", "b1");

        advance(Duration.ofMillis(waitMillis));
        gate.complete(null);

        if (starts) {
            await().until(() -> STARTS.contains("b1"));
        } else {
            awaitRelease();
        }
    }

    @Test
    void aReleasedTaskWithoutALimitKeepsItsPlace() {
        finishQuickTasks("ledger.unlimited");
        submit("ledger.unlimited", "a1");
        claim();
        submit("ledger.unlimited", "b1");
        claim();
        TaskRecord waiting = find("b1");
        assertThat(waiting.state()).isEqualTo(TaskState.RUNNING);

        advance(Duration.ofMillis(501));
        run(Job.CHECK_CLAIMED_TASKS);

        await().until(() -> find("b1").isWaiting());
        assertThat(find("b1").dueAt()).isBeforeOrEqualTo(waiting.dueAt());
    }

    @Test
    void aWaitingTaskDoesNotStartAfterTheEndOfTheLease() {
        prefetchBehindALongTask();

        advance(SETTINGS.lease());
        gate.complete(null);

        awaitRelease();
    }

    @Test
    void aWaitingTaskDoesNotStartAfterTheStoreHasLostItsClaim() {
        prefetchBehindALongTask();
        stores.jdbc().update("""
                UPDATE ha_task SET state = 'PENDING', claim_no = 0, worker_id = NULL, last_node_id = NULL, running_attempt = NULL
                WHERE id = 'b1'
                """);

        await().until(() -> {
            run(Job.COMPARE_CLAIMS_WITH_THE_STORE);
            return find("b1").isWaiting();
        });

        finishAllTasks();
        assertThat(STARTS).containsExactly("a1", "b1", "b2");
    }

    @Test
    void aWaitingTaskDoesNotStartAfterTheNodeHasReadItsCancellation() {
        TaskRecord waiting = prefetchBehindALongTask();
        store.change("b1", task -> Transitions.cancel(task, store.now()));

        run(Job.COMPARE_CLAIMS_WITH_THE_STORE);

        finishAllTasks();
        assertThat(STARTS).containsExactly("a1", "b2");
        assertThat(find("b1").endedAt()).isAfter(waiting.dueAt());
    }

    @Test
    void aShutdownReleasesAWaitingTask() {
        prefetchBehindALongTask();

        loop.finish(Duration.ZERO);

        awaitRelease();
    }

    @Test
    void aCrashDoesNotCountAgainstAPrefetchedTask() {
        TaskRecord waiting = prefetchBehindALongTask();

        assertThat(Transitions.markLost(waiting, store.now(), "Lost.", 3).nodeDeaths())
                .isZero();
    }

    /** Lets a1 run, and returns b1, which waits for the slot. The task b2 stays in the store. */
    private TaskRecord prefetchBehindALongTask() {
        finishQuickTasks(ORDERED);
        submit(ORDERED, "a1");
        claim();
        await().until(() -> STARTS.contains("a1"));
        submit(ORDERED, "b1", "b2");
        claim();
        assertThat(held()).containsExactlyInAnyOrder("a1", "b1");
        return find("b1");
    }

    /** Gives the node a reason to prefetch. Later tasks wait for the gate. */
    private void finishQuickTasks(String task) {
        gate = new CompletableFuture<>();
        submit(task, "w1", "x1", "y1", "z1");
        finishAllTasks();
        STARTS.clear();
        gate = new CompletableFuture<>();
        advance(Duration.ofMillis(50)); // Ends the pauses of the ClaimPacer.
    }

    private void finishAllTasks() {
        gate.complete(null);
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            claim();
            return stores.jdbc().queryForList("SELECT id FROM ha_task").isEmpty();
        });
    }

    private void awaitRelease() {
        await().until(() -> find("b1").state() != TaskState.RUNNING);
        assertThat(find("b1").state()).isEqualTo(TaskState.PENDING);
        assertThat(find("b1").attempt()).isZero();
        assertThat(STARTS).containsExactly("a1");
    }

    /** Submits tasks whose key is the first letter of their id. */
    private void submit(String task, String... ids) {
        store.submit(Stream.of(ids)
                .map(id -> TaskRecord.draft(
                                id, task, "[\"\"]", store.now().minusSeconds(1), "n1", null, Duration.ZERO, null, 1)
                        .toRecord()
                        .withFlow(new TaskFlow(id.substring(0, 1), 0, true, null)))
                .toList());
    }

    private void claim() {
        loop.wake();
        run(Job.CLAIM_DUE_TASKS);
    }

    private void run(Job job) {
        actions.get(job).run();
    }

    private void advance(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    private List<String> held() {
        return store.heldBy(loop.lease().worker()).stream().map(TaskRecord::id).toList();
    }

    private TaskRecord find(String id) {
        return store.find(List.of(id)).get(0);
    }
}
