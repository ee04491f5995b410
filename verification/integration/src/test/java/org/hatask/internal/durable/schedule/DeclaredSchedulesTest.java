package org.hatask.internal.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaSchedule;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.watch.StalledSchedule;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;

/** Schedules of {@code @Scheduled} while nodes of several versions start and stop. */
class DeclaredSchedulesTest {

    /** The methods with the name "a" are one job in several versions. */
    static class Versions {

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL)
        public void two() {}

        @Scheduled(cron = "0 */3 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL)
        public void three() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "b", misfire = Misfire.RUN_ALL)
        public void other() {}

        @Scheduled(cron = "0 */5 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL)
        public void five() {}

        @Scheduled(cron = "0 */2 * * * *", zone = "UTC")
        @HaTask(name = "a", misfire = Misfire.RUN_ALL, priority = 7)
        public void urgent() {}
    }

    private static final Instant START = Instant.parse("2026-06-01T12:00:30Z");
    private static final Map<String, TaskDefinition> TASKS = new HashMap<>();

    @AutoClose
    private final ScheduleDatabase database = new ScheduleDatabase(START);

    private final DurableStore store = database.store;
    private final List<TestScheduler> living = new ArrayList<>();
    private final List<Instant> runs = new ArrayList<>();
    private int started;
    private int writes;

    /** How many writes succeed before one fails, as if its node died. Negative for all. */
    private int writesUntilFailure = -1;

    @BeforeEach
    void countWrites() {
        database.beforeWrite = () -> {
            writes++;
            if (writesUntilFailure-- == 0) {
                throw new StoreUnavailableException("The store does not answer", null);
            }
        };
    }

    private static TaskDefinition task(String method) {
        return TASKS.computeIfAbsent(method, any -> Tasks.of(Versions.class, method));
    }

    private Node member(String version) {
        started++;
        return aNode("n" + started, "i" + started)
                .at("http://h:1")
                .version(version)
                .build();
    }

    private TestScheduler start(String version, String... methods) {
        return start(member(version), methods);
    }

    private TestScheduler start(Node self, String... methods) {
        TestScheduler node = new TestScheduler(
                store,
                new ClusterState(self, Runnable::run),
                event -> {},
                Stream.of(methods).map(DeclaredSchedulesTest::task).toArray(TaskDefinition[]::new));
        living.add(node);
        return node.start();
    }

    private void stop(TestScheduler... nodes) {
        for (TestScheduler node : nodes) {
            node.stop();
            living.remove(node);
        }
        settle();
    }

    /** Runs rounds on all nodes, and checks that the writes end. */
    private void settle() {
        for (int round = 0; round < 4; round++) {
            writes = 0;
            living.forEach(node -> node.declared.reconcile());
        }
        assertThat(writes).as("writes in the steady state").isZero();
    }

    /** Lets every node submit the due runs, and execute those that have one of its names. */
    private void runDue() {
        for (TestScheduler node : living) {
            int before;
            do {
                before = runs.size();
                node.scheduler.poll(List.of());
                store.schedules().declared().stream()
                        .filter(row -> row.run() != null)
                        .map(row -> database.task(row.run().id()))
                        .filter(run -> node.registry.find(run.task()).isPresent()
                                && !store.paused().contains(run.task()))
                        .forEach(this::execute);
            } while (runs.size() > before);
        }
    }

    private void execute(TaskRecord run) {
        runs.add(run.schedule().scheduledFor());
        database.write(Transitions.markSucceeded(database.start(run, NodeLoss.RERUN), database.now, "null"));
    }

    private void pass(int minutes) {
        for (int i = 0; i < minutes; i++) {
            database.now = database.now.plusSeconds(60);
            settle();
            runDue();
        }
    }

    private List<Long> minutesOfRuns() {
        return runs.stream()
                .map(run -> Duration.between(START.minusSeconds(30), run).toMinutes())
                .toList();
    }

    private static HaSchedule schedule(TestScheduler node) {
        return node.schedules
                .find(node.registry.all().iterator().next().name(), "")
                .orElseThrow();
    }

