package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.ScheduleMissedEvent;
import org.hatask.TaskContext;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.DailyCron;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.schedule.CoordinatedScheduler;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.internal.text.KeyHash;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.AliasRegistry;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests {@code @Scheduled @HaTask} on nodes without a task store, alone and beside nodes that have one. */
@HaClusterTest(
        nodes = 0,
        classes = SchedulesWithoutStoreTest.Application.class,
        properties = {"ha.task-store.type=none", "management.endpoints.web.exposure.include=ha"})
@Timeout(120)
@Extended
@ExtendWith(DailyCron.class)
class SchedulesWithoutStoreTest {

    private static final String EVERY_SECOND = "cron=* * * * * *";
    private static final String RUN_ALL = "ha.tasks.job.misfire=run-all";
    private static final String WITH_STORE = "ha.task-store.type=jdbc";

    private static final List<Start> STARTS = new CopyOnWriteArrayList<>();
    private static final List<ScheduleMissedEvent> MISSED = new CopyOnWriteArrayList<>();
    private static final AtomicInteger RUNNING = new AtomicInteger();
    private static volatile CountDownLatch proceed;
    private static volatile boolean broken;
    private static volatile Runnable lastStep;

    private HaTestCluster cluster;

    private record Start(String node, Instant planned, int attempt, boolean overlaps) {}

    static class Jobs {

        @Value("${ha.node.id}")
        private String node;

        @Scheduled(cron = "${cron:" + DailyCron.PLACEHOLDER + "}", zone = "UTC")
        @HaTask(name = "job")
        public void job() throws InterruptedException {
            TaskContext context = TaskContext.current();
            STARTS.add(new Start(
                    node, context.scheduledTime().orElseThrow(), context.attempt(), RUNNING.incrementAndGet() > 1));
            try {
                proceed.await();
            } finally {
                RUNNING.decrementAndGet();
            }
            lastStep.run();
            if (broken) {
                throw new IllegalStateException("the books do not balance");
            }
        }

