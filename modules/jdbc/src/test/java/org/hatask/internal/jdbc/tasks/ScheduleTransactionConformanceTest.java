package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaSchedule;
import org.hatask.HaTask;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeBuilder;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.Schedules;
import org.hatask.internal.durable.schedule.TestScheduler;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.jdbc.Dialect;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.mysql.MySqlDialect;
import org.hatask.internal.jdbc.rows.Encryption;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Changes schedules in transactions of the application. Each {@link JdbcTaskStoreConformanceTest} runs these tests in its database. */
public abstract class ScheduleTransactionConformanceTest {

    static class Mails {

        @HaTask(name = "mail", delivery = Delivery.DURABLE)
        public void mail(int plan) {}
    }

    private static final TaskDefinition MAIL = Tasks.of(Mails.class, "mail");
    private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");

    private JdbcTaskStore store;
    private TestScheduler node;
    private Schedules schedules;
    private TransactionTemplate transactions;

    abstract JdbcTemplate jdbc();

    @BeforeEach
    void startNode() {
        start(jdbc().getDataSource());
    }

    private void start(DataSource source) {
        store = ScheduleTableConformanceTest.open(source, Encryption.NONE);
        ClusterState cluster = new ClusterState(NodeBuilder.aNode("n1", "i1").build(), Runnable::run);
        node = new TestScheduler(store, cluster, event -> {}, MAIL);
        schedules = node.schedules;
        transactions = new TransactionTemplate(new DataSourceTransactionManager(source));
    }

    @AfterEach
    void deleteSchedules() {
        store.close();
        jdbc().execute("DELETE FROM ha_schedule");
    }

    private void put(String id, int plan) {
        schedules.put(new CheckedCall(MAIL, "[" + plan + "]", null), "", id, Timing.fixedRate(Duration.ofDays(1)));
    }

    private void commit(Runnable work) {
        transactions.executeWithoutResult(status -> work.run());
    }

    private void rollBack(Runnable work) {
        transactions.executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }

    private static void onAnotherThread(Runnable work) {
        assertThat(CompletableFuture.runAsync(work, action -> new Thread(action).start()))
                .succeedsWithin(Duration.ofSeconds(20));
    }

    private List<TaskRecord> waitingRuns() {
        return store.find(store.list(new TaskQuery("mail", Set.of(TaskState.PENDING), null, 1000)).stream()
                .map(TaskRecord::id)
                .toList());
    }

    @Test
    void everyChangeRollsBackAndCommits() {
        List.of("changed", "paused", "removed").forEach(id -> put(id, 1));
        List<HaSchedule> before = schedules.list("mail", null, 10);
        Runnable changes = () -> {
            put("changed", 2);
            schedules.run("mail", "changed", null);
            put("new", 3);
            schedules.run("mail", "new", PAST);
            schedules.pause("mail", "paused", true);
            schedules.remove("mail", "removed");
            put("brief", 4);
            assertThat(schedules.remove("mail", "brief")).isTrue();
            assertThat(schedules.remove("mail", "brief")).isFalse();
        };

        rollBack(changes);
        assertThat(schedules.list("mail", null, 10)).isEqualTo(before);
        assertThat(waitingRuns()).isEmpty();

        commit(changes);
        assertThat(schedules.list("mail", null, 10))
                .map(schedule -> schedule.id() + " " + schedule.paused())
                .containsExactly("changed false", "new false", "paused true");
        assertThat(waitingRuns()).map(TaskRecord::arguments).containsExactlyInAnyOrder("[2]", "[3]");
    }

    @Test
    void aPutAccessesItsRowAtMostThreeTimes() {
        RecordingDataSource source = new RecordingDataSource(jdbc().getDataSource());
        AtomicInteger statements = new AtomicInteger();
        source.beforeStatement = () -> {
            if (source.statements.stream().anyMatch(sql -> sql.contains("ha_schedule"))) {
                statements.incrementAndGet();
            }
            source.statements.clear();
        };
        List<Runnable> puts = List.of(
                () -> put("a", 1),
                () -> put("a", 1),
                () -> put("a", 2),
                () -> commit(() -> put("b", 1)),
                () -> commit(() -> put("b", 2)));
        List<Integer> counts = new ArrayList<>();

        try (HikariDataSource pool = JdbcTaskStoreFixture.newPool(source)) {
            store.close();
            start(pool);
            for (Runnable put : puts) {
                statements.set(0);
                put.run();
                counts.add(statements.get());
            }
        }

        assertThat(counts).containsExactly(3, 2, 3, 3, 3);
    }

    @Test
    void aPutChangesTheRowThatItsOwnTransactionHasInserted() {
        commit(() -> {
            put("a", 1);
            put("a", 2);
        });
        schedules.run("mail", "a", null);

        assertThat(waitingRuns()).map(TaskRecord::arguments).containsExactly("[2]");
    }

