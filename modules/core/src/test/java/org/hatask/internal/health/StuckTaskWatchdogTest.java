package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaTask;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.execute.RemoteCalls;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the detection of stuck tasks on the executing node, with a real executor. */
@Timeout(120)
class StuckTaskWatchdogTest {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /** Tasks that finish when the test releases them. One of them responds to an interrupt. */
    static class SampleTasks {

        final CountDownLatch leave = new CountDownLatch(1);
        final AtomicInteger entered = new AtomicInteger();
        final AtomicInteger interrupts = new AtomicInteger();

        @HaTask(timeout = "10m")
        public void stubborn() {
            entered.incrementAndGet();
            while (leave.getCount() > 0) {
                try {
                    leave.await();
                } catch (InterruptedException e) {
                    interrupts.incrementAndGet();
                }
            }
        }

        @HaTask(timeout = "10m")
        public void obedient() throws InterruptedException {
            entered.incrementAndGet();
            leave.await();
        }

        @HaTask
        public void quick() {}
    }

    private final SampleTasks desk = new SampleTasks();
    private final AtomicLong nanos = new AtomicLong(-7);
    private final StaticListableBeanFactory beans = new StaticListableBeanFactory();

    private final TaskExecutor executor;
    private final StuckTaskWatchdog watchdog = new StuckTaskWatchdog();
    private final ClusterState cluster = new ClusterState(aNode("n1", "i1").build(), Runnable::run);

    StuckTaskWatchdogTest() {
        beans.addBean("bean", desk);
        Node self = aNode("n1", "i1").build();
        executor = new TaskExecutor(
                new ExecutorSettings(2, 4, false),
                () -> 0,
                () -> self,
                new TaskInvoker(new TaskProxies(beans), new NoContext()),
                nanos::get,
                new RunningAttempts(nanos::get),
                TaskObserver.NONE,
                new NoContext(),
                new ArgumentChanges(null, () -> 0),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE);
    }

    @AfterEach
    void close() {
        desk.leave.countDown();
        executor.close();
    }

    private CompletableFuture<Outcome> submit(String method) {
        TaskDefinition task = Tasks.of(SampleTasks.class, method);
        return RemoteCalls.submit(
                executor,
                new Attempt(
                        task,
                        method + "-1",
                        1,
                        0,
                        nanos.get() + task.direct().timeout().toNanos(),
                        "n7"),
                () -> new Object[0]);
    }

    private CompletableFuture<Outcome> begin(String method) {
        int before = desk.entered.get();
        CompletableFuture<Outcome> outcome = submit(method);
        await().until(() -> desk.entered.get() > before);
        return outcome;
    }

