package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.TaskState.CANCELLED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.SUCCEEDED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.HaTaskRejectedException;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.integration.StoreInternals;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionTemplate;

/** Adds the cases that do not depend on the database. */
@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@EachGeneration
class H2CommitBoundaryTest extends CommitBoundaryTest {

    H2CommitBoundaryTest(HaTestCluster cluster) {
        super(cluster, "jdbc:h2:mem:commit-boundary", "sa");
    }

    Stream<Case> springCases() {
        return Stream.of(
                new Case("on the class", "onClass", SUCCEEDED, "SUCCEEDED", this::writeStateAtCommit),
                new Case("another data source", "other", SUCCEEDED, "RUNNING", this::writeStateAtCommit),
                new Case(
                        "a transaction that the method starts",
                        "none",
                        SUCCEEDED,
                        "RUNNING",
                        () -> inNewTransaction(this::writeStateAtCommit)),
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
                new Case("a cancelled future", "future", FAILED, "", () -> {
                    write("a");
                    returned = new CompletableFuture<>();
                    returned.cancel(false);
                }),
                new Case("a pending future and a lost response", "future", FAILED, "a", () -> {
                    write("a");
                    returned = new CompletableFuture<>();
                    loseResponseOnce();
                }),
                new Case("a pending future after a rollback", "future", FAILED, "try try", () -> {
                    write(outside, "try");
                    failFutureAfterTransaction();
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                }),
                new Case("a pending future of a read-only task", "readingFuture", FAILED, "try try", () -> {
                    write(outside, "try");
                    failFutureAfterTransaction();
                }),
                new Case("a pending future on another data source", "otherFuture", FAILED, "try", () -> {
                    write(outside, "try");
                    failFutureAfterTransaction();
                }),
                new Case("the future of a task that starts after the commit", "future", SUCCEEDED, "a mail", () -> {
                    write("a");
                    returned = tasks.result(submit("plain", () -> write("mail")), Void.class)
                            .thenApply(none -> "sent");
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
                new Case("a checked exception", "twice", FAILED, "", writeAndThrow(new IOException())),
                new Case("a checked exception, on the class", "onClass", FAILED, "", writeAndThrow(new IOException())),
                new Case("a checked exception in a future", "future", FAILED, "", () -> {
                    write("a");
                    returned = CompletableFuture.failedFuture(new IOException());
                }),
                new Case("noRollbackFor", "lenient", FAILED, "a", writeAndThrow(new FileNotFoundException())),
                new Case("a closer rollbackFor", "lenient", FAILED, "", writeAndThrow(new EOFException())),
                new Case("an unrelated noRollbackFor", "lenient", FAILED, "", writeAndThrow(new Exception())),
                new Case("Jakarta's annotation", "jakarta", FAILED, "", writeAndThrow(new IOException())),
                new Case("dontRollbackOn", "jakarta", FAILED, "a", writeAndThrow(new EOFException())),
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
                new Case(
                        "a lost session with onNodeLoss = FAIL",
                        "atMostOnce",
                        FAILED,
                        "",
                        () -> inNewTransaction(this::writeAfterLostSession)),
                new Case("a confirmed cancellation with JPA", "jpa", CANCELLED, "", () -> {
                    persist("a");
                    cancel();
                }),
                new Case("a cancellation before a checked exception", "plain", CANCELLED, "", () -> {
                    write("a");
                    cancel();
                    throw new IOException();
                }),
                new Case("a return after the timeout", "timed", FAILED, "", () -> {
                    write("a");
                    catchThrowable(new CountDownLatch(1)::await);
                }),
                new Case("a return after the timeout, with noRollbackFor", "timedAndLenient", FAILED, "", () -> {
                    write("a");
                    catchThrowable(new CountDownLatch(1)::await);
                }),
                new Case("an interrupt, with noRollbackFor", "timedAndLenient", FAILED, "", () -> {
                    write("a");
                    new CountDownLatch(1).await();
                }),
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
                }));
    }