    private void assertTimesOf(String method) {
        settle();
        for (TestScheduler node : living) {
            assertThat(schedule(node).timings())
                    .isEqualTo(task(method).schedule().timings());
        }
    }

    @Test
    void anExceptionOfOneScheduleStopsNoOther() {
        ClusterState cluster = new ClusterState(member("1"), Runnable::run);
        TestScheduler node =
                new TestScheduler(store, cluster, event -> {}, Tasks.withUnstorableSchedule(), task("two"));
        living.add(node);
        assertThatIllegalArgumentException().isThrownBy(node::start);

        database.now = START.plusSeconds(90);
        runDue();

        assertThat(minutesOfRuns()).containsExactly(2L);
    }

    @Test
    void roundsDoNotReadAllRowsWhileOnlyRunsChangeThem() {
        TestScheduler node = start("1", "three", "other");
        database.now = START.plusSeconds(90);
        database.fullReads = 0;

        settle();
        node.scheduler.poll(List.of());
        settle();
        execute(database.task(node.scheduler
                .settle(Schedule.Identity.declared("b"))
                .orElseThrow()
                .run()
                .id()));
        node.scheduler.poll(List.of());
        settle();

        assertThat(database.fullReads).isZero();
        assertThat(node.declared.expectsChange()).isFalse();
    }

    @Test
    void aRoundRestoresAScheduleRowThatWasChangedOrDeletedInTheStore() {
        start("1", "two");
        // A row can change and keep its version, for example when a failover loses a write and another write follows.
        database.jdbc.update("UPDATE ha_schedule SET priority = 9");
        settle();
        assertThat(store.schedules().declared().get(0).template().priority()).isZero();

        database.jdbc.update("UPDATE ha_schedule SET quarantined = TRUE");
        living.get(0).runRound();
        database.jdbc.update("DELETE FROM ha_schedule");
        settle();
        assertThat(store.schedules().declared()).hasSize(1);
    }

    @Test
    void aDeclarationHasTheSameTextAsInFormat1() {
        start("1", "urgent");

        assertThat(store.schedules().declared().get(0).declarations().all())
                .extracting(Declarations.Declaration::settings)
                .singleElement()
                .asString()
                .endsWith(
                        " RUN_ALL RunTemplate[arguments=[], taskKey=null, maxAttempts=1, priority=7, onFailure=null]");
    }

    @Test
    void theScheduleHasThePriorityOfTheNewestVersion() {
        start((String) null, "two");
        TestScheduler canary = start((String) null, "urgent");
        pass(1);
        assertThat(store.schedules().declared().get(0).template().priority()).isEqualTo(7);

        stop(canary);
        pass(1);

        assertThat(store.schedules().declared().get(0).template().priority()).isZero();
    }

    @Test
    void theFormerTimingAppliesAgainWhenACanaryStops() {
        start((String) null, "two");
        pass(2);
        TestScheduler canary = start((String) null, "three");
        assertTimesOf("three");
        pass(5);

        stop(canary);

        assertTimesOf("two");
        pass(3);
        assertThat(minutesOfRuns()).containsExactly(2L, 3L, 6L, 8L, 10L);
    }

    @Test
    void aRestartOfTheLastOldNodeDoesNotRestoreTheOldTiming() {
        TestScheduler old = start((String) null, "two");
        start((String) null, "three");
        stop(old);
        pass(5);

        old = start((String) null, "two");
        assertTimesOf("three");

        stop(old);
        database.now = database.now.plus(Declarations.RETENTION);
        start((String) null, "two"); // A later release has the first times again.
        assertTimesOf("two");
    }

    @ParameterizedTest
    @CsvSource({
        "1.10.0, 1.9.3, two",
        "v2, v1, two",
        "2.0-SNAPSHOT, 1.9, two",
        "1.9, 1.10, three",
        "1.0, 1.0.0, three",
        "9f3a2c1, 1b7d0e4, three",
        "9876543, 1234567, three",
        "2.0, , three"
    })
    void theTimingOfTheHigherVersionAppliesOrElseTheTimingOfTheLaterNode(String first, String second, String winner) {
        start(first, "two");
        start(second, "three");

        assertTimesOf(winner);
    }

