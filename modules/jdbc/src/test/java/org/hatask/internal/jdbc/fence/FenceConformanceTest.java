package org.hatask.internal.jdbc.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hatask.SchemaException;
import org.hatask.StaleEpochException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.TenantSchema;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the guarantees of the fence. Each subclass runs the tests against one real database. */
@Timeout(120)
abstract class FenceConformanceTest {

    /**
     * How long a test waits to confirm that a writer is blocked. With a broken lock, the writer would proceed
     * immediately.
     */
    private static final Duration MOMENT = Duration.ofMillis(300);

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private DataSource dataSource;
    private JdbcTemplate jdbc;
    private TransactionTemplate transaction;
    private TableFence fence;

    /**
     * Returns a data source for the database that the subclass has started. The lock timeout must be long enough for a
     * busy machine.
     */
    abstract DataSource dataSource();

    abstract Database database();

    @BeforeEach
    void makeTables() {
        dataSource = dataSource();
        jdbc = new JdbcTemplate(dataSource);
        jdbc.execute("DROP TABLE IF EXISTS ha_fence");
        jdbc.execute("DROP TABLE IF EXISTS entry");
        jdbc.execute("CREATE TABLE entry (number INT, epoch BIGINT)"
                + (database() == Database.MYSQL ? " ENGINE = InnoDB" : ""));
        database().runScripts(dataSource, "ha_");
        transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        fence = newNode();
    }

    @AfterEach
    void endThreads() throws InterruptedException {
        threads.shutdownNow();
        assertThat(threads.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void newerEpochsPassAndTheSameOnePassesAgain() {
        for (long epoch : new long[] {1, 2, 2, 2, 7, 7, Long.MAX_VALUE, Long.MAX_VALUE}) {
            write(fence, epoch);
            assertThat(storedEpoch()).isEqualTo(epoch);
        }
        assertThat(entries()).containsExactly(1L, 2L, 2L, 2L, 7L, 7L, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    @Test
    void anOlderEpochIsRefusedAndItsTransactionRolledBack() {
        write(fence, 5);
        assertThatExceptionOfType(StaleEpochException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    insert(4);
                    fence.pass("desk", 4);
                }))
                .withMessageContaining("'desk'")
                .withMessageContaining("epoch 4")
                .withMessageContaining("epoch 5");
        assertThat(entries()).containsExactly(5L);
        assertThat(storedEpoch()).isEqualTo(5);
    }

    @Test
    void aTransactionInTheSchemaOfATenantPassesTheSameFence() {
        try (TenantSchema tenant = TenantSchema.withCopyOf("ha_fence", dataSource, database())) {
            tenant.commit(transaction, () -> fence.pass("desk", 5));
        }

        assertThatExceptionOfType(StaleEpochException.class).isThrownBy(() -> write(fence, 4));
    }

    @Test
    void passingStartsNoSnapshotThatWouldHideLaterCommits() {
        write(fence, 1);

        transaction.executeWithoutResult(status -> {
            fence.pass("desk", 2);
            CompletableFuture.runAsync(() -> insert(7), threads).join();
            assertThat(entries()).contains(7L);
        });
    }

    @Test
    void catchingTheRejectionDoesNotAllowTheCommit() {
        write(fence, 5);
        assertThatExceptionOfType(StaleEpochException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    try {
                        fence.pass("desk", 4);
                    } catch (StaleEpochException e) {
                        insert(4);
                    }
                }));
        assertThat(entries()).containsExactly(5L);
    }

    @Test
    void passingOnElectionRejectsFormerMastersBeforeTheFirstWrite() {
        write(fence, 4);
        transaction.executeWithoutResult(status -> newNode().pass("desk", 5));

        assertThatExceptionOfType(StaleEpochException.class).isThrownBy(() -> write(fence, 4));
        assertThat(entries()).containsExactly(4L);
    }

