package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.actuator.HaEndpoint;
import org.hatask.internal.actuator.HaReport;
import org.hatask.internal.durable.TaskManager;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Shows which effects of a task commit together with its state. A subclass for each database uses the default connection pool. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CommitBoundaryTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    private final ApplicationContext node;
    private final HaTasks tasks;
    private final JdbcTemplate jdbc;
    private final String url;

    /** Never joins a transaction. */
    final JdbcTemplate outside;

    private final AtomicBoolean first = new AtomicBoolean();
    private volatile String run;
    private volatile CompletableFuture<String> returned;

    CommitBoundaryTest(HaTestCluster cluster, String url, String user) {
        this.url = url;
        node = cluster.add(
                        "n1",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=" + user,
                        "ha.jdbc.initialize-schema=always",
                        "ha.task-store.type=jdbc",
                        "management.endpoints.web.exposure.include=ha")
                .context();
        tasks = node.getBean(HaTasks.class);
        jdbc = node.getBean(JdbcTemplate.class);
        outside = new JdbcTemplate(new DriverManagerDataSource(url, user, ""));
        jdbc.execute(
                "CREATE TABLE IF NOT EXISTS effect (id VARCHAR(40) PRIMARY KEY, run VARCHAR(40), label VARCHAR(40) NOT NULL)");
    }

    @BeforeEach
    void startRun() {
        first.set(true);
        run = UUID.randomUUID().toString();
    }

    interface Body {
        void run() throws Exception;
    }

    /** @param effects the labels that are committed in the end, in alphabetical order */
    record Case(String name, String task, TaskState state, String effects, Body body) {
        @Override
        public String toString() {
            return name;
        }
    }

    Stream<Case> cases() {
        return Stream.of(
                new Case("JDBC", "plain", SUCCEEDED, "SUCCEEDED", this::writeStateAtCommit),
                new Case("on the class", "onClass", SUCCEEDED, "SUCCEEDED", this::writeStateAtCommit),
                new Case("read-only", "readOnly", SUCCEEDED, "RUNNING", this::writeStateAtCommit),
                new Case("another data source", "other", SUCCEEDED, "RUNNING", this::writeStateAtCommit),
                new Case(
                        "a transaction that the method starts",
                        "none",
                        SUCCEEDED,
                        "RUNNING",
                        () -> inNewTransaction(this::writeStateAtCommit)),
                new Case("JPA", "jpa", SUCCEEDED, "SUCCEEDED a", () -> {
                    persist("a");
                    writeStateAtCommit();
                }),
                new Case("a flush that fails", "jpa", FAILED, "", () -> {
                    write("a");
                    persist(null);
                }),
                new Case("a future that completes later", "future", SUCCEEDED, "RUNNING", () -> {
                    returned = new CompletableFuture<>();
                    writeStateAtCommit();
                    afterCommit(() -> returned.complete("late"));
                }),
                new Case("a failed future", "future", FAILED, "", () -> {
                    write("a");
                    returned = CompletableFuture.failedFuture(new IllegalStateException());
                }),
                new Case("an unchecked exception", "plain", FAILED, "", () -> {
                    write("a");
                    crash();
                }),
                new Case("a snooze", "plain", SUCCEEDED, "a", () -> {
                    write("a");
                    if (first.getAndSet(false)) {
                        throw new SnoozeException(Duration.ZERO);
                    }
                }),
                new Case("a checked exception", "twice", FAILED, "a a", () -> {
                    write("a");
                    throw new IOException();
                }),
                new Case("setRollbackOnly", "plain", SUCCEEDED, "", () -> {
                    write("a");
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                }),
                new Case("an inner REQUIRES_NEW", "twice", SUCCEEDED, "a inner inner", () -> {
                    write("a");
                    inNewTransaction(() -> write("inner"));
                    crashOnce();
                }),
                new Case("an exception after the commit", "twice", SUCCEEDED, "a", () -> {
                    write("a");
                    afterCommit(this::crash);
                }),
                new Case("retry advice after a rollback", "advised", SUCCEEDED, "SUCCEEDED a", () -> {
                    write("a");
                    crashOnce();
                    writeStateAtCommit();
                }),
                new Case("retry advice after the commit", "advised", SUCCEEDED, "a", () -> {
                    write("a");
                    afterCommit(this::crash);
                }),
                new Case("retry advice after a lost response", "advised", SUCCEEDED, "a", () -> {
                    write("a");
                    loseResponseOnce();
                }),
                new Case("a lost response", "twice", SUCCEEDED, "a", () -> {
                    write("a");
                    loseResponseOnce();
                }),
                new Case("a lost COMMIT", "plain", SUCCEEDED, "a", () -> {
                    write("a");
                    onFirstCommit(commit -> {
                        breakConnection();
                        commit.run();
                    });
                }),
                new Case(
                        "a lost session without a transaction",
                        "supports",
                        SUCCEEDED,
                        "a",
                        this::writeAfterLostSession),
                new Case("a lost session before the flush", "jpa", SUCCEEDED, "a", () -> {
                    persist("a");
                    loseSessionOnce();
                }),
                new Case(
                        "a lost session with onNodeLoss = FAIL",
                        "atMostOnce",
                        FAILED,
                        "",
                        () -> inNewTransaction(this::writeAfterLostSession)),
                new Case("a confirmed cancellation", "plain", CANCELLED, "", () -> {
                    write("a");
                    cancel();
                }),
                new Case("a confirmed cancellation with JPA", "jpa", CANCELLED, "", () -> {
                    persist("a");
                    cancel();
                }),
                new Case("a cancellation before a checked exception", "plain", CANCELLED, "", () -> {
                    write("a");
                    cancel();
                    throw new IOException();
                }),
                new Case(
                        "a cancellation in a page",
                        "none",
                        CANCELLED,
                        "",
                        () -> inNewTransaction(() -> {
                            page(0);
                            cancel();
                        })),
                new Case("a return after the timeout", "timed", FAILED, "", () -> {
                    write("a");
                    catchThrowable(new CountDownLatch(1)::await);
                }),
                new Case("pages in one transaction", "twice", SUCCEEDED, "0 1 2", () -> pages(Runnable::run)),
                new Case("one transaction per page", "none", SUCCEEDED, "0 1 2", () -> pages(this::inNewTransaction)),
                new Case(
                        "one JPA transaction per page",
                        "none",
                        SUCCEEDED,
                        "0 1 2",
                        () -> pages(page -> in("jpa", PROPAGATION_REQUIRES_NEW, page))),
                new Case("pages without a transaction", "none", SUCCEEDED, "0 1 2", () -> pages(Runnable::run)),
                new Case(
                        "pages on another data source",
                        "none",
                        SUCCEEDED,
                        "0 1 1 2",
                        () -> pages(page -> in("other", PROPAGATION_REQUIRES_NEW, page))),
                new Case(
                        "another data source inside the transaction",
                        "twice",
                        SUCCEEDED,
                        "0 1 2",
                        () -> pages(page -> in("other", PROPAGATION_REQUIRES_NEW, page))),
                new Case("a checkpoint in a read-only transaction", "readOnly", SUCCEEDED, "", () -> {
                    TaskContext.current().saveCheckpoint(1);
                    assertThat(outside.queryForList(
                                    "SELECT 1 FROM ha_task_checkpoint WHERE id = ?",
                                    TaskContext.current().taskId()))
                            .hasSize(1);
                }),
                new Case("a checkpoint after a rollback", "none", SUCCEEDED, "0 1", () -> {
                    inNewTransaction(() -> page(0));
                    catchThrowable(() -> inNewTransaction(() -> {
                        page(1);
                        crash();
                    }));
                    page(nextPage());
                }),
                new Case("a checkpoint after a lost response", "none", SUCCEEDED, "0 1", () -> {
                    loseResponseOnce();
                    catchThrowable(() -> inNewTransaction(() -> page(nextPage())));
                    page(nextPage());
                }),
                new Case("a checkpoint after a savepoint", "none", SUCCEEDED, "0 next1", () -> {
                    Runnable undone = () -> catchThrowable(() -> in("jdbc", PROPAGATION_NESTED, () -> {
                        page(7);
                        crash();
                    }));
                    if (isFirst()) {
                        inNewTransaction(() -> {
                            undone.run();
                            page(nextPage());
                            undone.run();
                        });
                        crash();
                    }
                    write("next" + nextPage());
                }));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void theBoundary(Case given) {
        assertEnds(submit(given.task(), given.body()), given.state(), given.effects());
    }

    @Test
    void anOutcomeThatTheDatabaseRejectsKeepsItsStateAndItsCause() {
        assumeTrue(url.contains("postgresql"), "Uses the constraints of PostgreSQL");
        jdbc.execute("ALTER TABLE ha_task_history ADD CONSTRAINT small CHECK (LENGTH(result) < 2000) NOT VALID");
        jdbc.execute("ALTER TABLE ha_task ADD CONSTRAINT small CHECK (LENGTH(failure) < 2000) NOT VALID");
        try {
            returned = new CompletableFuture<>();
            String succeeded = submit("future", () -> afterCommit(() -> returned.complete("x".repeat(2000))));
            String failed = submit("plain", () -> {
                throw new IllegalStateException("No € \0" + "x".repeat(2000));
            });

            assertEnds(succeeded, SUCCEEDED, "");
            assertEnds(failed, FAILED, "");
            assertThat(catchThrowable(tasks.result(succeeded, String.class)::join))
                    .hasMessageContaining("small");
            assertThat(catchThrowable(tasks.result(failed, Void.class)::join)).hasMessageContaining("No €");
        } finally {
            jdbc.execute("ALTER TABLE ha_task_history DROP CONSTRAINT small");
            jdbc.execute("ALTER TABLE ha_task DROP CONSTRAINT small");
        }
    }

    @Test
    void theResultOfACompletedFutureIsCommitted() {
        returned = CompletableFuture.completedFuture("result");
        String id = submit("future", this::writeStateAtCommit);

        assertEnds(id, SUCCEEDED, "SUCCEEDED");
        assertThat(tasks.result(id, String.class)).succeedsWithin(LONG).isEqualTo("result");
    }

    @Test
    void everyKindOfStoredTaskCommitsItsSuccess() {
        Stream.of("listener", "handler", "then", "scheduled", "key")
                .forEach(name -> register(name, this::writeStateAtCommit));

        inNewTransaction(() -> node.publishEvent(new CommitApplication.Event("listener")));
        tasks.batch("then", () -> submit("handled", this::crash));
        tasks.submit("ordered", "key");
        tasks.submit("ordered", "key");
        node.getBean(TaskManager.class).schedules().run("scheduled", "", null);

        assertEffects("SUCCEEDED ".repeat(6).strip());
    }

    @Test
    void aCallOfTheSameMethodIsAnotherTask() {
        register("inner", () -> write("inner"));

        assertEnds(
                submit("twice", () -> {
                    node.getBean(CommitApplication.Tasks.class).twice("inner");
                    crashOnce();
                }),
                SUCCEEDED,
                "inner");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa", "repeatableRead", "none"})
    void anAttemptThatHasLostItsClaimCannotCommit(String task) {
        assertCannotCommitAfter("claim_no = claim_no + 1", task);
    }

    @Test
    void anAttemptCannotCommitIfAnotherNodeHasGotTheSameClaimNumber() {
        assertCannotCommitAfter("last_node_id = 'n2'", "plain");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aPageThatTheDatabaseHasLostIsRepeated(int lost) {
        assertRepeatsLostPage(lost, () -> {});
    }

    void assertRepeatsLostPage(int lost, Runnable beforeLoss) {
        String id = submit("none", () -> {
            for (int page = nextPage(); page < 3; page++) {
                int current = page;
                inNewTransaction(() -> page(current));
                if (page == lost && isFirst()) {
                    beforeLoss.run();
                    outside.update("DELETE FROM effect WHERE run = ?", run);
                    outside.update(
                            "DELETE FROM ha_task_checkpoint WHERE id = ?",
                            TaskContext.current().taskId());
                }
            }
        });

        assertEnds(id, SUCCEEDED, "0 1 2");
    }

    private void assertCannotCommitAfter(String change, String task) {
        CountDownLatch ended = new CountDownLatch(1);
        submit(
                task,
                () -> in(task.equals("jpa") ? "jpa" : "jdbc", TransactionDefinition.PROPAGATION_REQUIRED, () -> {
                    // A later attempt may start during the next test.
                    if (ended.getCount() > 0) {
                        page(0);
                        outside.update(
                                "UPDATE ha_task SET " + change + " WHERE id = ?",
                                TaskContext.current().taskId());
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCompletion(int status) {
                                ended.countDown();
                            }
                        });
                    }
                }));

        await().atMost(LONG).until(() -> ended.getCount() == 0);
        assertEffects("");
    }

    @ParameterizedTest
    @ValueSource(strings = {"readUncommitted", "readCommitted", "repeatableRead", "serializable"})
    void progressAndCheckpointsCauseNoSerializationFailure(String task) {
        String id = submit(task, () -> {
            TaskContext context = TaskContext.current();
            write("a");
            jdbc.queryForList("SELECT 1 FROM ha_task_key");
            context.progress("half");
            await().atMost(LONG).until(() -> "half"
                    .equals(tasks.find(context.taskId()).orElseThrow().progress()));
            inNewTransaction(() -> page(0));
            page(1);
            context.progress("done");
        });

        assertEnds(id, SUCCEEDED, "0 1 a");
        assertThat(tasks.find(id).orElseThrow().progress()).isEqualTo("done");
    }

    @Test
    void serializableTasksDoNotConflictWithEachOther() {
        if (url.contains("postgresql")) {
            jdbc.execute("VACUUM ANALYZE ha_task");
        }
        Phaser allHaveWritten = new Phaser(3);
        Body body = () -> {
            write("a");
            CommitApplication.NEXT_COMMIT.set(commit -> {
                int phase = allHaveWritten.arrive();
                await().atMost(LONG).until(() -> allHaveWritten.getPhase() > phase);
                commit.run();
            });
        };

        List<String> ids =
                Stream.generate(() -> submit("serializable", body)).limit(3).toList();

        ids.forEach(id -> assertEnds(id, SUCCEEDED, "a a a"));
    }

    @Test
    void aFreezeBeforeTheCommitDelaysOnlyThatTask() {
        assumeTrue(!url.contains(":h2:"), "H2 cannot end an idle transaction");
        CountDownLatch frozen = new CountDownLatch(1);
        String id = submit("plain", () -> {
            String own = TaskContext.current().taskId();
            write("frozen");
            onFirstCommit(commit -> {
                frozen.countDown();
                await().atMost(LONG).pollInterval(Duration.ofMillis(500)).until(() -> !outside.queryForList(
                                "SELECT 1 FROM ha_task WHERE id = ? FOR UPDATE SKIP LOCKED", own)
                        .isEmpty());
                commit.run();
            });
        });
        await().atMost(LONG).until(() -> frozen.getCount() == 0);

        assertEnds(submit("plain", () -> write("other")), SUCCEEDED, "other");
        assertEnds(id, SUCCEEDED, "frozen other");
    }

    @Test
    void aTaskOutlastsAKeyThatIsLockedBeyondTheStatementTimeout() {
        assumeTrue(url.contains("postgresql"), "One database is enough for this long wait");
        register(run, () -> write("next"));
        Runnable followUp =
                () -> tasks.prepare("plain", run).idempotencyKey(run).submit();
        CountDownLatch locked = new CountDownLatch(1);
        CountDownLatch attempts = new CountDownLatch(2);
        String id = submit("plain", () -> {
            locked.await();
            attempts.countDown();
            followUp.run();
        });

        inNewTransaction(() -> {
            followUp.run();
            locked.countDown();
            await().atMost(LONG).until(() -> attempts.getCount() == 0);
        });

        assertEnds(id, SUCCEEDED, "next");
    }

    @Test
    void aLockedRowDelaysOnlyTheCheckpointOfItsTask() {
        String id = submit("atMostOnce", () -> {
            TaskContext context = TaskContext.current();
            FutureTask<Boolean> saved = new FutureTask<>(() -> context.saveCheckpoint(1), true);
            try (Connection frozen = outside.getDataSource().getConnection()) {
                frozen.setAutoCommit(false);
                frozen.createStatement()
                        .execute("SELECT 1 FROM ha_task WHERE id = '%s' FOR UPDATE".formatted(context.taskId()));
                Thread saver = new Thread(saved);
                saver.start();
                await().atMost(LONG).until(() -> saver.getState() == Thread.State.WAITING);

                assertEnds(submit("none", () -> page(0)), SUCCEEDED, "0");
                assertThat(saved).isNotDone();
            }
            saved.get();
        });

        assertEnds(id, SUCCEEDED, "0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void theErrorSaysWhyTheSuccessWasNotStored(String task) {
        assumeTrue(url.contains("postgresql"), "Only PostgreSQL aborts a transaction after an error");

        String id = submit(task, () -> catchThrowable(() -> write(null)));

        assertEnds(id, FAILED, "");
        assertThat(tasks.find(id).orElseThrow().error()).contains("current transaction is aborted");
    }

    @ParameterizedTest
    @CsvSource({"plain, jdbc", "jpa, jpa", "none, jdbc"})
    void aLostSessionIsRepeatedAndRecordedWithTheStatementThatFailed(String task, String manager) {
        String id = submit(task, () -> in(manager, PROPAGATION_REQUIRED, this::writeAfterLostSession));

        assertEnds(id, SUCCEEDED, "a");
        assertThat(jdbc.queryForObject("SELECT attempts FROM ha_task_history WHERE id = ?", String.class, id))
                .contains("INSERT INTO effect");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void theSettingsOfTheConnectionAreRestored(String task) {
        assumeTrue(!url.contains(":h2:"), "H2 has no such settings");
        String query = url.contains("postgresql")
                ? "SELECT current_setting('idle_in_transaction_session_timeout') || current_setting('enable_seqscan')"
                : "SELECT @@wait_timeout";

        String id = submit(task, () -> afterCommit(() -> write(outside, jdbc.queryForObject(query, String.class))));

        assertEnds(id, SUCCEEDED, outside.queryForObject(query, String.class));
    }

    @ParameterizedTest
    @CsvSource({
        "EXACTLY_ONCE, plain jpa onClass listener scheduled",
        "EXACTLY_ONCE_IF_COMPLETE, future",
        "AT_LEAST_ONCE, none other readOnly supports",
        "AT_MOST_ONCE, atMostOnce"
    })
    void theEndpointShowsThePromise(HaReport.Promise promise, String names) {
        Map<?, ?> section = (Map<?, ?>) node.getBean(HaEndpoint.class).reportSection("tasks");

        assertThat((List<?>) section.get("tasks"))
                .map(HaReport.TaskReport.class::cast)
                .filteredOn(task -> task.promise() == promise)
                .map(HaReport.TaskReport::name)
                .contains(names.split(" "));
    }

    private void register(String id, Body body) {
        CommitApplication.BODIES.put(id, () -> {
            body.run();
            return returned;
        });
    }

    String submit(String task, Body body) {
        String id = UUID.randomUUID().toString();
        register(id, body);
        return tasks.submit(task, id).id();
    }

    void assertEnds(String id, TaskState state, String effects) {
        DurableTask task = await().atMost(LONG).until(() -> tasks.find(id).orElseThrow(), found -> found.state()
                .isFinal());
        assertThat(task.state()).as("%s", task).isEqualTo(state);
        assertEffects(effects);
    }

    private void assertEffects(String expected) {
        List<String> labels = await().atMost(LONG)
                .until(
                        () -> jdbc.queryForList("SELECT label FROM effect WHERE run = ?", String.class, run),
                        found -> expected.isEmpty() || found.size() >= expected.split(" ").length);
        assertThat(labels.stream().sorted().collect(Collectors.joining(" "))).isEqualTo(expected);
    }

    // The steps of a task

    private void write(String label) {
        write(jdbc, label);
    }

    private void write(JdbcTemplate target, String label) {
        target.update("INSERT INTO effect VALUES (?, ?, ?)", UUID.randomUUID().toString(), run, label);
    }

    private void persist(String label) {
        CommitApplication.Effect effect = new CommitApplication.Effect();
        effect.run = run;
        effect.label = label;
        SharedEntityManagerCreator.createSharedEntityManager(node.getBean(EntityManagerFactory.class))
                .persist(effect);
    }

    /** Records the state that the task would keep if its node died right after the commit. */
    void writeStateAtCommit() {
        afterCommit(() -> write(
                outside,
                tasks.find(TaskContext.current().taskId()).orElseThrow().state().name()));
    }

    /** Processes three pages, and fails once after the checkpoint of the second. */
    private void pages(Consumer<Runnable> transaction) {
        IntStream.range(nextPage(), 3)
                .forEach(page -> transaction.accept(() -> {
                    page(page);
                    if (page == 1) {
                        crashOnce();
                    }
                }));
    }

    private void page(int page) {
        write(Integer.toString(page));
        TaskContext.current().saveCheckpoint(page + 1);
        assertThat(nextPage()).isEqualTo(page + 1);
    }

    private static int nextPage() {
        return TaskContext.current().checkpoint(Integer.class).orElse(0);
    }

    private void cancel() {
        assertThat(tasks.cancel(TaskContext.current().taskId())).isTrue();
    }

    private boolean isFirst() {
        return first.getAndSet(false);
    }

    private void crash() {
        throw new IllegalStateException("Planned failure");
    }

    private void crashOnce() {
        if (isFirst()) {
            crash();
        }
    }

    private void onFirstCommit(Consumer<Runnable> commit) {
        if (isFirst()) {
            CommitApplication.NEXT_COMMIT.set(commit);
        }
    }

    private void loseResponseOnce() {
        onFirstCommit(commit -> {
            commit.run();
            throw new TransactionSystemException("No response to COMMIT");
        });
    }

    private void writeAfterLostSession() {
        loseSessionOnce();
        write("a");
    }

    private void loseSessionOnce() {
        if (!isFirst()) {
            return;
        }
        if (url.contains("postgresql")) {
            outside.execute("SELECT pg_terminate_backend(%s, 30000)"
                    .formatted(jdbc.queryForObject("SELECT pg_backend_pid()", Long.class)));
        } else if (url.contains(":h2:")) {
            breakConnection();
        } else {
            outside.execute("KILL " + jdbc.queryForObject("SELECT CONNECTION_ID()", Long.class));
        }
    }

    private void breakConnection() {
        jdbc.execute((Connection connection) -> {
            Connection pooled = DataSourceUtils.getTargetConnection(connection);
            node.getBean(HikariDataSource.class).evictConnection(pooled);
            pooled.unwrap(Connection.class).close();
            return true;
        });
    }

    private static void afterCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                action.run();
            }
        });
    }

    private void inNewTransaction(Runnable work) {
        in("jdbc", PROPAGATION_REQUIRES_NEW, work);
    }

    private void in(String manager, int propagation, Runnable work) {
        TransactionTemplate template = new TransactionTemplate(node.getBean(manager, PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        template.executeWithoutResult(status -> work.run());
    }
}
