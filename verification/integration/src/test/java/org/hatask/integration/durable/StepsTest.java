package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.h2.jdbc.JdbcConnection;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.StaleEpochException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskContext;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskState;
import org.hatask.TaskStep;
import org.hatask.TaskStoreException;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.spi.TaskMigration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingConsumer;

/** Tests named steps. Each test supplies the body of a task. */
@TasksInH2
@HaClusterTest(
        nodes = 1,
        classes = {EngineAlone.Application.class, StepsTest.Application.class, FlakyDatabase.class})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class StepsTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();
    private static volatile Body body;

    interface Body {
        void run(TaskContext context) throws Exception;
    }

    record Receipt(String number, long cents) {}

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @EnableTransactionManagement
    @Import(Work.class)
    static class Application {

        @Bean
        PlatformTransactionManager transactionManager(DataSource dataSource) {
            return new DataSourceTransactionManager(dataSource);
        }

        /** Tries a method three times, as the retry annotations do. */
        @Bean
        @org.springframework.context.annotation.Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor retries() {
            MethodInterceptor retry = call -> {
                for (int tries = 1; ; tries++) {
                    try {
                        return ((ProxyMethodInvocation) call).invocableClone().proceed();
                    } catch (IOException e) {
                        if (tries == 3) {
                            throw e;
                        }
                    }
                }
            };
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(retry);
            advisor.setMappedName("advised");
            return advisor;
        }

        /** Calls a method twice, as an aspect for two tenants does. */
        @Bean
        @org.springframework.context.annotation.Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor tenants() {
            MethodInterceptor twice = call -> {
                ((ProxyMethodInvocation) call).invocableClone().proceed();
                return call.proceed();
            };
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(twice);
            advisor.setMappedName("forEachTenant");
            return advisor;
        }

        /** Notes a failure, as a circuit breaker does. */
        @Bean
        @org.springframework.context.annotation.Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor observer() {
            MethodInterceptor observer = call -> {
                try {
                    return call.proceed();
                } catch (Throwable e) {
                    throw did(e instanceof Exception ? "advice saw an exception" : "advice saw an error", e);
                }
            };
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(observer);
            advisor.setMappedName("observed*");
            return advisor;
        }

        @Bean
        TaskMigration numberBecomesReceipt() {
            return (task, kind, stored) -> kind == TaskMigration.Kind.CHECKPOINT && stored.containsKey("old")
                    ? Map.of("old", Map.of("number", stored.get("old"), "cents", 0))
                    : stored;
        }
    }

    static class Work {

        @HaTask(name = "once", delivery = Delivery.DURABLE)
        public void once() throws Exception {
            runBody();
        }

        private void runBody() throws Exception {
            body.run(TaskContext.current());
        }

        @HaTask(
                name = "retried",
                delivery = Delivery.DURABLE,
                retry = @Retry(maxAttempts = 2, delay = "1ms", multiplier = 1e7))
        public void retried() throws Exception {
            runBody();
        }

        @HaTask(name = "withoutPauses", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void withoutPauses() throws Exception {
            runBody();
        }

        @HaTask(
                name = "excluding",
                delivery = Delivery.DURABLE,
                retry = @Retry(maxAttempts = 2, delay = "1ms", noRetryFor = DataAccessException.class))
        public void excluding() throws Exception {
            runBody();
        }

        @HaTask(name = "advised", delivery = Delivery.DURABLE)
        public void advised() throws Exception {
            runBody();
        }

        @HaTask(name = "observed", delivery = Delivery.DURABLE)
        public void observed() throws Exception {
            runBody();
        }

        @HaTask(name = "observedAtMostOnce", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void observedAtMostOnce() throws Exception {
            runBody();
        }

        @HaTask(name = "master", delivery = Delivery.DURABLE, role = Role.MASTER)
        public void master() throws Exception {
            runBody();
        }

        @HaTask(name = "forEachTenant", delivery = Delivery.DURABLE)
        public void forEachTenant() throws Exception {
            runBody();
        }

        @HaTask(name = "failsLater", retry = @Retry(maxAttempts = 3, delay = "1ms"))
        @Transactional
        public CompletableFuture<Void> failsLater() {
            EVENTS.add("credit");
            CompletableFuture<Void> result = new CompletableFuture<>();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    result.completeExceptionally(new IOException("the mailbox is full"));
                }
            });
            return result;
        }

        @HaTask(name = "undeclared", delivery = Delivery.DURABLE)
        public CompletableFuture<Void> undeclared() {
            TaskContext.current().step("mail", () -> {
                throw new IOException("the mailbox is full");
            });
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(name = "async", delivery = Delivery.DURABLE)
        public CompletableFuture<Void> async() {
            TaskContext context = TaskContext.current();
            return CompletableFuture.runAsync(() -> step(context, "charge"))
                    .thenRunAsync(() -> snoozeOnce(context))
                    .thenRunAsync(() -> step(context, "mail"));
        }

        @HaTask(name = "limited", delivery = Delivery.DURABLE, timeout = "3s")
        public void limited() throws Exception {
            runBody();
        }

        @HaTask(name = "whole", delivery = Delivery.DURABLE)
        @Transactional
        public void whole() throws Exception {
            runBody();
        }

        @HaTask
        public void direct() throws Exception {
            runBody();
        }

        @Scheduled(fixedDelayString = "P1D", initialDelayString = "P1D")
        @HaTask(name = "nightly")
        public void nightly() throws Exception {
            runBody();
        }

        @HaTask(name = "parent", delivery = Delivery.DURABLE, then = "close")
        public void parent() throws Exception {
            body.run(TaskContext.current());
        }

        @HaTask(name = "child", delivery = Delivery.DURABLE)
        public void child(String name) {
            EVENTS.add(name);
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {
            EVENTS.add("closed");
        }
    }

    private final HaTasks tasks;
    private final Work work;
    private final TaskOperator operator;
    private final TaskReads reads;
    private final FlakyDatabase database;
    private final JdbcTemplate jdbc;
    private final PlatformTransactionManager transactions;

    StepsTest(HaTestCluster cluster) {
        tasks = cluster.node("n1").bean(HaTasks.class);
        work = cluster.node("n1").bean(Work.class);
        operator = TaskOperator.at(cluster.node("n1"));
        reads = cluster.node("n1").bean(TaskManager.class).reads();
        database = cluster.node("n1").bean(FlakyDatabase.class);
        jdbc = new JdbcTemplate(database);
        transactions = cluster.node("n1").bean(PlatformTransactionManager.class);
    }

    @BeforeEach
    void clearEvents() {
        EVENTS.clear();
    }

    private static <T> T did(String event, T result) {
        EVENTS.add(event);
        return result;
    }

    private static void step(TaskContext context, String name) {
        context.step(name, () -> EVENTS.add(name));
    }

    private static void snoozeOnce(TaskContext context) {
        if (context.attempt() == 1) {
            throw new SnoozeException(Duration.ZERO);
        }
    }

    private DurableTask run(String task, Body work) {
        body = work;
        return awaitEnd(tasks.prepare(task).submit().id());
    }

    private DurableTask awaitEnd(String id) {
        return await().atMost(LONG)
                .until(() -> tasks.find(id).orElseThrow(), task -> task.state().isFinished());
    }

    /** Runs the body in two attempts, and requires both to pass. */
    private void runTwice(Body work) {
        DurableTask task = run("once", context -> {
            work.run(context);
            snoozeOnce(context);
        });
        assertThat(task.state()).as("%s", task).isEqualTo(TaskState.SUCCEEDED);
    }

    private String failedStep(Body work) {
        return operator.detail("durable", run("once", work).id())
                .path("failedStep")
                .asText("none");
    }

    @Test
    void aFailureNamesTheInnermostStepWhoseExceptionHasCausedIt() {
        Body mail = context -> context.step("mail", () -> {
            throw new IOException("the mailbox is full");
        });

        assertThat(failedStep(context -> context.step("notify", () -> mail.run(context))))
                .isEqualTo("mail");
        assertThat(failedStep(context -> {
                    throw new IllegalStateException(catchThrowable(() -> mail.run(context)));
                }))
                .isEqualTo("mail");
        assertThat(failedStep(context -> {
                    assertThatThrownBy(() -> mail.run(context)).isInstanceOf(IOException.class);
                    throw new IllegalStateException("another problem");
                }))
                .isEqualTo("none");
    }

    @Test
    void aTimeoutNamesTheStepThatItHasInterrupted() {
        DurableTask task = run("limited", context -> context.step("wait", () -> new CountDownLatch(1).await()));

        assertThat(operator.detail("durable", task.id()).path("failedStep").asText())
                .isEqualTo("wait");
    }

    @Test
    void aLaterAttemptGetsTheStoredResults() {
        Receipt receipt = new Receipt("\"]} ü😀", 5);
        String large = "x".repeat(100_000);

        runTwice(context -> {
            assertThat(context.step("a \"record\"", Receipt.class, () -> did("record", receipt)))
                    .isEqualTo(receipt);
            assertThat(context.step("large", String.class, () -> did("large", large)))
                    .isEqualTo(large);
            assertThat(context.step("null", Receipt.class, () -> did("null", null)))
                    .isNull();
            assertThat(context.step("long", long.class, () -> did("long", 7L))).isEqualTo(7L);
            List<?> list = context.step("list", List.class, () -> did("list", List.of(receipt)));
            assertThat(list).isEqualTo(List.of(receipt));
            context.step("outer", () -> step(context, "inner"));
        });

        assertThat(EVENTS).containsExactly("record", "large", "null", "long", "list", "inner");
    }

    @Test
    void onlyALaterClaimReadsTheCheckpoint() {
        String insert =
                "INSERT INTO ha_task_checkpoint (cluster, id, content, children) SELECT cluster, id, '[7]', 0 FROM ha_task WHERE id = ?";
        runTwice(context -> {
            if (context.attempt() == 1) {
                jdbc.update(insert, context.taskId());
            }
            EVENTS.add("read " + context.checkpoint(Integer.class).orElse(null));
        });

        assertThat(EVENTS).containsExactly("read null", "read 7");
    }

    @Test
    void aRetryKeepsTheStepsAndARestartDiscardsThem() {
        String id = run("once", context -> {
                    context.step("charge", String.class, () -> did("charge", "secret"));
                    context.step("mail", () -> {
                        throw did("mail", new IOException("the mailbox is full"));
                    });
                })
                .id();

        assertThat(operator.detail("durable", id).get("steps")).hasToString("[{\"name\":\"charge\"}]");
        assertThat(operator.detail("durable", id).has("values")).isFalse();

        tasks.retry(id);
        awaitEnd(id);
        assertThat(EVENTS).containsExactly("charge", "mail", "mail");

        operator.command("durable", "restart", "id=" + id);
        awaitEnd(id);
        assertThat(EVENTS).containsExactly("charge", "mail", "mail", "charge", "mail");
    }

    private static void largeSteps(TaskContext context, int from, int to) {
        for (int i = from; i < to; i++) {
            String name = "s" + i;
            String result = name + "x".repeat(500);
            assertThat(context.step(name, String.class, () -> did(name, result)))
                    .isEqualTo(result);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void manyStepsAreNotWrittenAgainAndSurviveARetryButNotARestart(boolean inTransactions) {
        TransactionTemplate transaction = new TransactionTemplate(transactions);
        jdbc.execute("SET QUERY_STATISTICS_MAX_ENTRIES 10000");
        jdbc.execute("SET QUERY_STATISTICS TRUE");
        String id = run("once", context -> {
                    for (int i : IntStream.range(0, 120).toArray()) {
                        if (inTransactions) {
                            transaction.executeWithoutResult(status -> largeSteps(context, i, i + 1));
                        } else {
                            largeSteps(context, i, i + 1);
                        }
                    }
                    throw new IOException("the mailbox is full");
                })
                .id();
        Integer writes = jdbc.queryForObject(
                "SELECT SUM(execution_count) FROM information_schema.query_statistics WHERE sql_statement LIKE 'MERGE%ha_task_step %'",
                Integer.class);
        jdbc.execute("SET QUERY_STATISTICS FALSE");

        assertThat(jdbc.queryForObject("SELECT content FROM ha_task_checkpoint WHERE id = ?", String.class, id))
                .hasSizeLessThan(2000);
        assertThat(jdbc.queryForList("SELECT block_no FROM ha_task_step WHERE id = ?", id))
                .hasSize(writes);
        assertThat(operator.detail("durable", id).get("stepCount").asInt()).isEqualTo(120);

        tasks.retry(id);
        awaitEnd(id);
        assertThat(EVENTS).hasSize(120);

        body = context -> largeSteps(context, 0, 1);
        operator.command("durable", "restart", "id=" + id);
        awaitEnd(id);
        assertThat(EVENTS).hasSize(121);
        assertThat(jdbc.queryForList("SELECT block_no FROM ha_task_step WHERE id = ?", id))
                .isEmpty();
    }

    @Test
    void aBlockOfStepsRollsBackWithItsTransactionAndIsWrittenAgainIfTheStoreLosesIt() {
        TransactionTemplate transaction = new TransactionTemplate(transactions);

        runTwice(context -> {
            context.step("large", String.class, () -> did("large", "x".repeat(20_000)));
            catchException(() -> transaction.executeWithoutResult(status -> {
                step(context, "forgotten");
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                        throw new IllegalStateException("refused");
                    }
                });
            }));
            step(context, "alone");
            jdbc.update("DELETE FROM ha_task_step");
            transaction.executeWithoutResult(status -> step(context, "joined"));
        });

        assertThat(EVENTS).containsExactly("large", "forgotten", "alone", "joined", "forgotten");
    }

    @Test
    void theStepsInBlocksCountForTheSizeLimit() {
        DurableTask task = run("once", context -> {
            for (String name : List.of("a", "b", "c", "d")) {
                context.step(name, String.class, () -> did(name, "x".repeat(400_000)));
            }
        });

        assertThat(task.toString()).contains("Step 'c'", "has run and is not repeated");
    }

    @Test
    void aNewStepResetsTheFailureCountAndTheBackoff() {
        DurableTask task = run("retried", context -> {
            for (int item = 1; item <= Math.min(context.attempt(), 4); item++) {
                step(context, "item " + item);
            }
            if (context.attempt() == 3) {
                throw new SnoozeException(Duration.ZERO);
            }
            throw new IOException("the service is down");
        });

        assertThat(task.state()).isEqualTo(TaskState.FAILED);
        assertThat(task.attempts()).isEqualTo(5);
        assertThat(EVENTS).hasSize(4);
    }

    @Test
    void aRolledBackStepDoesNotResetTheFailureCount() {
        DurableTask task = run(
                "retried",
                context -> new TransactionTemplate(transactions).executeWithoutResult(status -> {
                    step(context, "item " + context.attempt());
                    throw new IllegalStateException("the service is down");
                }));

        assertThat(task.attempts()).isEqualTo(2);
    }

    @Test
    void retryAdviceSkipsTheFinishedSteps() {
        DurableTask task = run("advised", context -> {
            assertThat(context.step("charge", String.class, () -> did("charge", "receipt")))
                    .isEqualTo("receipt");
            assertThatThrownBy(() -> step(context, "charge")).hasMessageContaining("already used that name");
            context.step("mail", () -> {
                if (did("mail", EVENTS).size() < 4) {
                    throw new IOException("the mailbox is full");
                }
            });
        });

        assertThat(task.state()).as("%s", task).isEqualTo(TaskState.SUCCEEDED);
        assertThat(EVENTS).containsExactly("charge", "mail", "mail", "mail");
    }

    @Test
    void adviceThatRepeatsASuccessfulCallSkipsNoStep() {
        assertThat(run("forEachTenant", context -> step(context, "export")).error())
                .contains("already used that name");
    }

    @Test
    void aDirectCallIsNotRetriedIfItsFutureFailsAfterTheCommit() {
        assertThat(work.failsLater()).failsWithin(LONG).withThrowableThat().withCauseInstanceOf(IOException.class);

        assertThat(EVENTS).containsExactly("credit");
    }

    @Test
    void theStagesOfAReturnedFutureKeepTheirSteps() {
        assertThat(work.async()).succeedsWithin(LONG);

        assertThat(EVENTS).containsExactly("charge", "mail");
    }

    @Test
    void aCheckedExceptionArrivesUnchanged() {
        assertThat(work.undeclared())
                .failsWithin(LONG)
                .withThrowableThat()
                .withCauseExactlyInstanceOf(IOException.class);
    }

    @Test
    void savingACheckpointKeepsTheStepsAndSavingAStepKeepsTheCheckpoint() {
        runTwice(context -> {
            if (context.checkpoint(Integer.class).isEmpty()) {
                step(context, "before");
                context.saveCheckpoint(1);
                step(context, "after");
            } else {
                step(context, "before");
                step(context, "after");
                EVENTS.add("continued");
            }
        });

        assertThat(EVENTS).containsExactly("before", "after", "continued");
    }

    @Test
    void aStepNameCanBeUsedAgainOnlyAfterItsStepHasFailed() {
        runTwice(context -> {
            if (context.attempt() == 1) {
                assertThatThrownBy(() -> context.step("charge", () -> Integer.parseInt("x")))
                        .isInstanceOf(NumberFormatException.class);
            }
            step(context, "charge");
            assertThatThrownBy(() -> step(context, "charge")).hasMessageContaining("already used that name");
        });

        assertThat(EVENTS).containsExactly("charge");
    }

    @Test
    void aRepeatedStepGetsTheResultsOfItsInnerSteps() {
        runTwice(context -> {
            step(context, "before");
            TaskStep<String> inner = () -> context.step("middle", String.class, () -> {
                step(context, "inner");
                return did("middle", "result");
            });
            if (context.attempt() == 1) {
                assertThatThrownBy(() -> context.step("outer", () -> Integer.parseInt(inner.call())))
                        .isInstanceOf(NumberFormatException.class);
            }
            assertThat(context.step("outer", String.class, inner)).isEqualTo("result");
            assertThatThrownBy(() -> step(context, "before")).hasMessageContaining("already used that name");
        });

        assertThat(EVENTS).containsExactly("before", "inner", "middle");
    }

    @Test
    void askingForTheResultOfAStepThatFinishedWithoutAResultIsAnError() {
        body = context -> {
            if (context.attempt() == 1) {
                step(context, "charge");
            } else {
                context.step("charge", Receipt.class, () -> new Receipt("new", 0));
            }
            snoozeOnce(context);
        };
        String id = tasks.prepare("once").submit().id();

        DurableTask task =
                await().atMost(LONG).until(() -> tasks.find(id).orElseThrow(), found -> found.error() != null);
        assertThat(task.error()).contains("Step 'charge'", "has finished without a result", "Receipt");
        assertThat(task.dueAt()).isEqualTo(task.submittedAt());
        assertThat(operator.detail("durable", id).at("/task/dueAt").asText()).doesNotStartWith("9999");

        tasks.cancel(id);
        assertThat(tasks.find(id).orElseThrow().dueAt()).isEqualTo(task.submittedAt());
    }

    @Test
    void aStepThatCouldNotBeRecordedDoesNotStart() {
        assertThat(run("whole", context -> step(context, "charge")).toString()).contains("@Transactional as a whole");
        assertThatThrownBy(work::direct).hasMessageContaining("is not durable");
        runTwice(context -> {
            assertThatThrownBy(() -> context.step("type", Thread.class, () -> did("type", null)))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> step(context, " ")).isInstanceOf(IllegalArgumentException.class);
            context.saveCheckpoint("x".repeat(1024 * 1024 - 50));
            assertThatThrownBy(() -> step(context, "full")).hasMessageContaining("too large");
        });

        assertThat(EVENTS).isEmpty();
    }

    @Test
    void aStepWhoseResultCannotBeStoredIsNotRepeated() {
        runTwice(context -> Map.of("large", "x".repeat(1_100_000), "thread", Thread.currentThread())
                .forEach((name, result) -> assertThatThrownBy(
                                () -> context.step(name, Object.class, () -> did(name, result)))
                        .isInstanceOf(TaskStoreException.class)
                        .hasMessageContaining("has run and is not repeated")));

        assertThat(EVENTS).containsExactlyInAnyOrder("large", "thread");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStepRollsBackWithItsTransactionAndCanBeRepeated(boolean onTaskStore) {
        TransactionTemplate transaction = new TransactionTemplate(
                onTaskStore
                        ? transactions
                        : new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

        runTwice(context -> {
            transaction.executeWithoutResult(status -> {
                step(context, "repeated");
                step(context, "forgotten");
                status.setRollbackOnly();
            });
            transaction.executeWithoutResult(status -> {
                step(context, "repeated");
                step(context, "kept");
            });
        });

        assertThat(EVENTS).containsExactly("repeated", "forgotten", "repeated", "kept", "forgotten");
    }

    /** Counts allocated bytes, which a slow machine does not change. Every second savepoint is rolled back. */
    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void aStepCostsNoMoreAfterManyStepsOfItsTransaction(boolean onTaskStore, boolean withSavepoints) {
        PlatformTransactionManager manager = onTaskStore
                ? transactions
                : new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        TransactionTemplate inner = new TransactionTemplate(manager);
        if (withSavepoints) {
            inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        }
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        List<Long> bytesOfHundreds = new CopyOnWriteArrayList<>();

        DurableTask task = run(
                "once",
                context -> new TransactionTemplate(manager).executeWithoutResult(outer -> {
                    for (int from = 0; from < 1000; from += 100) {
                        long before = threads.getTotalThreadAllocatedBytes();
                        IntStream.range(from, from + 100)
                                .forEach(i -> inner.executeWithoutResult(status -> {
                                    context.step("s" + i, String.class, () -> "result");
                                    context.saveCheckpoint(i);
                                    if (withSavepoints && i % 2 == 0) {
                                        status.setRollbackOnly();
                                    }
                                }));
                        bytesOfHundreds.add(threads.getTotalThreadAllocatedBytes() - before);
                    }
                    outer.setRollbackOnly();
                }));

        assertThat(task.state()).isEqualTo(TaskState.SUCCEEDED);
        // The minimum leaves out the work of other threads.
        assertThat(Collections.min(bytesOfHundreds.subList(7, 10)))
                .isLessThan(2 * Collections.min(bytesOfHundreds.subList(0, 3)));
    }

    @Test
    void theStepsOfAnOpenTransactionCountForTheSizeLimitUntilTheyAreRolledBack() {
        TransactionTemplate nested = new TransactionTemplate(transactions);
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);

        DurableTask task = run(
                "once",
                context -> nested.executeWithoutResult(_ -> {
                    for (String name : List.of("undone", "a", "b", "c")) {
                        nested.executeWithoutResult(savepoint -> {
                            context.step(name, String.class, () -> "x".repeat(400_000));
                            if (name.equals("undone")) {
                                savepoint.setRollbackOnly();
                            }
                        });
                    }
                }));

        assertThat(task.toString()).contains("Step 'c'", "has run and is not repeated");
    }

    @Test
    void innerTransactionsKeepTheStepsOfTheOuterOne() {
        TransactionTemplate separate = new TransactionTemplate(transactions);
        separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        TransactionTemplate nested = new TransactionTemplate(transactions);
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);

        runTwice(context -> separate.executeWithoutResult(outer -> {
            step(context, "outer");
            separate.executeWithoutResult(inner -> {
                step(context, "inner");
                context.saveCheckpoint(1);
            });
            nested.executeWithoutResult(savepoint -> {
                step(context, "undone");
                savepoint.setRollbackOnly();
            });
        }));

        assertThat(EVENTS).containsExactly("outer", "inner", "undone", "undone");
    }

    @Test
    void stepsOfSeveralThreadsAreAllKept() {
        TransactionTemplate transaction = new TransactionTemplate(transactions);

        runTwice(context -> CompletableFuture.allOf(IntStream.range(0, 4)
                        .mapToObj(thread -> CompletableFuture.runAsync(
                                () -> IntStream.range(0, 10).forEach(i -> {
                                    if (i % 2 == 0) {
                                        step(context, thread + "/" + i);
                                    } else {
                                        transaction.executeWithoutResult(status -> step(context, thread + "/" + i));
                                    }
                                }),
                                steps -> new Thread(steps).start()))
                        .toArray(CompletableFuture[]::new))
                .join());

        assertThat(EVENTS).hasSize(40).doesNotHaveDuplicates();
    }

    @Test
    void anInterruptedStepRunsAgainEvenIfItReturns() {
        String id = run("limited", context -> {
                    context.step("wait", () -> {
                        try {
                            new CountDownLatch(did("wait", context.attempt() == 1 ? 1 : 0)).await();
                        } catch (InterruptedException e) {
                            EVENTS.add("interrupted");
                        }
                    });
                    step(context, "next");
                })
                .id();

        tasks.retry(id);
        awaitEnd(id);
        assertThat(EVENTS).containsExactly("wait", "interrupted", "wait", "next");
    }

    @Test
    void aLostClaimPassesTheCatchOfTheTaskAndReachesAdviceAsAnException() {
        Body beforeStep = context -> {
            loseClaim(context);
            step(context, "ship");
        };
        Body beforeResult = context -> context.step("ship", () -> loseClaim(context));
        Body beforeException = context -> context.step("ship", () -> {
            loseClaim(context);
            throw new IOException("the connection has timed out");
        });
        Body beforeCommit = context -> new TransactionTemplate(transactions)
                .executeWithoutResult(status -> context.step("ship", () -> loseClaim(context)));
        Body beforeCheckpoint = context -> {
            loseClaim(context);
            context.saveCheckpoint(1);
        };

        assertThat(List.of(beforeStep, beforeResult, beforeException, beforeCommit, beforeCheckpoint))
                .map(work -> eventsAfter("observed", work))
                .containsOnly(List.of("advice saw an exception"));
        assertThat(eventsAfter("observedAtMostOnce", beforeStep)).containsExactly("refund", "advice saw an exception");
    }

    @Test
    void aCancellationReachesTheCatchOfTheTask() {
        Body cancelled = context -> context.step("ship", () -> {
            tasks.cancel(context.taskId());
            new CountDownLatch(1).await();
        });

        assertThat(eventsAfter("observed", cancelled)).containsExactly("refund", "advice saw an exception");
    }

    @Test
    void aRefusalByTheFencePassesTheCatchOfTheTaskUnlessItIsAFailure() {
        DurableTask task = run("master", context -> {
            try {
                context.step("write", () -> {
                    throw new StaleEpochException("another node is master");
                });
            } catch (RuntimeException e) {
                throw did("refund " + context.attempt(), e);
            }
        });

        assertThat(task.state()).isEqualTo(TaskState.FAILED);
        assertThat(EVENTS).containsExactly("refund 2");
    }

    @Test
    void aFailedStepWaitsUntilTheStoreSaysWhetherTheClaimIsLost() {
        Body cutOff = context -> context.step("ship", () -> {
            Thread own = Thread.currentThread();
            AtomicInteger requests = new AtomicInteger();
            database.loseRequests(any -> Thread.currentThread() == own && requests.incrementAndGet() <= 3);
            loseClaim(context);
            throw new IOException("the network is down");
        });

        assertThat(eventsAfter("observed", cutOff)).containsExactly("advice saw an exception");
        database.reconnect();
    }

    @Test
    void aSnoozeAndAnUnreadableResultPassTheCatchOfTheTask() {
        Body snoozes = context -> context.step("ship", () -> snoozeOnce(context));
        assertThat(run("once", refunding(snoozes)).state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(run("observedAtMostOnce", refunding(snoozes)).state()).isEqualTo(TaskState.SUCCEEDED);

        body = refunding(context -> {
            if (context.attempt() == 1) {
                context.step("charge", () -> {});
                snoozes.run(context);
            }
            context.step("charge", Receipt.class, () -> null);
        });
        String id = tasks.prepare("once").submit().id();
        await().atMost(LONG)
                .until(() ->
                        String.valueOf(tasks.find(id).orElseThrow().error()).contains("Receipt"));
        tasks.cancel(id);

        assertThat(EVENTS).containsExactly("advice saw an exception");
    }

    @Test
    @Extended
    void anOutageReachesTheCatchOfTheTaskOnlyInTheLastAttempt() {
        Body inStatement = context -> context.step("outer", () -> context.step("ship", this::queryOnLostConnection));
        Body inCommit = context -> context.step("ship", () -> jdbc.execute(this::loseConnection));

        for (Body work : List.of(inTransaction(inStatement), inTransaction(inCommit))) {
            DurableTask task = run("withoutPauses", context -> {
                if (context.attempt() == 1) {
                    refunding(work).run(context);
                }
            });
            assertThat(task.attempts()).isEqualTo(2);
        }
        assertThat(run("withoutPauses", refunding(inStatement)).attempts()).isEqualTo(8);
        assertThat(EVENTS).containsExactly("refund 8");

        EVENTS.clear();
        run("excluding", refunding(inTransaction(inStatement)));
        run("observedAtMostOnce", refunding(inStatement));
        assertThat(EVENTS).containsExactly("refund 1", "refund 1", "advice saw an exception");
    }

    @Test
    void anOutagePassesTheCatchOfTheTaskWhileTheClockOfTheStoreCannotBeRead() {
        Body cutOff = context -> context.step("ship", () -> {
            if (context.attempt() == 1) {
                database.disconnect();
                await().atMost(LONG)
                        .untilAsserted(
                                () -> assertThatThrownBy(reads::now).isInstanceOf(StoreUnavailableException.class));
                throw new StoreUnavailableException("cut off", null);
            }
        });
        body = context -> {
            try {
                refunding(cutOff).run(context);
                EVENTS.add("shipped " + context.attempt());
            } finally {
                database.reconnect();
            }
        };

        tasks.prepare("withoutPauses").submit();

        await().atMost(LONG).until(() -> EVENTS.contains("shipped 2"));
        assertThat(EVENTS).containsExactly("shipped 2");
    }

    @Test
    void aTransactionThatCannotBeginAfterAStepPassesTheCatchOfTheTask() {
        DataSourceTransactionManager cutOff = new DataSourceTransactionManager(new DriverManagerDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                throw FlakyDatabase.connectionFailure();
            }
        });
        cutOff.setTransactionExecutionListeners(
                ((ConfigurableTransactionManager) transactions).getTransactionExecutionListeners());
        Runnable catchesItself = () -> assertThatThrownBy(() -> cutOff.getTransaction(null))
                .isInstanceOf(CannotCreateTransactionException.class);

        DurableTask task = run("withoutPauses", refunding(context -> {
            catchesItself.run();
            context.step("charge", () -> {});
            context.step("audit", catchesItself::run);
            new TransactionTemplate(context.attempt() == 1 ? cutOff : transactions)
                    .executeWithoutResult(
                            status -> context.step("ship", () -> EVENTS.add("ship " + context.attempt())));
        }));

        assertThat(task.state()).isEqualTo(TaskState.SUCCEEDED);
        assertThat(EVENTS).containsExactly("ship 2");
    }

    @Test
    void aStepExceptionThatTheTaskCatchesAndWrapsGivesNoAdditionalAttempt() {
        DurableTask task = run("excluding", context -> {
            throw new IllegalStateException(catchException(() -> context.step("ship", this::queryOnLostConnection)));
        });

        assertThat(task.attempts()).as("noRetryFor matches the cause").isOne();
    }

    @Test
    void onlyRetryRepeatsAStepWhoseCallHasLostItsNode() {
        Body pay = context -> context.step("pay", () -> {
            throw new TaskOutcomeUnknownException(
                    "lost", "pay", "1", "n2", TaskOutcomeUnknownException.Reason.LOST, null);
        });

        assertThat(run("once", refunding(pay)).state()).isEqualTo(TaskState.FAILED);
        assertThat(run("retried", refunding(pay)).state()).isEqualTo(TaskState.FAILED);

        assertThat(EVENTS).containsExactly("refund 1", "refund 1", "refund 2");
    }

    private static Body refunding(Body work) {
        return context -> {
            try {
                work.run(context);
            } catch (RuntimeException e) {
                throw did("refund " + context.attempt(), e);
            }
        };
    }

    private Body inTransaction(Body work) {
        return context -> new TransactionTemplate(transactions)
                .executeWithoutResult(ThrowingConsumer.of(status -> work.run(context)));
    }

    private void queryOnLostConnection() {
        jdbc.execute((Connection connection) -> loseConnection(connection).prepareStatement("SELECT 1"));
    }

    private Connection loseConnection(Connection connection) throws SQLException {
        connection.unwrap(JdbcConnection.class).close();
        // The pool does not recognize the error of H2.
        database.getHikariPoolMXBean().softEvictConnections();
        return connection;
    }

    /** Uses another thread, which is outside of the task's transaction. */
    private void loseClaim(TaskContext context) {
        String sql = "UPDATE ha_task SET claim_no = claim_no + 1 WHERE id = ?";
        CompletableFuture.runAsync(() -> jdbc.update(sql, context.taskId())).join();
    }

    /** Runs one attempt of the work inside a catch block, and then deletes the task. */
    private List<String> eventsAfter(String task, Body work) {
        EVENTS.clear();
        body = context -> {
            try {
                if (context.attempt() == 1) {
                    work.run(context);
                }
            } catch (Exception e) {
                throw did("refund", e);
            }
        };
        String id = tasks.prepare(task).submit().id();
        await().atMost(LONG).until(() -> EVENTS.stream().anyMatch(event -> event.startsWith("advice")));
        jdbc.update("DELETE FROM ha_task WHERE id = ?", id);
        return List.copyOf(EVENTS);
    }

    @Test
    void aMigrationConvertsTheResultOfAStep() {
        runTwice(context -> {
            if (context.attempt() == 1) {
                context.step("old", String.class, () -> "R-1");
            } else {
                EVENTS.add(context.step("old", Receipt.class, () -> new Receipt("new", 0))
                        .number());
            }
        });

        assertThat(EVENTS).containsExactly("R-1");
    }

    @Test
    void aParentKeepsExactlyTheChildrenOfItsFinishedSteps() {
        run("parent", context -> {
            tasks.prepare("child", "before").submit();
            context.step("outer", () -> {
                tasks.prepare("child", "in outer").submit();
                context.step("inner", () -> tasks.prepare("child", "in inner").submit());
            });
            tasks.prepare("child", "after").submit();
            context.step("no children", () -> {});
            snoozeOnce(context);
        });

        await().atMost(LONG).until(() -> EVENTS.contains("closed"));
        assertThat(EVENTS).containsExactlyInAnyOrder("before", "in outer", "in inner", "after", "closed");
    }

    @Test
    void eachRunOfAScheduleHasItsOwnSteps() {
        body = context -> {
            step(context, "export");
            snoozeOnce(context);
        };

        for (int run = 1; run <= 2; run++) {
            int finished = run;
            await().atMost(LONG)
                    .until(() -> operator.tryCommand("schedules", "run", "task=nightly")
                                    .status()
                            == 200);
            await().atMost(LONG)
                    .until(() -> tasks.list("nightly", Set.of(TaskState.SUCCEEDED), 5)
                                    .size()
                            == finished);
        }

        assertThat(EVENTS).containsExactly("export", "export");
    }
}