        @EventListener
        public void on(ScheduleMissedEvent event) {
            MISSED.add(event);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Boot.ImportDataSource
    @ImportAutoConfiguration({HaEndpointAutoConfiguration.class, HaTaskStoreAutoConfiguration.class})
    @Import(Jobs.class)
    static class Application {}

    @BeforeEach
    void reset(HaTestCluster started) {
        cluster = started;
        STARTS.clear();
        MISSED.clear();
        proceed = new CountDownLatch(0);
        broken = false;
        lastStep = () -> {};
    }

    private void startTwoNodes(String... properties) {
        cluster.add("n1", properties);
        cluster.add("n2", properties);
    }

    private static Start awaitStart(int number) {
        await().atMost(TestNodes.TIMEOUT).until(() -> STARTS.size() >= number);
        return STARTS.get(number - 1);
    }

    private static Start awaitMoreStarts() {
        return awaitStart(STARTS.size() + 2);
    }

    private Start startEndlessRun(String... properties) {
        proceed = new CountDownLatch(1);
        startTwoNodes(properties);
        cluster.moveClock(Duration.ofDays(1));
        return awaitStart(1);
    }

    private void awaitConcern(String text, boolean present) {
        await().atMost(TestNodes.TIMEOUT)
                .until(() -> Stream.of("n1", "n2")
                        .allMatch(id -> Operator.read(cluster.node(id).context(), "status")
                                        .toString()
                                        .contains(text)
                                == present));
    }

    private static void assertEachSecondRanOnce() {
        List<Start> starts = List.copyOf(STARTS);
        for (int i = 0; i < starts.size(); i++) {
            assertThat(starts.get(i).planned())
                    .isEqualTo(starts.get(0).planned().plusSeconds(i));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "cluster, MASTER, true",
        "cluster, WORKER, false",
        "master-slave, WORKER, false",
        "primary-backup, ANY, true"
    })
    void aRunStartsOnANodeWithItsRole(String topology, String role, boolean onMaster) {
        startTwoNodes("ha.topology=" + topology, "ha.tasks.job.role=" + role);

        for (String master : List.of("n2", "n1")) {
            cluster.promote(master);
            STARTS.clear();
            cluster.moveClock(Duration.ofDays(1));

            assertThat(awaitStart(1).node().equals(master)).isEqualTo(onMaster);
        }
    }

    @Test
    void eachPlannedTimeRunsOnceAlsoDuringARollingRestart() {
        startTwoNodes(EVERY_SECOND, RUN_ALL);
        awaitMoreStarts();

        cluster.restart("n1", EVERY_SECOND, RUN_ALL);
        awaitMoreStarts();
        cluster.restart("n2", EVERY_SECOND, RUN_ALL);
        awaitMoreStarts();

        assertEachSecondRanOnce();
    }

    @Test
    void oneRunCoversAllTimesThatWereMissedWhileNoNodeRan() {
        cluster.add("n1");
        cluster.stop("n1");
        cluster.moveClock(Duration.ofDays(3));

        cluster.restart("n1");

        Instant first = awaitStart(1).planned();
        await().untilAsserted(() ->
                assertThat(MISSED).containsExactly(ScheduleMissedEvent.of("job", "", first, 3, Misfire.RUN_ONCE)));
        cluster.moveClock(Duration.ofDays(1));
        assertThat(awaitStart(2).planned()).isEqualTo(first.plus(Duration.ofDays(3)));
    }

    @Test
    void aMissedTimeCanBeSkipped() {
        cluster.add("n1", "ha.tasks.job.misfire=skip");

        for (int round = 1; round <= 2; round++) {
            cluster.moveClock(Duration.ofDays(2));
            await().until(MISSED::size, Predicate.isEqual(round));
        }

        assertThat(STARTS).isEmpty();
    }

    @Test
    void aRunStartsAgainIfItsNodeDiesAndFailsIfASecondNodeDies() {
        Start first = startEndlessRun();

        cluster.kill(first.node());
        Start second = awaitStart(2);
        assertThat(second).extracting(Start::planned, Start::attempt).containsExactly(first.planned(), 2);

        cluster.restart(first.node());
        cluster.kill(second.node());
        cluster.restart(second.node());
        awaitConcern("died or was disconnected during the run", true);
        assertThat(STARTS).hasSize(2);
    }

    @Test
    void aNodeThatIsCutOffStopsItsRunBeforeAnotherNodeRepeatsIt() {
        Start first = startEndlessRun();

        cluster.cut(first.node());

        assertThat(awaitStart(2).overlaps()).isFalse();
    }

    @Test
    void aScheduleContinuesAfterItsRecordHasGoneBackToAFinishedRun() {
        Start first = startEndlessRun();
        CoordinationStore store = cluster.node("n1").bean(ClusterParts.class).store();
        String path = store.paths().schedules() + "/"
                + store.session()
                        .listChildren(store.paths().schedules(), null)
                        .join()
                        .get(0);
        byte[] duringFirstRun =
                store.session().read(List.of(path)).join().recordAt(0).value();
        proceed.countDown();
        cluster.moveClock(Duration.ofDays(1));
        awaitStart(2);

        store.session()
                .write(List.of(StoreWrite.set(path, duringFirstRun, StoreWrite.ANY_VERSION)))
                .join();

        await().atMost(TestNodes.TIMEOUT).until(() -> {
            cluster.moveClock(Duration.ofDays(1));
            return STARTS.stream()
                    .anyMatch(start -> start.planned().isAfter(first.planned().plus(Duration.ofDays(2))));
        });
    }

    @Test
    void aRunInTheFutureIsReportedUntilItsRecordIsDeleted() {
        startTwoNodes(EVERY_SECOND);
        cluster.add("n3", EVERY_SECOND).bean(TaskManager.class).setClockOffset(Duration.ofHours(8));
        Instant future = Instant.now().plus(Duration.ofHours(7));
        await().until(() -> STARTS.stream().anyMatch(start -> start.planned().isAfter(future)));
        cluster.stop("n3");
        CoordinationStore store = cluster.node("n1").bean(ClusterParts.class).store();
        String path = store.paths().schedules() + "/" + KeyHash.of("job");

        awaitConcern("Schedule job may miss its times, because clocks differ: its record " + path, true);

        store.session()
                .write(List.of(StoreWrite.delete(path, StoreWrite.ANY_VERSION)))
                .join();
        assertThat(awaitMoreStarts().planned()).isBefore(future);
        awaitConcern("clocks differ", false);
    }

    @Test
    void aRunThatAStopInterruptsIsNotRepeatedWithOnNodeLossFail() {
        Start first =
                startEndlessRun("ha.tasks.job.on-node-loss=fail", "spring.lifecycle.timeout-per-shutdown-phase=1s");

        cluster.restart(first.node());

        awaitConcern("The run was interrupted", true);
        assertThat(STARTS).hasSize(1);
    }

    @Test
    void aRollingUpdateDoesNotFailARunThatIgnoresItsInterrupt() {
        CompletableFuture<Void> end = new CompletableFuture<>();
        lastStep = end::join;
        startTwoNodes("spring.lifecycle.timeout-per-shutdown-phase=1s");
        cluster.moveClock(Duration.ofDays(1));
        try {
            cluster.stop(awaitStart(1).node());
            cluster.stop(awaitStart(2).node());
            cluster.add("n3");

            assertThat(awaitStart(3).planned()).isEqualTo(awaitStart(1).planned());
        } finally {
            end.complete(null);
        }
    }

    @Test
    void aRunThatFailsBecauseAnExecutorHasShutDownStartsAgain() {
        Start first = startEndlessRun();
        lastStep = () -> {
            throw new RejectedExecutionException("the executor has shut down");
        };
        ClusterState state = cluster.node(first.node()).bean(ClusterParts.class).state();
        state.addObserver(() -> {
            if (state.view().self().state() == NodeState.DRAINING) {
                proceed.countDown();
            }
        });

        cluster.stop(first.node());

        assertThat(awaitStart(2).planned()).isEqualTo(first.planned());
    }

    @Test
    void aRunThatThrowsAfterAShutdownHasBegunStartsAgainOnAnotherNode() {
        Start first = startEndlessRun();
        lastStep = () -> {
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("the child process was terminated");
            }
        };
        ApplicationContext context = cluster.node(first.node()).context();

        context.publishEvent(new ContextClosedEvent(context));
        proceed.countDown();

        assertThat(awaitStart(2).planned()).isEqualTo(first.planned());
        assertThat(awaitStart(2).node()).isNotEqualTo(first.node());
    }

