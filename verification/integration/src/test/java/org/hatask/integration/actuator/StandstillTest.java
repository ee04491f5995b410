package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.Timing;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.StatusLevel;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Tests that the status of every node shows work that stands still or keeps failing. All times have their defaults. */
@HaClusterTest(
        nodes = 0,
        classes = StandstillTest.Application.class,
        properties = "management.endpoints.web.exposure.include=ha")
@Timeout(300)
class StandstillTest {

    private static final Duration GENEROUS = Duration.ofMinutes(3);
    private static volatile CompletableFuture<Void> repaired;

    private static final Semaphore permits = new Semaphore(0);
    private static final Set<String> started = ConcurrentHashMap.newKeySet();

    private HaTestCluster cluster;

    @Component("desk")
    static class Desk {
        @HaTask(role = Role.MASTER)
        public CompletableFuture<Void> settle() throws InterruptedException, ExecutionException {
            return CompletableFuture.completedFuture(repaired.get());
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<Void> book() {
            failUntilRepaired();
            return CompletableFuture.completedFuture(null);
        }

        @HaTask
        public CompletableFuture<Void> price() {
            failUntilRepaired();
            return CompletableFuture.completedFuture(null);
        }

        @HaTask
        public CompletableFuture<Void> export() {
            started.add("export");
            repaired.join(); // Ignores interrupts.
            return CompletableFuture.completedFuture(null);
        }
    }

    @Component("jobs")
    @Profile("durable")
    static class Jobs {
        @HaTask(delivery = Delivery.DURABLE)
        public void mail() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void idle() {}

        @HaTask(delivery = Delivery.DURABLE, slowAfter = "1s")
        public void archive() {
            repaired.join(); // Ignores interrupts.
        }

        @Scheduled(fixedRate = 1000)
        @HaTask
        public void poll() {}
    }

    @Profile("failing")
    static class Sync {
        @Scheduled(fixedDelay = 200)
        @HaTask(name = "sync", retry = @Retry(maxAttempts = 1000, delay = "100ms", maxDelay = "1s"))
        public void run() {
            failUntilRepaired();
        }
    }

    /** Two slots are full: a scheduled run holds one, so that no other run gets the extra slot, and a backlog holds the other. */
    @Profile("crowded")
    static class Crowd {
        @Scheduled(fixedDelay = 200)
        @HaTask(name = "report", priority = 1000)
        public void report() {
            started.add("report");
            repaired.join();
        }

        @HaTask(name = "bulk", delivery = Delivery.DURABLE)
        public void bulk() throws InterruptedException {
            permits.acquire();
        }

        @HaTask(name = "plain", delivery = Delivery.DURABLE)
        public void plain() {
            started.add("plain");
        }

        @HaTask(name = "own", delivery = Delivery.DURABLE, slots = 1)
        public void own() {
            started.add("own");
        }