    private void passSeconds(long seconds) {
        nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
        watchdog.check(executor.attempts().overruns(StuckTaskWatchdog.OVERDUE_AFTER), cluster.view());
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aTaskThatIgnoresItsCancellationIsReportedWithItsStackAndLeavesItsNodeFit(CapturedOutput output) {
        Duration patience = Duration.ofSeconds(30);
        CompletableFuture<Outcome> outcome = begin("stubborn");
        executor.attempts().cancel("stubborn-1", 1, "cancelled");

        passSeconds(29);
        assertThat(executor.attempts().reportIgnoredStops(patience)).isEmpty();
        passSeconds(1);
        assertThat(executor.attempts().reportIgnoredStops(patience)).containsExactly("bean.stubborn");
        executor.attempts().reportIgnoredStops(patience);
        assertThat(output.getAll()).containsOnlyOnce("ignores its interrupt").contains("SampleTasks.stubborn(");
        assertThat(watchdog.state().unfit()).isNull();

        desk.leave.countDown();
        assertThat(outcome).succeedsWithin(PATIENCE);
        await().until(() -> executor.attempts().reportIgnoredStops(patience).isEmpty());
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void onlyTheNodeOfALongRunLogsItsStack(CapturedOutput output) {
        begin("obedient");

        executor.attempts().reportLongRun("bean.obedient", "elsewhere");
        executor.attempts().reportLongRun("bean.obedient", "obedient-1");

        assertThat(output.getAll()).containsOnlyOnce("takes unusually long").contains("SampleTasks.obedient(");
    }

    @Test
    void aTaskThatIgnoresItsTimeoutIsOverdueAfterFiveSecondsAndItsNodeUnfitAfterTen() {
        begin("stubborn");

        passSeconds(604);
        assertThat(watchdog.state()).as("10:04").isEqualTo(StuckTaskWatchdog.WatchdogStatus.HEALTHY);

        passSeconds(1);
        assertThat(watchdog.state().tasks()).as("10:05").containsExactly("bean.stubborn");
        assertThat(watchdog.state().unfit()).isNull();
        await().until(() -> desk.interrupts.get() == 1);
        assertThat(submit("quick")).succeedsWithin(PATIENCE).isInstanceOf(Outcome.Succeeded.class);

        passSeconds(4);
        assertThat(watchdog.state().unfit()).as("10:09").isNull();
        passSeconds(1);
        assertThat(watchdog.state().unfit())
                .as("10:10")
                .contains("bean.stubborn")
                .contains("stubborn-1");
        assertThat(submit("quick"))
                .as("the last resort still works")
                .succeedsWithin(PATIENCE)
                .isInstanceOf(Outcome.Succeeded.class);

        passSeconds(60);
        assertThat(desk.interrupts).as("the task is interrupted once").hasValue(1);
    }

    @Test
    void theNodeIsFitAgainWhenTheTaskEnds() {
        CompletableFuture<Outcome> outcome = begin("stubborn");
        passSeconds(600);
        passSeconds(10);
        assertThat(watchdog.state().unfit()).isNotNull();

        desk.leave.countDown();
        assertThat(outcome).succeedsWithin(PATIENCE);
        passSeconds(0);

        assertThat(watchdog.state()).isEqualTo(StuckTaskWatchdog.WatchdogStatus.HEALTHY);
        assertThat(submit("quick")).succeedsWithin(PATIENCE).isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aTaskThatHeedsTheInterruptLeavesTheNodeFitAndItsOutcomeIsUnknown() {
        CompletableFuture<Outcome> outcome = begin("obedient");

        passSeconds(600);

        assertThat(outcome).succeedsWithin(PATIENCE).isInstanceOfSatisfying(Outcome.Unknown.class, unknown -> {
            assertThat(unknown.timedOut()).isTrue();
            assertThat(unknown.reason()).contains("timeout of 10m");
        });
        passSeconds(10);
        assertThat(watchdog.state()).isEqualTo(StuckTaskWatchdog.WatchdogStatus.HEALTHY);
    }

    @Test
    void queuedCallsAreRefusedAndMoveOn() {
        begin("stubborn");
        begin("stubborn");
        CompletableFuture<Outcome> waiting = submit("stubborn");
        assertThat(executor.queued()).isEqualTo(1);
        passSeconds(600);
        passSeconds(10);

        desk.leave.countDown();

        assertThat(waiting).succeedsWithin(PATIENCE).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void timeInTheQueueDoesNotMakeATaskOverdue() {
        begin("stubborn");
        begin("stubborn");
        passSeconds(300);
        submit("stubborn");
        passSeconds(304);

        assertThat(executor.attempts().overruns(Duration.ofSeconds(5))).isEmpty();
        passSeconds(1);
        assertThat(executor.attempts().overruns(Duration.ofSeconds(5))).hasSize(2);
    }

    @Test
    void aNodeIsNotUnfitForATaskThatHasBeenOverdueOnAnotherMemberToo() {
        WorkReport overdue = new WorkReport(null, null, List.of("bean.stubborn"), List.of());
        cluster.setMembers(List.of(aNode("n2", "i2").build().withWork(overdue)), OperatorCommands.NONE);
        begin("stubborn");
        passSeconds(605);
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        passSeconds(10);

        assertThat(watchdog.state().unfit()).isNull();
        assertThat(watchdog.state().overdue()).isOne();
        assertThat(submit("quick")).succeedsWithin(PATIENCE).isInstanceOf(Outcome.Succeeded.class);
    }
}