    @Test
    void aFailedRunIsRetriedAndThenReportedUntilADismissalOrASuccess() {
        broken = true;
        startTwoNodes("ha.tasks.job.retry.max-attempts=2", "ha.tasks.job.retry.delay=100ms");

        cluster.moveClock(Duration.ofDays(1));
        awaitConcern("do not balance", true);
        assertThat(STARTS).extracting(Start::attempt).containsExactly(1, 2);

        assertThat(cluster.node("n1").bean(TaskManager.class).commands().dismissSchedules("job"))
                .isOne();
        awaitConcern("do not balance", false);
        cluster.moveClock(Duration.ofDays(1));
        awaitConcern("do not balance", true);

        broken = false;
        cluster.moveClock(Duration.ofDays(1));
        awaitConcern("do not balance", false);
    }

    @Test
    void theLineWithTheExceptionOfARunHasTheLogContextOfThatRun() {
        List<Map<String, String>> contexts = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> failures = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getThrowableProxy() != null) {
                    contexts.add(line.getMDCPropertyMap());
                }
            }
        };
        failures.start();
        cluster.add("n1", EVERY_SECOND);
        Logger log = (Logger) LoggerFactory.getLogger(CoordinatedScheduler.class);
        log.addAppender(failures);
        try {
            broken = true;

            await().atMost(TestNodes.TIMEOUT).until(() -> !contexts.isEmpty());
        } finally {
            log.detachAppender(failures);
        }
        assertThat(contexts.get(0)).containsEntry("ha.task.name", "job").containsKeys("ha.task.id", "ha.task.attempt");
    }

    @Test
    void noTimeRunsTwiceWhileATaskStoreIsAddedRemovedAndAddedAgain() {
        cluster.add("n1", EVERY_SECOND, RUN_ALL);
        awaitMoreStarts();

        cluster.add("n2", EVERY_SECOND, RUN_ALL, WITH_STORE);
        assertThat(awaitMoreStarts().node()).isEqualTo("n2");
        assertEachSecondRanOnce();

        cluster.stop("n2");
        assertThat(awaitMoreStarts().node()).isEqualTo("n1");
        cluster.restart("n2", EVERY_SECOND, RUN_ALL, WITH_STORE);
        assertThat(awaitMoreStarts().node()).isEqualTo("n2");

        assertThat(STARTS.stream().map(Start::planned).toList()).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void anExceptionOfOneScheduleStopsNoOther() {
        Engine engine = cluster.add("n1", "cron=-").bean(Engine.class);
        ((AliasRegistry) cluster.node("n1").context().getAutowireCapableBeanFactory())
                .registerAlias(Jobs.class.getName(), "bean");
        List<TaskDefinition> tasks = List.of(
                Tasks.withUnstorableSchedule(),
                Tasks.of(Jobs.class, "job", text -> text.startsWith("$") ? "* * * * * *" : text));

        try (CoordinatedScheduler scheduler =
                new CoordinatedScheduler(tasks, new DurableDependencies(engine, ""), Clock.systemUTC())) {
            scheduler.start();

            awaitMoreStarts();
        }
    }

    @Test
    void aPauseIsRefusedWithTheRemedy() {
        HaSchedules schedules = cluster.add("n1").bean(HaSchedules.class);

        assertThatThrownBy(() -> schedules.pause("job", ""))
                .isInstanceOf(HaException.class)
                .hasMessageContaining("ha.task-store.type");
    }
}
