package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.spy;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.CoordinatedScheduler;
import org.hatask.internal.durable.worker.AwaitedTasks;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.TaskStoreMonitor;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.annotation.DirtiesContext;

/** Shows a standalone node what it finds after a stop at a breakpoint: an expired lease, or a request that has timed out. */
@SpringBootTest(classes = StandalonePauseTest.Application.class)
@DirtiesContext
@TasksInH2
@Extended
class StandalonePauseTest {

    private static final WorkerSettings SETTINGS =
            new WorkerSettings(Duration.ofMinutes(1), 1, Duration.ofSeconds(1), Duration.ofDays(1));
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();
    private static volatile CountDownLatch gate;

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final AtomicLong nanos = new AtomicLong(System.nanoTime());
    private final Map<Job, Runnable> actions = new EnumMap<>(Job.class);

    @Autowired
    private Engine engine;

    private DurableDependencies node;
    private TaskStore store;
    private BackgroundJobs jobs;
    private ClaimLoop loop;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        Jobs bean() {
            return new Jobs();
        }
    }

    static class Jobs {

        @HaTask(name = "master", delivery = DURABLE, role = Role.MASTER)
        public void master() {
            work();
        }

        @HaTask(name = "limited", delivery = DURABLE, limit = @Limit(concurrency = 1), onNodeLoss = NodeLoss.FAIL)
        public void limited() {
            work();
        }

        @Scheduled(cron = "${cron:-}")
        @HaTask(name = "scheduled")
        public void scheduled() {
            work();
        }

        private static void work() {
            EVENTS.add("started");
            try {
                gate.await();
                EVENTS.add(Thread.interrupted() ? "interrupted" : "finished");
            } catch (InterruptedException e) {
                EVENTS.add("interrupted");
            }
        }
    }

    @BeforeEach
    void startLoop() {
        EVENTS.clear();
        gate = new CountDownLatch(1);
        store = stores.open();
        node = new DurableDependencies(engine, "");
        TaskStoreMonitor monitor = new TaskStoreMonitor(Clock.systemUTC());
        jobs = spy(new BackgroundJobs(SETTINGS, monitor, /* isClient= */ false));
        doAnswer(call -> actions.put(call.getArgument(0), call.getArgument(1)))
                .when(jobs)
                .start(any(), any());
        loop = new ClaimLoop(
                EngineInternals.writer(store),
                monitor,
                SETTINGS,
                node,
                new ClusterLimits(store, engine.tasks(), node.cluster()::view, () -> {}),
                new AwaitedTasks(store, node),
                List.of(),
                jobs,
                nanos::get);
        loop.start();
        run(Job.RENEW_THE_LEASE);
    }

    @AfterEach
    void stopLoop() {
        gate.countDown();
        loop.close(Duration.ofSeconds(30));
        jobs.stopAllExcept(Set.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "limited"})
    void aStoredTaskOutlastsTheLease(String task) {
        start(task);

        nanos.addAndGet(Duration.ofMinutes(5).toNanos());
        run(Job.CHECK_CLAIMED_TASKS);
        run(Job.RENEW_THE_LEASE);
        run(Job.CHECK_CLAIMED_TASKS);

        assertThatTheTaskFinishes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "limited"})
    void aStoredTaskIsInterruptedIfAnotherInstanceHasTakenOver(String task) {
        start(task);

        store.workers().release(loop.lease().worker());
        nanos.addAndGet(Duration.ofMinutes(5).toNanos());
        run(Job.RENEW_THE_LEASE);
        run(Job.CHECK_CLAIMED_TASKS);

        await().untilAsserted(() -> assertThat(EVENTS).containsExactly("started", "interrupted"));
    }

    @Test
    void aRunWithoutATaskStoreOutlastsARequestThatTimesOut() {
        TaskDefinition task = Tasks.of(Jobs.class, "scheduled", text -> text.startsWith("$") ? "* * * * * *" : text);
        AtomicInteger readings = new AtomicInteger();
        InstantSource clock = () -> {
            readings.incrementAndGet();
            return Instant.now();
        };
        try (CoordinatedScheduler scheduler = new CoordinatedScheduler(List.of(task), node, clock)) {
            scheduler.start();
            await().until(() -> EVENTS.contains("started"));

            CompletableFuture<Void> resumed = new CompletableFuture<>();
            try {
                node.coordination().loop().execute(resumed::join);
                // A round that succeeds reads the clock three times, and a round that times out twice.
                int before = readings.get();
                await().until(() -> readings.get() > before + 4);
            } finally {
                resumed.complete(null);
            }

            assertThatTheTaskFinishes();
        }
    }

    @Test
    void theStartTimeoutOfAMasterOnlyBeanIsLongEnoughForDebugging(@Autowired HaProperties properties) {
        assertThat(properties.masterOnly().startTimeout()).isGreaterThan(Duration.ofMinutes(5));
    }

    private void start(String task) {
        Instant due = store.now().minusSeconds(1);
        store.submit(List.of(TaskRecord.draft("a", task, "[]", due, "n1", null, Duration.ZERO, null, 1)
                .toRecord()));
        await().until(() -> {
            loop.wake();
            run(Job.CLAIM_DUE_TASKS);
            return EVENTS.contains("started");
        });
    }

    private void assertThatTheTaskFinishes() {
        gate.countDown();
        await().until(() -> EVENTS.size() > 1);
        assertThat(EVENTS).startsWith("started", "finished");
    }

    private void run(Job job) {
        actions.get(job).run();
    }
}
