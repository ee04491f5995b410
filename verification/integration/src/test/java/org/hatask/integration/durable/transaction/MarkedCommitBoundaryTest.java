package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;

import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** Adds the cases in which MySQL and MariaDB end a transaction while its method continues. */
abstract class MarkedCommitBoundaryTest extends ServerCommitBoundaryTest {

    MarkedCommitBoundaryTest(HaTestCluster cluster, String url, String user) {
        super(cluster, url, user);
        jdbc.execute("CREATE TABLE IF NOT EXISTS staging (id INTEGER)");
        jdbc.execute("CREATE TABLE IF NOT EXISTS contested (id INTEGER PRIMARY KEY, changes INTEGER)");
        jdbc.execute("REPLACE INTO contested VALUES (1, 0), (2, 0)");
    }

    Stream<Case> unseenEnds() {
        return Stream.of(
                new Case("a caught deadlock", "twice", SUCCEEDED, "credit debit", this::transferAroundADeadlock),
                new Case("a caught deadlock, with JPA", "jpa", FAILED, "", this::transferAroundADeadlock),
                new Case("a caught deadlock, with a future", "future", SUCCEEDED, "credit debit", () -> {
                    transferAroundADeadlock();
                    CompletableFuture<String> future = new CompletableFuture<>();
                    returned = future;
                    afterCommit(() -> future.complete("sent"));
                }),
                new Case("a deadlock at the success", "plain", SUCCEEDED, "a", this::writeAndBlockTheStore),
                new Case("a deadlock at the success, with JPA", "jpa", SUCCEEDED, "a", this::writeAndBlockTheStore),
                new Case(
                        "a deadlock at a checkpoint",
                        "handled",
                        SUCCEEDED,
                        "0 a",
                        () -> inNewTransaction(() -> {
                            page(0);
                            writeAndBlockTheStore();
                        })),
                new Case("TRUNCATE and a deadlock at the success", "plain", FAILED, "a", () -> {
                    writeAndTruncate();
                    writeAndBlockTheStore();
                }),
                new Case("TRUNCATE and an unreadable checkpoint", "plain", FAILED, "a", () -> {
                    inNewTransaction(() -> TaskContext.current().saveCheckpoint("no page"));
                    writeAndTruncate();
                    nextPage();
                }),
                new Case("TRUNCATE", "plain", SUCCEEDED, "a b", () -> {
                    writeAndTruncate();
                    write("b");
                }),
                new Case("TRUNCATE and a snooze", "plain", FAILED, "a", () -> {
                    writeAndTruncate();
                    if (isFirst()) {
                        throw new SnoozeException(Duration.ZERO);
                    }
                }),
                new Case("TRUNCATE and a lost session", "plain", FAILED, "a", () -> {
                    writeAndTruncate();
                    writeAfterLostSession();
                }),
                new Case("TRUNCATE and a lost node", "plain", FAILED, "a", () -> {
                    writeAndTruncate();
                    if (isFirst()) {
                        loseNode();
                        crash();
                    }
                }),
                new Case("TRUNCATE and retry advice", "advised", FAILED, "a", () -> {
                    writeAndTruncate();
                    crashOnce();
                }),
                new Case("DDL and an exception", "twice", FAILED, "a", () -> {
                    write("a");
                    jdbc.execute("CREATE TABLE IF NOT EXISTS staging (id INTEGER)");
                    crashOnce();
                }),
                new Case("TRUNCATE in another transaction", "twice", SUCCEEDED, "a", () -> {
                    write("a");
                    inNewTransaction(() -> jdbc.execute("TRUNCATE staging"));
                    crashOnce();
                }),
                new Case("retry advice after a rollback", "advised", SUCCEEDED, "a", () -> {
                    write("a");
                    crashOnce();
                }),
                new Case("a rollback to a savepoint", "plain", SUCCEEDED, "a", () -> {
                    Throwable _ = catchThrowable(() -> in("jdbc", PROPAGATION_NESTED, () -> {
                        page(0);
                        crash();
                    }));
                    write("a");
                }),
                new Case("setRollbackOnly", "plain", SUCCEEDED, "", () -> {
                    write("a");
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                }),
                new Case("TRUNCATE and setRollbackOnly", "plain", SUCCEEDED, "a", () -> {
                    writeAndTruncate();
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                }));
    }