    @Test
    void aRolledBackWriterLeavesTheFenceAsItWas() {
        write(fence, 5);
        transaction.executeWithoutResult(status -> {
            fence.pass("desk", 9);
            status.setRollbackOnly();
        });
        assertThat(storedEpoch()).isEqualTo(5);
        write(newNode(), 6);
    }

    @Test
    void aRollbackOfTheFirstWriterLetsAnOlderEpochPass() {
        transaction.executeWithoutResult(status -> {
            fence.pass("desk", 9);
            status.setRollbackOnly();
        });
        write(fence, 1);
        write(fence, 1);
        assertThat(storedEpoch()).isEqualTo(1);
    }

    @Test
    void fencesWithDifferentNamesAreIndependent() throws Exception {
        write(fence, 5);
        Writer writer = new Writer(fence, 6).start();
        writer.awaitPassed();
        transaction.executeWithoutResult(status -> fence.pass("Desk", 1));
        transaction.executeWithoutResult(status -> fence.pass("other", 2));
        writer.commit();
        assertThat(jdbc.queryForList("SELECT epoch FROM ha_fence ORDER BY epoch", Long.class))
                .containsExactly(1L, 2L, 6L);
    }

    @Test
    void anOlderWriterWaitsForTheNewerOneAndIsThenRefused() throws Exception {
        write(fence, 4);
        Writer newer = new Writer(newNode(), 5).start();
        newer.awaitPassed();
        Writer older = new Writer(fence, 4).start();
        older.assertWaits();

        newer.commit();

        assertThatExceptionOfType(ExecutionException.class)
                .isThrownBy(older::commit)
                .withCauseInstanceOf(StaleEpochException.class);
        assertThat(entries()).containsExactly(4L, 5L);
    }

    @Test
    void aWaitingOlderWriterPassesWhenTheNewerWriterRollsBack() throws Exception {
        write(fence, 4);
        Writer newer = new Writer(newNode(), 5).start();
        newer.awaitPassed();
        Writer older = new Writer(fence, 4).start();
        older.assertWaits();

        newer.rollBack();
        older.commit();

        assertThat(entries()).containsExactly(4L, 4L);
    }

    @Test
    void aNewerWriterWaitsForAPausedOlderWriterWhoseNextWriteIsRefused() throws Exception {
        Writer paused = new Writer(fence, 4).start();
        paused.awaitPassed();
        Writer newer = new Writer(newNode(), 5).start();
        newer.assertWaits();

        paused.commit();
        newer.commit();

        assertThat(newer.seen)
                .as("the value that the newer master read after the fence")
                .containsExactly(4L);
        assertThat(entries()).containsExactly(4L, 5L);
        assertThatExceptionOfType(StaleEpochException.class).isThrownBy(() -> write(fence, 4));
    }

    @Test
    void nodesThatUseAFenceForTheFirstTimeTogetherQueue() throws Exception {
        for (int round = 0; round < 10; round++) {
            String name = "round " + round;
            CyclicBarrier together = new CyclicBarrier(4);
            List<Future<Boolean>> writers = new ArrayList<>();
            for (long epoch = 1; epoch <= 4; epoch++) {
                long own = epoch;
                TableFence node = newNode();
                writers.add(threads.submit(() -> {
                    together.await();
                    return passes(node, name, own);
                }));
            }
            long highest = 0;
            for (int i = 0; i < writers.size(); i++) {
                highest = writers.get(i).get(60, TimeUnit.SECONDS) ? i + 1 : highest;
            }
            assertThat(highest).as("the newest epoch is not fenced off").isEqualTo(4);
            assertThat(jdbc.queryForList("SELECT epoch FROM ha_fence WHERE name = ?", Long.class, name))
                    .containsExactly(4L);
        }
    }

