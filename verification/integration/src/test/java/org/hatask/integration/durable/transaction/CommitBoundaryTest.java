package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;

import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Phaser;
import java.util.stream.Stream;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskManager;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Shows which effects of a task commit together with its state. Each database has a subclass. */
abstract class CommitBoundaryTest extends CommitFixture {

    private volatile CompletableFuture<String> pending = new CompletableFuture<>();

    CommitBoundaryTest(HaTestCluster cluster, String url, String user) {
        super(cluster, url, user);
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
                new Case("read-only", "readOnly", SUCCEEDED, "RUNNING", this::writeStateAtCommit),
                new Case("JPA", "jpa", SUCCEEDED, "SUCCEEDED a", () -> {
                    persist("a");
                    writeStateAtCommit();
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
                new Case("a confirmed cancellation", "plain", CANCELLED, "", () -> {
                    write("a");
                    cancel();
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
                new Case("pages in one transaction", "twice", SUCCEEDED, "0 1 2", () -> pages(Runnable::run)),
                new Case("one transaction per page", "none", SUCCEEDED, "0 1 2", () -> pages(this::inNewTransaction)),
                new Case("a checkpoint in a read-only transaction", "readOnly", SUCCEEDED, "", () -> {
                    TaskContext.current().saveCheckpoint(1);
                    assertThat(outside.queryForList(
                                    "SELECT 1 FROM ha_task_checkpoint WHERE id = ?",
                                    TaskContext.current().taskId()))
                            .hasSize(1);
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
    void eachTransactionCaseEndsWithTheExpectedStateAndCommittedWrites(Case given) {
        assertEnds(submit(given.task(), given.body()), given.state(), given.effects());
    }

    @ParameterizedTest
    @ValueSource(strings = {"future", "jpaFuture"})
    void aTaskThatHasCommittedChangesFailsIfItsNodeIsLostBeforeItsFuture(String task) {
        String id = submit(task, () -> {
            if (task.equals("future")) {
                write("credit");
            } else {
                persist("credit");
            }
            loseNodeOnceBeforeTheFuture();
        });

        assertEnds(id, FAILED, "credit");
        assertThat(tasks.find(id).orElseThrow().error()).contains("before its future was complete");
    }

    @Test
    void aTaskThatHasWrittenNothingStartsAgainIfItsNodeIsLostBeforeItsFuture() {
        String id = submit("future", this::loseNodeOnceBeforeTheFuture);

        assertEnds(id, showsWrites() ? SUCCEEDED : FAILED, "");
    }

    private void loseNodeOnceBeforeTheFuture() {
        if (isFirst()) {
            pending = new CompletableFuture<>();
            returned = pending;
            afterCommit(this::loseNode);
        } else {
            returned = CompletableFuture.completedFuture("sent");
        }
    }

    @AfterEach
    void endTheLostAttempt() {
        pending.complete("late");
    }

    @ParameterizedTest
    @ValueSource(strings = {"future", "jpaFuture"})
    void aFutureThatFailsIsRetriedIfTheTransactionHasOnlyReadAndSavedACheckpoint(String task) {
        String id = submit(task, () -> {
            jdbc.queryForList("SELECT 1 FROM effect");
            write(outside, "try" + nextPage());
            TaskContext.current().saveCheckpoint(1);
            failFutureAfterTransaction();
        });

        assertEnds(id, FAILED, showsWrites() ? "try0 try1" : "try0");
    }

    @Test
    void aFutureThatFailsIsNotRetriedIfTheTransactionHasSubmittedATask() {
        String id = submit("future", () -> {
            submit("plain", () -> write("mail"));
            failFutureAfterTransaction();
        });

        assertEnds(id, FAILED, "mail");
        assertThat(tasks.find(id).orElseThrow().error()).contains("would repeat its changes");
    }

    /** Returns false for MySQL and MariaDB, where each writable transaction counts as one that has written. */
    private boolean showsWrites() {
        return url.contains(":h2:") || url.contains("postgresql");
    }

    @Test
    void everyKindOfStoredTaskCommitsItsSuccess() {
        Stream.of("listener", "handler", "then", "scheduled", "key")
                .forEach(name -> register(name, this::writeStateAtCommit));

        inNewTransaction(() -> node.publishEvent(new CommitApplication.Event("listener")));
        tasks.batch("then", () -> submit("handled", this::crash));
        tasks.prepare("ordered", "key").submit();
        tasks.prepare("ordered", "key").submit();
        node.getBean(TaskManager.class).schedules().run("scheduled", "", null);

        assertEffects("SUCCEEDED ".repeat(6).strip());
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
            context.reportProgress("half");
            await().atMost(LONG)
                    .until(() -> "half"
                            .equals(tasks.find(context.taskId()).orElseThrow().progress()));
            inNewTransaction(() -> page(0));
            page(1);
            context.reportProgress("done");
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
    @CsvSource({"plain, jdbc", "jpa, jpa", "none, jdbc"})
    void aLostSessionIsRepeatedAndRecordedWithTheStatementThatFailed(String task, String manager) {
        String id = submit(task, () -> in(manager, PROPAGATION_REQUIRED, this::writeAfterLostSession));

        assertEnds(id, SUCCEEDED, "a");
        assertThat(jdbc.queryForObject("SELECT attempts FROM ha_task_history WHERE id = ?", String.class, id))
                .contains("INSERT INTO effect");
    }
}
