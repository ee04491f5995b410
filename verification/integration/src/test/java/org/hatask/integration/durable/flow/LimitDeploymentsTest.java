package org.hatask.integration.durable.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.durable.flow.LimitedTasks.MOST_RUNNING;
import static org.hatask.integration.durable.flow.LimitedTasks.STARTS;
import static org.hatask.integration.durable.flow.LimitedTasks.gate;

import java.time.Duration;
import java.util.UUID;
import java.util.stream.IntStream;
import org.hatask.DurableTask;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.FlakyDatabase.Operation;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests limits on nodes with different configurations. */
@TasksInH2
@HaClusterTest(
        nodes = 0,
        classes = {LimitDeploymentsTest.Application.class, FlakyDatabase.class})
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
@Extended
class LimitDeploymentsTest {

    private static final Duration LONG = Duration.ofSeconds(40);
    private static final Duration A_MOMENT = Duration.ofMillis(300);

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(LimitedTasks.class)
    static class Application {}

    @TasksInH2
    @Import({Application.class, FlakyDatabase.class})
    static class WithoutTestKit {}

    @AfterEach
    void reset() {
        LimitedTasks.reset();
    }

    private static void submit(HaTasks tasks, int count, String task, String name) {
        tasks.submitAll(IntStream.range(0, count)
                .mapToObj(i -> tasks.prepare(task, name))
                .toList());
    }

    private static void awaitStarts(int count) {
        await().atMost(LONG).during(A_MOMENT).until(() -> STARTS.size() == count);
    }

    @Test
    void theStrictestVersionAppliesUnlessAnOperatorOverridesIt(HaTestCluster cluster) {
        // The first node executes nothing, so the second node must take the limits from the member record.
        HaTasks tasks = cluster.add(
                        "strict",
                        "ha.node.accepts-tasks=false",
                        "ha.limits.erp.concurrency=1",
                        "ha.tasks[flow.plain].limit.name=erp")
                .bean(HaTasks.class);
        gate("a");
        submit(tasks, 6, "flow.plain", "a");
        submit(tasks, 6, "flow.export", "a");

        // With the default pool, a node has only four slots for each task.
        cluster.add("generous", "ha.limits.erp.concurrency=10", "ha.durable.slots=16");
        awaitStarts(1);

        TaskOperator operator = TaskOperator.at(cluster.node("strict"));
        operator.command("limits", "change", "name=erp", "concurrency=3");
        awaitStarts(3);

        operator.command("limits", "restore", "name=erp");
        cluster.stop("strict");
        awaitStarts(12);
        assertThat(MOST_RUNNING).hasValue(12);
    }

    @Test
    void aMethodThatIgnoresTheShutdownKeepsItsSlotUntilTheLeaseExpires(HaTestCluster cluster, CapturedOutput output) {
        HaTasks tasks = cluster.add("old", "spring.lifecycle.timeout-per-shutdown-phase=200ms", "ha.durable.lease=5m")
                .bean(HaTasks.class);
        gate("stuck");
        DurableTask stuck = tasks.prepare("flow.single", "stuck").submit();
        awaitStarts(1);
        HaTasks other = cluster.add("new").bean(HaTasks.class);

        // Unlike HaTestCluster.stop, this leaves the process alive.
        ((ConfigurableApplicationContext) cluster.node("old").context()).close();

        await().atMost(LONG).during(Duration.ofMillis(1200)).until(() -> STARTS.size() == 1);
        assertThat(other.find(stuck.id())).map(DurableTask::state).contains(TaskState.RUNNING);
        assertThat(output).contains("keeps its place in its limit");
        gate("stuck").complete(null);
    }

    @Test
    void aTaskThatIsNotRerunIsInterruptedWhenItsNodeLosesItsShareOfTheLimit(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1", "ha.durable.lease=3s", "ha.tasks[flow.single].on-node-loss=fail")
                .bean(HaTasks.class);
        gate("first");
        tasks.prepare("flow.single", "first").submit();
        awaitStarts(1);

        cluster.node("n1").bean(FlakyDatabase.class).loseRequests(Operation.RENEW_LEASE::equals);

        await().atMost(LONG).until(LimitedTasks.lastContext::isCancelled);
        gate("first").complete(null);
    }

    @Test
    void freeSlotsAndRatesWakeThePollerWithoutAPoll(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1", "ha.durable.lease=5m", "ha.durable.poll-interval=2m")
                .bean(HaTasks.class);

        submit(tasks, 10, "flow.single", "slot");
        await().atMost(LONG).until(() -> STARTS.size() == 10);
        submit(tasks, 10, "flow.spaced", "rate");
        await().atMost(LONG).until(() -> STARTS.size() == 20);
        submit(tasks, 10, "flow.sync", "rate of a key");
        await().atMost(LONG).until(() -> STARTS.size() == 30);
    }

    @Test
    void anOverdueTaskStartsBeforeTheHigherPrioritiesAreFinished(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1", "ha.durable.lease=10m").bean(HaTasks.class);
        gate("first");
        tasks.prepare("flow.single", "first").submit();
        awaitStarts(1);
        tasks.prepare("flow.single", "low").priority(-1).submit();
        cluster.moveClock(Duration.ofMinutes(2));
        submit(tasks, 30, "flow.single", "high");

        gate("first").complete(null);

        await().atMost(LONG).until(() -> STARTS.size() == 32);
        assertThat(STARTS.indexOf("low")).isBetween(2, 15);
    }

    @Test
    void aFreePlaceInASharedLimitGoesToTheHigherPriority(HaTestCluster cluster) {
        HaTasks tasks = cluster.add("n1", "ha.tasks[flow.export].priority=5").bean(HaTasks.class);
        gate("long");
        gate("first");
        tasks.prepare("flow.export", "long").submit();
        tasks.prepare("flow.export", "first").submit();
        awaitStarts(2);
        submit(tasks, 2, "flow.reconcile", "low");
        submit(tasks, 2, "flow.export", "high");

        // Because of the long task, the node has more free slots for the name with the low priority.
        gate("first").complete(null);

        awaitStarts(6);
        assertThat(STARTS).endsWith("high", "high", "low", "low");
    }

    @Test
    void limitsApplyWithoutACluster() {
        new ApplicationContextRunner()
                .withUserConfiguration(WithoutTestKit.class)
                .withPropertyValues(
                        "ha.standalone=true",
                        "ha.cluster=test",
                        "ha.task-store.type=jdbc",
                        "spring.datasource.name=" + UUID.randomUUID())
                .run(context -> {
                    gate("a");
                    submit(context.getBean(HaTasks.class), 3, "flow.export", "a");
                    awaitStarts(2);
                    gate("a").complete(null);
                    awaitStarts(3);
                });
    }

    @Test
    void mistakesInTheConfigurationAreReported(HaTestCluster cluster, CapturedOutput output) {
        assertThatThrownBy(() -> cluster.add("n1", "ha.tasks[flow.plain].limit.concurency=1"))
                .hasStackTraceContaining("limit.concurency has no effect");

        cluster.add("n2", "ha.limits.epr.concurrency=1");

        assertThat(output).contains("The properties under ha.limits.\"[epr]\" have no effect");
    }
}