    @Test
    void aWaitingOlderWriterSetsTheEpochWhenTheFirstWriterRollsBack() throws Exception {
        Writer first = new Writer(fence, 5).start();
        first.awaitPassed();
        Writer second = new Writer(newNode(), 4).start();
        second.assertWaits();

        first.rollBack();
        second.commit();

        assertThat(storedEpoch()).isEqualTo(4);
        assertThat(entries()).containsExactly(4L);
    }

    @Test
    void allWaitingWritersOfTheSameEpochPassWhenTheFirstWriterCommits() throws Exception {
        Writer first = new Writer(fence, 5).start();
        first.awaitPassed();
        List<Writer> waiting = List.of(
                new Writer(newNode(), 5).start(), new Writer(newNode(), 5).start(), new Writer(newNode(), 5).start());
        for (Writer writer : waiting) {
            writer.assertWaits();
        }

        first.commit();
        for (Writer writer : waiting) {
            writer.mayEnd.countDown();
        }
        for (Writer writer : waiting) {
            writer.commit();
        }

        assertThat(entries()).containsExactly(5L, 5L, 5L, 5L);
    }

    /** If two writers wait, the database may abort one of them. That transaction is rolled back and can be retried. */
    @Test
    void atLeastOneWaitingWriterPassesWhenTheFirstWriterRollsBack() throws Exception {
        Writer first = new Writer(fence, 5).start();
        first.awaitPassed();
        List<Writer> waiting = List.of(new Writer(newNode(), 4).start(), new Writer(newNode(), 4).start());
        for (Writer writer : waiting) {
            writer.assertWaits();
        }

        first.rollBack();
        int passed = 0;
        for (Writer writer : waiting) {
            writer.mayEnd.countDown();
        }
        for (Writer writer : waiting) {
            try {
                writer.commit();
                passed++;
            } catch (ExecutionException e) {
                assertThat(e).hasCauseInstanceOf(TransientDataAccessException.class);
                assertThat(database()).isEqualTo(Database.MYSQL);
            }
        }
        assertThat(passed).isPositive();
        assertThat(entries()).hasSize(passed).containsOnly(4L);
    }

    @Test
    void theFenceCannotBePassedOutsideATransaction() {
        assertThatIllegalStateException()
                .isThrownBy(() -> fence.pass("desk", 1))
                .withMessageContaining("outside of a transaction")
                .withMessageContaining("@Transactional");
        assertThat(jdbc.queryForObject("SELECT COUNT(*) FROM ha_fence", Long.class))
                .isZero();
    }

    @Test
    void theFenceCannotBePassedInATransactionOfAnotherDataSource() {
        TableFence elsewhere = new TableFence(dataSource(), new Schema("ha_", Schema.Mode.CHECK), "desk", null);
        assertThatIllegalStateException()
                .isThrownBy(() -> transaction.executeWithoutResult(status -> elsewhere.pass("desk", 1)))
                .withMessageContaining("on its data source");
    }

    @Test
    void theFenceCannotBePassedWithPropagationSupportsAndNoRealTransaction() {
        transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
        assertThatIllegalStateException()
                .isThrownBy(() -> transaction.executeWithoutResult(status -> fence.pass("desk", 1)));
    }

    @Test
    void aDeletedRowIsRecreated() {
        write(fence, 5);
        jdbc.update("DELETE FROM ha_fence");
        write(fence, 1);
        assertThat(storedEpoch()).isEqualTo(1);
    }

    @Test
    void aMissingTableIsReportedWithItsScript() {
        jdbc.execute("DROP TABLE ha_fence");
        assertThatExceptionOfType(SchemaException.class)
                .isThrownBy(() -> write(newNode(), 1))
                .satisfies(e -> {
                    assertThat(e.problem()).containsIgnoringCase("ha_fence");
                    assertThat(e.remedy()).contains(database().latestScript());
                });
        assertThat(entries()).isEmpty();
        // Other test classes share the database.
        database().runScripts(dataSource, "ha_");
    }