    @Test
    void aScheduleEndsWithItsLastNodeAndReturnsWithItsOverride() {
        TestScheduler declaring = start("1", "two");
        Timing override = task("three").schedule().timings().get(0);
        declaring.schedules.override("a", "", override);
        TestScheduler without = start("2");
        pass(3);

        stop(declaring);
        assertThat(without.schedules.list(null, null, 10)).isEmpty();
        assertThat(store.waiting()).isEmpty();
        pass(6);

        TestScheduler sameTimes = start("3", "three");
        pass(1);
        assertThat(minutesOfRuns()).containsExactly(3L, 6L, 9L);
        stop(sameTimes, without);
        TestScheduler back = start("1", "two");
        assertTimesOf("three");
        back.schedules.override("a", "", null);
        assertTimesOf("two");
    }

    @Test
    void aScheduleThatEndedLongAgoStartsAnew() {
        TestScheduler declaring = start("1", "two");
        start("2");
        stop(declaring);
        database.now = database.now.plus(DeclaredSchedules.RESUMABLE_FOR);
        pass(1);
        assertThat(store.schedules().declared()).isEmpty();

        start("3", "two");
        pass(1);

        assertThat(runs).hasSize(1);
    }

    @Test
    void aPauseOutlastsALongTimeWithoutADeclaringNode() {
        TestScheduler declaring = start("1", "two");
        declaring.schedules.pause("a", "", true);
        start("2");
        stop(declaring);
        database.now = database.now.plus(DeclaredSchedules.RESUMABLE_FOR);
        pass(1);

        TestScheduler returned = start("3", "two");
        pass(4);

        assertThat(returned.schedules.find("a", "").orElseThrow().paused()).isTrue();
        assertThat(runs).isEmpty();
    }

    @Test
    void aPausedScheduleIsReportedFromItsFirstMissedTimeUntilItIsResumedOrDropped() {
        TestScheduler declaring = start("1", "two");
        TestScheduler without = start("2");
        Supplier<List<StalledSchedule>> reported =
                () -> new StalledSchedules(store, store.schedules()).findPaused(without.declared.paused());
        declaring.schedules.pause("a", "", true);
        pass(1);
        assertThat(reported.get()).isEmpty();

        pass(2);
        assertThat(reported.get()).containsExactly(new StalledSchedule("a", "", START.plusSeconds(90), 0, null, true));
        declaring.schedules.pause("a", "", false);
        assertThat(reported.get()).isEmpty();

        declaring.schedules.pause("a", "", true);
        assertThat(reported.get()).hasSize(1);
        stop(declaring);
        assertThat(reported.get()).isEmpty();
    }

    @Test
    void aPausedScheduleWhoseRunIsStillOpenIsReportedFromTheNextTime() {
        TestScheduler node = start("1", "two");
        database.now = START.plusSeconds(90);
        node.runRound();
        database.start(database.task(store.schedules().declared().get(0).run().id()), NodeLoss.RERUN);
        node.schedules.pause("a", "", true);
        settle();
        StalledSchedules stalled = new StalledSchedules(store, store.schedules());

        database.now = START.plusSeconds(200);
        assertThat(stalled.findPaused(node.declared.paused())).isEmpty();
        database.now = START.plusSeconds(230);
        assertThat(stalled.findPaused(node.declared.paused()))
                .containsExactly(new StalledSchedule("a", "", START.plusSeconds(210), 0, null, true));
    }

    @Test
    void anOperatorSeesADroppedScheduleAsEndedWhileItCanResume() {
        TestScheduler declaring = start("1", "two");
        declaring.schedules.pause("a", "", true); // A pause keeps the row for ever.
        Schedules schedules = start("2").schedules;
        ScheduleQuery all = new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 10);
        stop(declaring);

        Schedules.ScheduleView view = schedules.view("a", "").orElseThrow();
        assertThat(view.schedule().ended()).isTrue();
        assertThat(view.schedule().dueAt()).isNull();
        assertThat(schedules.list(null, all).views()).containsExactly(view);