    @Test
    void aRefusedRunLetsTheTransactionCommit() {
        commit(() -> {
            put("a", 1);
            schedules.run("mail", "a", null);
            schedules.run("mail", "a", null);
            assertThatIllegalStateException().isThrownBy(() -> schedules.run("mail", "a", PAST));
        });

        assertThat(waitingRuns()).hasSize(1);
    }

    @Test
    void aWaitingRunChangesOnlyWithTheCommit() {
        store.schedules()
                .insert(ScheduleTableConformanceTest.schedule("a", store.now().minusSeconds(1)));
        node.runRound();
        Instant later = store.now().plusSeconds(3600);
        store.change(waitingRuns().get(0).id(), run -> Transitions.withDueTime(run, later));
        List<TaskRecord> planned = waitingRuns();
        Runnable replace = () -> {
            put("a", 2);
            schedules.run("mail", "a", null);
        };

        rollBack(() -> schedules.run("mail", "a", null));
        rollBack(() -> schedules.remove("mail", "a"));
        rollBack(replace);
        assertThat(waitingRuns()).isEqualTo(planned);

        commit(() -> schedules.run("mail", "a", null));
        assertThat(waitingRuns().get(0).dueAt()).isBefore(later);
        commit(replace);
        assertThat(waitingRuns()).map(TaskRecord::arguments).containsExactly("[2]");
        commit(() -> schedules.remove("mail", "a"));
        assertThat(waitingRuns()).isEmpty();
    }

    @Test
    void changesThatWaitForATransactionDoNotStopIt() {
        List<String> ids = List.of("a", "b", "c", "d");
        ids.forEach(id -> put(id, 1));
        List<CompletableFuture<?>> changes = new ArrayList<>();

        commit(() -> {
            ids.forEach(id -> put(id, 2));
            for (String id : ids) {
                changes.add(CompletableFuture.runAsync(
                        () -> schedules.remove("mail", id), action -> new Thread(action).start()));
            }
            await().until(this::hasNoConnectionForRequests);
            put("e", 2);
        });

        assertThat(changes).allSatisfy(change -> assertThat(change).succeedsWithin(Duration.ofSeconds(20)));
        assertThat(schedules.list("mail", null, 10)).map(HaSchedule::id).containsExactly("e");
    }

    /** Returns whether a read outside a transaction has to wait. */
    private boolean hasNoConnectionForRequests() {
        return CompletableFuture.runAsync(store::paused, action -> new Thread(action).start())
                .thenApply(finished -> false)
                .completeOnTimeout(true, 300, TimeUnit.MILLISECONDS)
                .join();
    }

    @Test
    void transactionsThatChangeDifferentSchedulesDoNotWaitForEachOther() {
        commit(() -> {
            schedules.remove("mail", "b");
            put("b", 1);
            schedules.run("mail", "b", null);
            onAnotherThread(() -> commit(() -> {
                put("a", 1);
                put("c", 1);
                schedules.run("mail", "c", null);
            }));
        });

        assertThat(schedules.list("mail", null, 10)).hasSize(3);
    }

    @Test
    void aRemovalDoesNotMissAScheduleThatIsNewerThanItsSnapshot() {
        transactions.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
        try {
            commit(() -> {
                jdbc().queryForList("SELECT * FROM ha_schedule");
                onAnotherThread(() -> put("a", 1));
                schedules.remove("mail", "a");
            });
        } catch (ConcurrencyFailureException e) {
            // Some databases cannot lock such a row, and the application repeats its transaction.
            assertThat(jdbc().execute((ConnectionCallback<Dialect>) Dialects::of))
                    .isNotInstanceOf(MySqlDialect.class);
            commit(() -> schedules.remove("mail", "a"));
        }

        assertThat(schedules.find("mail", "a")).isEmpty();
    }

    @Test
    void moreThanAPageOfLockedSchedulesDelaysNoOtherSchedule() {
        Instant now = store.now();
        List<String> ids = IntStream.range(0, 110).mapToObj(i -> "locked" + i).toList();
        commit(() -> ids.forEach(
                id -> store.schedules().insert(ScheduleTableConformanceTest.schedule(id, now.minusSeconds(2)))));
        store.schedules().insert(ScheduleTableConformanceTest.schedule("other", now.minusSeconds(1)));
        Runnable twoPolls = () -> {
            node.runRound();
            node.runRound();
        };

        rollBack(() -> {
            ids.forEach(id -> schedules.pause("mail", id, true));
            onAnotherThread(twoPolls);
            assertThat(waitingRuns()).map(run -> run.schedule().scheduleId()).containsExactly("other");
        });

        twoPolls.run();
        assertThat(waitingRuns()).hasSize(111);
    }
}