    @ParameterizedTest
    @MethodSource("unseenEnds")
    void noChangeIsLostOrRepeatedIfTheDatabaseEndsTheTransaction(Case given) {
        String id = submit(given.task(), given.body());

        assertEnds(id, given.state(), given.effects());
        node.getBean(TaskStore.class).runMaintenance();
        assertThat(markersOf(id)).isEmpty();
    }

    @Test
    void aTaskThatFailsAfterTruncateKeepsItsExceptionAndRunsAgainOnlyByHand() {
        String id = submit("twice", () -> {
            if (isFirst()) {
                writeAndTruncate();
                node.getBean(TaskStore.class).runMaintenance();
                crash();
            }
            write(outside, "try");
            crash();
        });
        assertEnds(id, FAILED, "a");
        assertThat(tasks.find(id).orElseThrow().error()).contains("Planned failure", "TRUNCATE", "Use DELETE");
        assertThat(tasks.result(id, Void.class))
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseInstanceOf(IllegalStateException.class);

        assertThat(tasks.retry(id)).isTrue();

        assertEnds(id, FAILED, "a try try");
    }

    @ParameterizedTest
    @ValueSource(strings = {"repeatableRead", "serializable"})
    void theMarkerOfAFrozenAttemptDelaysNeitherTheNextAttemptNorOtherTasks(String task) {
        CompletableFuture<Void> thawed = new CompletableFuture<>();
        try {
            String id = submit(task, () -> {
                write("a");
                if (isFirst()) {
                    loseNode();
                    thawed.join();
                }
            });
            await().atMost(LONG).untilFalse(first);

            assertEnds(id, SUCCEEDED, "a");
            assertEnds(submit(task, () -> write("b")), SUCCEEDED, "a b");
            node.getBean(TaskStore.class).runMaintenance();
        } finally {
            thawed.complete(null);
        }
    }

    @Test
    void theMarkerDoesNotFixTheSnapshotOfTheMethod() {
        String id = submit("repeatableRead", () -> {
            write(outside, "a");
            write("saw" + jdbc.queryForObject("SELECT COUNT(*) FROM effect WHERE run = ?", Integer.class, run));
        });

        assertEnds(id, SUCCEEDED, "a saw1");
    }

    private List<Long> markersOf(String id) {
        return outside.queryForList("SELECT claim_no FROM ha_task_marker WHERE id = ?", Long.class, id);
    }

    private void writeAndTruncate() {
        write("a");
        jdbc.execute("TRUNCATE staging");
    }

    private void transferAroundADeadlock() throws Exception {
        write("debit");
        if (isFirst()) {
            catchDeadlock();
        }
        write("credit");
    }

    /** A larger transaction locks the row of the task, and then waits for the task's transaction. */
    private void writeAndBlockTheStore() {
        write("a");
        if (!isFirst()) {
            return;
        }
        String id = TaskContext.current().taskId();
        String change = "UPDATE contested SET changes = changes + 1 WHERE id = 1";
        jdbc.update(change);
        CompletableFuture<Void> locked = new CompletableFuture<>();
        new Thread(() -> new TransactionTemplate(new JdbcTransactionManager(outside.getDataSource()))
                        .executeWithoutResult(status -> {
                            status.setRollbackOnly();
                            outside.execute("INSERT INTO staging VALUES (0)" + ", (0)".repeat(100));
                            outside.queryForList("SELECT id FROM ha_task WHERE id = ? FOR UPDATE", id);
                            locked.complete(null);
                            outside.update(change);
                        }))
                .start();
        assertThat(locked).succeedsWithin(LONG);
    }

    /** The other transaction changes more rows, so the database rolls back that of the task, whichever closes the cycle. */
    private void catchDeadlock() throws Exception {
        String change = "UPDATE contested SET changes = changes + 1 WHERE id = ";
        try (Connection other = outside.getDataSource().getConnection();
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute("INSERT INTO staging VALUES (0)" + ", (0)".repeat(100));
            statement.execute(change + 2);
            jdbc.update(change + 1);
            FutureTask<Boolean> waiting = new FutureTask<>(() -> statement.execute(change + 1));
            new Thread(waiting).start();

            assertThat(catchThrowable(() -> jdbc.update(change + 2))).isInstanceOf(ConcurrencyFailureException.class);
            waiting.get();
            other.rollback();
        }
    }
}
