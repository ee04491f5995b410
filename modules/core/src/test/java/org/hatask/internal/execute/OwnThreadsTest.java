package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.support.Extended;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.Mockito;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.scheduling.annotation.Async;
import reactor.core.publisher.Mono;

/** Tests the direct calls of tasks with {@code slots}, and of methods that return a {@code CompletableFuture}. */
@Timeout(120)
class OwnThreadsTest {

    private static final ExecutorSettings DEFAULTS = new ExecutorSettings(null, null, false);
    private static final int FUTURE_THREADS = Math.max(8, Runtime.getRuntime().availableProcessors());
    private static final Duration LONG = Duration.ofMinutes(1);

    /** The tests supply the bodies of these methods. */
    interface Studio {
        @HaTask(slots = 2)
        void render();

        @HaTask(slots = 2)
        CompletableFuture<Void> renderLater();

        @HaTask(slots = 2, role = Role.MASTER)
        void renderOnMaster();

        @HaTask
        CompletableFuture<Void> scale();

        @HaTask
        void blocking();

        @HaTask
        Mono<Void> mono();

        @Async
        @HaTask
        CompletableFuture<Void> async();

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        CompletableFuture<Void> ordered(@TaskKey String key);
    }

    abstract static class StudioBean implements Studio {}

    /** Counts the reports to the caller of an attempt. */
    private static final class Reports implements SlotListener {

        final AtomicInteger waits = new AtomicInteger();
        final AtomicInteger returns = new AtomicInteger();
        volatile boolean wantsAttemptBack;

        @Override
        public boolean onWaiting() {
            boolean answer = wantsAttemptBack;
            waits.incrementAndGet();
            return answer;
        }

        @Override
        public void onReturned() {
            returns.incrementAndGet();
        }
    }

    private final Node self = aNode("n1", "i1").at("http://localhost:1").build();
    private final AtomicLong nanos = new AtomicLong(1);
    private final Semaphore returns = new Semaphore(0);
    private final ArgumentSource blocks = BodyInvoker.running(() -> {
        returns.acquireUninterruptibly();
        return null;
    });

    private TaskExecutor executor;
    private int calls;

    private void start(ExecutorSettings settings) {
        executor = new TaskExecutor(
                settings,
                () -> 1,
                () -> self,
                BodyInvoker.of(new StaticListableBeanFactory()),
                nanos::get,
                new RunningAttempts(nanos::get),
                new RecordingObserver(),
                new NoContext(),
                new ArgumentChanges(null, () -> 0),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE);
        executor.masterAdmission().open(1);
    }

    @AfterEach
    void close() {
        returns.release(20_000);
        if (executor != null) {
            executor.close();
        }
    }

    private Attempt attempt(String method, int depth) {
        String id = "t" + ++calls;
        TaskDefinition task = Tasks.of(StudioBean.class, method);
        return new Attempt(
                task,
                id,
                1,
                Partition.CLUSTER,
                1,
                task.direct().timeout(),
                nanos.get() + Duration.ofHours(1).toNanos(),
                /* inheritsDeadline= */ false,
                "n7",
                "",
                Trace.NONE,
                depth,
                new CallKeys(id, ""),
                Set.of(),
                null);
    }

    private CompletableFuture<Outcome> remote(String method) {
        return RemoteCalls.submit(executor, attempt(method, 0), blocks);
    }

    private void awaitRunningAndQueued(int running, int queued) {
        await().untilAsserted(() -> {
            assertThat(returns.getQueueLength()).as("running").isEqualTo(running);
            assertThat(executor.queued()).as("queued").isEqualTo(queued);
        });
    }

    @ParameterizedTest
    @CsvSource({"render,,false", "renderLater,,false", "render,1,false", "render,50,false", "renderLater,,true"})
    void localRemoteAndNestedCallsShareTheSlots(String method, @Nullable Integer threads, boolean virtual) {
        start(new ExecutorSettings(threads, null, virtual));

        for (int depth : new int[] {0, 1, 7}) {
            RemoteCalls.submit(executor, attempt(method, depth), blocks);
            executor.submitLocal(attempt(method, depth), blocks);
        }

        awaitRunningAndQueued(2, 4);
        returns.release();
        awaitRunningAndQueued(2, 3);
    }

    @Test
    void aMethodThatIgnoresItsInterruptKeepsItsSlot() {
        start(DEFAULTS);
        CompletableFuture<Outcome> abandoned = executor.submitLocal(attempt("render", 0), blocks);
        remote("render");
        awaitRunningAndQueued(2, 0);

        abandoned.cancel(true);
        remote("render");

        awaitRunningAndQueued(2, 1);
    }

    @Test
    void storedRunsDoNotUseTheSlotsOfCalls() {
        start(DEFAULTS);
        remote("render");
        remote("render");

        executor.submitStored(attempt("render", 0), blocks, Mockito.mock(Journal.class));

        awaitRunningAndQueued(3, 0);
    }

