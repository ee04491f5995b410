package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests that a drain ends an attempt between two steps. All tasks start on node n1. */
@HaClusterTest(
        nodes = 1,
        classes = {EngineAlone.Application.class, EarlyStopTest.Work.class},
        properties = "ha.durable.slots=10")
@Timeout(120)
@TasksInH2
@Extended
class EarlyStopTest {

    private static final Duration SOON = Duration.ofSeconds(60);

    /** The executed steps of each case, each followed by the number of its attempt. */
    private static final Map<String, List<String>> STEPS = new ConcurrentHashMap<>();

    private static volatile Semaphore entered;
    private static volatile CompletableFuture<Void> proceed;

    static class Work {

        @Autowired
        private BeanFactory beans;

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Void> any(String kind) {
            return runSteps(kind);
        }

        private CompletableFuture<Void> runSteps(String kind) {
            TaskContext context = TaskContext.current();
            Runnable firstTwo = () -> {
                waitingStep(kind);
                step(kind, "b");
            };
            switch (kind) {
                case "nested" -> context.step("outer", firstTwo::run);
                case "transaction" -> inTransaction(beans.getBean(DataSource.class), firstTwo);
                case "other transaction" -> inTransaction(new DriverManagerDataSource("jdbc:h2:mem:"), firstTwo);
                case "parallel" ->
                    context.step(
                            "outer",
                            () -> CompletableFuture.runAsync(context.wrap(firstTwo), work -> new Thread(work).start())
                                    .join());
                default -> firstTwo.run();
            }
            try {
                step(kind, "c");
            } catch (RuntimeException e) {
                note(kind, "refund");
            } catch (Error e) {
                // The attempt must not succeed nevertheless.
            }
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String kind) {
            runSteps(kind);
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void master(String kind) {
            runSteps(kind);
        }

        /** Fails in its first attempt, as if the shutdown had closed an executor. */
        @HaTask(delivery = Delivery.DURABLE)
        public void rejected(String kind) {
            TaskContext context = TaskContext.current();
            try {
                context.step("outer", () -> {
                    waitingStep(kind);
                    if (context.attempt() == 1) {
                        throw new RejectedExecutionException();
                    }
                });
            } catch (RuntimeException e) {
                note(kind, "refund");
                throw e;
            }
            step(kind, "b");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void parent(String kind) {
            beans.getBean(Work.class).any(kind).join();
        }

        private static void inTransaction(DataSource dataSource, Runnable work) {
            new TransactionTemplate(new DataSourceTransactionManager(dataSource))
                    .executeWithoutResult(status -> work.run());
        }

        private static void waitingStep(String kind) {
            TaskContext.current().step("a", () -> {
                note(kind, "a");
                entered.release();
                proceed.get();
            });
        }

        private static void step(String kind, String name) {
            TaskContext.current().step(name, () -> note(kind, name));
        }

        private static void note(String kind, String step) {
            STEPS.computeIfAbsent(kind, key -> new CopyOnWriteArrayList<>())
                    .add(step + TaskContext.current().attempt());
        }
    }

    private HaTestNode node;
    private Work work;

    @BeforeEach
    void prepare(HaTestCluster cluster) {
        STEPS.clear();
        entered = new Semaphore(0);
        proceed = new CompletableFuture<>();
        node = cluster.node("n1");
        work = node.bean(Work.class);
    }

    @AfterEach
    void release() {
        proceed.complete(null);
    }

    /** Lets the waiting steps finish once the command has started a drain, and waits for the command. */
    private void proceedDuring(Runnable command) {
        Engine engine = node.bean(Engine.class);
        CompletableFuture<Void> done = CompletableFuture.runAsync(command, body -> new Thread(body).start());
        await().atMost(SOON).until(engine.executor().drains()::isActive);
        proceed.complete(null);
        assertThat(done).succeedsWithin(SOON);
    }

    private void stopNode() {
        ((ConfigurableApplicationContext) node.context()).stop();
    }

    private static void assertSteps(String kind, String... expected) {
        await().atMost(SOON).until(() -> STEPS.get(kind).size() >= expected.length);
        assertThat(STEPS.get(kind)).as(kind).containsExactly(expected);
    }

    @Test
    void aShutdownEndsAnAttemptAtTheFirstPointThatRepeatsNoStep(HaTestCluster cluster) throws Exception {
        List<String> protectedKinds = List.of("nested", "transaction", "other transaction", "parallel");
        protectedKinds.forEach(work::any);
        work.any("plain");
        work.master("master");
        work.once("once");
        work.rejected("rejected");
        entered.acquire(8);
        cluster.add("n2");

        proceedDuring(this::stopNode);

        assertSteps("plain", "a1", "b2", "c2");
        assertSteps("master", "a1", "b2", "c2");
        assertSteps("once", "a1", "b1", "c1");
        assertSteps("rejected", "a1", "b2");
        protectedKinds.forEach(kind -> assertSteps(kind, "a1", "b1", "c2"));
    }

    @Test
    void theLastNodeFinishesATaskThatAnotherTaskWaitsFor() throws Exception {
        work.parent("child");
        entered.acquire();

        proceedDuring(this::stopNode);

        assertSteps("child", "a1", "b1", "c1");
    }

    @Test
    void anOperatorsDrainEndsOnlyTheAttemptsOfTheMaster(HaTestCluster cluster) throws Exception {
        work.any("plain");
        work.master("master");
        entered.acquire(2);
        cluster.add("n2");

        proceedDuring(() -> Operator.execute(node.context(), OperatorAction.CommandKind.DRAIN, "n1"));

        assertSteps("plain", "a1", "b1", "c1");
        assertSteps("master", "a1", "b2", "c2");
    }
}
