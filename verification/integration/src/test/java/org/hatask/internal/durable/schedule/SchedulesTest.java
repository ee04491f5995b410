package org.hatask.internal.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaSchedule;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.ScheduleMissedEvent;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.value.ScheduleValue;
import org.hatask.internal.value.TimingValue;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.annotation.Scheduled;

@ExtendWith(OutputCaptureExtension.class)
class SchedulesTest {

    static class Jobs {

        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @HaTask(name = "nightly")
        public void nightly() {}
    }

    static class LaterJobs {

        @Scheduled(cron = "0 0 4 * * *", zone = "UTC")
        @HaTask(name = "nightly", retry = @Retry(maxAttempts = 3))
        public void nightly() {}
    }

    static class Often {

        @Scheduled(cron = "* * * * * *", zone = "UTC")
        @HaTask(name = "often", retry = @Retry(maxAttempts = 3))
        public void often() {}

        @Scheduled(cron = "* * * * * *", zone = "UTC")
        @HaTask(name = "each", retry = @Retry(maxAttempts = 3), misfire = Misfire.RUN_ALL)
        public void each() {}

        @Scheduled(fixedRate = 60_000)
        @HaTask(name = "rate")
        public void rate() {}

        @Scheduled(fixedDelay = 60_000, initialDelay = 5_000)
        @HaTask(name = "delay")
        public void delay() {}

        @Scheduled(cron = "0 0 2 * * *")
        @HaTask(name = "anywhere")
        public void anywhere() {}

        @Scheduled(cron = "0 * * * * *", zone = "UTC")
        @HaTask(name = "skipping", misfire = Misfire.SKIP)
        public void skipping() {}

        @Scheduled(fixedDelay = 3_600_000)
        @HaTask(name = "skippingDelay", misfire = Misfire.SKIP)
        public void skippingDelay() {}

        @Scheduled(fixedRate = 3_600_000)
        @HaTask(name = "skippingRate", misfire = Misfire.SKIP)
        public void skippingRate() {}
    }

    static class Mails {

        @HaTask(name = "a", delivery = Delivery.DURABLE)
        public void first() {}

        @HaTask(name = "m", delivery = Delivery.DURABLE)
        public void middle() {}

        @HaTask(
                name = "dunning",
                delivery = Delivery.DURABLE,
                misfire = Misfire.RUN_ALL,
                retry = @Retry(maxAttempts = 2))
        public void dunning() {}

        @HaTask(name = "y", delivery = Delivery.DURABLE)
        public void last() {}
    }

    private static final Duration LEASE = Duration.ofSeconds(15);

    private static final String ASH = "{\"tenant\":\"ash\"}";
    private static final String BIRCH = "{\"tenant\":\"birch\"}";

    private static final TaskFailure FAILURE = new TaskFailure(TaskFailure.Kind.THREW, "no books", null);

    @AutoClose
    private final ScheduleDatabase database = new ScheduleDatabase(at("01T12:00"));

    private final DurableStore store = database.store;
    private final List<ScheduleMissedEvent> missed = new ArrayList<>();
    private final List<TestScheduler> nodes = new ArrayList<>();
    private TaskRecord claimed;

    /** Starts a node. */
    private Schedules node(TaskDefinition... tasks) {
        ClusterState cluster = new ClusterState(
                aNode("n1", "i" + nodes.size()).at("http://h:1").build(), Runnable::run);
        TestScheduler node =
                new TestScheduler(store, cluster, event -> missed.add((ScheduleMissedEvent) event), tasks).start();
        nodes.add(node);
        return node.schedules;
    }

    private Scheduler scheduler() {
        return nodes.get(nodes.size() - 1).scheduler;
    }

    private static HaSchedule put(Schedules node, TaskDefinition task, String id, Timing timing, String arguments) {
        return node.put(new CheckedCall(task, arguments, null), "", id, timing);
    }

    /** Stores a schedule whose first time is 12:00, and that has a run every five minutes. */
    private static void putWithContext(Schedules node, String context) {
        Timing often = Timing.fixedRate(Duration.ofMinutes(5)).startingAt(at("01T12:00"));
        node.put(new CheckedCall(Tasks.of(Mails.class, "dunning"), "[1]", null), context, "anna", often);
    }

