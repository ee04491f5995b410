package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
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
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;

/** Runs a claim loop with one slot for each name. The test starts the polls, and the clock of the loop stands still. */
@HaClusterTest(classes = ManyNamesTest.Application.class, nodes = 1)
@TasksInH2
@Extended
class ManyNamesTest {

    private static final int NAMES = 150;
    private static final WorkerSettings SETTINGS =
            new WorkerSettings(Duration.ofMinutes(5), 1, Duration.ofSeconds(1), Duration.ofDays(1));
    private static Engine engine;

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final AtomicLong nanos = new AtomicLong(System.nanoTime());
    private final Map<Job, Runnable> actions = new EnumMap<>(Job.class);
    private final List<ClaimRequest> requests = new ArrayList<>();
    private final List<String> claimedIds = new ArrayList<>();
    private int namesRead;
    private Instant start;
    private Duration clockAhead = Duration.ZERO;
    private TaskStore store;
    private BackgroundJobs jobs;
    private ClaimLoop loop;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(ManyBeans.class)
    static class Application {}

    static class ManyBeans implements ImportBeanDefinitionRegistrar {

        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            for (int i = 0; i < NAMES; i++) {
                registry.registerBeanDefinition("desk" + i, new RootBeanDefinition(Desk.class));
            }
        }
    }

    static class Desk {

        @HaTask(delivery = DURABLE)
        public void quick() {}

        /** Is never prefetched, so each claim takes one task. */
        @HaTask(delivery = DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once() {}
    }

    @BeforeAll
    static void findEngine(HaTestCluster cluster) {
        engine = cluster.node("n1").bean(Engine.class);
    }

    @BeforeEach
    void startLoop() {
        store = countClaims(stores.open());
        start = store.now().minusSeconds(5);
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
        loop.close(Duration.ofSeconds(30));
        jobs.stopAllExcept(Set.of());
    }

    @Test
    void tasksStartByPriorityAndAgeAlthoughEachClaimReadsFewNames() {
        List<TaskRecord> tasks = IntStream.range(0, 2 * NAMES)
                .mapToObj(i -> task(i * 7 % NAMES, "once", i, i % 11 == 0 ? 5 : 0))
                .toList();
        store.submit(tasks);

        pollUntilClaimed(tasks.size());

        assertThat(claimedIds)
                .containsExactlyElementsOf(tasks.stream()
                        .sorted(Comparator.comparingInt(task -> -task.flow().priority()))
                        .map(TaskRecord::id)
                        .toList());
        assertThat(namesRead / tasks.size()).isLessThan(30);
    }

    @Test
    void aNodeWithManySlotsAlsoRequestsOnlyTheNamesWithTasks() {
        TaskRecord task = task(7, "quick", 0, 0);
        store.submit(List.of(task));

        NameShortlist shortlist = new NameShortlist(store, engine.tasks().storedNames(), 200, nanos::get);

        assertThat(shortlist.mayBeDue()).containsExactly(task.task());
    }

    @Test
    void shortTasksOfManyNamesShareTheirClaims() {
        submitToEachName("quick");

        pollUntilClaimed(NAMES);

        assertThat(requests).hasSizeLessThan(NAMES / 3);
    }

    @Test
    void nothingIsPrefetchedForManyNamesWhileADueTaskMustNotWait() {
        submitToEachName("quick");
        store.submit(List.of(task(0, "once", 999, 0)));

        pollUntilClaimed(NAMES);

        assertThat(requests).noneMatch(ClaimRequest::inAdvance);
    }

    @Test
    void anAnnouncedTaskWithAHigherPriorityIsNext() {
        TaskRecord urgent = submitUrgentTaskDuringABacklog();

        loop.announce(urgent.task());

        pollUntilClaimed(2);
        assertThat(claimedIds).endsWith(urgent.id());
    }

    @Test
    void aBusyNodeFindsATaskThatWasNotAnnounced() {
        TaskRecord urgent = submitUrgentTaskDuringABacklog();

        nanos.addAndGet(Duration.ofMillis(100).toNanos());

        pollUntilClaimed(2);
        assertThat(claimedIds).endsWith(urgent.id());
    }

    @Test
    void theNextPollOfAnIdleNodeFindsATaskThatWasNotAnnounced() {
        run(Job.CLAIM_DUE_TASKS);
        submitToEachName("once");

        run(Job.CLAIM_DUE_TASKS);

        assertThat(claimedIds).hasSize(1);
    }

    @Test
    void aDelayedTaskIsRequestedAsSoonAsItIsDue() {
        TaskRecord delayed = task(0, "quick", 3_600_000, 0);
        store.submit(List.of(delayed));
        submitToEachName("once");
        pollUntilClaimed(1);

        clockAhead = Duration.ofHours(1);
        pollUntilClaimed(2);

        assertThat(requests.get(0).tasks()).doesNotContainKey(delayed.task());
        assertThat(requests.get(1).tasks()).containsKey(delayed.task());
    }

    @Test
    void onePollReachesATaskBehindManyNamesWhoseTasksCannotStart() {
        submitToEachName("once");
        stores.jdbc().update("UPDATE ha_task SET expires_at = due_at");
        TaskRecord last = task(0, "quick", 999, 0);
        store.submit(List.of(last));

        run(Job.CLAIM_DUE_TASKS);

        assertThat(claimedIds).containsExactly(last.id());
        assertThat(requests).hasSizeLessThan(6);
    }

    private TaskRecord submitUrgentTaskDuringABacklog() {
        submitToEachName("once");
        pollUntilClaimed(1);
        TaskRecord urgent = task(NAMES - 1, "once", 999, 5);
        store.submit(List.of(urgent));
        return urgent;
    }

    private void submitToEachName(String method) {
        store.submit(
                IntStream.range(0, NAMES).mapToObj(i -> task(i, method, i, 0)).toList());
    }

    private TaskRecord task(int bean, String method, int dueMillis, int priority) {
        String name = "desk" + bean + "." + method;
        Instant due = start.plusMillis(dueMillis);
        return TaskRecord.draft("t" + dueMillis, name, "[]", due, "n1", null, Duration.ZERO, null, 1)
                .toRecord()
                .withFlow(new TaskFlow(null, priority, false, null));
    }

    private void pollUntilClaimed(int count) {
        while (claimedIds.size() < count) {
            int before = claimedIds.size();
            run(Job.CLAIM_DUE_TASKS);
            assertThat(claimedIds).hasSizeGreaterThan(before);
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> loop.claimedTasks().isEmpty());
        }
    }

    private void run(Job job) {
        actions.get(job).run();
    }

    /** Also keeps all tasks from becoming overdue, however long the test takes. */
    private TaskStore countClaims(TaskStore real) {
        TaskStore counting = mock(TaskStore.class, delegatesTo(real));
        doAnswer(call -> {
                    ClaimRequest request = call.getArgument(0);
                    requests.add(request);
                    namesRead += request.tasks().size();
                    List<TaskRecord> claimed = real.claim(request, call.getArgument(1));
                    claimed.forEach(task -> claimedIds.add(task.id()));
                    return claimed;
                })
                .when(counting)
                .claim(any(), any());
        doAnswer(call -> {
                    Collection<String> names = call.getArgument(0);
                    namesRead += names.size();
                    return real.heads(names);
                })
                .when(counting)
                .heads(any());
        Instant now = real.now();
        doAnswer(call -> now.plus(clockAhead)).when(counting).now();
        return counting;
    }
}