    @Test
    void aMissingTableIsCreatedOnH2AndFailsStartupOnOtherDatabases() {
        TableFence other = new TableFence(dataSource, new Schema("other_", Schema.Mode.CHECK), "desk", null);
        try {
            if (database() == Database.H2) {
                other.afterPropertiesSet();
            } else {
                assertThatExceptionOfType(SchemaException.class)
                        .isThrownBy(other::afterPropertiesSet)
                        .satisfies(e -> {
                            assertThat(e.problem()).contains("other_schema is missing");
                            assertThat(e.remedy()).contains(database().latestScript(), "ha_ replaced by other_");
                        });
                database().runScripts(dataSource, "other_");
            }
            assertThatCode(other::afterPropertiesSet).doesNotThrowAnyException();
            write(other, 3);
            assertThat(jdbc.queryForObject("SELECT epoch FROM other_fence", Long.class))
                    .isEqualTo(3);
        } finally {
            new Schema("other_", Schema.Mode.CHECK)
                    .tables(database().dialect())
                    .forEach(table -> jdbc.execute("DROP TABLE IF EXISTS " + table));
        }
    }

    /**
     * The database may also abort the waiting writer. That is equally safe, because the transaction is rolled back and
     * can be retried.
     */
    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void passingBeforeAnyReadShowsThePreviousWritersDataAtEveryIsolation(int isolation) throws Exception {
        write(fence, 1);
        transaction.setIsolationLevel(isolation);
        Writer before = new Writer(fence, 1).start();
        before.awaitPassed();
        Writer after = new Writer(newNode(), 2).start();
        after.assertWaits();
        if (refusesTheOneThatWaited(isolation)) {
            awaitBlocked();
        }
        before.commit();
        boolean refused = false;
        try {
            after.commit();
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(TransientDataAccessException.class);
            refused = true;
        }
        assertThat(refused).isEqualTo(refusesTheOneThatWaited(isolation));
        if (refused) {
            after = new Writer(newNode(), 2).start();
            after.commit();
        }
        assertThat(after.seen).containsExactly(1L, 1L);
        assertThatExceptionOfType(StaleEpochException.class).isThrownBy(() -> write(fence, 1));
    }