    private Body writeAndThrow(Exception failure) {
        return () -> {
            write("a");
            throw failure;
        };
    }

    @ParameterizedTest
    @MethodSource("springCases")
    @Extended
    void eachCaseOfSpringsTransactionRulesEndsWithTheExpectedStateAndCommittedWrites(Case given) {
        eachTransactionCaseEndsWithTheExpectedStateAndCommittedWrites(given);
    }

    @Test
    void aTaskIsStoredOnlyIfItsSubmitterCommits() {
        List<String> ids = new ArrayList<>();
        catchThrowable(() -> inNewTransaction(() -> {
            ids.add(submit("plain", () -> write("rolledBack")));
            crash();
        }));
        inNewTransaction(() -> ids.add(submit("plain", () -> write("committed"))));

        assertEnds(ids.get(1), SUCCEEDED, "committed");
        assertThat(tasks.find(ids.get(0))).isEmpty();
    }

    @Test
    void aCancelledFutureFailsItsTaskWithItsOwnException() {
        String id = submit(
                "future", () -> returned = CompletableFuture.failedFuture(new CancellationException("No stock")));

        assertThat(tasks.result(id, String.class).handle((_, error) -> error).join())
                .hasMessage("No stock");
    }

    @Test
    void aCancellationNeedsTheCommitOfAJoinedTransaction() {
        String id = tasks.prepare("plain", "later")
                .startAfter(Duration.ofHours(1))
                .submit()
                .id();
        CompletableFuture<Void> result = tasks.result(id, Void.class);

        assertThatThrownBy(() -> inNewTransaction(() -> {
                    assertThat(tasks.cancel(id)).isTrue();
                    result.thenRun(() -> {}).join();
                }))
                .hasMessageContaining("after the commit");
        assertThat(tasks.find(id).orElseThrow().state()).isEqualTo(TaskState.PENDING);

        in("other", PROPAGATION_REQUIRED, () -> {
            assertThat(tasks.cancel(id)).isTrue();
            assertThatThrownBy(result::join).isInstanceOf(CancellationException.class);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "jpa"})
    void aCancellingTransactionRollsBackIfTheTaskSucceedsBeforeTheCommit(String manager) {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        String id = submit("plain", cancelled::join);
        await().atMost(LONG).until(() -> tasks.find(id).orElseThrow().state() == TaskState.RUNNING);

        assertThatThrownBy(() -> in(manager, PROPAGATION_REQUIRED, () -> {
                    assertThat(tasks.cancel(id)).isTrue();
                    cancelled.complete(null);
                    assertEnds(id, SUCCEEDED, "");
                    write("refund");
                }))
                .isInstanceOf(ConcurrencyFailureException.class);

        assertEffects("");
    }

    @Test
    void aRetryNeedsACommit() {
        String id = submit("plain", this::crashOnce);
        assertEnds(id, FAILED, "");

        catchThrowable(() -> inNewTransaction(() -> {
            tasks.retry(id);
            crash();
        }));
        assertEnds(id, FAILED, "");

        inNewTransaction(() -> assertThat(tasks.retry(id)).isTrue());
        assertEnds(id, SUCCEEDED, "");
    }

    @Test
    void theResultOfACompletedFutureIsCommitted() {
        returned = CompletableFuture.completedFuture("result");
        String id = submit("future", this::writeStateAtCommit);

        assertEnds(id, SUCCEEDED, "SUCCEEDED");
        assertThat(tasks.result(id, String.class)).succeedsWithin(LONG).isEqualTo("result");
    }

    @Test
    void aFutureThatFailsAfterTheCommitIsNotRetried() {
        String id = submit("future", () -> {
            write("credit");
            failFutureAfterTransaction();
        });

        assertEnds(id, FAILED, "credit");
        assertThat(tasks.find(id).orElseThrow().error()).contains("the mailbox is full", "would repeat its changes");
        assertThat(tasks.result(id, String.class))
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseInstanceOf(IOException.class);
    }

    @Test
    void aDirectCallIsRefusedIfItWouldHaveJoinedTheWritableTransaction() {
        CommitApplication.Direct direct = node.getBean(CommitApplication.Direct.class);

        inNewTransaction(() -> {
            write("debit");
            List.<Runnable>of(direct::onClass, direct::future, direct::jakarta, direct::nested, direct::supports)
                    .forEach(H2CommitBoundaryTest::assertRefused);
            in("other", PROPAGATION_REQUIRED, () -> assertRefused(direct::onClass));
        });
        in("jpa", PROPAGATION_REQUIRED, () -> assertRefused(direct::jpa));

        assertEffects("debit");
    }

    private static void assertRefused(Runnable call) {
        assertThatThrownBy(call::run)
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContainingAll("is called inside a writable transaction", "REQUIRES_NEW");
    }

    @Test
    void aDirectCallThatWouldNotHaveJoinedAWritableTransactionRuns() {
        CommitApplication.Direct direct = node.getBean(CommitApplication.Direct.class);
        TransactionTemplate reading = new TransactionTemplate(node.getBean(PlatformTransactionManager.class));
        reading.setReadOnly(true);

        reading.executeWithoutResult(status -> direct.onClass());
        in("other", PROPAGATION_REQUIRED, direct::onClass);
        inNewTransaction(() -> {
            List.<Runnable>of(direct::separate, direct::pure, direct::reading, direct::other)
                    .forEach(Runnable::run);
            afterCommit(direct::onClass);
        });
        new TransactionTemplate(new JdbcTransactionManager(jdbc.getDataSource())).executeWithoutResult(status -> {
            assertRefused(direct::onClass);
            afterCommit(direct::onClass);
        });
    }

    @Test
    void aNestedCallOfTheSameMethodCommitsAsASeparateTask() {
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
    @CsvSource({
        "EXACTLY_ONCE, plain jpa onClass listener scheduled",
        "EXACTLY_ONCE_IF_COMPLETE, future",
        "AT_LEAST_ONCE, none other readOnly supports",
        "AT_MOST_ONCE, atMostOnce"
    })
    void theEndpointShowsTheExecutionGuaranteeOfEachTask(HaReport.Promise promise, String names) {
        assertPromise(promise, names);
    }

    @Test
    void anExceptionAfterTheCommitAppearsInTheStatus() {
        String id = submit("plain", () -> afterCommit(this::crash));

        assertEnds(id, SUCCEEDED, "");
        await().untilAsserted(() -> assertThat(String.valueOf(
                        ((WebEndpointResponse<?>) node.getBean(HaEndpoint.class).reportSection("status")).getBody()))
                .contains("failed-after-commit", id, "Planned failure"));
    }

    @Extended
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aParkedChildOfACancelledBatchIsCancelledWhenItsNodeReturns(boolean inFinishedInnerBatch) throws Exception {
        CompletableFuture<String> started = new CompletableFuture<>();
        CompletableFuture<Void> thawed = new CompletableFuture<>();
        Body submitChild = () -> submit("plain", () -> {
            started.complete(TaskContext.current().taskId());
            thawed.join();
            write("child");
        });
        register("then", () -> {});
        String batch = submit("outer", () -> {
            if (inFinishedInnerBatch) {
                submit("outer", submitChild);
            } else {
                submitChild.run();
            }
            tasks.prepare("plain", "sibling").startAfter(Duration.ofHours(1)).submit();
        });
        String child = started.get(LONG.toSeconds(), TimeUnit.SECONDS);
        String ownBatch = StoreInternals.park(node, child).batch().batchId();
        if (inFinishedInnerBatch) {
            awaitBatch(ownBatch, BatchState.SUCCEEDED);
        }
        node.getBean(TaskManager.class).batches().cancel(batch);
        awaitBatch(batch, BatchState.CANCELLED);

        thawed.complete(null);

        assertEnds(child, CANCELLED, "");
    }

    private void awaitBatch(String id, BatchState state) {
        await().atMost(LONG).until(() -> tasks.findBatch(id).orElseThrow().state() == state);
    }
}