    @Test
    void aWaitingCallIsReportedPeriodicallyUntilItIsHandedBack() {
        start(DEFAULTS);
        Reports ofRunning = new Reports();
        Reports ofWaiting = new Reports();
        remote("render");
        RemoteCalls.submit(executor, attempt("render", 0).observedBy(Trace.NONE, ofRunning), blocks);
        awaitRunningAndQueued(2, 0);
        CompletableFuture<Outcome> waiting =
                executor.submitLocal(attempt("render", 0).observedBy(Trace.NONE, ofWaiting), blocks);
        assertThat(executor.fullTasks())
                .containsExactly(Tasks.of(StudioBean.class, "render").name());

        for (int reports : new int[] {1, 2}) {
            nanos.addAndGet(SlotListener.WAIT_REPORT_INTERVAL.toNanos());
            await().until(() -> ofWaiting.waits.get() == reports);
        }
        assertThat(waiting).isNotDone();
        ofWaiting.wantsAttemptBack = true;
        nanos.addAndGet(SlotListener.WAIT_REPORT_INTERVAL.toNanos());

        assertHandedBack(waiting);
        assertThat(ofRunning.waits).hasValue(0);
        awaitRunningAndQueued(2, 0);
    }

    @Test
    void aRecallHandsBackOnlyACallThatHasNotStarted() {
        start(DEFAULTS);
        CompletableFuture<Outcome> running = remote("render");
        remote("render");
        awaitRunningAndQueued(2, 0);
        CompletableFuture<Outcome> waiting = remote("render");

        executor.attempts().handBack("t1", 1);
        executor.attempts().handBack("t3", 1);

        assertHandedBack(waiting);
        returns.release(2);
        assertThat(running).succeedsWithin(LONG).isInstanceOf(Outcome.Succeeded.class);
    }

    private static void assertHandedBack(CompletableFuture<Outcome> outcome) {
        assertThat(outcome)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(Refusal.HANDED_BACK));
    }

    @Test
    void onlyAPendingFutureIsReportedAsReturned() {
        start(DEFAULTS);
        Reports ofPending = new Reports();
        Reports ofCompleted = new Reports();

        RemoteCalls.submit(
                executor,
                attempt("renderLater", 0).observedBy(Trace.NONE, ofPending),
                BodyInvoker.running(CompletableFuture::new));
        CompletableFuture<Outcome> completed = RemoteCalls.submit(
                executor,
                attempt("renderLater", 0).observedBy(Trace.NONE, ofCompleted),
                BodyInvoker.running(() -> CompletableFuture.completedFuture(null)));

        await().until(() -> ofPending.returns.get() == 1);
        assertThat(completed).succeedsWithin(LONG);
        assertThat(ofCompleted.returns).hasValue(0);
    }

    @Test
    void aPendingFutureNeedsNoSlot() {
        start(DEFAULTS);
        CompletableFuture<Object> pending = new CompletableFuture<>();

        for (int i = 0; i < 20; i++) {
            RemoteCalls.submit(executor, attempt("renderLater", 0), BodyInvoker.running(() -> pending));
        }

        await().until(() -> pending.getNumberOfDependents() == 20);
    }

    @Test
    void theLocalAndRemoteCallsOfAFutureShareEightThreadsAndNestedCallsGetTheirOwn() {
        start(DEFAULTS);

        for (int i = 0; i < FUTURE_THREADS; i++) {
            remote("scale");
            executor.submitLocal(attempt("scale", 0), blocks);
        }
        awaitRunningAndQueued(FUTURE_THREADS, FUTURE_THREADS);
        assertThat(executor.queuedForSharedThreads()).isZero();

        executor.submitLocal(attempt("scale", 1), blocks);
        awaitRunningAndQueued(FUTURE_THREADS + 1, FUTURE_THREADS);
    }

    @ParameterizedTest
    @CsvSource({"blocking,,false", "mono,,false", "async,,false", "ordered,,false", "scale,1000,false", "scale,,true"})
    void otherCallsUseTheSharedThreads(String method, @Nullable Integer threads, boolean virtual) {
        assertThat(new ExecutorSettings(threads, null, virtual).ownThreads(Tasks.of(StudioBean.class, method)))
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"renderLater,,11000", "renderLater,5,7", "render,0,2"})
    @Extended
    void queuedCallsUseAllPlacesUnlessTheCapacityIsSet(String method, @Nullable Integer capacity, int places) {
        start(new ExecutorSettings(null, capacity, false));
        Attempt attempt = attempt(method, 0);

        int accepted = 0;
        while (!RemoteCalls.submit(executor, attempt, blocks).isDone()) {
            accepted++;
        }

        assertThat(accepted).isEqualTo(places);
    }

    @Test
    void aCallThatCannotFinishInTimeIsRefusedWithAHintAtSlots() {
        start(DEFAULTS);
        remote("renderOnMaster");
        remote("renderOnMaster");
        CompletableFuture<Outcome> waiting = remote("renderOnMaster");
        awaitRunningAndQueued(2, 1);

        nanos.addAndGet(Duration.ofHours(1).minusMillis(100).toNanos());

        assertThat(waiting)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.message()).contains("slots"));
    }
}