    /** Returns the only schedule of the task, after the scheduler has handled a finished run. */
    private Schedule only(String task) {
        List<Schedule> all =
                store.schedules().list(task, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, Integer.MAX_VALUE));
        assertThat(all).hasSize(1);
        return scheduler().settle(all.get(0).identity()).orElseThrow();
    }

    /** Returns the current run, after the scheduler has submitted a due one. */
    private TaskRecord current(String task) {
        scheduler().poll(List.of());
        return database.task(only(task).run().id());
    }

    private UnaryOperator<TaskRecord> begin(String task) {
        return begin(task, NodeLoss.RERUN);
    }

    private UnaryOperator<TaskRecord> begin(String task, NodeLoss onNodeLoss) {
        return begin(current(task), onNodeLoss);
    }

    /** Claims the run and checks whether the run may start. */
    private UnaryOperator<TaskRecord> begin(TaskRecord run, NodeLoss onNodeLoss) {
        claimed = database.start(run, onNodeLoss);
        return checkStart().replacementTransition();
    }

    private RunStart checkStart() {
        Schedule.Identity identity =
                new Schedule.Identity(claimed.task(), claimed.schedule().scheduleId());
        return scheduler().checkStart(store.schedules().find(identity).orElse(null), claimed);
    }

    /** Changes the run that was claimed last. */
    private void change(UnaryOperator<TaskRecord> transition) {
        claimed = database.write(transition.apply(claimed));
    }

    private void run(String task, Duration takes) {
        assertThat(begin(task)).isNull();
        database.now = database.now.plus(takes);
        change(found -> Transitions.markSucceeded(found, database.now, "null"));
    }

    private static Instant at(String text) {
        return Instant.parse("2026-06-" + text + ":00Z");
    }

    @Test
    void allNodesShareOneScheduleThatWaitsForItsNextTimeAfterARun() {
        Schedules first = node(Tasks.of(Jobs.class, "nightly"));
        node(Tasks.of(Jobs.class, "nightly"));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));

        database.now = at("02T02:00");
        run("nightly", Duration.ofHours(1));
        scheduler().poll(List.of());

        assertThat(first.recentDurations(claimed)).containsExactly(Duration.ofHours(1));

        assertThat(only("nightly").dueAt()).isEqualTo(at("03T02:00"));
        assertThat(missed).isEmpty();
        assertThat(first.find("nightly", "").orElseThrow().last())
                .extracting(HaSchedule.Run::outcome)
                .isEqualTo(HaSchedule.Outcome.SUCCEEDED);
    }

    @Test
    void oneRunCoversAllMissedTimesAndAnEventIsPublished() {
        node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("04T09:00");

        run("nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(ScheduleMissedEvent.of("nightly", "", at("02T02:00"), 3, Misfire.RUN_ONCE));
        assertThat(only("nightly").dueAt()).isEqualTo(at("05T02:00"));
    }

    @Test
    void theLogSummarizesManyMissedRunsOfATaskAndStillNamesThoseOfOtherTasks(CapturedOutput output) {
        TaskDefinition mail = Tasks.of(Mails.class, "first");
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        for (int i = 0; i < 8; i++) {
            put(node, mail, "c" + i, Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        }
        database.now = at("02T02:06");
        scheduler().poll(List.of());

        for (Schedule schedule :
                store.schedules().list("a", new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 8))) {
            begin(database.task(schedule.run().id()), NodeLoss.RERUN);
        }
        begin("nightly");

        assertThat(missed).hasSize(9);
        assertThat(output.getOut().lines().filter(line -> line.contains("missed its")))
                .hasSize(6);
        assertThat(output).contains("Task a 'c0' missed its", "Task nightly missed its");

        for (int i = 0; i < 2; i++) {
            database.now = database.now.plusSeconds(10);
            scheduler().poll(List.of());
        }
        assertThat(output).containsOnlyOnce("more runs").contains("Task a missed the scheduled times of 3 more runs");
    }

    @Test
    void runsFailuresAndMissedTimesAreCounted() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("04T09:00");
        run("nightly", Duration.ofMinutes(1));
        database.now = at("05T02:00");
        begin("nightly", NodeLoss.FAIL);
        change(found -> Transitions.markLost(found, database.now, "dead", 3));
        database.now = database.now.plus(LEASE);
        node.run("nightly", "", null);
        run("nightly", Duration.ofMinutes(1));

        assertThat(node(Tasks.of(LaterJobs.class, "nightly"))
                        .find("nightly", "")
                        .orElseThrow()
                        .totals())
                .isEqualTo(new ScheduleValue.TotalsValue(3, 1, 3, at("02T02:00")));
    }

    @Test
    void aSkippedRunWaitsForTheNextPlannedTime() {
        node(Tasks.of(Often.class, "skipping"));
        database.now = at("01T12:05").plusSeconds(30);

        UnaryOperator<TaskRecord> instead = begin("skipping");
        change(instead);

        assertThat(only("skipping").dueAt()).isEqualTo(at("01T12:06"));
        assertThat(claimed.attempts()).isEmpty();
        assertThat(missed)
                .singleElement()
                .extracting(ScheduleMissedEvent::times)
                .isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"skippingDelay", "skippingRate"})
    void theFirstRunOfAnIntervalIsNotSkippedAfterASlowStartup(String task) {
        node(Tasks.of(Often.class, task));
        database.now = at("01T12:01");

        run(task, Duration.ZERO);

        assertThat(missed).extracting(ScheduleMissedEvent::misfire).containsExactly(Misfire.RUN_ONCE);
    }

    @Test
    void theInitialDelayAppliesOnceAndARestartStartsNoRun() {
        node(Tasks.of(Often.class, "delay"));
        assertThat(only("delay").dueAt()).isEqualTo(at("01T12:00").plusSeconds(5));
        database.now = at("01T12:00").plusSeconds(5);
        run("delay", Duration.ZERO);

        nodes.forEach(TestScheduler::stop);
        node(Tasks.of(Often.class, "delay"));

        assertThat(only("delay").dueAt()).isEqualTo(at("01T12:01").plusSeconds(5));
    }

    @Test
    void aFixedRateKeepsItsPlannedTimesAndAFixedDelayCountsFromTheEndOfARun() {
        node(Tasks.of(Often.class, "rate"), Tasks.of(Often.class, "delay"));
        run("rate", Duration.ofSeconds(70));
        assertThat(only("rate").dueAt()).as("the one that passed meanwhile").isEqualTo(at("01T12:01"));
        run("rate", Duration.ofSeconds(1));
        assertThat(only("rate").dueAt()).isEqualTo(at("01T12:02"));

        run("delay", Duration.ofSeconds(9));
        assertThat(only("delay").dueAt()).isEqualTo(at("01T12:02").plusSeconds(20));
    }

    @Test
    void nodesInTwoTimeZonesUseOneZoneAndLogAWarning(CapturedOutput output) {
        TimeZone here = TimeZone.getDefault();
        try {
            TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
            node(Tasks.of(Often.class, "anywhere"));
            assertThat(output).doesNotContain("without a time zone");
            TimeZone.setDefault(TimeZone.getTimeZone("America/New_York"));
            node(Tasks.of(Often.class, "anywhere"));
        } finally {
            TimeZone.setDefault(here);
        }

        assertThat(only("anywhere").dueAt()).isEqualTo(at("02T00:00"));
        assertThat(output)
                .contains(
                        "Task anywhere is scheduled without a time zone. The cluster keeps using Europe/Berlin, although the "
                                + "default zone of this node is America/New_York");
    }

    @Test
    void anUpgradeAppliesItsTimingsAndARollbackMissesNoRun() {
        node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T01:59");
        node(Tasks.of(LaterJobs.class, "nightly"));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T04:00"));
        assertThat(only("nightly").template().maxAttempts()).isEqualTo(3);

        database.now = at("02T03:00");
        nodes.forEach(TestScheduler::stop);
        node(Tasks.of(Jobs.class, "nightly"));
        run("nightly", Duration.ofMinutes(1));

        assertThat(only("nightly").dueAt()).isEqualTo(at("03T02:00"));
    }

    @Test
    void anOverrideOfTheTimingAppliesToTheWholeClusterUntilItIsRemoved() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 5 * * *", ZoneOffset.UTC));
        node(Tasks.of(LaterJobs.class, "nightly"));
        assertThat(only("nightly").dueAt())
                .as("a node that starts in the meantime")
                .isEqualTo(at("02T05:00"));

        HaSchedule restored = node.override("nightly", "", null).orElseThrow();

        assertThat(restored.nextTime()).isEqualTo(at("02T04:00"));
        assertThat(restored.declared()).isNull();
        assertThat(node.override("nothing", "", null)).isEmpty();
    }

    @Test
    void removingAnOverrideStartsNoRunForTheTimesThatTheOverrideSkipped() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 0 1 1 *", ZoneOffset.UTC));
        database.now = at("05T09:00");

        node.override("nightly", "", null);

        assertThat(only("nightly").dueAt()).isEqualTo(at("06T02:00"));
    }

    @Test
    void aManualRunReplacesNoPlannedRun() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.run("nightly", "", null);
        run("nightly", Duration.ofMinutes(1));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));

        assertThat(missed).isEmpty();
    }

    @Test
    void removingAnOverrideDuringItsRunLosesNoPlannedTime() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 15 * * *", ZoneOffset.UTC));
        database.now = at("01T15:00");
        begin("nightly");

        node.override("nightly", "", null);
        change(found -> Transitions.markSucceeded(found, database.now, "null"));

        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));
    }

    @Test
    void timesMissedAfterAllNodesDiedInARunAreReported() {
        node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T02:00");
        begin("nightly", NodeLoss.FAIL);
        database.now = at("04T09:00");
        change(found -> Transitions.markLost(found, database.now, "dead", 3));

        database.now = database.now.plus(LEASE);
        run("nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(ScheduleMissedEvent.of("nightly", "", at("03T02:00"), 2, Misfire.RUN_ONCE));
    }

    @Test
    void anInterruptedRunContinuesDaysLaterAndTheTimesBetweenAreMissed() {
        node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T02:00");
        begin("nightly");
        String runId = current("nightly").id();
        change(found -> Transitions.markInterrupted(found, database.now, "scaled to zero"));
        database.now = at("04T09:00");

        assertThat(current("nightly").id()).isEqualTo(runId);
        run("nightly", Duration.ofMinutes(1));
        assertThat(missed).isEmpty();
        run("nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(ScheduleMissedEvent.of("nightly", "", at("03T02:00"), 2, Misfire.RUN_ONCE));
    }

    @Test
    void aPausedScheduleStaysPausedWhenItIsPutAgain() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Timing often = Timing.fixedRate(Duration.ofMinutes(5));
        Schedules node = node();
        put(node, task, "anna", often, "[]");
        put(node, task, "bert", often, "[]");

        node.pause("nightly", "anna", true);

        assertThat(put(node, task, "anna", often, "[]").dueAt()).isNull();
        assertThat(node.find("nightly", "bert").orElseThrow().dueAt()).isEqualTo(at("01T12:05"));
        assertThat(node.pause("nightly", "anna", false).orElseThrow().dueAt()).isEqualTo(at("01T12:05"));
    }

    private static MissedTimes missedTimes(Schedules node, String task, String id) {
        return node.view(task, id).orElseThrow().missedTimes();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMissedTimeOfTheOldExpressionIsNamedAndRunsAfterAResumeUnlessItIsSkipped(boolean skips) {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.pause("nightly", "", true);
        assertThat(missedTimes(node, "nightly", "")).isNull();
        database.now = at("02T03:00");
        node.override("nightly", "", Timing.cron("0 0 6 * * *", ZoneOffset.UTC));
        node.run("nightly", "", null);
        run("nightly", Duration.ofMinutes(1));

        assertThat(missedTimes(node, "nightly", "")).isEqualTo(new MissedTimes(List.of(at("02T02:00")), 1, false, 1));
        HaSchedule resumed =
                (skips ? node.resumeWithoutMissedTimes("nightly", "") : node.pause("nightly", "", false)).orElseThrow();

        assertThat(resumed.paused()).isFalse();
        assertThat(resumed.dueAt()).isEqualTo(at(skips ? "02T06:00" : "02T02:00"));
        assertThat(resumed.totals().missed()).isEqualTo(skips ? 1 : 0);
        assertThat(missedTimes(node, "nightly", "")).isNull();
    }

    @ParameterizedTest
    @CsvSource({"often, 100, true, 1", "each, 100, true, 100", "skipping, 90, false, 0", "skippingDelay, 1, false, 1"})
    void theMisfirePolicyDeterminesTheRunsForTheTimesOfAPause(String task, int count, boolean hasMore, int runs) {
        Schedules node = node(Tasks.of(Often.class, task));
        node.pause(task, "", true);
        database.now = at("01T13:30");

        assertThat(missedTimes(node, task, ""))
                .extracting(MissedTimes::count, MissedTimes::hasMore, MissedTimes::runs)
                .containsExactly(count, hasMore, runs);
        assertThat(node.resumeWithoutMissedTimes(task, "").orElseThrow().dueAt())
                .isAfter(database.now);
    }

    @Test
    void skippingMissedTimesKeepsARunThatWaitsForItsRetry() {
        Schedules node = node();
        put(node, Tasks.of(Mails.class, "dunning"), "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        database.now = at("02T02:00");
        begin("dunning");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, Duration.ofDays(2)));
        node.pause("dunning", "ann", true);
        database.now = at("04T03:00");
        assertThat(missedTimes(node, "dunning", "ann").first()).containsExactly(at("03T02:00"), at("04T02:00"));

        node.resumeWithoutMissedTimes("dunning", "ann");

        assertNextRun(at("02T02:00"), "[]");
        assertThat(claimed.attempt()).isEqualTo(2);
        assertThat(only("dunning").dueAt()).isEqualTo(at("05T02:00"));
    }

    @Test
    void aDueRunIsSkippedOnlyDuringAPauseWhichMayBeThatOfItsName() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T03:00");
        String due = current("nightly").id();
        node.resumeWithoutMissedTimes("nightly", "");
        assertThat(current("nightly").id()).isEqualTo(due);

        store.pause("nightly");
        assertThat(missedTimes(node, "nightly", "").first()).containsExactly(at("02T02:00"));
        node.resumeWithoutMissedTimes("nightly", "");

        assertThat(database.task(due).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(only("nightly").dueAt()).isEqualTo(at("03T02:00"));
    }

    @ParameterizedTest
    @CsvSource({"a, 1, 2", "dunning, 0, 0"})
    void aLaterRunOrARemovalSupersedesAFailureExceptUnderRunAll(String task, int byRun, int byRemoval) {
        Schedules node = node();
        TaskDefinition definition = Tasks.of(Mails.class, task.equals("a") ? "first" : task);
        put(node, definition, "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        List<String> ids = new ArrayList<>();
        for (String time : List.of("02T02:00", "03T02:00")) {
            database.now = at(time);
            begin(task);
            change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
            ids.add(claimed.id());
        }
        scheduler().poll(List.of());

        node.dismissAll(task);
        assertThat(node.superseded(store.summaries(ids))).containsExactlyElementsOf(ids.subList(0, byRun));

        node.remove(task, "ann");
        assertThat(node.superseded(store.summaries(ids))).hasSize(byRemoval);
        put(node, definition, "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        assertThat(node.superseded(store.summaries(ids))).hasSize(byRemoval);
    }

    @Test
    void resumingStartsNoRunThatOverlapsALostRun() {
        Schedules node = node();
        put(node, Tasks.of(Jobs.class, "nightly"), "anna", Timing.fixedRate(Duration.ofSeconds(1)), "[]");
        database.now = at("01T12:05");
        begin("nightly", NodeLoss.FAIL);
        node.pause("nightly", "anna", true);

        node.pause("nightly", "anna", false);
        database.now = database.now.plus(LEASE);

        // The run of a lost node stays RUNNING for as long as that node may execute it.
        assertThat(current("nightly").id()).isEqualTo(claimed.id());
    }

    @ParameterizedTest
    @ValueSource(strings = {"DELETE FROM ha_task", "UPDATE ha_task SET attempts = 'x'"})
    void aRunThatIsDeletedOrCorruptHasFailedUntilTheNextRunSucceeds(String damage) {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T02:00");
        scheduler().poll(List.of());

        database.jdbc.execute(damage);
        scheduler().poll(List.of());

        HaSchedule schedule = node.find("nightly", "").orElseThrow();
        assertThat(schedule.totals()).isEqualTo(new ScheduleValue.TotalsValue(1, 1, 0, null));
        assertThat(schedule.dueAt()).isEqualTo(at("03T02:00"));
        assertThat(store.failedRuns("nightly", 10)).hasSize(1);

        database.now = at("03T02:00");
        run("nightly", Duration.ofMinutes(1));
        scheduler().poll(List.of());
        assertThat(store.failedRuns("nightly", 10)).isEmpty();
    }

    @Test
    void aScheduleRemovedAndPutAgainDuringARunKeepsItsFirstTime() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Schedules node = node();
        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[]");
        database.now = at("01T12:05");
        begin("nightly");

        node.remove("nightly", "anna");
        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(9)), "[]");
        change(found -> Transitions.markSucceeded(found, database.now, "null"));

        assertThat(only("nightly").dueAt()).isEqualTo(at("01T12:14"));
    }

    @Test
    void aRemovedScheduleRepeatsAnInterruptedAttemptButNotAFailedOne() {
        Schedules node = node();
        put(node, Tasks.of(LaterJobs.class, "nightly"), "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[]");
        database.now = at("01T12:05");
        begin("nightly");
        node.remove("nightly", "anna");
        change(found -> Transitions.markLost(found, database.now, "dead", 3));
        scheduler().poll(List.of());
        assertThat(begin(claimed, NodeLoss.RERUN)).isNull();
        change(found -> Transitions.markFailed(found, database.now, FAILURE, Duration.ZERO));

        change(begin(claimed, NodeLoss.RERUN));
        scheduler().poll(List.of());

        assertThat(claimed.state()).isEqualTo(TaskState.CANCELLED);
        assertThat(database.jdbc.queryForList("SELECT arguments FROM ha_schedule", String.class))
                .containsExactly("");
    }

    @ParameterizedTest
    @CsvSource({"often, 0", "each, 0", "skipping, 2"})
    void aFirstTimeInThePastIsMissedOnlyWithTheMisfirePolicySkip(String name, int skipped) {
        Schedules node = node();
        for (String day : List.of("01", "02")) {
            database.now = at(day + "T12:00");
            Instant start = at(day + "T00:00");
            Timing monthly = Timing.every(Period.ofMonths(1), start.atZone(ZoneOffset.UTC));
            put(node, Tasks.of(Often.class, name), "anna", monthly, "[]");

            UnaryOperator<TaskRecord> skip = begin(name);
            assertThat(claimed.scheduledTime()).contains(start);
            change(skip != null ? skip : found -> Transitions.markSucceeded(found, database.now, "null"));
            scheduler().poll(List.of());
        }

        assertThat(missed).hasSize(skipped);
        assertThat(only(name).history().totals())
                .extracting(HaSchedule.Totals::runs, HaSchedule.Totals::missed)
                .containsExactly(2L - skipped, (long) skipped);
    }

    @Test
    void anExtraRunBeforeARemovalDoesNotReplaceTheFirstTime() {
        TaskDefinition task = Tasks.of(Mails.class, "first");
        Timing daily = Timing.fixedRate(Duration.ofDays(1));
        Schedules node = node();
        put(node, task, "anna", daily, "[]");
        node.run("a", "anna", null);
        begin("a");
        node.remove("a", "anna");
        put(node, task, "anna", daily.startingAt(at("01T00:00")), "[]");
        change(found -> Transitions.markSucceeded(found, database.now, "null"));

        assertThat(current("a").scheduledTime()).contains(at("01T00:00"));
    }

    @ParameterizedTest
    @CsvSource({
        "anna, 0 * * * * *, 0, 29, 0",
        "anna, 0 * * * * *, 0, 31, 1",
        "anna, 0 * * * * *, 11, 12, 0",
        "anna, 0 * * * * *, 31, 31, 1",
        "anna, 0 0 0 * * *, 299, 3599, 0",
        "anna, 0 0 0 * * *, 301, 301, 1",
        "anna, */15 * * * * *, 0, 9, 0",
        "anna, 0 0 0 * * *, 0, 3599, 0",
        "anna, 0 0 0 * * *, 0, 3601, 1",
        "'', , 0, 11, 1"
    })
    void aRunOfHaSchedulesThatWasStoredOnTimeMayStartWithinHalfItsPeriod(
            String id, String cron, int storedAfter, int startedAfter, int skipped) {
        TaskDefinition task = Tasks.of(Often.class, "skipping");
        if (id.isEmpty()) {
            node(task);
        } else {
            put(node(), task, id, Timing.cron(cron, ZoneOffset.UTC), "[]");
        }
        Instant due = only("skipping").dueAt();
        database.now = due.plusSeconds(storedAfter);
        scheduler().poll(List.of());
        database.now = due.plusSeconds(startedAfter);

        UnaryOperator<TaskRecord> skip = begin("skipping");
        change(skip != null ? skip : found -> Transitions.markSucceeded(found, database.now, "null"));

        assertThat(missed).hasSize(skipped);
        assertThat(only("skipping").history().totals())
                .extracting(HaSchedule.Totals::runs, HaSchedule.Totals::missed)
                .containsExactly(1L - skipped, (long) skipped);
    }

    @Test
    void aRunThatStartsSlightlyEarlyKeepsItsPlannedTimeAndSkipsNoTimeOfAnOverride() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T02:00");
        scheduler().poll(List.of());
        database.now = database.now.minusMillis(3); // The estimate of the store's clock is behind.
        begin("nightly");

        node.override("nightly", "", Timing.cron("0 0 0 29 2 *", ZoneOffset.UTC));

        assertThat(current("nightly").scheduledTime()).contains(at("02T02:00"));
        database.now = at("02T02:01");
        change(found -> Transitions.markSucceeded(found, database.now, "null"));
        assertThat(only("nightly").dueAt()).isEqualTo("2028-02-29T00:00:00Z");
    }

    @Test
    void newTimingsCountFromTheChangeAlsoIfARunWaitsForItsRetry() {
        TaskDefinition task = Tasks.of(LaterJobs.class, "nightly");
        Schedules node = node();
        put(node, task, "anna", Timing.cron("0 0 13 * * *", ZoneOffset.UTC), "[]");
        database.now = at("01T13:00");
        begin("nightly");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, Duration.ofMinutes(40)));

        database.now = at("01T13:20");
        put(node, task, "anna", Timing.cron("0 10,30 13 * * *", ZoneOffset.UTC), "[]");

        database.now = at("01T13:40");
        assertThat(current("nightly").scheduledTime()).contains(at("01T13:00"));
        run("nightly", Duration.ZERO);
        assertThat(current("nightly").scheduledTime()).contains(at("01T13:30"));
    }

    @Test
    void missedTimesOfFormerTimingsRunBeforeThoseOfTheNewTimings() {
        Schedules node = node(Tasks.of(Often.class, "each"));
        Instant start = database.now;
        database.now = start.plusSeconds(3);
        node.override("each", "", Timing.cron("*/2 * * * * *", ZoneOffset.UTC));
        database.now = start.plusSeconds(8);

        List<Long> seconds = new ArrayList<>();
        while (!only("each").dueAt().isAfter(database.now)) {
            seconds.add(Duration.between(start, current("each").scheduledTime().orElseThrow())
                    .toSeconds());
            run("each", Duration.ZERO);
        }

        assertThat(seconds).containsExactly(1L, 2L, 3L, 4L, 6L, 8L);
    }

    @Test
    void pagesOfAnySizeHaveEachScheduleOnce() {
        TaskDefinition[] tasks = {
            Tasks.of(Mails.class, "first"), Tasks.of(Mails.class, "middle"), Tasks.of(Mails.class, "last")
        };
        Schedules node = node(tasks);
        for (TaskDefinition task : tasks) {
            List.of("1", "2").forEach(id -> put(node, task, id, Timing.fixedRate(Duration.ofDays(1)), "[]"));
        }

        for (int size = 1; size <= 10; size++) {
            List<HaSchedule> all = new ArrayList<>();
            List<HaSchedule> page;
            do {
                page = node.list(null, all.isEmpty() ? null : all.get(all.size() - 1), size);
                all.addAll(page);
            } while (page.size() == size && all.size() < 20);
            // The test scheduler also declares a schedule with an empty id for each task.
            assertThat(all)
                    .extracting(schedule -> schedule.id() + schedule.task())
                    .containsExactly("a", "m", "y", "1a", "1m", "1y", "2a", "2m", "2y");
        }
        assertThat(node.list("y", node.list("y", null, 1).get(0), 5))
                .extracting(HaSchedule::id)
                .containsExactly("1", "2");
    }

    @Test
    void aCorruptRowDoesNotShortenAPage() {
        TaskDefinition task = Tasks.of(Mails.class, "first");
        Schedules node = node();
        List.of("1", "2", "3", "4").forEach(id -> put(node, task, id, Timing.fixedRate(Duration.ofDays(1)), "[]"));
        database.jdbc.update("UPDATE ha_schedule SET timings = '{' WHERE id IN ('1', '2')");

        assertThat(node.list("a", null, 2)).extracting(HaSchedule::id).containsExactly("3", "4");
    }

    @Test
    void anOffsetAboveTheLimitIsRefusedAndMakesAStoredRowCorrupt(CapturedOutput output) {
        TaskDefinition task = Tasks.of(Mails.class, "first");
        Schedules node = node();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> put(node, task, "1", Timing.cron("0 0 8 L-28 * *", ZoneOffset.UTC), "[]"))
                .withMessageContaining("at most L-27");
        try (UncheckedCron cron = new UncheckedCron()) {
            put(node, task, "1", Timing.cron(cron.expression, ZoneOffset.UTC), "[]");
        }
        put(node, task, "2", Timing.cron("0 0 8 L-27 * *", ZoneOffset.UTC), "[]");
        database.now = at("03T08:00");

        assertThat(current("a").schedule().scheduleId()).isEqualTo("2");
        assertThat(database.jdbc.queryForList("SELECT id FROM ha_schedule WHERE quarantined", String.class))
                .containsExactly("1");
        assertThat(output).contains("at most L-27");
    }

    @Test
    void aCronWithoutProgressIsLoggedAndNeitherEndsNorStopsOtherSchedules(CapturedOutput output) {
        database.now = Instant.parse("2027-01-31T07:00:00Z");
        Schedules node = node();
        try (UncheckedCron cron = new UncheckedCron()) {
            put(node, Tasks.of(Mails.class, "first"), "1", Timing.cron(cron.expression, ZoneOffset.UTC), "[]");
            put(node, Tasks.of(Mails.class, "last"), "1", Timing.fixedRate(Duration.ofHours(3)), "[]");
            database.now = database.now.plus(Duration.ofHours(2));

            run("a", Duration.ofHours(1));
            scheduler().poll(List.of());

            assertThat(output).contains("could not be advanced", cron.expression);
            assertThat(current("y").scheduledTime()).contains(database.now);
            assertThat(node.list(null, null, 10))
                    .filteredOn(schedule -> schedule.id().equals("1") && schedule.nextTime() != null)
                    .hasSize(2);

            node.override("a", "1", Timing.cron("0 0 8 * * *", ZoneOffset.UTC));

            assertThat(only("a").dueAt()).isEqualTo("2027-02-01T08:00:00Z");
        }
    }

    @Test
    void anOperatorStartsARunForAPastTimeAndThePlannedRunStillComes() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        database.now = at("02T02:00");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.run("nightly", "", at("03T02:00")))
                .withMessageContaining("in the future");

        node.run("nightly", "", at("01T02:00"));

        assertThat(current("nightly").scheduledTime()).contains(at("01T02:00"));
        assertThatIllegalStateException()
                .isThrownBy(() -> node.run("nightly", "", at("01T03:00")))
                .withMessageContaining("waits to start");
        run("nightly", Duration.ofMinutes(1));
        assertThat(current("nightly").scheduledTime()).contains(at("02T02:00"));
        run("nightly", Duration.ofMinutes(1));
        node.run("nightly", "", null);
        assertThat(current("nightly").scheduledTime())
                .as("the time of the command")
                .contains(database.now);
    }

    @Test
    void aChangeWithoutAZoneKeepsTheDeclaredZone() {
        Schedules node = node();
        put(node, Tasks.of(Jobs.class, "nightly"), "a", Timing.cron("0 0 2 * * *", ZoneId.of("Europe/Berlin")), "[]");
        node.override("nightly", "a", Timing.cron("0 0 3 * * *", ZoneId.of("Asia/Tokyo")));

        node.override("nightly", "a", new TimingValue("0 0 4 * * *", null, null, null));

        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));
    }

    @Test
    void onlyARunForALaterTimeResolvesAFailure() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        for (String failed : List.of("01T05:00", "01T03:00")) {
            node.run("nightly", "", at(failed));
            begin("nightly");
            change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
        }

        node.run("nightly", "", at("01T04:00"));
        run("nightly", Duration.ofMinutes(1));
        assertThat(node.find("nightly", "").orElseThrow().failedAt()).isNotNull();
        assertThat(store.failedRuns("nightly", 10)).hasSize(1);

        node.run("nightly", "", at("01T06:00"));
        run("nightly", Duration.ofMinutes(1));
        scheduler().poll(List.of());
        assertThat(store.failedRuns("nightly", 10)).isEmpty();
    }

    @Test
    void underRunAllOnlyARetryRepeatsAndResolvesAFailedRun() {
        TaskDefinition task = Tasks.of(Mails.class, "dunning");
        Schedules node = node();
        put(node, task, "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        database.now = at("04T03:00");
        List<TaskRecord> failed = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            begin("dunning");
            change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
            failed.add(claimed);
        }
        run("dunning", Duration.ofMinutes(1));
        scheduler().poll(List.of());

        assertThat(node.view("dunning", "ann").orElseThrow().failedRunId())
                .isEqualTo(failed.get(1).id());
        for (TaskRecord run : failed) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> node.run("dunning", "ann", run.schedule().scheduledFor()))
                    .withMessageContaining("Retry task " + run.id());
        }

        node.remove("dunning", "ann");
        scheduler().poll(List.of());
        assertThat(store.failedRuns("dunning", 10)).hasSize(2);

        assertThat(begin(database.write(Transitions.retry(failed.get(1), database.now)), NodeLoss.RERUN))
                .isNull();
        change(found -> Transitions.markSucceeded(found, database.now, "null"));
        scheduler().poll(List.of());
        assertThat(node.dismissAll("dunning")).isOne();
    }

    @Test
    void underRunAllARemovalKeepsAFailureThatIsBeingRetried() {
        Schedules node = node();
        put(node, Tasks.of(Mails.class, "dunning"), "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "[]");
        database.now = at("02T03:00");
        begin("dunning");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
        scheduler().poll(List.of());
        begin(database.write(Transitions.retry(claimed, database.now)), NodeLoss.RERUN);
        change(found -> Transitions.markFailed(found, database.now, FAILURE, Duration.ZERO));

        node.remove("dunning", "ann");

        assertThat(store.failedRuns("dunning", 10)).hasSize(1);
        assertThat(begin(claimed, NodeLoss.RERUN)).isNull();
    }

    @Test
    void aScheduleShowsThePauseOfItsTask() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        store.pause("nightly");

        assertThat(node.run("nightly", "", at("01T02:00")).orElseThrow().paused())
                .isTrue();

        assertThat(node.list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, Integer.MAX_VALUE))
                        .views())
                .singleElement()
                .matches(view -> view.schedule().paused());
        assertThatIllegalStateException()
                .isThrownBy(() -> node.run("nightly", "", at("01T03:00")))
                .withMessageContaining("2026-06-01T02:00:00Z waits until the task is resumed");
    }

    @Test
    void theApplicationCreatesChangesAndRemovesASchedule() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Schedules node = node();
        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[7]");
        Schedule first = only("nightly");

        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[7]");
        assertThat(only("nightly")).as("nothing changed").isEqualTo(first);

        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(9)), "[8]");
        assertThat(only("nightly").dueAt()).isEqualTo(at("01T12:09"));
        database.now = at("01T12:10");
        assertThat(current("nightly").arguments()).isEqualTo("[8]");

        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(9)), "[9]");
        assertThat(current("nightly").arguments())
                .as("a run that has not started")
                .isEqualTo("[9]");
        assertThat(current("nightly").scheduledTime()).contains(at("01T12:09"));

        assertThat(node.remove("nightly", "anna")).isTrue();
        assertThat(node.remove("nightly", "anna")).isFalse();
        assertThat(node.find("nightly", "anna")).isEmpty();
        assertThat(store.waiting()).isEmpty();
    }

    @Test
    void onlyAChangeThatCannotAwaitTheRegularPollsRequestsAPoll() {
        TaskDefinition task = Tasks.of(Mails.class, "first");
        Schedules node = node();

        put(node, task, "anna", Timing.fixedRate(Duration.ofSeconds(7)), "[]");
        assertThat(nodes.get(0).requestedPolls).isZero();

        put(node, task, "bert", Timing.fixedRate(Duration.ofSeconds(6)), "[]");
        node.run("a", "anna", null);
        assertThat(nodes.get(0).requestedPolls).isEqualTo(2);
    }

    @Test
    void aRunThatIsClaimedDuringAPutDoesNotStartWithTheOldArguments() {
        TaskDefinition task = Tasks.of(Mails.class, "first");
        Schedule.Identity anna = new Schedule.Identity("a", "anna");
        Timing often = Timing.fixedRate(Duration.ofMinutes(5));
        Schedules node = node();
        put(node, task, "anna", often, "[1]");
        database.now = at("01T12:05");
        claimed = database.start(current("a"), NodeLoss.RERUN);
        put(node, task, "anna", often, "[2]");

        RunStart start = checkStart();
        assertThat(start.replacementTransition()).isNotNull();
        change(start.replacementTransition());
        scheduler().poll(List.of(anna));

        assertThat(current("a").arguments()).isEqualTo("[2]");
        assertThat(current("a").scheduledTime()).contains(at("01T12:05"));
    }

    @Test
    void plannedMissedAndExtraRunsGetTheContextOfThePut() {
        Schedules node = node();
        putWithContext(node, ASH);
        database.now = at("01T12:06");

        for (String time : List.of("01T12:00", "01T12:05")) {
            assertNextRun(at(time), "[1]");
            assertThat(claimed.context()).isEqualTo(ASH);
        }
        node.run("dunning", "anna", null);

        assertThat(current("dunning").context()).isEqualTo(ASH);
    }

    @Test
    void changedValuesAloneStartNoRun() {
        Schedules node = node();
        putWithContext(node, ASH);
        run("dunning", Duration.ZERO);

        putWithContext(node, BIRCH);
        scheduler().poll(List.of());

        assertThat(only("dunning").dueAt()).isEqualTo(at("01T12:05"));
        assertThat(only("dunning").template().context()).isEqualTo(BIRCH);
    }

    @Test
    void aWaitingRunGetsChangedValuesAndIsKeptOtherwise() {
        Schedules node = node();
        putWithContext(node, ASH);
        TaskRecord waiting = current("dunning");

        putWithContext(node, "\nline: of another version");
        assertThat(current("dunning")).isEqualTo(waiting);
        assertThat(only("dunning").template().context()).isEqualTo(ASH + "\nline: of another version");

        putWithContext(node, BIRCH);
        assertNextRun(at("01T12:00"), "[1]");
        assertThat(claimed.context()).isEqualTo(BIRCH);
    }

    @Test
    void aRunThatAnOlderNodeHasStoredDoesNotStartWithoutTheValues() {
        putWithContext(node(), ASH);
        String id = current("dunning").id();
        database.jdbc.update("UPDATE ha_task SET caller_context = NULL");

        UnaryOperator<TaskRecord> instead = begin(database.task(id), NodeLoss.RERUN);
        assertThat(instead).isNotNull();
        change(instead);
        scheduler().poll(List.of(new Schedule.Identity("dunning", "anna")));

        assertNextRun(at("01T12:00"), "[1]");
        assertThat(claimed.context()).isEqualTo(ASH);
    }

    @Test
    void aRemovalDeletesTheValues() {
        Schedules node = node();
        putWithContext(node, ASH);
        run("dunning", Duration.ZERO);

        node.remove("dunning", "anna");
        assertThat(database.jdbc.queryForList("SELECT caller_context FROM ha_schedule", String.class))
                .containsOnlyNulls();
        putWithContext(node, "");

        assertThat(only("dunning").template().context()).isEmpty();
    }

    /** Stores a renewal with the arguments {@code [10]} that waits since 02:00, and moves the clock to 03:00. */
    private TaskRecord waitingRenewal(Schedules node) {
        changePlan(node, at("02T02:00"), "[10]");
        database.now = at("02T02:00");
        TaskRecord renewal = current("dunning");
        database.now = at("02T03:00");
        return renewal;
    }

    private static void changePlan(Schedules node, Instant start, String arguments) {
        Timing monthly = Timing.every(Period.ofMonths(1), start.atZone(ZoneOffset.UTC));
        put(node, Tasks.of(Mails.class, "dunning"), "ann", monthly, arguments);
    }

    private void assertNextRun(Instant time, String arguments) {
        run("dunning", Duration.ZERO);
        assertThat(claimed.scheduledTime()).contains(time);
        assertThat(claimed.arguments()).isEqualTo(arguments);
    }

    @ParameterizedTest
    @ValueSource(strings = {"02T03:00", "20T00:00"})
    void newArgumentsDoNotApplyToAStoredRunBeforeTheNewStart(String start) {
        Schedules node = node();
        waitingRenewal(node);

        changePlan(node, at(start), "[100]");

        assertNextRun(at("02T02:00"), "[10]");
        database.now = at(start);
        assertNextRun(at(start), "[100]");
    }

    @Test
    void newArgumentsApplyToAStoredRunIfTheStartWasOnlyRoundedUp() {
        Schedules node = node();
        waitingRenewal(node);

        changePlan(node, at("02T02:00").plusMillis(1), "[100]");

        assertNextRun(at("02T02:00"), "[100]");
    }

    @Test
    void aStoredRunBeforeTheNewStartKeepsItsArgumentsThroughAPause() {
        Schedules node = node();
        TaskRecord renewal = waitingRenewal(node);
        changePlan(node, database.now, "[100]");

        node.pause("dunning", "ann", true);
        assertThat(secondsBetweenChecks(database.task(renewal.id()), 3)).containsExactly(1L, 2L, 4L);
        assertThatIllegalStateException()
                .isThrownBy(() -> node.run("dunning", "ann", null))
                .withMessageContaining("waits to start");
        node.pause("dunning", "ann", false);

        assertNextRun(at("02T02:00"), "[10]");
        assertNextRun(at("02T03:00"), "[100]");
    }

    @Test
    void aRetryThatWaitsForAnotherRunIsCheckedAtGrowingIntervals() {
        waitingRenewal(node());
        begin("dunning");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
        database.now = database.now.plus(Duration.ofDays(31));
        TaskRecord nextMonth = current("dunning");
        change(found -> Transitions.retry(found, database.now));

        assertThat(secondsBetweenChecks(claimed, 70))
                .startsWith(1L, 2L, 4L, 8L, 16L, 32L)
                .isSorted()
                .endsWith(53L);

        TaskRecord retry = claimed;
        assertNextRun(nextMonth.scheduledTime().orElseThrow(), "[10]");
        scheduler().poll(List.of());
        assertThat(begin(retry, NodeLoss.RERUN)).isNull();
    }

    /** Claims a run that may not start, each time that the run is due. */
    private List<Long> secondsBetweenChecks(TaskRecord run, int checks) {
        List<Long> intervals = new ArrayList<>();
        claimed = run;
        for (int i = 0; i < checks; i++) {
            change(begin(claimed, NodeLoss.RERUN));
            intervals.add(Duration.between(database.now, claimed.dueAt()).toSeconds());
            database.now = claimed.dueAt();
        }
        return intervals;
    }

    private static Timing dailyUntil(String end) {
        return Timing.every(Period.ofDays(1), at("02T02:00").atZone(ZoneId.of("Europe/Berlin")))
                .until(at(end));
    }

    @ParameterizedTest
    @CsvSource({"often, 1", "each, 3", "skipping, 0"})
    void afterAPauseBeyondTheEndTheMisfirePolicyAppliesToTheTimesUntilTheEnd(String task, int runs) {
        Schedules node = node();
        put(node, Tasks.of(Often.class, task), "a", dailyUntil("04T02:00"), "[]");
        node.pause(task, "a", true);
        database.now = at("20T12:00");
        assertThat(node.pause(task, "a", false).orElseThrow().ended()).isFalse();

        if (runs == 0) {
            change(begin(task));
        }
        IntStream.range(0, runs).forEach(i -> run(task, Duration.ofSeconds(1)));

        assertThat(node.find(task, "a").orElseThrow())
                .extracting(HaSchedule::ended, HaSchedule::totals)
                .containsExactly(
                        true,
                        new ScheduleValue.TotalsValue(
                                runs, 0, 3, claimed.schedule().scheduledFor()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"often", "each", "skipping"})
    void aScheduleRunsAtItsEndAndIsNotPolledUntilItIsExtended(String name) {
        TaskDefinition task = Tasks.of(Often.class, name);
        Schedules node = node();
        put(node, task, "a", dailyUntil("02T02:00"), "[]");
        database.now = at("02T02:00").plusSeconds(1);
        run(name, Duration.ofMinutes(1));
        database.now = at("10T12:00");
        node.run(name, "a", null);
        run(name, Duration.ofMinutes(1));
        Schedule ended = only(name);

        assertThat(put(node, task, "a", dailyUntil("02T02:00"), "[]"))
                .extracting(HaSchedule::ended, HaSchedule::nextTime, HaSchedule::dueAt)
                .containsExactly(true, null, null);
        assertThat(only(name)).isEqualTo(ended);
        assertThat(store.schedules().poll(at("30T00:00"), "", 10)).isEmpty();

        assertThat(put(node, task, "a", dailyUntil("20T02:00"), "[]").nextTime())
                .isEqualTo(at("11T02:00"));
        assertThat(missed).isEmpty();
    }

    @Test
    void puttingTheFormerTimingAgainStartsNoRunForPastTimes() {
        TaskDefinition task = Tasks.of(Often.class, "each");
        Timing rarely = Timing.fixedRate(Duration.ofDays(14));
        Schedules node = node();
        put(node, task, "a", dailyUntil("20T02:00"), "[]");
        put(node, task, "a", rarely, "[]");
        Schedule before = only("each");
        database.now = at("10T12:00");

        put(node, task, "a", rarely, "[]");
        assertThat(only("each")).isEqualTo(before);
        assertThat(put(node, task, "a", dailyUntil("20T02:00"), "[]").nextTime())
                .isEqualTo(at("11T02:00"));
    }

    @Test
    void theEndOfAScheduleDoesNotHideThatItsLastRunHasFailed() {
        Schedules node = node();
        put(node, Tasks.of(Jobs.class, "nightly"), "a", dailyUntil("02T02:00"), "[]");
        database.now = at("02T02:00");
        begin("nightly");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
        scheduler().poll(List.of());
        assertThat(store.failedRuns("nightly", 10)).hasSize(1);

        assertThat(node.dismiss("nightly", "a").orElseThrow().ended()).isTrue();
        assertThat(store.failedRuns("nightly", 10)).isEmpty();
    }

    @Test
    void anOverrideKeepsTheStartAndTheEndThatTheApplicationHasSet() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Schedules node = node();
        put(node, task, "a", dailyUntil("03T02:00"), "[]");

        node.override("nightly", "a", Timing.cron("0 0 15 * * *", ZoneOffset.UTC));

        assertThat(only("nightly").dueAt()).isEqualTo(at("02T15:00"));
        database.now = at("02T15:00");
        run("nightly", Duration.ofMinutes(1));
        assertThat(node.find("nightly", "a").orElseThrow().ended()).isTrue();
        assertThat(put(node, task, "a", dailyUntil("09T02:00"), "[]").nextTime())
                .isEqualTo(at("03T15:00"));
    }

    @Test
    void pollsReachEveryDueScheduleAndEveryFinishedRun() {
        Schedules node = node();
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        IntStream.range(0, 250)
                .forEach(i -> put(node, task, "customer " + i, Timing.fixedRate(Duration.ofMinutes(5)), "[]"));
        database.now = at("01T12:05");

        IntStream.range(0, 3)
                .forEach(i -> assertThat(scheduler().poll(List.of())).isZero());
        Schedule last = Collections.max(
                store.schedules().list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, Integer.MAX_VALUE)),
                Comparator.comparing(row -> row.run().id()));
        database.write(Transitions.cancel(database.task(last.run().id()), database.now));
        IntStream.range(0, 3).forEach(i -> scheduler().poll(List.of()));

        assertThat(store.schedules().find(last.identity()).orElseThrow().dueAt())
                .isEqualTo(at("01T12:10"));
    }

    @Test
    void aDeclaredScheduleDoesNotWaitBehindManyDueSchedules() {
        Schedules node = node(Tasks.of(Often.class, "skipping"));
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        IntStream.range(0, 101)
                .forEach(i -> put(node, task, "customer " + i, Timing.fixedRate(Duration.ofSeconds(59)), "[]"));
        database.now = at("01T12:01");

        scheduler().poll(List.of());

        assertThat(only("skipping").run()).isNotNull();
    }

    @Test
    void aScheduleThatIsRemovedDuringARetryWaitAndPutAgainResumesNoCheckpoint() {
        TaskDefinition task = Tasks.of(LaterJobs.class, "nightly");
        Schedules node = node();
        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[1]");
        database.now = at("01T12:05");
        begin("nightly");
        assertThat(database.store
                        .journal()
                        .write(List.of(new JournalStore.Entry(claimed, JournalStore.Kind.CHECKPOINT, "7", 0))))
                .hasSize(1);
        change(found -> Transitions.markFailed(found, database.now, FAILURE, Duration.ofHours(1)));

        node.remove("nightly", "anna");
        put(node, task, "anna", Timing.fixedRate(Duration.ofMinutes(5)), "[2]");
        database.now = at("01T12:10");

        assertThat(database.task(claimed.id()).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(current("nightly"))
                .extracting(
                        TaskRecord::arguments,
                        run -> database.store.journal().hasCheckpoint(run.id()),
                        TaskRecord::attempt)
                .containsExactly("[2]", false, 0);
    }

    @Test
    void aFailedRunThatAnOperatorRetriesOverlapsNoOtherRun() {
        node(Tasks.of(Often.class, "rate"));
        begin("rate");
        change(found -> Transitions.markFailed(found, database.now, FAILURE, null));
        database.now = at("01T12:01");
        scheduler().poll(List.of());

        change(found -> Transitions.retry(found, database.now));
        change(begin(claimed, NodeLoss.RERUN));
        TaskRecord retried = claimed;
        assertThat(retried.state()).isEqualTo(TaskState.PENDING);
        run("rate", Duration.ofSeconds(1));
        scheduler().poll(List.of());

        assertThat(begin(retried, NodeLoss.RERUN)).isNull();
        database.now = at("01T12:02");
        assertThat(current("rate").id()).isEqualTo(retried.id());
    }

    @Test
    void aScheduleContinuesIfItsRunIsCorrupt() {
        node(Tasks.of(Often.class, "rate"));
        database.jdbc.update(
                "UPDATE ha_task SET attempts = '{' WHERE id = ?",
                current("rate").id());

        assertThat(only("rate").dueAt()).isEqualTo(at("01T12:01"));
    }

    private enum Which {
        OFTEN,
        EACH
    }

    /**
     * Simulates a task that is due every second, on nodes that are slow, fail, die or are absent. A seed determines each history. The runs,
     * in their order, must cover every second exactly once.
     */
    @ParameterizedTest
    @EnumSource(Which.class)
    @Extended
    void eachPlannedTimeIsCoveredOnceInRandomHistories(Which which) {
        checkHistories(which, 25);
    }

    @Proof
    @ParameterizedTest
    @EnumSource(Which.class)
    void eachPlannedTimeIsCoveredOnceInManyRandomHistories(Which which) {
        checkHistories(which, 100);
    }

    private void checkHistories(Which which, int seeds) {
        TaskDefinition task = Tasks.of(Often.class, which.name().toLowerCase(Locale.ROOT));
        Map<String, Integer> seen = new TreeMap<>();
        Logger log = (Logger) LoggerFactory.getLogger(MissedRuns.class);
        log.setLevel(Level.ERROR); // Many of these runs are late.
        try {
            for (int seed = 0; seed < seeds; seed++) {
                history(task, new Random(seed), seed, seen);
            }
        } finally {
            log.setLevel(null);
        }
        assertThat(seen).containsKeys("succeeded", "failed", "lost", "given back");
    }

    private void history(TaskDefinition definition, Random random, int seed, Map<String, Integer> seen) {
        database.clear();
        node(definition);
        String task = definition.name();
        Instant expected = database.now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        for (int run = 0; run < 20; run++) {
            database.now = StoredTimes.later(database.now, only(task).dueAt())
                    .plusMillis(random.nextInt(10) == 0 ? 30_000 : random.nextInt(1500));
            do {
                assertThat(begin(task)).isNull();
                assertThat(claimed.schedule().scheduledFor())
                        .as("seed %d, run %d", seed, run)
                        .isEqualTo(expected);
                database.now = database.now.plusMillis(random.nextInt(3000));
                String what =
                        List.of("succeeded", "failed", "lost", "given back").get(random.nextInt(4));
                seen.merge(what, 1, Integer::sum);
                change(record -> switch (what) {
                    case "succeeded" -> Transitions.markSucceeded(record, database.now, "null");
                    case "failed" ->
                        Transitions.markFailed(
                                record, database.now, FAILURE, random.nextBoolean() ? Duration.ZERO : null);
                    case "lost" -> Transitions.markLost(record, database.now, "dead", 2);
                    default -> Transitions.release(record, database.now);
                });
            } while (claimed.state().isOpen());
            Instant covered =
                    task.equals("each") ? expected : claimed.attempts().get(0).startedAt();
            expected = covered.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        }
    }
}