        database.now = database.now.plus(DeclaredSchedules.RESUMABLE_FOR);
        pass(1);
        assertThat(schedules.view("a", "")).isEmpty();
        assertThat(schedules.list(null, all).views()).isEmpty();
    }

    @Test
    void aNodeThatAcceptsNoTasksEndsNoSchedule() {
        TestScheduler declaring = start("1", "two");
        Node worker = member("1");
        TestScheduler dispatcher = start(aNode(worker.id(), worker.incarnation())
                .at(worker.uri())
                .masterEligible(false)
                .acceptsTasks(false)
                .startedAt(START)
                .build());

        stop(declaring);

        assertThat(dispatcher.schedules.find("a", "")).isPresent();
    }

    @Test
    void listsAndCountsOmitEndedSchedules() {
        TestScheduler declaring = start("1", "two");
        assertThat(declaring.schedules.list(null, null, 10))
                .extracting(HaSchedule::task)
                .containsExactly("a");

        TestScheduler without = start("2");
        stop(declaring);

        assertThat(without.schedules.list(null, null, 10)).isEmpty();
        assertThat(store.counts().byTask()).isEmpty();
    }

    @Test
    void theWaitingRunOfAnEndedScheduleIsCancelledAndCaughtUpLater() {
        TestScheduler declaring = start("1", "two");
        database.now = START.plusSeconds(120);
        declaring.scheduler.poll(List.of());
        start("2");
        stop(declaring);
        pass(1);
        assertThat(store.waiting()).isEmpty();

        start("1", "two");
        pass(1);

        assertThat(minutesOfRuns()).containsExactly(2L, 4L);
    }

    /**
     * Starts and stops nodes in random order, and lets writes fail in the middle of a round. No time may run twice, and the times are those
     * of the highest living version. If all versions have the same times, none may be missing either.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Extended
    void versionsComeAndGoInRandomOrder(boolean sameTimes) {
        checkHistories(sameTimes, 10);
    }

    @Proof
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void versionsComeAndGoInManyRandomOrders(boolean sameTimes) {
        checkHistories(sameTimes, 60);
    }

    private void checkHistories(boolean sameTimes, int seeds) {
        List<String> versions =
                sameTimes ? List.of("two", "urgent", "two", "urgent") : List.of("two", "three", "urgent", "five");
        Logger log = (Logger) LoggerFactory.getLogger(DeclaredSchedules.class);
        log.setLevel(Level.WARN);
        try {
            for (int seed = 0; seed < seeds; seed++) {
                history(seed, versions);
                assertThat(runs).as("seed %d", seed).isSorted().doesNotHaveDuplicates();
                if (sameTimes) {
                    assertThat(runs)
                            .as("seed %d", seed)
                            .hasSize((int) Duration.between(START.minusSeconds(30), database.now)
                                            .toMinutes()
                                    / 2);
                }
            }
        } finally {
            log.setLevel(null);
        }
    }

    private void history(int seed, List<String> versions) {
        Random random = new Random(seed);
        database.now = START;
        database.clear();
        living.clear();
        runs.clear();
        Map<TestScheduler, Integer> versionOf = new HashMap<>();
        stop(start("1", "two")); // The scheduled times count from here.
        for (int step = 0; step < 40 || living.isEmpty(); step++) {
            if (living.size() > random.nextInt(4)) {
                living.remove(random.nextInt(living.size())).stop();
            } else {
                int version = random.nextInt(versions.size());
                versionOf.put(start(String.valueOf(version), versions.get(version)), version);
            }
            if (!living.isEmpty()) {
                TestScheduler unlucky = living.get(random.nextInt(living.size()));
                writesUntilFailure = random.nextInt(4);
                try {
                    unlucky.declared.reconcile();
                } catch (StoreUnavailableException e) {
                    unlucky.stop();
                    living.remove(unlucky);
                }
                writesUntilFailure = -1;
                runDue();
            }
            pass(random.nextInt(3));
            living.stream()
                    .map(versionOf::get)
                    .max(Comparator.naturalOrder())
                    .ifPresent(newest -> assertTimesOf(versions.get(newest)));
        }
        pass(1);
    }
}