    /** Returns the behavior that JdbcFence documents for this database. */
    abstract boolean refusesTheOneThatWaited(int isolation);

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void aReadBeforeTheFenceAffectsLaterReadsAsDocumented(int isolation) {
        if (readsLock(isolation)) {
            return; // No transaction can write in the meantime.
        }
        write(fence, 1);
        transaction.setIsolationLevel(isolation);
        String seen;
        try {
            seen = transaction.execute(status -> {
                entries();
                writeMeanwhile(1);
                fence.pass("desk", 2);
                return entries().equals(List.of(1L, 1L)) ? "fresh" : "old";
            });
        } catch (ConcurrencyFailureException e) {
            assertThat(DatabaseOutages.caused(Outcome.Failed.of(e)))
                    .as("a task starts again")
                    .isTrue();
            seen = "refused";
        }
        assertThat(seen).isEqualTo(afterAReadBefore(isolation));
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_UNCOMMITTED,
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void anOlderEpochNeverPassesWithTheHelpOfAnOldSnapshot(int isolation) {
        write(fence, 4);
        transaction.setIsolationLevel(isolation);
        for (boolean fenceWasRead : readsLock(isolation) ? List.of(false) : List.of(true, false)) {
            long epoch = storedEpoch();
            assertThatExceptionOfType(RuntimeException.class)
                    .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                        if (fenceWasRead) {
                            storedEpoch();
                        } else {
                            jdbc.queryForObject("SELECT COUNT(*) FROM entry WHERE 1 = 0", Long.class);
                        }
                        writeMeanwhile(epoch + 1);
                        writeInside(fence, epoch);
                    }))
                    .matches(e -> e instanceof StaleEpochException || e instanceof TransientDataAccessException);
        }
        assertThat(entries()).isEqualTo(readsLock(isolation) ? List.of(4L, 5L) : List.of(4L, 5L, 6L));
    }

    /** Returns the result that JdbcFence documents for this database: fresh, old or refused. */
    abstract String afterAReadBefore(int isolation);

    /** Waits until PostgreSQL or H2 reports a lock wait. A writer that has not passed yet could also just be slow. */
    private void awaitBlocked() {
        String blocked = database() == Database.H2
                ? "information_schema.sessions WHERE blocker_id IS NOT NULL"
                : "pg_locks WHERE NOT granted";
        Awaitility.await().until(() -> jdbc.queryForObject("SELECT COUNT(*) FROM " + blocked, Long.class) > 0);
    }

    private boolean readsLock(int isolation) {
        return database() == Database.MYSQL && isolation == Connection.TRANSACTION_SERIALIZABLE;
    }

    private TableFence newNode() {
        // These tests decide when each writer ends. FrozenWriterConformanceTest covers writers that do not end.
        return new TableFence(dataSource, new Schema("ha_", Schema.Mode.CHECK), "desk", null, Duration.ofMinutes(1));
    }

    private void write(TableFence by, long epoch) {
        transaction.executeWithoutResult(status -> writeInside(by, epoch));
    }

    private void writeInside(TableFence by, long epoch) {
        by.pass("desk", epoch);
        insert(epoch);
    }

    private boolean passes(TableFence by, String name, long epoch) {
        try {
            transaction.executeWithoutResult(status -> by.pass(name, epoch));
            return true;
        } catch (StaleEpochException e) {
            return false;
        }
    }

    private void insert(long epoch) {
        jdbc.update("INSERT INTO entry (number, epoch) SELECT COUNT(*) + 1, ? FROM entry", epoch);
    }

    private List<Long> entries() {
        return jdbc.queryForList("SELECT epoch FROM entry ORDER BY number", Long.class);
    }

    private long storedEpoch() {
        return jdbc.queryForObject("SELECT epoch FROM ha_fence WHERE name = 'desk'", Long.class);
    }

    /** Writes in a separate transaction while this thread's transaction is open. */
    private void writeMeanwhile(long epoch) {
        TransactionTemplate other = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        Future<?> written = threads.submit(() -> other.executeWithoutResult(status -> writeInside(newNode(), epoch)));
        assertThat(written).succeedsWithin(Duration.ofSeconds(60));
    }

    /**
     * A transaction on its own thread that passes the fence, reads, writes, and then waits until the test commits or
     * rolls back.
     */
    private final class Writer {

        private final TableFence node;
        private final long epoch;
        private final CountDownLatch passed = new CountDownLatch(1);
        private final CountDownLatch mayEnd = new CountDownLatch(1);
        private volatile boolean rollBack;
        private volatile List<Long> seen = List.of();
        private Future<?> end;

        Writer(TableFence node, long epoch) {
            this.node = node;
            this.epoch = epoch;
        }

        Writer start() {
            end = threads.submit((Callable<Void>) () -> {
                transaction.executeWithoutResult(status -> {
                    node.pass("desk", epoch);
                    seen = entries();
                    insert(epoch);
                    passed.countDown();
                    awaitEnd();
                    if (rollBack) {
                        status.setRollbackOnly();
                    }
                });
                return null;
            });
            return this;
        }

        private void awaitEnd() {
            try {
                mayEnd.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        void awaitPassed() throws Exception {
            assertThat(passed.await(30, TimeUnit.SECONDS)).isTrue();
        }

        void assertWaits() {
            Awaitility.await()
                    .during(MOMENT)
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> passed.getCount() == 1 && !end.isDone());
        }

        void commit() throws Exception {
            mayEnd.countDown();
            end.get(60, TimeUnit.SECONDS);
        }

        void rollBack() throws Exception {
            rollBack = true;
            commit();
        }
    }
}
