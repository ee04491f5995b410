package org.hatask.internal.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests many schedules that are due at once. */
class ScheduleBurstTest {

    static class Mails {

        @HaTask(name = "mail", delivery = Delivery.DURABLE)
        public void mail() {}
    }

    private static final TaskDefinition MAIL = Tasks.of(Mails.class, "mail");

    @AutoClose
    private final ScheduleDatabase database = new ScheduleDatabase(Instant.parse("2026-06-01T12:00:00Z"));

    private final ScheduleStore store = database.store.schedules();
    private final TestScheduler node =
            new TestScheduler(database.store, new ClusterState(aNode("n1", "i1").build(), Runnable::run), event -> {});
    private final List<ClaimedTask> claimed = new ArrayList<>();
    private long nanos;
    private final ClaimedSchedules schedules = new ClaimedSchedules(store, () -> claimed, () -> nanos);

    private static Schedule.Identity identity(String id) {
        return new Schedule.Identity("mail", id);
    }

    private void insertDue(String id, String arguments) {
        Timetable daily = Timetable.create(
                List.of(Timing.fixedRate(Duration.ofDays(1))), database.now.minus(Duration.ofDays(1)), null);
        RunTemplate template = new RunTemplate(arguments, "", null, 1, 0, null);
        store.insert(Schedule.create(identity(id), database.now, daily, Misfire.RUN_ONCE, template));
    }

    private void insertDue(int count) {
        for (int i = 0; i < count; i++) {
            insertDue("c" + i, "[]");
        }
    }

    private Schedule stored(String id) {
        return store.find(identity(id)).orElseThrow();
    }

    private TaskRecord start(String id) {
        return database.start(database.task(stored(id).run().id()), NodeLoss.RERUN);
    }

    private ClaimedTask claim(String id) {
        ClaimedTask run = new ClaimedTask("w.1", MAIL, start(id), 0, 0, List.of(), null);
        claimed.add(run);
        return run;
    }

    /** Finds the schedule as the start of the run does. */
    private Schedule scheduleAtStart(ClaimedTask run) {
        Schedule schedule = schedules.find(run).orElseThrow();
        claimed.remove(run);
        return schedule;
    }

    @Test
    void theRunsOfAClaimShareOneReadForEachPage() {
        int count = Scheduler.PAGE_SIZE + 20;
        insertDue(count);
        node.runRound();
        node.runRound();
        for (int i = 0; i < count; i++) {
            claim("c" + i);
        }
        database.reads = 0;

        for (int i = 0; i < count; i++) {
            assertThat(scheduleAtStart(claimed.get(0)).identity()).isEqualTo(identity("c" + i));
        }

        assertThat(database.reads).isEqualTo(2);
    }

    @Test
    void aRunSeesAPauseFromBeforeItsClaimAndAnyPauseAfter200Milliseconds() {
        insertDue(4);
        node.runRound();
        List<ClaimedTask> first = List.of(claim("c0"), claim("c1"), claim("c2"));
        TaskRecord later = start("c3");
        scheduleAtStart(first.get(0));
        List.of("c1", "c2", "c3").forEach(id -> node.schedules.pause("mail", id, true));
        claimed.add(new ClaimedTask("w.1", MAIL, later, 0, 0, List.of(), null));
        nanos += Duration.ofMillis(200).toNanos();

        assertThat(scheduleAtStart(claimed.get(2)).paused()).isTrue();
        assertThat(scheduleAtStart(first.get(1)).paused()).isFalse();
        nanos++;
        assertThat(scheduleAtStart(first.get(2)).paused()).isTrue();
    }

    @Test
    void aScheduleThatIsTooLargeForAPageIsReadAlone() {
        String arguments = "[" + "1".repeat(50_000) + "]";
        insertDue("large", arguments);
        insertDue("small", "[]");
        node.runRound();
        ClaimedTask large = claim("large");
        scheduleAtStart(claim("small"));

        assertThat(scheduleAtStart(large).template().arguments()).isEqualTo(arguments);
    }

