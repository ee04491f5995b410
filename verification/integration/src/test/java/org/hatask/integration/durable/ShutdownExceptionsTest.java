package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskAttempt.End;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.ContextPause;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests which exceptions of durable tasks count as interruptions after a shutdown has begun. */
@HaClusterTest(
        nodes = 1,
        classes = {EngineAlone.Application.class, ShutdownExceptionsTest.Jobs.class},
        properties = "ha.durable.slots=20")
@Timeout(120)
@TasksInH2
@Extended
class ShutdownExceptionsTest {

    private static final Set<String> UNDONE = ConcurrentHashMap.newKeySet();
    private static volatile Semaphore entered;
    private static volatile CompletableFuture<Void> proceed;

    @Component("jobs")
    static class Jobs {

        @Autowired
        private ObjectProvider<HaTasks> tasks;

        @Autowired
        private DataSource dataSource;

        @HaTask(delivery = Delivery.DURABLE)
        public void any(String kind) {
            work(kind);
        }

        private void work(String kind) {
            TaskContext context = TaskContext.current();
            if (kind.contains("snooze") && context.attempt() == 1) {
                if (kind.contains("step")) {
                    context.step("charge", () -> {});
                }
                throw new SnoozeException(Duration.ofMillis(1));
            }
            if (kind.equals("checkpoint")) {
                context.saveCheckpoint(1);
            }
            if (kind.endsWith("step")) {
                context.step("charge", () -> {});
            }
            Runnable failingStep = () -> context.step("ship", () -> fail(kind));
            try {
                switch (kind) {
                    case "in a step" -> failingStep.run();
                    case "in a transaction around a step" ->
                        new TransactionTemplate(new DataSourceTransactionManager(dataSource))
                                .executeWithoutResult(status -> failingStep.run());
                    case "in a parallel step" ->
                        CompletableFuture.runAsync(context.wrap(failingStep), work -> new Thread(work).start())
                                .join();
                    default -> fail(kind);
                }
            } catch (RuntimeException e) {
                UNDONE.add(kind);
                throw e;
            }
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true), timeout = "10m")
        public void ordered(@TaskKey String kind) {
            work(kind);
        }

        @HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String kind) {
            work(kind);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(noRetryFor = IllegalStateException.class))
        public void excluded(String kind) {
            work(kind);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(retryFor = ArithmeticException.class))
        public void unlisted(String kind) {
            work(kind);
        }

        @HaTask(delivery = Delivery.DURABLE, then = "jobs.finish")
        public void parent(String kind) {
            tasks.getObject().prepare("jobs.child").submit();
            work(kind);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void child() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void finish(BatchResult children) {}

        private static void fail(String kind) {
            entered.release();
            proceed.join();
            Throwable cause = kind.equals("memory") ? new OutOfMemoryError("a test") : null;
            throw new IllegalStateException("the converter of '" + kind + "' was terminated", cause);
        }
    }

    private final Map<String, String> ids = new HashMap<>();
    private HaTestNode node;

    @BeforeEach
    void prepare(HaTestCluster cluster) {
        UNDONE.clear();
        entered = new Semaphore(0);
        proceed = new CompletableFuture<>();
        node = cluster.node("n1");
    }

    @AfterEach
    void release() {
        proceed.complete(null);
    }

    private void start(String method, String... kinds) throws InterruptedException {
        for (String kind : kinds) {
            ids.put(
                    kind,
                    node.bean(HaTasks.class)
                            .prepare("jobs." + method, kind)
                            .submit()
                            .id());
        }
        entered.acquire(kinds.length);
    }

    private void assertEnd(End expected, String... kinds) {
        for (String kind : kinds) {
            await().untilAsserted(() -> {
                TaskRecord task =
                        node.bean(TaskManager.class).reads().find(ids.get(kind)).orElseThrow();
                assertThat(task.attempts()).as(kind).anyMatch(attempt -> attempt.end() == expected);
                assertThat(task.failures()).as(kind).isEqualTo(expected == End.FAILED ? 1 : 0);
            });
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anExceptionDuringAShutdownIsAnInterruptionUnlessARerunCouldDoHarm(CapturedOutput output) throws Exception {
        start("any", "plain", "checkpoint", "snooze", "in a step");
        start("any", "memory", "after a step", "in a parallel step", "step and snooze");
        start("ordered", "ordered");
        start("unlisted", "unlisted");
        start("excluded", "excluded");
        start("once", "once");
        start("parent", "parent");
        start("any", "in a transaction around a step");

        node.context().publishEvent(new ContextClosedEvent(node.context()));
        proceed.complete(null);

        assertEnd(End.INTERRUPTED, "plain", "checkpoint", "snooze", "in a step", "ordered", "unlisted");
        assertEnd(End.INTERRUPTED, "parent", "in a transaction around a step");
        assertEnd(End.FAILED, "memory", "after a step", "in a parallel step", "step and snooze", "excluded", "once");
        assertThat(UNDONE).doesNotContain("in a step").containsAll(List.of("after a step", "in a parallel step"));
        assertThat(output).contains("the converter of 'plain' was terminated");
    }

    @Test
    void anExceptionDuringAnOperatorsDrainFailsTheTask(HaTestCluster cluster) throws Exception {
        start("any", "plain");
        cluster.add("n2");

        Operator.execute(node.context(), OperatorAction.CommandKind.DRAIN, "n1");
        await().until(() -> node.bean(ClusterParts.class).state().view().self().state() == NodeState.DRAINED);
        proceed.complete(null);

        assertEnd(End.FAILED, "plain");
    }

    @Test
    void anExceptionWhileTheContextIsPausedFailsTheTask() throws Exception {
        start("any", "plain");

        node.bean(ContextPause.class).stop();
        proceed.complete(null);

        assertEnd(End.FAILED, "plain");
    }
}
