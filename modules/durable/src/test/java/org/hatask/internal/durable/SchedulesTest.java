package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.hatask.HaSchedule;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.ScheduleMissedEvent;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
    }

    private static final class Time extends Clock {

        private Instant now = Instant.parse("2026-06-01T12:00:00Z");

        @Override
        public Instant instant() {
            return now;
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    private static final ClusterState CLUSTER =
            new ClusterState(aNode("n1", "i1").at("http://h:1").build(), Runnable::run);

    private static final Duration LEASE = Duration.ofSeconds(15);

    private final Time time = new Time();
    private final MemoryTaskStore store = new MemoryTaskStore(time, 1000);
    private final List<ScheduleMissedEvent> missed = new ArrayList<>();
    private final List<SchedulingNode> nodes = new ArrayList<>();

    /** Starts a node. */
    private Schedules node(TaskDefinition... tasks) {
        ClusterState cluster = new ClusterState(
                aNode("n1", "i" + nodes.size()).at("http://h:1").build(), Runnable::run);
        SchedulingNode node = new SchedulingNode(store, cluster, missed::add, tasks).start();
        nodes.add(node);
        return node.schedules;
    }

    private Optional<TaskRecord> change(String id, UnaryOperator<TaskRecord> step) {
        TaskRecord changed = step.apply(store.find(List.of(id)).get(0));
        assertThat(store.replace(List.of(changed))).containsExactly(true);
        return store.find(List.of(id)).stream().findFirst();
    }

    private TaskRecord only(String task) {
        List<TaskRecord> all = store.list(new TaskQuery(task, Set.of(), null, true, null, 10));
        if (all.isEmpty()) {
            // No list contains a removed schedule.
            return store.find(task, Schedules.KEY + " anna").orElseThrow();
        }
        assertThat(all).hasSize(1);
        return store.find(List.of(all.get(0).id())).get(0);
    }

    /** Claims the run and checks whether the run may start. */
    private UnaryOperator<TaskRecord> begin(Schedules node, String task) {
        return begin(node, task, NodeLoss.RERUN);
    }

    private UnaryOperator<TaskRecord> begin(Schedules node, String task, NodeLoss onNodeLoss) {
        TaskRecord record = only(task);
        assertThat(record.isDue(time.now)).as("%s is due", record).isTrue();
        change(record.id(), found -> found.leasedTo(new Lease("w.1", "n1")).started(time.now, 0, onNodeLoss));
        return node.replacementStep(only(task));
    }

    private void run(Schedules node, String task, Duration takes) {
        assertThat(begin(node, task)).isNull();
        time.now = time.now.plus(takes);
        change(only(task).id(), found -> Transitions.markSucceeded(found, time.now, "null"));
    }

    private static Instant at(String text) {
        return Instant.parse("2026-06-" + text + ":00Z");
    }

    @Test
    void aScheduleIsOneTaskForAllNodesThatWaitsForItsNextTimeInsteadOfEnding() {
        Schedules first = node(Tasks.of(Jobs.class, "nightly"));
        node(Tasks.of(Jobs.class, "nightly"));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));

        time.now = at("02T02:00");
        run(first, "nightly", Duration.ofHours(1));

        assertThat(only("nightly").dueAt()).isEqualTo(at("03T02:00"));
        assertThat(missed).isEmpty();
        assertThat(first.find("nightly", "").orElseThrow().last())
                .extracting(HaSchedule.Run::outcome)
                .isEqualTo("SUCCEEDED");
    }

    @Test
    void oneRunCoversAllMissedTimesAndAnEventIsPublished() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("04T09:00");

        run(node, "nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(new ScheduleMissedEvent("nightly", "", at("02T02:00"), 3, Misfire.RUN_ONCE));
        assertThat(only("nightly").dueAt()).isEqualTo(at("05T02:00"));
    }

    @Test
    void runsFailuresAndMissedTimesAreCounted() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("04T09:00");
        run(node, "nightly", Duration.ofMinutes(1));
        time.now = at("05T02:00");
        begin(node, "nightly", NodeLoss.FAIL);
        change(only("nightly").id(), found -> Transitions.markLost(found, time.now, "dead", 3));
        node.run("nightly", "", null);
        run(node, "nightly", Duration.ofMinutes(1));

        assertThat(node(Tasks.of(LaterJobs.class, "nightly"))
                        .find("nightly", "")
                        .orElseThrow()
                        .totals())
                .isEqualTo(new HaSchedule.Totals(3, 1, 3, at("02T02:00")));
    }

    @Test
    void aSkippedRunWaitsForTheNextPlannedTime() {
        Schedules node = node(Tasks.of(Often.class, "skipping"));
        time.now = at("01T12:05").plusSeconds(30);

        UnaryOperator<TaskRecord> instead = begin(node, "skipping");
        change(only("skipping").id(), instead);

        assertThat(only("skipping").dueAt()).isEqualTo(at("01T12:06"));
        assertThat(only("skipping").attempts()).isEmpty();
        assertThat(missed)
                .singleElement()
                .extracting(ScheduleMissedEvent::times)
                .isEqualTo(5);
    }

    @Test
    void aRateKeepsItsRhythmAndADelayCountsFromTheEnd() {
        Schedules node = node(Tasks.of(Often.class, "rate"), Tasks.of(Often.class, "delay"));
        run(node, "rate", Duration.ofSeconds(70));
        assertThat(only("rate").dueAt()).as("the one that passed meanwhile").isEqualTo(at("01T12:01"));
        run(node, "rate", Duration.ofSeconds(1));
        assertThat(only("rate").dueAt()).isEqualTo(at("01T12:02"));

        run(node, "delay", Duration.ofSeconds(9));
        assertThat(only("delay").dueAt()).isEqualTo(at("01T12:02").plusSeconds(20));
    }

    @Test
    void withoutALeaseARunContinuesUntilAnotherMayHaveStarted() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"), Tasks.of(Often.class, "delay"));
        time.now = at("02T02:00");
        begin(node, "nightly", NodeLoss.FAIL);
        begin(node, "delay", NodeLoss.FAIL);

        assertThat(TaskRuns.mayRunElsewhere(only("nightly"), at("03T01:59"))).isFalse();
        assertThat(TaskRuns.mayRunElsewhere(only("nightly"), at("03T02:00"))).isTrue();
        assertThat(TaskRuns.mayRunElsewhere(only("delay"), time.now)).isTrue();
        change(only("nightly").id(), found -> Transitions.release(found, time.now));
        begin(node, "nightly");
        assertThat(TaskRuns.mayRunElsewhere(only("nightly"), time.now))
                .as("with RERUN")
                .isTrue();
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
        time.now = at("02T01:59");
        node(Tasks.of(LaterJobs.class, "nightly"));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T04:00"));
        assertThat(only("nightly").maxAttempts()).isEqualTo(3);

        time.now = at("02T03:00");
        nodes.forEach(SchedulingNode::stop);
        Schedules back = node(Tasks.of(Jobs.class, "nightly"));
        run(back, "nightly", Duration.ofMinutes(1));

        assertThat(only("nightly").dueAt()).isEqualTo(at("03T02:00"));
    }

    @Test
    void operatorsChangeItForTheWholeClusterAndTakeThatBack() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 5 * * *", ZoneOffset.UTC));
        node(Tasks.of(LaterJobs.class, "nightly"));
        assertThat(only("nightly").dueAt())
                .as("a node that starts in the meantime")
                .isEqualTo(at("02T05:00"));

        HaSchedule restored = node.override("nightly", "", null).orElseThrow();

        assertThat(restored.next()).isEqualTo(at("02T04:00"));
        assertThat(restored.declared()).isNull();
        assertThat(node.override("nothing", "", null)).isEmpty();
    }

    @Test
    void restoreDoesNotMakeUpForTheTimesThatTheOverrideSkipped() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 0 1 1 *", ZoneOffset.UTC));
        time.now = at("05T09:00");

        node.override("nightly", "", null);

        assertThat(only("nightly").dueAt()).isEqualTo(at("06T02:00"));
    }

    @Test
    void aManualRunReplacesNoPlannedRun() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.run("nightly", "", null);
        run(node, "nightly", Duration.ofMinutes(1));
        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));

        change(only("nightly").id(), found -> Transitions.cancel(found, time.now));
        assertThat(only("nightly").dueAt()).as("that night is left out").isEqualTo(at("03T02:00"));
        assertThat(missed).isEmpty();
    }

    @Test
    void eachManualRunHasItsOwnId() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        List<String> ids = new ArrayList<>(List.of(TaskRuns.runId(only("nightly"))));
        for (int i = 0; i < 2; i++) {
            node.run("nightly", "", null);
            ids.add(TaskRuns.runId(only("nightly")));
            run(node, "nightly", Duration.ofMinutes(1));
        }

        assertThat(ids)
                .doesNotHaveDuplicates()
                .map(TaskRuns::taskIdOf)
                .containsOnly(only("nightly").id());
    }

    @Test
    void aChangeThatIsTakenBackDuringItsRunLosesNoPlannedTime() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        node.override("nightly", "", Timing.cron("0 0 15 * * *", ZoneOffset.UTC));
        time.now = at("01T15:00");
        begin(node, "nightly");

        node.override("nightly", "", null);
        change(only("nightly").id(), found -> Transitions.markSucceeded(found, time.now, "null"));

        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));
    }

    @Test
    void timesMissedAfterAllNodesDiedInARunAreReported() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("02T02:00");
        begin(node, "nightly", NodeLoss.FAIL);
        time.now = at("04T09:00");
        change(only("nightly").id(), found -> Transitions.markLost(found, time.now, "dead", 3));

        run(node, "nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(new ScheduleMissedEvent("nightly", "", at("03T02:00"), 2, Misfire.RUN_ONCE));
    }

    @Test
    void anInterruptedRunContinuesDaysLaterAndTheTimesBetweenAreMissed() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("02T02:00");
        begin(node, "nightly");
        String runId = TaskRuns.runId(only("nightly"));
        change(only("nightly").id(), found -> Transitions.markInterrupted(found, time.now, "scaled to zero"));
        time.now = at("04T09:00");

        assertThat(TaskRuns.runId(only("nightly"))).isEqualTo(runId);
        run(node, "nightly", Duration.ofMinutes(1));
        assertThat(missed).isEmpty();
        run(node, "nightly", Duration.ofMinutes(1));

        assertThat(missed).containsExactly(new ScheduleMissedEvent("nightly", "", at("03T02:00"), 2, Misfire.RUN_ONCE));
    }

    @Test
    void aPausedScheduleStaysPausedWhenItIsPutAgain() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Timing often = Timing.atRate(Duration.ofMinutes(5));
        Schedules node = node();
        node.put(task, "anna", often, "[]");
        node.put(task, "bert", often, "[]");

        node.pause("nightly", "anna", true);

        assertThat(node.put(task, "anna", often, "[]").dueAt()).isAfter(at("30T00:00"));
        assertThat(node.find("nightly", "bert").orElseThrow().dueAt()).isEqualTo(at("01T12:05"));
        assertThat(node.pause("nightly", "anna", false).orElseThrow().dueAt()).isEqualTo(at("01T12:05"));
    }

    @Test
    void resumingStartsNoRunThatOverlapsALostRun() {
        Schedules node = node();
        node.put(Tasks.of(Jobs.class, "nightly"), "anna", Timing.atRate(Duration.ofSeconds(1)), "[]");
        time.now = at("01T12:05");
        begin(node, "nightly", NodeLoss.FAIL);
        node.pause("nightly", "anna", true);
        change(only("nightly").id(), found -> Transitions.markLost(found, time.now, "frozen", 3));

        assertThat(node.pause("nightly", "anna", false).orElseThrow().dueAt()).isEqualTo(time.now.plus(LEASE));
    }

    @Test
    void aScheduleRemovedAndPutAgainDuringARunKeepsItsFirstTime() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Schedules node = node();
        node.put(task, "anna", Timing.atRate(Duration.ofMinutes(5)), "[]");
        time.now = at("01T12:05");
        begin(node, "nightly");

        node.remove("nightly", "anna");
        node.put(task, "anna", Timing.atRate(Duration.ofMinutes(9)), "[]");
        change(only("nightly").id(), found -> Transitions.markSucceeded(found, time.now, "null"));

        assertThat(only("nightly").dueAt()).isEqualTo(at("01T12:14"));
    }

    @Test
    void aScheduleRemovedDuringARunIsNotRetried() {
        Schedules node = node();
        node.put(Tasks.of(LaterJobs.class, "nightly"), "anna", Timing.atRate(Duration.ofMinutes(5)), "[]");
        time.now = at("01T12:05");
        begin(node, "nightly");
        node.remove("nightly", "anna");
        change(only("nightly").id(), found -> Transitions.markLost(found, time.now, "dead", 3));

        change(only("nightly").id(), begin(node, "nightly"));

        assertThat(only("nightly").state()).isEqualTo(TaskState.CANCELLED);
    }

    @Test
    void aRunThatStartsJustBeforeItsTimeKeepsItAndSkipsNoTimeOfNewTimings() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("02T02:00").minusMillis(3); // The estimate of the store's clock is behind.
        change(only("nightly").id(), found -> found.leasedTo(new Lease("w.1", "n1"))
                .started(time.now, 0, NodeLoss.RERUN));

        node.override("nightly", "", Timing.cron("0 0 0 29 2 *", ZoneOffset.UTC));

        assertThat(TaskRuns.scheduledTime(only("nightly"))).contains(at("02T02:00"));
        time.now = at("02T02:01");
        change(only("nightly").id(), found -> Transitions.markSucceeded(found, time.now, "null"));
        assertThat(only("nightly").dueAt()).isEqualTo("2028-02-29T00:00:00Z");
    }

    @Test
    void newTimingsCountFromTheChangeAlsoIfARunWaitsForItsRetry() {
        TaskDefinition task = Tasks.of(LaterJobs.class, "nightly");
        Schedules node = node();
        node.put(task, "anna", Timing.cron("0 0 13 * * *", ZoneOffset.UTC), "[]");
        time.now = at("01T13:00");
        begin(node, "nightly");
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        change(only("nightly").id(), found -> Transitions.markFailed(found, time.now, failure, Duration.ofMinutes(40)));

        time.now = at("01T13:20");
        node.put(task, "anna", Timing.cron("0 10,30 13 * * *", ZoneOffset.UTC), "[]");

        time.now = at("01T13:40");
        assertThat(TaskRuns.scheduledTime(only("nightly"))).contains(at("01T13:00"));
        run(node, "nightly", Duration.ZERO);
        assertThat(TaskRuns.scheduledTime(only("nightly"))).contains(at("01T13:30"));
    }

    @Test
    void missedTimesOfFormerTimingsRunBeforeThoseOfTheNewTimings() {
        Schedules node = node(Tasks.of(Often.class, "each"));
        Instant start = time.now;
        time.now = start.plusSeconds(3);
        node.override("each", "", Timing.cron("*/2 * * * * *", ZoneOffset.UTC));
        time.now = start.plusSeconds(8);

        List<Long> seconds = new ArrayList<>();
        while (only("each").isDue(time.now)) {
            seconds.add(
                    Duration.between(start, TaskRuns.scheduledTime(only("each")).orElseThrow())
                            .toSeconds());
            run(node, "each", Duration.ZERO);
        }

        assertThat(seconds).containsExactly(1L, 2L, 3L, 4L, 6L, 8L);
    }

    @Test
    void anOperatorStartsARunForAPastTimeAndThePlannedRunStillComes() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        time.now = at("02T02:00");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.run("nightly", "", at("03T02:00")))
                .withMessageContaining("in the future");

        node.run("nightly", "", at("01T02:00"));

        assertThat(TaskRuns.scheduledTime(only("nightly"))).contains(at("01T02:00"));
        assertThatIllegalStateException()
                .isThrownBy(() -> node.run("nightly", "", at("01T03:00")))
                .withMessageContaining("waits to start");
        run(node, "nightly", Duration.ofMinutes(1));
        assertThat(TaskRuns.scheduledTime(only("nightly"))).contains(at("02T02:00"));
        run(node, "nightly", Duration.ofMinutes(1));
        node.run("nightly", "", null);
        assertThat(TaskRuns.scheduledTime(only("nightly")))
                .as("the time of the command")
                .contains(time.now);
    }

    @Test
    void aChangeWithoutAZoneKeepsTheDeclaredZone() {
        Schedules node = node();
        node.put(Tasks.of(Jobs.class, "nightly"), "a", Timing.cron("0 0 2 * * *", ZoneId.of("Europe/Berlin")), "[]");
        node.override("nightly", "a", Timing.cron("0 0 3 * * *", ZoneId.of("Asia/Tokyo")));

        node.override("nightly", "a", new Timing("0 0 4 * * *", null, null, null));

        assertThat(only("nightly").dueAt()).isEqualTo(at("02T02:00"));
    }

    @Test
    void onlyARunForTheSameOrALaterTimeResolvesAFailure(CapturedOutput output) {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, "no books", null);
        for (String failed : List.of("01T05:00", "01T03:00")) {
            node.run("nightly", "", at(failed));
            begin(node, "nightly");
            TaskRecord running = only("nightly");
            change(running.id(), found -> Transitions.markFailed(found, time.now, failure, null));
            FailureLog.logIfFailed(running, only("nightly"), null);
        }
        assertThat(output).contains("planned for 2026-06-01T05:00:00Z, failed");

        node.run("nightly", "", at("01T04:00"));
        run(node, "nightly", Duration.ofMinutes(1));
        assertThat(only("nightly").failedAt()).isNotNull();

        node.run("nightly", "", at("01T05:00"));
        run(node, "nightly", Duration.ofMinutes(1));
        assertThat(only("nightly").failedAt()).isNull();
    }

    @Test
    void aScheduleShowsThePauseOfItsTask() {
        Schedules node = node(Tasks.of(Jobs.class, "nightly"));
        store.pause("nightly");

        assertThat(node.run("nightly", "", at("01T02:00")).orElseThrow().paused())
                .isTrue();

        assertThat(node.list(10)).singleElement().matches(HaSchedule::paused);
        assertThatIllegalStateException()
                .isThrownBy(() -> node.run("nightly", "", at("01T03:00")))
                .withMessageContaining("2026-06-01T02:00:00Z waits until the task is resumed");
    }

    @Test
    void theApplicationMakesSchedulesOfItsOwn() {
        TaskDefinition task = Tasks.of(Jobs.class, "nightly");
        Schedules node = node();
        for (int customer = 0; customer < 1500; customer++) {
            node.put(task, "customer " + customer, Timing.atRate(Duration.ofMinutes(5)), "[" + customer + "]");
        }
        assertThat(node.list(9999)).hasSize(1500);
        TaskRecord one = store.find("nightly", Schedules.KEY + " customer 7").orElseThrow();
        assertThat(one.dueAt()).isEqualTo(at("01T12:05"));

        node.put(task, "customer 7", Timing.atRate(Duration.ofMinutes(5)), "[7]");
        assertThat(store.find(List.of(one.id()))).as("nothing changed").containsExactly(one);
        node.put(task, "customer 7", Timing.atRate(Duration.ofMinutes(9)), "[8]");

        TaskRecord changed = store.find(List.of(one.id())).get(0);
        assertThat(changed.dueAt()).isEqualTo(at("01T12:09"));
        assertThat(RecordedCall.of(changed).arguments()).isEqualTo("[8]");
        assertThat(node.remove("nightly", "customer 7")).isPresent();
        assertThat(node.remove("nightly", "customer 7")).isEmpty();
        assertThat(node.find("nightly", "customer 7")).isEmpty();
    }

    @Test
    void aScheduleSurvivesSerialization() {
        node(Tasks.of(Often.class, "delay"), Tasks.of(Jobs.class, "nightly"))
                .override("nightly", "", Timing.cron("0 0 5 * * *", ZoneId.of("Europe/Berlin")));
        for (String task : List.of("delay", "nightly")) {
            TaskRecord record = only(task);
            assertThat(TaskJson.read(TaskJson.write(record), record.version())).contains(record);
        }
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
    void eachPlannedTimeIsCoveredOnceInRandomHistories(Which which) {
        TaskDefinition task = Tasks.of(Often.class, which.name().toLowerCase(Locale.ROOT));
        Map<String, Integer> seen = new TreeMap<>();
        Logger log = (Logger) LoggerFactory.getLogger(Schedules.class);
        log.setLevel(Level.ERROR); // Thousands of these runs are late.
        try {
            for (int seed = 0; seed < 2000; seed++) {
                history(task, new Random(seed), seed, seen);
            }
        } finally {
            log.setLevel(null);
        }
        assertThat(seen).containsKeys("succeeded", "failed", "lost", "given back");
    }

    private void history(TaskDefinition definition, Random random, int seed, Map<String, Integer> seen) {
        Time clock = time;
        MemoryTaskStore fresh = new MemoryTaskStore(clock, 1000);
        Schedules node = new SchedulingNode(fresh, CLUSTER, event -> {}, definition).start().schedules;
        Instant expected = clock.now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        for (int run = 0; run < 20; run++) {
            clock.now = clock.now.plusMillis(random.nextInt(10) == 0 ? 30_000 : random.nextInt(1500));
            TaskRecord record = fresh.find(definition.name(), Schedules.KEY).orElseThrow();
            assertThat(Recurrence.of(record).next())
                    .as("seed %d, run %d", seed, run)
                    .isEqualTo(expected);
            if (!record.isDue(clock.now)) {
                continue;
            }
            // The time of the claim may be slightly earlier than the time at which the task became due.
            Instant began = clock.now.minusMillis(random.nextInt(5));
            Instant first = null;
            boolean over = false;
            while (!over) {
                record = record.leasedTo(new Lease("w.1", "n1")).started(began, 0, NodeLoss.RERUN);
                first = first == null ? began : first;
                assertThat(node.replacementStep(record)).isNull();
                clock.now = clock.now.plusMillis(random.nextInt(3000));
                String what =
                        List.of("succeeded", "failed", "lost", "given back").get(random.nextInt(4));
                seen.merge(what, 1, Integer::sum);
                TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
                record = switch (what) {
                    case "succeeded" -> Transitions.markSucceeded(record, clock.now, "null");
                    case "failed" ->
                        Transitions.markFailed(record, clock.now, failure, random.nextBoolean() ? Duration.ZERO : null);
                    case "lost" -> Transitions.markLost(record, clock.now, "dead", 2);
                    default -> Transitions.release(record, clock.now);
                };
                first = what.equals("given back") && TaskRuns.runAttempt(record) == 0 ? null : first;
                over = !Recurrence.of(record).next().equals(expected);
                began = clock.now;
            }
            Instant covered = definition.name().equals("each") || expected.isAfter(first) ? expected : first;
            expected = covered.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
            assertThat(record.state()).isEqualTo(TaskState.PENDING);
            fresh.replace(List.of(record));
        }
    }
}