        @HaTask(name = "urgent", delivery = Delivery.DURABLE, priority = 10)
        public void urgent() {
            started.add("urgent");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Boot.ImportDataSource
    @ImportAutoConfiguration({HaEndpointAutoConfiguration.class, HaTaskStoreAutoConfiguration.class})
    @Import({Desk.class, Jobs.class, Sync.class, Crowd.class})
    static class Application {}

    private static void failUntilRepaired() {
        if (!repaired.isDone()) {
            throw new IllegalStateException("partner is down");
        }
    }

    @BeforeEach
    void reset(HaTestCluster empty) {
        cluster = empty;
        started.clear();
        repaired = new CompletableFuture<>();
    }

    @AfterEach
    void repair() {
        repaired.complete(null);
    }

    private void startTwoNodes(String... properties) {
        cluster.add("n1", properties);
        cluster.master();
        cluster.add("n2", properties);
    }

    private void awaitStatusOfBothNodes(Consumer<HaReport.ClusterStatus> expectation) {
        for (String node : List.of("n1", "n2")) {
            await().atMost(GENEROUS)
                    .untilAsserted(() -> expectation.accept(
                            cluster.node(node).bean(HaEndpoint.class).report().status()));
        }
    }

    private static void assertConcern(HaReport.ClusterStatus status, String... parts) {
        assertThat(status.concerns())
                .anySatisfy(concern -> assertThat(concern.text()).contains(parts));
        assertThat(status.summary()).doesNotContain("All tasks can run");
    }

    @Test
    @Proof
    void rejectedClaimsASchedulerThatCannotWriteAndHangingMasterCallsAreOutagesUntilTheyEnd() throws Exception {
        startTwoNodes("ha.task-store.type=jdbc", "spring.profiles.active=durable");
        // Without a fast call before them, the hanging calls could be healthy long ones.
        repair();
        cluster.node("n2").bean(Desk.class).settle().join();
        repaired = new CompletableFuture<>();
        JdbcTemplate jdbc = new JdbcTemplate(cluster.node("n1").bean(DataSource.class));
        jdbc.execute(
                "ALTER TABLE ha_task ADD CONSTRAINT no_runs CHECK (task <> 'jobs.poll' OR state <> 'PENDING') NOCHECK");
        jdbc.execute("ALTER TABLE ha_task ADD CONSTRAINT no_claims CHECK (task <> 'jobs.mail' OR state <> 'RUNNING')");
        for (int i = 0; i < 10; i++) {
            cluster.node("n2").bean(Jobs.class).mail();
            cluster.node("n2").bean(Desk.class).settle();
        }

        awaitStatusOfBothNodes(status -> {
            assertConcern(status, "Task jobs.mail stands still, although 10 tasks of this name are due", "Claims fail");
            assertConcern(status, "Schedule jobs.poll misses its times, because nothing starts its run");
            assertConcern(status, "desk.settle has not returned for more than 30s");
            assertThat(status.level()).isEqualTo(StatusLevel.OUTAGE);
            assertThat(status.canRun())
                    .containsEntry(TaskCategory.DURABLE, false)
                    .containsEntry(TaskCategory.MASTER, false);
        });

        jdbc.execute("ALTER TABLE ha_task DROP CONSTRAINT no_claims");
        jdbc.execute("ALTER TABLE ha_task DROP CONSTRAINT no_runs");
        repair();
        awaitStatusOfBothNodes(status -> assertThat(status.canRun()).doesNotContainValue(false));
    }

    @Test
    @Proof
    void outcomesThatTheStoreRejectsAreAnOutage() {
        cluster.add("n1", "ha.task-store.type=jdbc", "spring.profiles.active=durable");
        new JdbcTemplate(cluster.node("n1").bean(DataSource.class))
                .execute("ALTER TABLE ha_task_history RENAME COLUMN result TO renamed");
        cluster.node("n1").bean(Jobs.class).mail();

        await().atMost(GENEROUS).untilAsserted(() -> {
            HaReport.ClusterStatus status =
                    cluster.node("n1").bean(HaEndpoint.class).report().status();
            assertConcern(status, "cannot store the outcomes of durable tasks");
            assertThat(status.canRun()).containsEntry(TaskCategory.DURABLE, false);
        });
    }

    @Test
    @Extended
    void aScheduleWithoutStoreThatKeepsFailingIsReportedUntilItSucceeds() {
        startTwoNodes("spring.profiles.active=failing");

        awaitStatusOfBothNodes(status -> {
            assertConcern(status, "Schedule sync misses its times, because its run keeps failing");
            assertThat(status.level()).isEqualTo(StatusLevel.DEGRADED);
        });

        repair();
        awaitStatusOfBothNodes(status -> assertThat(status.concerns()).isEmpty());
    }

    @Test
    @Proof
    void tasksThatThrowAndACallThatIgnoresItsCancellationAreReportedUntilTheyEnd() {
        startTwoNodes();
        Desk desk = cluster.node("n2").bean(Desk.class);
        Runnable calls = () -> Stream.of(desk.price(), desk.book())
                .forEach(call -> call.exceptionally(error -> null).join());
        CompletableFuture<Void> export = desk.export();
        await().atMost(GENEROUS).until(() -> started.contains("export"));
        export.cancel(true);

        awaitStatusOfBothNodes(status -> {
            calls.run();
            assertConcern(status, "desk.price keeps failing with java.lang.IllegalStateException, on n1, n2");
            assertConcern(status, "desk.book keeps failing with java.lang.IllegalStateException, on n1");
            assertConcern(status, "still runs task desk.export");
            assertThat(status.concerns()).hasSize(3);
        });

        repair();
        awaitStatusOfBothNodes(status -> {
            calls.run();
            assertThat(status.concerns()).isEmpty();
        });
    }

    @Test
    @Proof
    @ExtendWith(OutputCaptureExtension.class)
    void aStandaloneNodeLogsWhereALongRunIsAndReportsThatItIgnoresItsCancellation(CapturedOutput output) {
        cluster.add("n1", "ha.standalone=true", "ha.task-store.type=jdbc", "spring.profiles.active=durable");
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        HaEndpoint endpoint = cluster.node("n1").bean(HaEndpoint.class);
        String id = tasks.prepare("jobs.archive").submit().id();
        await().atMost(GENEROUS)
                .untilAsserted(() -> assertThat(output.getAll()).contains("takes unusually long", "Jobs.archive("));

        tasks.cancel(id);

        await().atMost(GENEROUS)
                .untilAsserted(() -> assertThat(endpoint.report().status().concerns())
                        .map(HaReport.Concern::text)
                        .contains("still runs task jobs.archive, although it was interrupted"));
        repair();
        await().atMost(GENEROUS)
                .until(() -> endpoint.report().status().concerns().isEmpty());
    }

    @Test
    @Proof
    void aStoredScheduleThatKeepsFailingIsReportedWithItsError() {
        startTwoNodes("ha.task-store.type=jdbc", "spring.profiles.active=failing");

        awaitStatusOfBothNodes(status -> assertConcern(status, "Schedule sync misses its times", "partner is down"));
    }

    @Test
    @Proof
    void aScheduleBehindFullSlotsIsReportedAndItsRemediesHelp() throws InterruptedException {
        cluster.add("n1", "ha.task-store.type=jdbc", "spring.profiles.active=crowded", "ha.durable.slots=1");
        await().atMost(GENEROUS).until(() -> started.contains("report"));
        for (int i = 0; i < 200; i++) {
            cluster.node("n1").bean(Crowd.class).bulk();
        }
        await().atMost(GENEROUS).until(permits::hasQueuedThreads);
        for (String task : List.of("plain", "own", "urgent")) {
            cluster.node("n1").bean(HaSchedules.class).put(task, "often", Timing.fixedRate(Duration.ofSeconds(2)));
        }

        await().atMost(GENEROUS)
                .untilAsserted(() -> assertThat(cluster.node("n1")
                                .bean(HaEndpoint.class)
                                .report()
                                .status()
                                .concerns())
                        .filteredOn(concern -> concern.text().contains("misses its times"))
                        .allSatisfy(concern -> assertThat(concern.remedy()).contains("slots", "priority"))
                        .map(concern -> concern.subject().task())
                        .containsExactlyInAnyOrder("plain", "urgent"));
        assertThat(started).containsExactlyInAnyOrder("report", "own");

        permits.release(20);
        await().atMost(GENEROUS).until(() -> started.contains("urgent"));
        assertThat(started).doesNotContain("plain");
        permits.release(200);
    }
}