    /** Finishes a run of each schedule, and makes further schedules due. Returns the identities for the next poll. */
    private List<Schedule.Identity> finishBeforeBurst(List<String> ids, int due) {
        ids.forEach(id -> insertDue(id, "[]"));
        for (String id : ids) {
            node.schedules.run("mail", id, null);
            database.write(Transitions.markSucceeded(start(id), database.now, "null"));
        }
        insertDue(due);
        return ids.stream().map(ScheduleBurstTest::identity).toList();
    }

    private long countEndedRuns(String id) {
        return stored(id).history().totals().runs();
    }

    @Test
    void dueRunsAreSubmittedBeforeFinishedRunsAreEnded() {
        node.scheduler.poll(finishBeforeBurst(List.of("done", ""), Scheduler.PAGE_SIZE + 1));

        assertThat(countEndedRuns("done")).isZero();
        assertThat(countEndedRuns("")).as("the schedule of @Scheduled").isOne();

        node.scheduler.poll(List.of());
        assertThat(countEndedRuns("done")).isOne();
    }

    @Test
    void aFinishedRunIsEndedAlthoughFurtherPagesAreDue() {
        finishBeforeBurst(List.of("done"), Scheduler.PAGE_SIZE * (Scheduler.MAX_PAGES_AHEAD + 1));

        node.scheduler.poll(List.of(identity("done")));
        for (int page = 1; page < Scheduler.MAX_PAGES_AHEAD; page++) {
            node.scheduler.poll(List.of());
        }

        assertThat(countEndedRuns("done")).isOne();
    }

    @Test
    void wholePagesOfDueSchedulesAreReadOnlyByTheirTransactions() {
        insertDue(3 * Scheduler.PAGE_SIZE);
        database.reads = 0;

        for (int page = 0; page < 3; page++) {
            node.scheduler.poll(List.of());
        }

        assertThat(database.reads).isZero();
        assertThat(database.jdbc.queryForObject("SELECT COUNT(*) FROM ha_task", Integer.class))
                .isEqualTo(3 * Scheduler.PAGE_SIZE);
    }

    @Test
    void aNodeTakesTheNextPageAtOnceWhileTheFirstIsLocked() {
        insertDue(2 * Scheduler.PAGE_SIZE);
        database.now = database.now.plusSeconds(1);
        insertDue("last", "[]");

        new TransactionTemplate(new DataSourceTransactionManager(database.jdbc.getDataSource()))
                .executeWithoutResult(transaction -> {
                    database.jdbc.update("UPDATE ha_schedule SET priority = 0 WHERE id <> 'last'");
                    node.scheduler.poll(List.of());
                });

        assertThat(stored("last").run()).isNotNull();
    }

    @Test
    void amongManyRunsANodeHasOneSecondToEndItsOwn() {
        insertDue(Scheduler.PAGE_SIZE);
        node.runRound();
        database.write(Transitions.markSucceeded(start("c0"), database.now, "null"));
        TestScheduler other = new TestScheduler(
                database.store, new ClusterState(aNode("other", "i2").build(), Runnable::run), event -> {});

        other.runRound();
        assertThat(countEndedRuns("c0")).isZero();

        database.now = database.now.plusSeconds(1);
        other.runRound();
        other.runRound();
        assertThat(countEndedRuns("c0")).isOne();
    }

    @Test
    void aFinishedRunDoesNotWaitForAPageThatIsLocked() {
        List<Schedule.Identity> finished = finishBeforeBurst(List.of("done"), Scheduler.PAGE_SIZE);

        new TransactionTemplate(new DataSourceTransactionManager(database.jdbc.getDataSource()))
                .executeWithoutResult(transaction -> {
                    database.jdbc.update("UPDATE ha_schedule SET priority = 0 WHERE id <> 'done'");
                    node.scheduler.poll(finished);
                });

        assertThat(countEndedRuns("done")).isOne();
    }
}
