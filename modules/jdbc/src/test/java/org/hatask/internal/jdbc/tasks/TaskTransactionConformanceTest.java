package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.HaTaskRejectedException;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.TenantSchema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests how the task store joins a transaction of the application. */
abstract class TaskTransactionConformanceTest extends TaskTableConformanceTest {

    @Test
    void aQueryDoesNotEnlistItsConnectionInTheTransactionOfTheThread() {
        transaction.executeWithoutResult(status -> {
            Set<Object> before = Set.copyOf(
                    TransactionSynchronizationManager.getResourceMap().keySet());
            newest.paused();
            assertThat(TransactionSynchronizationManager.getSynchronizations()).isEmpty();
            assertThat(TransactionSynchronizationManager.getResourceMap()).containsOnlyKeys(before);
        });
    }

    @Test
    void aSubmissionIsCommittedWithTheTransactionItIsIn() {
        List<String> heard = Collections.synchronizedList(new ArrayList<>());
        TaskRecord task = task("mail").idempotencyKey("k").build(newest);
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(newest.joinsTransaction()).isTrue();
            TaskRecord kept = submit(task);
            EngineInternals.onCompletion(heard::add);
            assertThat(kept.state()).isEqualTo(TaskState.PENDING);
            assertThat(newest.find(List.of(task.id()))).isEmpty();
            assertThat(pending(newest)).isEmpty();
            assertThat(heard).isEmpty();
        });
        assertThat(heard).containsExactly("COMMITTED");
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(task.id());
    }

    @Test
    void aSubmissionIsRolledBackWithTheTransactionItIsIn() {
        List<String> heard = Collections.synchronizedList(new ArrayList<>());
        transaction.executeWithoutResult(status -> {
            submit(task("mail").idempotencyKey("k").build(newest));
            newest.submit(List.of(task("mail").build(newest), task("mail").build(newest)));
            EngineInternals.onCompletion(heard::add);
            status.setRollbackOnly();
        });
        assertThat(heard).containsExactly("ROLLED_BACK");
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 10))).isEmpty();
        TaskRecord again = task("mail").idempotencyKey("k").build(newest);
        assertThat(submit(again).id()).isEqualTo(again.id());
    }

    @Test
    void outsideATransactionACompletionCallbackRunsAtOnce() {
        AtomicBoolean done = new AtomicBoolean();
        assertThat(newest.joinsTransaction()).isFalse();
        EngineInternals.onCompletion(completion -> done.set(true));
        assertThat(done).isTrue();
    }

    /** Other transactions that wait for a lock of this transaction may occupy all remaining connections of the pool. */
    @Test
    void aSubmissionInATransactionTakesNoSecondConnection() throws Exception {
        try (HikariDataSource small = newPool(dataSource())) {
            small.setMaximumPoolSize(1);
            JdbcTaskStore store = open(small, settings());
            store.afterPropertiesSet();
            Instant before = store.now();
            Thread.sleep(1100); // Continues until the cached reading of the database clock has expired.
            new TransactionTemplate(new DataSourceTransactionManager(small)).executeWithoutResult(status -> {
                assertThat(store.now()).isBetween(before.plusMillis(1000), before.plusSeconds(30));
                store.submit(List.of(
                        task("mail").idempotencyKey("k").build(store),
                        task("mail").build(store)));
            });
            assertThat(pending(store)).hasSize(2);
        }
    }

    @Test
    void aTransactionOverAnotherDataSourceIsNotJoined() {
        DataSource other = new DriverManagerDataSource("jdbc:h2:mem:other");
        TaskRecord task = task("mail").build(newest);
        new TransactionTemplate(new DataSourceTransactionManager(other)).executeWithoutResult(status -> {
            assertThat(newest.joinsTransaction()).isFalse();
            submit(task);
            status.setRollbackOnly();
        });
        assertThat(newest.find(List.of(task.id()))).hasSize(1);
    }

    /** Otherwise a long application transaction would block the workers from the rows of its tasks. */
    @Test
    void otherOperationsDoNotJoinTheTransaction() throws Exception {
        register("w.1");
        TaskRecord task = submit(task("mail").build(newest));
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(TestWrites.write(
                            newest, task.claimedBy(new Lease("w.1", "n1"), newest.now(), 0, NodeLoss.RERUN)))
                    .isTrue();
            TaskRecord leased = newest.find(List.of(task.id())).get(0);
            assertThat(leased.state()).isEqualTo(TaskState.RUNNING);
            // Another thread has its own transaction, which would wait here forever.
            boolean cancelled =
                    inOtherThread(() -> TestWrites.write(newest, Transitions.markCancelled(leased, newest.now())));
            assertThat(cancelled).isTrue();
            assertThat(newest.list(new TaskQuery(null, Set.of(TaskState.CANCELLED), null, 10)))
                    .hasSize(1);
            status.setRollbackOnly();
        });
        assertThat(find(task.id()).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aDuplicateIdempotencyKeyDoesNotAbortTheTransaction(int isolation) {
        TaskRecord first = submit(task("mail").idempotencyKey("k").build(newest));
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            assertThat(submit(task("mail").idempotencyKey("k").build(newest))).isEqualTo(first.withoutValues());
            submit(task("mail").idempotencyKey("other").build(newest));
            jdbc.update("INSERT INTO application VALUES (2)");
        });
        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(2);
        assertThat(pending(newest)).hasSize(2);
    }

    @Test
    void aDuplicateThatLosesARaceIsRefusedAndItsTransactionCommitsWithoutItsTasksAndKeys() {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest).edit(draft -> draft.context = "alice");
        List<TaskRecord> later = List.of(
                task("mail").idempotencyKey("a").build(newest),
                task("mail").build(newest),
                task("mail").idempotencyKey("k").build(newest));
        transaction.setIsolationLevel(Connection.TRANSACTION_READ_COMMITTED);
        Runnable refused = () -> transaction.executeWithoutResult(status -> {
            assertThatThrownBy(() -> newest.submit(later, checkOf("alice", owner -> Optional.of(owner.context()))))
                    .isInstanceOf(HaTaskRejectedException.class)
                    .hasMessage("alice");
            jdbc.update("INSERT INTO application VALUES (1)");
        });

        transaction
                .execute(status -> {
                    submit(first);
                    return CompletableFuture.runAsync(refused);
                })
                .join();

        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(1);
        assertThat(pending(newest)).containsExactly(first);
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_key", String.class))
                .containsExactly(first.id());
    }

    @Test
    void aReplacementThatLosesARaceIsRefusedAndItsTransactionCommits() {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest).edit(draft -> draft.context = "ash");
        TaskRecord later = task("mail").idempotencyKey("k").arguments("2").build(newest);
        DuplicateCheck check = checkOf("ash", owner -> Optional.of(owner.context()));
        transaction.setIsolationLevel(Connection.TRANSACTION_READ_COMMITTED);
        Runnable refused = () -> transaction.executeWithoutResult(status -> {
            assertThatThrownBy(() -> newest.replaceWaiting(later, check))
                    .isInstanceOf(HaTaskRejectedException.class)
                    .hasMessage("ash");
            jdbc.update("INSERT INTO application VALUES (1)");
        });

        transaction
                .execute(status -> {
                    submit(first);
                    return CompletableFuture.runAsync(refused);
                })
                .join();

        assertThatThrownBy(() -> newest.replaceWaiting(later, check)).hasMessage("ash");
        assertThatThrownBy(() -> newest.replacePlaceholderAndWaiting(later, check))
                .hasMessage("ash");
        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(1);
        assertThat(pending(newest)).containsExactly(first);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anIdempotencyKeyStoredAfterTheSnapshotIsFoundOrCausesAConcurrencyFailure(boolean replaces) {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest);
        Runnable duplicate = () -> transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM ha_task_key");
            inOtherThread(() -> submit(first));
            TaskRecord stored = replaces
                    ? replaceWaiting("k", "2")
                    : submit(task("mail").idempotencyKey("k").build(newest));
            assertThat(stored.id()).isEqualTo(first.id());
        });
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);

        Throwable failure = catchThrowable(duplicate::run);

        // In MySQL and MariaDB, the locking reads of the store ignore the snapshot.
        if (database() == Database.MYSQL) {
            assertThat(failure).isNull();
        } else {
            assertThat(failure).isInstanceOf(ConcurrencyFailureException.class);
        }
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(first.id());
    }

    @Test
    void aTransactionInTheSchemaOfATenantSubmitsToThePolledTables() {
        try (TenantSchema tenant = TenantSchema.withCopyOf("ha_task", pool, database())) {
            tenant.commit(transaction, () -> {
                submit(task("mail").build(newest));
                submit(task("mail").idempotencyKey("k").build(newest).withFlow(new TaskFlow("key", 0, true, null)));
                replaceWaiting("other", "1");
                assertThat(inOtherThread(() -> pending(newest))).isEmpty();
            });
        }

        assertThat(pending(newest)).hasSize(3);
    }

    @Test
    void theIdOfTheDatabaseIsReadOnceForEachPhysicalConnection() {
        try (HikariDataSource single = newPool(dataSource())) {
            single.setMaximumPoolSize(1);
            DataSource lazy = new LazyConnectionDataSourceProxy(single);
            JdbcTaskStore store = open(lazy, settings());
            TransactionTemplate onLazy = new TransactionTemplate(new DataSourceTransactionManager(lazy));
            store.afterPropertiesSet();
            onLazy.execute(status -> store.submit(List.of(task("mail").build(store))));

            // Another read of the id would fail.
            jdbc.execute("DROP TABLE ha_schema");
            try {
                onLazy.execute(status -> store.submit(List.of(task("mail").build(store))));
            } finally {
                database().runScripts(pool, "ha_");
            }
        }

        assertThat(pending(newest)).hasSize(2);
    }

    @Test
    void aTransactionIsStillJoinedAfterTheTablesHaveGotAnotherId() {
        jdbc.update("UPDATE ha_schema SET database_id = 'restored'");

        transaction.executeWithoutResult(status -> {
            submit(task("mail").build(newest));
            assertThat(inOtherThread(() -> pending(newest))).isEmpty();
        });

        assertThat(pending(newest)).hasSize(1);
    }

    @Test
    void aKeyThatIsTakenTwiceInATransactionIsOneTask() {
        transaction.executeWithoutResult(status -> {
            TaskRecord first = submit(task("mail").idempotencyKey("k").build(newest));
            assertThat(submit(task("mail").idempotencyKey("k").build(newest))).isEqualTo(first.withoutValues());
        });
        assertThat(pending(newest)).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConcurrentSubmissionOfAKeyFollowsTheOutcomeOfTheFirstTransaction(boolean committed) throws Exception {
        TaskRecord first = task("mail").idempotencyKey("k").build(newest);
        TaskRecord second = task("mail").idempotencyKey("k").build(newest);
        CountDownLatch end = new CountDownLatch(1);
        CountDownLatch submitted = new CountDownLatch(1);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            Future<?> one = threads.submit(() -> transaction.executeWithoutResult(status -> {
                submit(first);
                submitted.countDown();
                await(end);
                if (!committed) {
                    status.setRollbackOnly();
                }
            }));
            await(submitted);
            Future<TaskRecord> two = threads.submit(() -> submit(second));
            end.countDown();
            one.get();
            assertThat(two.get().id()).isEqualTo(committed ? first.id() : second.id());
        } finally {
            threads.shutdownNow();
        }
        assertThat(pending(newest)).hasSize(1);
    }

    @Test
    void aTransactionInWhichASubmissionFailedCannotBeCommitted() {
        submit(task("mail").build(newest));
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    jdbc.update("INSERT INTO application VALUES (1)");
                    TaskRecord task = task("mail").build(newest);
                    try {
                        newest.submit(List.of(task, task));
                    } catch (TaskStoreException e) {
                        assertThat(e).hasMessageContaining("ledger");
                    }
                }));
        assertThat(pending(newest)).hasSize(1);
        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @Test
    void anOversizedSubmissionDoesNotAffectTheTransaction() {
        transaction.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO application VALUES (1)");
            TaskRecord large =
                    task("mail").arguments("x".repeat(MAX_PAYLOAD + 1)).build(newest);
            assertThatExceptionOfType(TaskStoreException.class).isThrownBy(() -> submit(large));
            assertThatExceptionOfType(TaskStoreException.class)
                    .isThrownBy(() -> submit(task("mail").idempotencyKey("\0").build(newest)))
                    .withMessageContaining("NUL");
        });
        assertThat(jdbc.queryForList("SELECT * FROM application")).hasSize(1);
    }

    @Test
    void aTransactionAwareDataSourceIsUnwrapped() {
        JdbcTaskStore store = open(new TransactionAwareDataSourceProxy(pool), settings());
        TaskRecord task = task("mail").build(store);
        transaction.executeWithoutResult(status -> {
            store.submit(List.of(task));
            assertThat(store.find(List.of(task.id()))).isEmpty();
            status.setRollbackOnly();
        });
        assertThat(store.find(List.of(task.id()))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void replacingFollowsTheOutcomeOfTheTransactionAndHidesTheTaskFromClaims(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            replaceWaiting("k", "2");
            status.setRollbackOnly();
        });
        assertThat(find(first.id())).isEqualTo(first);

        transaction.executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            replaceWaiting("k", "3");
            status.rollbackToSavepoint(savepoint);
            List.of("4", "5").forEach(arguments -> List.of("k", "new").forEach(key -> replaceWaiting(key, arguments)));
            assertThat(inOtherThread(() -> newest.claim(request("w.1", ALL, 10))))
                    .isEmpty();
        });

        assertThat(find(first.id()).arguments()).isEqualTo("5");
        assertThat(newest.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::arguments)
                .containsExactly("5", "5");
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void replacingATaskThatWasClaimedAfterTheSnapshotDoesNotBlockItsResult(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);
        transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM application");
            jdbc.queryForList("SELECT * FROM ha_task_key");
            TaskRecord running =
                    inOtherThread(() -> newest.claim(request("w.1", ALL, 1))).get(0);

            assertThat(replaceWaiting("k", "2").flow().predecessor()).isEqualTo(first.id());

            inOtherThread(() -> change(Transitions.markSucceeded(running, newest.now(), "1")));
        });
        assertThat(pending(newest)).extracting(TaskRecord::arguments).containsExactly("2");
    }

    @Test
    void entriesNeedTheirClaimAndOnlyACheckpointSkipsALockedTask() {
        register("w.1");
        newest.submit(Stream.generate(() -> task("mail").build(newest)).limit(3).toList());
        List<TaskRecord> tasks = newest.claim(request("w.1", ALL, 3));
        List<String> ids = tasks.stream().map(TaskRecord::id).toList();
        String text = "{\"a\\b\", NULL}";
        List<JournalStore.Entry> checkpoints =
                tasks.stream().map(task -> checkpoint(task, text)).toList();
        List<JournalStore.Entry> progress = tasks.stream()
                .map(task -> new JournalStore.Entry(task, JournalStore.Kind.PROGRESS, text, 0))
                .toList();
        JournalStore journal = newest.journal();
        jdbc.update("UPDATE ha_task SET last_node_id = 'other' WHERE id = ?", ids.get(2));

        transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", ids.get(1));

            assertThat(journal.write(checkpoints)).containsOnly(checkpoints.get(0));
            assertThat(journal.write(progress)).containsOnly(progress.get(0), progress.get(1));
        });

        assertThat(journal.checkpointNumbers(ids)).isEqualTo(Map.of(ids.get(0), 1L));
        assertThat(journal.checkpoint(tasks.get(0))).contains(checkpoints.get(0));
        assertThat(journal.withProgress(tasks)).extracting(TaskRecord::progress).containsExactly(text, text, null);
    }

    @Test
    void blocksOfStepsNeedTheClaimAndAreWrittenOnceUnlessTheStoreLosesThem() {
        register("w.1");
        submit(task("mail").build(newest));
        TaskRecord task = newest.claim(request("w.1", ALL, 1)).get(0);
        JournalStore journal = newest.journal();
        journal.write(List.of(checkpoint(task, List.of("discarded", "discarded", "discarded"), 0)));
        journal.write(List.of(checkpoint(task, List.of("a"), 0)));
        assertThat(blocksOf(task)).containsExactly("a");

        journal.write(List.of(checkpoint(task, List.of("skipped", "ü€😀"), 1)));
        journal.write(List.of(checkpoint(task.edit(draft -> draft.claimNo++), List.of("late", "late"), 0)));
        assertThat(blocksOf(task)).containsExactly("a", "ü€😀");

        jdbc.update("DELETE FROM ha_task_step");
        journal.write(List.of(checkpoint(task, List.of("a", "b"), 2)));
        assertThat(blocksOf(task)).containsExactly("a", "b");

        newest.succeed(List.of(Transitions.markSucceeded(task, newest.now(), "1")));
        // An older node deletes only the checkpoint.
        jdbc.update("DELETE FROM ha_task_checkpoint");
        newest.runMaintenance();
        assertThat(jdbc.queryForList("SELECT id FROM ha_task_step")).isEmpty();
    }

    @Test
    void blocksOfStepsAreEncryptedWhenEncryptionIsSwitchedOn() {
        register("w.1");
        submit(task("mail").build(newest));
        TaskRecord task = newest.claim(request("w.1", ALL, 1)).get(0);
        newest.journal().write(List.of(checkpoint(task, List.of("a", "b"), 0)));
        change(Transitions.release(task, newest.now()));
        Encryption encryption = new Encryption(Encryption.Mode.ACCEPT_UNENCRYPTED, List.of(new byte[32]));

        try (JdbcTaskStore encrypting = ScheduleTableConformanceTest.open(jdbc.getDataSource(), encryption)) {
            for (int batch = 0; encrypting.checkEncryptionKeys(); batch++) {
                assertThat(batch).isLessThan(100);
            }
            assertThat(encrypting.journal().checkpoint(task).orElseThrow().blocks())
                    .containsExactly("a", "b");
        }

        assertThat(jdbc.queryForList("SELECT content FROM ha_task_step", String.class))
                .allMatch(content -> content.startsWith("enc:"));
    }

    @Test
    void replacingATaskAfterAnAttemptDoesNotBlockTheCheckpointsOfOtherTasks() {
        register("w.1");
        replaceWaiting("k", "1");
        TaskRecord first = newest.claim(request("w.1", ALL, 1)).get(0);
        replaceWaiting("other", "1");
        TaskRecord other = newest.claim(request("w.1", ALL, 1)).get(0);
        change(Transitions.markInterrupted(first, newest.now(), "Stopped."));
        List<JournalStore.Entry> entries = Stream.of(JournalStore.Kind.values())
                .map(kind -> kind == JournalStore.Kind.CHECKPOINT
                        ? checkpoint(other, List.of("block"), 0)
                        : new JournalStore.Entry(other, kind, "1", 0))
                .toList();

        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);
        transaction.executeWithoutResult(status -> {
            replaceWaiting("k", "2");

            assertThat(inOtherThread(() -> newest.journal().write(entries))).isEqualTo(entries);
        });
    }

    @Test
    void replacingATaskThatIsBeingClaimedDoesNotBlockItsResult() throws Exception {
        TaskRecord first = replaceWaiting("k", "1");
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (Connection claim = pool.getConnection();
                Statement statement = claim.createStatement()) {
            claim.setAutoCommit(false);
            statement.execute(
                    "UPDATE ha_task SET state = 'RUNNING', worker_id = 'w.1', running_attempt = '[[1,\"n1\",0,0,null,null,null,\"RERUN\",false]]', claim_no = 1");
            Future<?> replacing = thread.submit(() -> transaction.executeWithoutResult(status -> {
                assertThat(replaceWaiting("k", "2").flow().predecessor()).isEqualTo(first.id());
                inOtherThread(() -> change(Transitions.cancel(find(first.id()), newest.now())));
            }));
            assertThatExceptionOfType(TimeoutException.class)
                    .isThrownBy(() -> replacing.get(300, TimeUnit.MILLISECONDS));
            claim.commit();
            replacing.get(60, TimeUnit.SECONDS);
        } finally {
            thread.shutdownNow();
        }
    }

    @Test
    void replacingRefusesAKeyThatPointsToAnotherTask() {
        TaskRecord other = replaceWaiting("other", "1");
        replaceWaiting("k", "1");
        jdbc.update("UPDATE ha_task_key SET id = ?", other.id());

        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> replaceWaiting("k", "2"))
                .withMessageContaining("cannot be read");
        assertThat(find(other.id())).isEqualTo(other);
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void cancellingFollowsTheOutcomeOfTheTransactionAndHidesTheTaskFromClaims(int isolation) {
        register("w.1");
        TaskRecord first = replaceWaiting("k", "1");
        transaction.setIsolationLevel(isolation);

        transaction.executeWithoutResult(status -> {
            assertThat(cancel(first.id())).isTrue();
            assertThat(inOtherThread(() -> newest.claim(request("w.1", ALL, 10))))
                    .isEmpty();
            assertThat(cancel("unknown")).isFalse();
            inOtherThread(() -> replaceWaiting("other", "not blocked"));
            status.setRollbackOnly();
        });
        assertThat(find(first.id())).isEqualTo(first);

        transaction.executeWithoutResult(status -> {
            assertThat(cancel(first.id())).isTrue();
            assertThat(cancel(first.id())).isFalse();
            assertThat(cancel(replaceWaiting("k", "2").id())).isTrue();
            replaceWaiting("k", "3");
        });
        assertThat(find(first.id()).state()).isEqualTo(TaskState.CANCELLED);
        assertThat(pending(newest)).extracting(TaskRecord::arguments).containsExactlyInAnyOrder("not blocked", "3");
    }

    @ParameterizedTest
    @ValueSource(ints = {Connection.TRANSACTION_READ_COMMITTED, Connection.TRANSACTION_REPEATABLE_READ})
    void aCancellationCannotCommitAfterTheSuccessOfItsTask(int isolation) {
        TaskRecord running = startTaskWithKey("k");
        transaction.setIsolationLevel(isolation);

        assertThatExceptionOfType(ConcurrencyFailureException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    jdbc.update("INSERT INTO application VALUES (1)");
                    assertThat(cancel(running.id())).isTrue();
                    inOtherThread(() -> change(Transitions.markSucceeded(running, newest.now(), "1")));
                }));

        assertThat(jdbc.queryForList("SELECT * FROM application")).isEmpty();
    }

    @Test
    void aRunningTaskIsCancelledByTheCommitUnlessASavepointUndoesTheCall() {
        String id = startTaskWithKey("k").id();

        transaction.executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            cancel(id);
            status.rollbackToSavepoint(savepoint);
        });
        assertThat(find(id).cancelRequested()).isFalse();

        transaction.executeWithoutResult(status -> cancel(id));
        assertThat(find(id).cancelRequested()).isTrue();
    }

    /** Spring does not call {@code beforeCommit} on a synchronization that another one registers in that phase. */
    @Test
    void aRunningTaskIsCancelledByACallDuringTheCommit() {
        String id = startTaskWithKey("k").id();
        TransactionSynchronization cancelling = new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                assertThat(cancel(id)).isTrue();
            }
        };

        transaction.executeWithoutResult(
                status -> TransactionSynchronizationManager.registerSynchronization(cancelling));

        assertThat(find(id).cancelRequested()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancellingARunningTaskSparesItsReplacementUnderTheSameId(boolean replaces) {
        TaskRecord running = startTaskWithKey("k");

        transaction.executeWithoutResult(status -> {
            cancel(running.id());
            inOtherThread(() -> change(Transitions.snooze(running, newest.now(), Duration.ZERO, "Later.")));
            if (replaces) {
                replaceWaiting("k", "2");
            }
        });

        assertThat(find(running.id()).state()).isEqualTo(replaces ? TaskState.RETRY_WAIT : TaskState.CANCELLED);
    }

    @Test
    void aTaskThatIsNewerThanTheSnapshotIsCancelledOrCausesAConcurrencyFailure() {
        transaction.setIsolationLevel(Connection.TRANSACTION_REPEATABLE_READ);

        Throwable failure = catchThrowable(() -> transaction.executeWithoutResult(status -> {
            jdbc.queryForList("SELECT * FROM ha_task");
            cancel(inOtherThread(() -> replaceWaiting("k", "1")).id());
        }));

        assertThat(pending(newest)).hasSize(failure instanceof ConcurrencyFailureException ? 1 : 0);
        if (database() == Database.MYSQL) {
            assertThat(failure).isNull();
        }
    }

    private TaskRecord startTaskWithKey(String key) {
        register("w.1");
        replaceWaiting(key, "1");
        return newest.claim(request("w.1", ALL, 1)).get(0);
    }

    private boolean cancel(String id) {
        return newest.cancelInTransaction(id, task -> {});
    }

    private TaskRecord replaceWaiting(String key, String arguments) {
        return newest.replaceWaiting(
                task("mail").idempotencyKey(key).arguments(arguments).build(newest));
    }
}
