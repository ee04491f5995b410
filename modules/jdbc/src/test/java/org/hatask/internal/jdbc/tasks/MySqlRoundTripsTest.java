package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.ALL;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.request;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.task;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Counts the round trips of the task store on the wire, with the defaults of the driver. */
@NeedsDatabase(DatabaseKind.MYSQL)
@Extended
class MySqlRoundTripsTest {

    private static final int REPETITIONS = 6;

    private final DatabaseProxy proxy;
    private final HikariDataSource pool;
    private final TransactionTemplate transaction;
    private final JdbcTaskStore store;

    MySqlRoundTripsTest(DatabaseServer server) {
        JdbcTaskStoreFixture.emptyTables(server.dataSource(""), Database.MYSQL);
        proxy = new DatabaseProxy(server);
        pool = JdbcTaskStoreFixture.newPool(proxy.dataSource());
        transaction = new TransactionTemplate(new DataSourceTransactionManager(pool));
        store = new JdbcTaskStore(pool, JdbcTaskStoreFixture.settings());
        store.workers().register("w.1", "n1", "i1", Duration.ofHours(1));
    }

    @AfterEach
    void close() {
        store.close();
        pool.close();
        proxy.close();
    }

    @Test
    void aTaskIsClaimedAndFinishedInFewRoundTrips() {
        store.submit(IntStream.range(0, 2 * REPETITIONS)
                .mapToObj(i -> task("mail").build(store))
                .toList());

        long plain = roundTrips(
                () -> assertThat(store.succeed(List.of(claimAndRun()))).hasSize(1));
        long transactional = roundTrips(() -> commit(List.of(claimAndRun())));

        assertThat(plain).isLessThanOrEqualTo(14);
        assertThat(transactional).isLessThanOrEqualTo(24);
    }

    @Test
    void aRunCommitsInAsManyRoundTripsAsOneTask() {
        assertThat(roundTripsOfCommit(100)).isEqualTo(roundTripsOfCommit(1));
    }

    private long roundTripsOfCommit(int size) {
        Deque<List<TaskRecord>> runs = new ArrayDeque<>();
        for (int i = 0; i < REPETITIONS; i++) {
            store.submit(
                    Stream.generate(() -> task("mail").build(store)).limit(size).toList());
            runs.add(store.claim(request("w.1", ALL, size)).stream()
                    .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                    .toList());
        }
        assertThat(runs).allMatch(run -> run.size() == size);
        return roundTrips(() -> commit(runs.remove()));
    }

    private void commit(List<TaskRecord> succeeded) {
        transaction.executeWithoutResult(_ -> {
            JournalStore.TaskTransaction own = store.journal().currentTransaction();
            assertThat(own.insertMarkers(succeeded)).isTrue();
            assertThat(own.storeSuccesses(succeeded)).isTrue();
            own.deleteMarkers(succeeded);
        });
    }

    @Test
    void aMarkerFetchesALazyConnectionUnlessTheMethodCouldStillRouteIt() {
        store.submit(List.of(task("mail").build(store)));
        TaskRecord claimed = store.claim(request("w.1", ALL, 1)).getFirst();
        AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
            @Override
            protected String determineCurrentLookupKey() {
                return "main";
            }
        };
        router.setTargetDataSources(Map.of("main", pool));
        router.afterPropertiesSet();

        assertThat(insertsMarker(new LazyConnectionDataSourceProxy(pool), claimed))
                .isTrue();
        assertThat(insertsMarker(router, claimed)).isTrue();
        assertThat(insertsMarker(new LazyConnectionDataSourceProxy(router), claimed))
                .isFalse();
    }

    private Boolean insertsMarker(DataSource source, TaskRecord claimed) {
        return new TransactionTemplate(new DataSourceTransactionManager(source)).execute(status -> {
            status.setRollbackOnly();
            return store.journal().currentTransaction().insertMarkers(List.of(claimed));
        });
    }

    @Test
    void manyTasksWithKeysAreSubmittedTogether() {
        Runnable submit = () -> store.submit(orderedTasks(200));

        long alone = roundTrips(submit);
        long joined = roundTrips(() -> transaction.executeWithoutResult(status -> submit.run()));

        assertThat(List.of(alone, joined)).allMatch(trips -> trips <= 25);
    }

    @Test
    void tasksGetTheirPositionsTogetherWithoutWaitingForAnotherTransaction() {
        List<TaskRecord> early = orderedTasks(2);
        List<TaskRecord> late = orderedTasks(40);

        transaction.executeWithoutResult(open -> {
            store.submit(early);
            JdbcTaskStoreFixture.inOtherThread(() -> transaction.execute(other -> store.submit(late)));
        });

        assertThat(new JdbcTemplate(pool).queryForList("SELECT id FROM ha_task ORDER BY place", String.class))
                .startsWith(late.stream().map(TaskRecord::id).toArray(String[]::new))
                .endsWith(early.get(0).id(), early.get(1).id());
    }

    @Test
    void manyNamesAreListedAndCountedTogether() {
        store.submit(IntStream.range(0, 200)
                .mapToObj(i -> task("name" + i).build(store))
                .toList());

        long trips = roundTrips(() -> {
            assertThat(store.list(new TaskQuery(null, Set.of(), null, 50))).hasSize(50);
            assertThat(store.counts().byTask()).hasSize(200);
            assertThat(store.waiting()).hasSize(200);
        });

        assertThat(trips).isLessThanOrEqualTo(300);
    }

    private TaskRecord claimAndRun() {
        return Transitions.markSucceeded(store.claim(request("w.1", ALL, 1)).get(0), store.now(), "1");
    }

    private List<TaskRecord> orderedTasks(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> task("mail")
                        .idempotencyKey(UUID.randomUUID().toString())
                        .build(store)
                        .withFlow(new TaskFlow("key" + i, 0, true, null)))
                .toList();
    }

    /** Returns the lowest count, because some repetitions also open or validate a connection, or read the clock. */
    private long roundTrips(Runnable work) {
        long lowest = Long.MAX_VALUE;
        for (int i = 0; i < REPETITIONS; i++) {
            long before = proxy.roundTrips();
            work.run();
            lowest = Math.min(lowest, proxy.roundTrips() - before);
        }
        return lowest;
    }
}
