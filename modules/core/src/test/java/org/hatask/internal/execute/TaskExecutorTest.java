package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskStep;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@Timeout(120)
class TaskExecutorTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    static class Desk {

        final CountDownLatch entered = new CountDownLatch(1);
        final CountDownLatch leave = new CountDownLatch(1);
        final AtomicBoolean interrupted = new AtomicBoolean();
        final List<CompletableFuture<String>> futures = new CopyOnWriteArrayList<>();
        volatile TaskStep.WithoutResult step;
        volatile Throwable thrownByStep;

        @HaTask(role = Role.MASTER)
        public void ship() {
            thrownByStep = catchThrowable(() -> TaskContext.current().step("ship", step));
            interrupted.set(Thread.currentThread().isInterrupted());
        }

        @HaTask
        public String hold(String text) throws InterruptedException {
            entered.countDown();
            try {
                leave.await();
            } catch (InterruptedException e) {
                interrupted.set(true);
                throw e;
            }
            return text;
        }

        @HaTask
        public void charge(boolean fails) throws IOException {
            TaskContext.current().step("charge", String.class, () -> "paid");
            if (fails) {
                throw new IOException("no mail");
            }
        }

        @HaTask
        public String context() {
            TaskContext context = TaskContext.current();
            return context.task() + " " + context.taskId() + "#" + context.attempt() + " for " + context.callerNode()
                    + " " + context.epoch();
        }

        @HaTask(role = Role.MASTER)
        public long master() throws InterruptedException {
            entered.countDown();
            leave.await();
            return TaskContext.current().epoch().orElseThrow();
        }

        @HaTask
        public CompletableFuture<String> later() {
            CompletableFuture<String> future = new CompletableFuture<>();
            futures.add(future);
            return future;
        }

        @HaTask(balance = Balance.CONSISTENT_HASH, slots = 1)
        public void byKey(@TaskKey String key) {}

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        public CompletableFuture<String> inOrder(@TaskKey String key) {
            return later();
        }
    }

    private final Desk desk = new Desk();
    private final AtomicLong heldEpoch = new AtomicLong();
    private final AtomicLong skippedNanos = new AtomicLong();
    private final AtomicInteger watchdogErrors = new AtomicInteger();
    private volatile long frozenNanos;
    private Node self = aNode("n1", "i1").at("http://localhost:1").build();
    private final StaticListableBeanFactory beans = new StaticListableBeanFactory();
    private final RecordingObserver recorder = new RecordingObserver();

    /** Has no time limit in practice, so that a lost wake-up fails a test. */
    private final IdleSleep idleSleep = new IdleSleep(System::nanoTime, Duration.ofHours(1));

    private volatile TaskExecutor.RunListener runListener = TaskExecutor.RunListener.NONE;
    private final TaskExecutor executor;

    TaskExecutorTest() {
        beans.addBean("bean", desk);
        executor = newExecutor(new ExecutorSettings(1, 1, false));
    }

    private TaskExecutor newExecutor(ExecutorSettings settings) {
        return newExecutor(settings, BodyInvoker.of(beans), recorder);
    }

    private TaskExecutor newExecutor(ExecutorSettings settings, TaskInvoker invoker, TaskObserver observer) {
        return new TaskExecutor(
                settings,
                heldEpoch::get,
                () -> self,
                invoker,
                this::nanoTime,
                observer,
                CallerContext.NONE,
                new ArgumentChanges(null, () -> 0),
                () -> false,
                idleSleep,
                MasterAdmission.MasterBeans.NONE,
                (attempt, outcome, tookNanos, countsForNodeHealth) ->
                        runListener.finished(attempt, outcome, tookNanos, countsForNodeHealth));
    }

    @AfterEach
    void close() throws InterruptedException {
        desk.leave.countDown();
        executor.close();
        // The watchdog logs a timeout after the stop, and that line must not reach the log of the next test.
        watchdogThread().join();
    }

    private Thread watchdogThread() {
        Object watchdog = ReflectionTestUtils.getField(executor, "watchdog");
        return (Thread) ReflectionTestUtils.getField(watchdog, "thread");
    }

    private long nanoTime() {
        if (Thread.currentThread().getName().startsWith("ha-watchdog-") && watchdogErrors.getAndDecrement() > 0) {
            throw new OutOfMemoryError("from the test");
        }
        return frozenNanos != 0 ? frozenNanos : System.nanoTime() + skippedNanos.get();
    }

    private void pass(Duration time) {
        skippedNanos.addAndGet(time.toNanos());
    }

    private Attempt attempt(String method) {
        return attempt(method, LONG, 0);
    }

    private Attempt attempt(String method, Duration time, long epoch) {
        return new Attempt(Tasks.of(Desk.class, method), "t1", 1, epoch, nanoTime() + time.toNanos(), "n7");
    }

    private CompletableFuture<Outcome> local(Attempt attempt, Callable<Object> body) {
        return executor.submitLocal(attempt, BodyInvoker.running(body));
    }

    /** Starts an attempt whose method returns this future, and waits until the executor follows the future. */
    private CompletableFuture<Outcome> returning(CompletableFuture<Object> future) {
        int before = future.getNumberOfDependents();
        CompletableFuture<Outcome> outcome = local(attempt("later"), () -> future);
        await().until(() -> future.getNumberOfDependents() > before);
        return outcome;
    }

    private static Map<String, String> logContext() {
        Map<String, String> context = MDC.getCopyOfContextMap();
        return context == null ? Map.of() : context;
    }

    @Test
    void aFailureAfterANewStepIsNoEvidenceAgainstTheNode() throws Exception {
        List<Outcome> reported = new CopyOnWriteArrayList<>();
        runListener = (finished, outcome, tookNanos, countsForNodeHealth) -> {
            if (countsForNodeHealth) {
                reported.add(outcome);
            }
        };
        Journal runsStep = journalThatRunsSteps();
        Journal skipsStep = Mockito.mock(Journal.class);

        assertThat(charge(true, runsStep)).isInstanceOf(Outcome.Failed.class);
        assertThat(reported).isEmpty();

        charge(true, skipsStep);
        charge(false, runsStep);
        assertThat(reported).hasExactlyElementsOfTypes(Outcome.Failed.class, Outcome.Succeeded.class);
    }

    @Test
    void aStepThrowsAnErrorAfterALostLeaseOrMastership() throws Exception {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        List<Runnable> losses =
                List.of(() -> executor.attempts().interrupt("t1", 1, "the lease ended"), () -> heldEpoch.set(0));

        for (Runnable loss : losses) {
            desk.step = () -> {
                loss.run();
                throw new IOException("the connection is closed");
            };
            assertInterrupted(executor.submit(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps()));
            assertThat(desk.thrownByStep).isInstanceOf(Error.class).hasCauseInstanceOf(IOException.class);
            assertThat(desk.interrupted)
                    .as("a flag that could break a rollback")
                    .isFalse();
        }
    }

    @Test
    void aStepKeepsAnOutOfMemoryErrorAndTheExceptionOfATimeout() throws Exception {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        desk.step = () -> {
            executor.attempts().interrupt("t1", 1, "the lease ended");
            throw new OutOfMemoryError("from the test");
        };
        executor.submit(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps())
                .join();
        assertThat(desk.thrownByStep).isInstanceOf(OutOfMemoryError.class);

        desk.step = () -> {
            pass(LONG);
            desk.leave.await();
        };
        executor.submit(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps())
                .join();
        assertThat(desk.thrownByStep).isInstanceOf(InterruptedException.class);
    }

    private static Journal journalThatRunsSteps() throws Exception {
        Journal journal = Mockito.mock(Journal.class);
        Mockito.when(journal.step(Mockito.any(), Mockito.any(), Mockito.any(), Mockito.any()))
                .thenAnswer(call -> call.<TaskStep<?>>getArgument(2).call());
        return journal;
    }

    private Outcome charge(boolean fails, Journal journal) {
        Mockito.when(journal.markSteps()).thenReturn(() -> {});
        return executor.submit(attempt("charge"), () -> new Object[] {fails}, journal)
                .join();
    }

    @Test
    void aTaskWithAQueueIsOverloadedUnlessItsRunsHangOrAreSlow() {
        frozenNanos = System.nanoTime();
        Semaphore permits = new Semaphore(0);
        AtomicInteger starts = new AtomicInteger();
        int localThreads = 200;
        for (int i = 0; i <= 2 * localThreads; i++) {
            local(attempt("later", Duration.ofHours(1), 0), () -> {
                starts.incrementAndGet();
                permits.acquire();
                return CompletableFuture.completedFuture("done");
            });
        }
        await().until(() -> starts.get() == localThreads);
        assertThat(executor.overloadedTasks()).containsExactly("bean.later");

        frozenNanos += Duration.ofSeconds(2).toNanos();
        assertThat(executor.overloadedTasks()).as("the current runs are long").containsExactly("bean.later");

        frozenNanos += Duration.ofSeconds(29).toNanos();
        assertThat(executor.overloadedTasks()).as("the current runs hang").isEmpty();

        permits.release(localThreads);
        await().until(() -> starts.get() == 2 * localThreads);
        assertThat(executor.queued()).isOne();
        assertThat(executor.overloadedTasks()).as("the finished runs were slow").isEmpty();
    }

    @Test
    void theQueueOfAHotKeyIsAnOverloadHoweverLongItsRunsUsuallyTake() {
        frozenNanos = System.nanoTime();
        Semaphore permits = new Semaphore(0);
        AtomicInteger starts = new AtomicInteger();
        for (int i = 0; i < 3; i++) {
            local(attempt("byKey", Duration.ofHours(1), 0), () -> {
                starts.incrementAndGet();
                permits.acquire();
                return null;
            });
        }
        await().until(() -> starts.get() == 1);
        frozenNanos += Duration.ofSeconds(40).toNanos();
        permits.release();
        await().until(() -> starts.get() == 2 && executor.usualDuration("bean.byKey") != null);

        frozenNanos += Duration.ofSeconds(40).toNanos();
        assertThat(executor.overloadedTasks()).containsExactly("bean.byKey");

        frozenNanos += Duration.ofSeconds(41).toNanos();
        assertThat(executor.overloadedTasks()).as("the current run hangs").isEmpty();
    }

    /** Submits remote attempts until the node refuses one as busy, and returns how many the node has accepted. */
    private int capacity(ExecutorSettings settings, String method, boolean holdsThread) {
        CompletableFuture<Object[]> arguments =
                holdsThread ? new CompletableFuture<>() : CompletableFuture.completedFuture(new Object[0]);
        heldEpoch.set(1);
        TaskDefinition task = Tasks.of(Desk.class, method);
        long deadline = nanoTime() + Duration.ofHours(1).toNanos();
        // The spy and the recorder are too slow for thousands of attempts.
        TaskInvoker invoker = new TaskInvoker(new TaskProxies(beans), CallerContext.NONE);
        try (TaskExecutor node = newExecutor(settings, invoker, TaskObserver.NONE)) {
            node.masterAdmission().open(1);
            int accepted = 0;
            while (!node.submit(new Attempt(task, "t" + accepted, 1, 1, deadline, "n7"), arguments::join, null)
                    .isDone()) {
                accepted++;
                if (!holdsThread && accepted % 500 == 0) {
                    await().until(() -> node.queued() == 0);
                }
            }
            // Closing would search the queue once for each waiting attempt.
            arguments.complete(new Object[0]);
            await().until(() -> node.queued() == 0);
            return accepted;
        } finally {
            arguments.cancel(false);
        }
    }

    @Test
    void pendingFuturesHaveAHigherLimitUnlessTheyAreOrderedOrThreadsAreSet() {
        ExecutorSettings defaults = new ExecutorSettings(null, null, false);

        assertThat(capacity(defaults, "later", false)).isEqualTo(11_000);
        assertThat(capacity(defaults, "later", true)).isEqualTo(11_000);
        assertThat(capacity(defaults, "inOrder", true)).isEqualTo(defaults.remoteThreads() + 1000);
        assertThat(capacity(new ExecutorSettings(4, 1000, false), "later", false))
                .isEqualTo(1004);
    }

    @Test
    void virtualThreadsHaveAHigherLimitUnlessThreadsAreSet() {
        ExecutorSettings platform = new ExecutorSettings(null, 1000, false);
        ExecutorSettings virtual = new ExecutorSettings(null, 1000, true);

        assertThat(virtual.remoteThreads()).isEqualTo(10_000);
        assertThat(virtual.busyThreshold()).isEqualTo(platform.busyThreshold());
        assertThat(virtual.remoteSlots(false)).as("ordered calls").isEqualTo(platform.remoteSlots(false));
        assertThat(new ExecutorSettings(4, 1000, true).remoteThreads()).isEqualTo(4);
    }

    @Test
    void theLogNamesTheAttemptWhileItsMethodRuns() {
        heldEpoch.set(7);
        executor.masterAdmission().open(7);
        List<Map<String, String>> seen = new ArrayList<>();
        Attempt outer = attempt("master", LONG, 7);
        Attempt inner = new Attempt(Tasks.of(Desk.class, "context"), "t2", 3, 0, outer.deadlineNanos(), "n7");
        MDC.put("request", "r1");
        try {
            local(outer, () -> {
                        seen.add(logContext());
                        local(inner, () -> {
                                    seen.add(logContext());
                                    throw new IOException("from the method");
                                })
                                .join();
                        seen.add(logContext());
                        return null;
                    })
                    .join();
            assertThat(logContext()).containsEntry("request", "r1").doesNotContainKey("ha.task.name");
        } finally {
            MDC.remove("request");
        }

        Map<String, String> ofOuter = Map.of(
                "ha.task.name", "bean.master",
                "ha.task.id", "t1",
                "ha.task.attempt", "1",
                "ha.epoch", "7");
        Map<String, String> ofInner =
                Map.of("ha.task.name", "bean.context", "ha.task.id", "t2", "ha.task.attempt", "3");
        assertThat(seen).containsExactly(ofOuter, ofInner, ofOuter);
    }

    @Test
    void aTaskRunsWithItsContext() {
        assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Succeeded("bean.context t1#1 for n7 OptionalLong.empty"));
        assertThat(TaskContext.find()).isEmpty();
    }

    @Test
    void aLocalAttemptRunsOnAThreadOfTheExecutor() {
        assertThat(local(attempt("context"), () -> Thread.currentThread().getName())
                        .join())
                .isInstanceOfSatisfying(
                        Outcome.Succeeded.class,
                        ran -> assertThat(ran.value()).asString().startsWith("ha-task-"));
        assertThat(executor.inFlight()).isZero();
    }

    @Test
    void localAttemptsAreNotLimitedByThreadsOrQueue() {
        CountDownLatch all = new CountDownLatch(40);
        List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            outcomes.add(local(attempt(i % 2 == 0 ? "context" : "later"), () -> {
                all.countDown();
                all.await();
                return null;
            }));
        }

        assertThat(outcomes)
                .allSatisfy(outcome -> assertThat(outcome).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded(null)));
    }

    @Test
    void aCallerThatGivesUpInterruptsItsLocalAttempt() throws InterruptedException {
        CompletableFuture<Outcome> outcome = local(attempt("hold"), () -> desk.hold("a"));
        desk.entered.await();

        outcome.cancel(true);

        await().untilTrue(desk.interrupted);
        await().until(() -> executor.inFlight() == 0);
    }

    @Test
    void anAttemptFindsNoHolderThatAnEarlierOneFilledOnItsThread() {
        Set<Thread> used = ConcurrentHashMap.newKeySet();
        AtomicBoolean reused = new AtomicBoolean();
        Callable<Object> body = () -> {
            Thread thread = Thread.currentThread();
            reused.set(!used.add(thread));
            List<Object> seen = Arrays.asList(
                    MDC.get("request"),
                    LocaleContextHolder.getLocaleContext(),
                    TransactionSynchronizationManager.getCurrentTransactionName(),
                    TransactionSynchronizationManager.getResource("pool"),
                    thread.isInterrupted() ? "interrupted" : null,
                    thread.getContextClassLoader() == null ? "no class loader" : null);
            MDC.put("request", "r1");
            LocaleContextHolder.setLocale(Locale.FRENCH);
            TransactionSynchronizationManager.setCurrentTransactionName("t");
            TransactionSynchronizationManager.bindResource("pool", "connection");
            thread.setContextClassLoader(null);
            thread.interrupt();
            return seen;
        };

        while (!reused.get()) {
            assertThat(local(attempt("context"), body).join())
                    .isEqualTo(new Outcome.Succeeded(Collections.nCopies(6, null)));
        }
    }

    /** The JDK keeps a direct buffer in a thread-local, and frees it only if that thread-local stays with its thread. */
    @Test
    void writingToAFileChannelAbandonsNoDirectBuffers(@TempDir Path directory) throws IOException {
        BufferPoolMXBean direct = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .findAny()
                .orElseThrow();
        long before = direct.getCount();
        ByteBuffer bytes = ByteBuffer.allocate(64 * 1024);
        try (FileChannel file =
                FileChannel.open(directory.resolve("file"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < 300; i++) {
                assertThat(local(attempt("context"), () -> file.write(bytes.clear(), 0))
                                .join())
                        .isInstanceOf(Outcome.Succeeded.class);
            }
        }

        assertThat(direct.getCount() - before).isLessThan(100);
    }

    @Test
    void anAttemptWakesTheWatchdogOfAnIdleNode() throws InterruptedException {
        Thread watchdog = watchdogThread();
        await().until(() -> Stream.of(watchdog.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("timedWait")));
        CompletableFuture<Outcome> outcome = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();

        pass(LONG);

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
    }

    @Test
    void theWatchdogSurvivesAnError() throws InterruptedException {
        CompletableFuture<Outcome> outcome = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        watchdogErrors.set(2);
        await().until(() -> watchdogErrors.get() <= 0);

        pass(LONG);

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
    }

    @Test
    void anErrorInTheExecutorsOwnCodeFinishesTheAttempt() {
        Journal journal = mock();
        when(journal.scheduledTime()).thenThrow(new OutOfMemoryError("from the test"));

        CompletableFuture<Outcome> outcome = executor.submit(attempt("context"), () -> new Object[0], journal);

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
        assertThat(executor.inFlight()).isZero();
    }

    @Test
    void anExceptionFromTheMethodIsAFailure() {
        IllegalStateException error = new IllegalStateException("x");

        assertThat(local(attempt("context"), () -> {
                            throw error;
                        })
                        .join())
                .isInstanceOfSatisfying(Outcome.Failed.class, failed -> {
                    assertThat(failed.error()).isSameAs(error);
                    assertThat(failed.typeNames()).contains(RuntimeException.class.getName());
                });
    }

    @Test
    void aFullQueueRefusesInsteadOfGrowing() throws InterruptedException {
        CompletableFuture<Outcome> running = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        CompletableFuture<Outcome> waiting = executor.submit(attempt("hold"), () -> new Object[] {"b"}, null);

        assertRefused(executor.submit(attempt("hold"), () -> new Object[] {"c"}, null), Refusal.BUSY);

        desk.leave.countDown();
        assertThat(running).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("a"));
        assertThat(waiting).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("b"));
    }

    @Test
    void aTaskThatFillsItsThreadsAndItsQueueKeepsNoOtherFromBeingExecuted() throws InterruptedException {
        executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        CompletableFuture<Outcome> waiting = executor.submit(attempt("hold"), () -> new Object[] {"b"}, null);

        for (int i = 0; i < 10; i++) {
            assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                    .succeedsWithin(LONG)
                    .isInstanceOf(Outcome.Succeeded.class);
        }
        assertThat(waiting).isNotDone();
        assertThat(executor.queued()).isOne();
    }

    @Test
    void aBusyRefusalContainsARetryDelay() throws InterruptedException {
        executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        executor.submit(attempt("hold"), () -> new Object[] {"b"}, null);

        assertThat(executor.submit(attempt("hold"), () -> new Object[] {"c"}, null))
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.retryAfter()).isEqualTo(TaskExecutor.PAUSE_WHEN_BUSY));
    }

    @Test
    void futuresThatHoldNoThreadAreBoundedAllTheSame() {
        List<CompletableFuture<Outcome>> running = List.of(
                executor.submit(attempt("later"), () -> new Object[0], null),
                executor.submit(attempt("later"), () -> new Object[0], null));
        await().atMost(LONG).until(() -> desk.futures.size() == 2);

        assertRefused(executor.submit(attempt("later"), () -> new Object[0], null), Refusal.BUSY);

        desk.futures.forEach(future -> future.complete("x"));
        assertThat(running).allSatisfy(outcome -> assertThat(outcome).succeedsWithin(LONG));
        assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void anOverdueTaskIsInterruptedAndItsOutcomeUnknown() throws InterruptedException {
        CompletableFuture<Outcome> outcome = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();

        pass(LONG);

        assertThat(outcome)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Unknown.class,
                        unknown -> assertThat(unknown.timedOut()).isTrue());
        assertThat(desk.interrupted).isTrue();
    }

    @Test
    void anInterruptOfATaskNeverReachesItsCallersThread() {
        local(attempt("hold"), () -> {
                    pass(LONG);
                    while (!TaskContext.current().isCancelled()) {
                        Thread.onSpinWait();
                    }
                    return "ignored the interrupt";
                })
                .join();

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void aCallThatArrivesTooLateIsNotStarted() {
        assertRefused(
                executor.submit(attempt("context", Duration.ZERO, 0), () -> new Object[0], null), Refusal.TOO_LATE);
    }

    @Test
    void aCallWithUnreadableArgumentsIsNotStarted() {
        assertThat(executor.submit(
                        attempt("hold"),
                        () -> {
                            throw new CodecException("argument 1 does not fit", new IllegalArgumentException());
                        },
                        null))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Refused(Refusal.BAD_ARGUMENTS, "argument 1 does not fit"));
        assertThat(executor.submit(
                        attempt("hold"),
                        () -> {
                            throw new NoClassDefFoundError("of the application");
                        },
                        null))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Refused(
                        Refusal.BAD_ARGUMENTS,
                        "deserializing the arguments failed with java.lang.NoClassDefFoundError"));

        assertThat(executor.inFlight()).isZero();
        assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                .succeedsWithin(LONG);
    }

    @Test
    void argumentsThatTakeTheirTimeToBeReadHoldUpNoOtherTaskAndEndWithTheirOwn() {
        CompletableFuture<Outcome> slow = executor.submit(
                attempt("hold"),
                () -> {
                    try {
                        new CountDownLatch(1).await();
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    return new Object[0];
                },
                null);

        assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                .succeedsWithin(LONG);
        assertThat(slow).isNotDone();
        executor.attempts().cancel("t1", 1, "test");

        assertThat(slow).succeedsWithin(LONG).isInstanceOf(Outcome.Cancelled.class);
        assertThat(desk.entered.getCount()).isOne();
        assertThat(executor.submit(
                        attempt("hold"),
                        () -> {
                            pass(LONG);
                            while (!Thread.currentThread().isInterrupted()) {
                                LockSupport.park();
                            }
                            throw new IllegalStateException("interrupted");
                        },
                        null))
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(Refusal.TOO_LATE));
    }

    /**
     * The lease may expire without a notification, or the notification may arrive while deserialization ignores
     * interrupts.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTaskOfTheMasterIsNotStartedWhenTheMastershipEndsWhileItsArgumentsAreRead(boolean told) throws Exception {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CountDownLatch reading = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        CompletableFuture<Outcome> outcome = executor.submit(
                attempt("master", LONG, 4),
                () -> {
                    reading.countDown();
                    while (goOn.getCount() > 0) {
                        LockSupport.parkNanos(1_000_000);
                    }
                    return new Object[0];
                },
                null);
        reading.await();

        if (told) {
            executor.stopMasterTasks(Partition.CLUSTER, 4);
        } else {
            heldEpoch.set(0);
        }
        goOn.countDown();

        assertRefused(outcome, Refusal.NOT_MASTER);
        assertThat(desk.entered.getCount()).isOne();
        assertThat(executor.inFlight()).isZero();
    }

    /** Lets one call run for this long while a second call with the given time waits, and returns the second outcome. */
    private CompletableFuture<Outcome> queuedBehind(Duration run, Duration time) {
        CompletableFuture<Void> queued = new CompletableFuture<>();
        Callable<Object> body = () -> {
            queued.join();
            pass(run);
            return null;
        };
        // Deep calls use the pool with one thread, also if they are local.
        CompletableFuture<Outcome> first = local(deepAttempt(run.plus(LONG)), body);
        CompletableFuture<Outcome> second = local(deepAttempt(time), () -> null);
        queued.complete(null);
        first.join();
        return second;
    }

    private Attempt deepAttempt(Duration time) {
        return new Attempt(
                Tasks.of(Desk.class, "hold"),
                "t1",
                1,
                Partition.CLUSTER,
                0,
                Tasks.DEFAULTS.timeout(),
                nanoTime() + time.toNanos(),
                "n7",
                "",
                Trace.NONE,
                TaskPools.MAX_SHALLOW_DEPTH + 1,
                CallKeys.NONE,
                null);
    }

    @Test
    void aQueuedCallThatCannotFinishInTimeIsRefusedUntilTheTaskIsFastAgain() {
        for (int i = 0; i < 3; i++) {
            local(attempt("hold", LONG.multipliedBy(2), 0), () -> {
                        pass(LONG);
                        return null;
                    })
                    .join();
        }
        Duration time = Duration.ofSeconds(90);

        assertThat(queuedBehind(LONG, time))
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(Outcome.Refused.class, refused -> {
                    assertThat(refused.message()).contains("n1 is overloaded");
                    assertThat(refused.retryAfter()).isGreaterThan(Duration.ofSeconds(20));
                });
        assertThat(queuedBehind(Duration.ofSeconds(1), LONG.dividedBy(2)))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void anIdleExecutorStartsACallWithLessTimeThanItsTaskHasNeeded() {
        for (int i = 0; i < 3; i++) {
            local(attempt("context", LONG.multipliedBy(3), 0), () -> {
                        pass(LONG.multipliedBy(2));
                        return null;
                    })
                    .join();
        }

        assertThat(executor.submit(attempt("context"), () -> new Object[0], null))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aCallBehindAHangingCallIsRefusedBeforeItsDeadline() throws InterruptedException {
        executor.submit(attempt("hold", LONG.multipliedBy(2), 0), () -> new Object[] {"a"}, null);
        desk.entered.await();
        Attempt late = attempt("hold");
        CompletableFuture<Outcome> waiting = executor.submit(late, () -> new Object[] {"b"}, null);

        frozenNanos = late.deadlineNanos() - Duration.ofMillis(100).toNanos();

        assertThat(waiting).succeedsWithin(Duration.ofSeconds(20));
        assertRefused(waiting, Refusal.BUSY);
        assertThat(executor.queued()).isZero();
    }

    @Test
    void aCallThatWaitedTooLongInTheQueueIsNotStarted() throws InterruptedException {
        executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        Attempt late = attempt("hold", LONG.dividedBy(2), 0);
        CompletableFuture<Outcome> waiting = executor.submit(late, () -> new Object[] {"b"}, null);
        pass(LONG.dividedBy(2));

        // The caller receives the refusal before a thread becomes free.
        assertRefused(waiting, Refusal.TOO_LATE);
        assertThat(executor.queued()).isZero();
        CompletableFuture<Outcome> next = executor.submit(attempt("hold"), () -> new Object[] {"c"}, null);

        desk.leave.countDown();

        assertThat(next).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("c"));
    }

    @Test
    void anAttemptOfADurableTaskDoesNotWaitHereWhileItsTimeGoesBy() throws InterruptedException {
        Journal journal = Mockito.mock(Journal.class);
        executor.submit(attempt("hold"), () -> new Object[] {"direct"}, null);
        desk.entered.await();
        CountDownLatch started = new CountDownLatch(3);

        for (int i = 0; i < 3; i++) {
            executor.submit(
                    attempt("hold"),
                    () -> {
                        started.countDown();
                        return new Object[] {"durable"};
                    },
                    journal);
        }

        await().atMost(LONG).until(() -> started.getCount() == 0);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theLogNamesADurableTaskThatIsInterrupted(CapturedOutput output) throws InterruptedException {
        executor.submit(attempt("hold"), () -> new Object[] {"a"}, Mockito.mock(Journal.class));
        desk.entered.await();

        executor.attempts().interrupt("t1", 1, "the lease ended");

        assertThat(output).containsPattern("Interrupting task bean.hold.*t1.*the lease ended");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void manyTimeoutsOfATaskLogOneStackInTenSeconds(CapturedOutput output) throws InterruptedException {
        frozenNanos = System.nanoTime();

        for (int i = 0; i < 4; i++) {
            CountDownLatch started = new CountDownLatch(1);
            CompletableFuture<Outcome> outcome = local(attempt("hold", Duration.ofSeconds(3), 0), () -> {
                started.countDown();
                return desk.hold("a");
            });
            started.await();
            frozenNanos += Duration.ofSeconds(4).toNanos();
            assertThat(outcome).succeedsWithin(LONG);
        }

        await().untilAsserted(() -> assertThat(output.getAll().lines())
                .filteredOn(line -> line.contains("exceeded its timeout of"))
                .map(line -> line.contains("The stack of its thread"))
                .containsExactly(true, false, false, true));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTimeoutThatTheCallerAlsoNoticesIsLoggedOnceWithTheStackOfTheMethod(boolean remote) throws Exception {
        CompletableFuture<Outcome> outcome = local(attempt("hold"), () -> desk.hold("a"));
        desk.entered.await();

        try (BlockedLog log = new BlockedLog()) {
            pass(LONG);
            await().until(() -> !log.messages.isEmpty());
            if (remote) {
                executor.attempts().cancel("t1", 1, "test");
            } else {
                outcome.cancel(true);
            }

            assertThat(log.messages).singleElement().asString().contains("exceeded its timeout", "Desk.hold(");
        }
    }

    @Test
    void aBlockedLogDoesNotDelayTheInterruptOfATimeout() throws InterruptedException {
        CompletableFuture<Outcome> outcome = local(attempt("hold"), () -> desk.hold("a"));
        desk.entered.await();

        try (BlockedLog log = new BlockedLog()) {
            pass(LONG);
            await().until(() -> !log.messages.isEmpty());

            assertThat(outcome).succeedsWithin(Duration.ofSeconds(20)).isInstanceOf(Outcome.Unknown.class);
        }
    }

    /** Records the messages about stops, and blocks each thread that logs one, except that of the test. */
    private static final class BlockedLog extends UnsynchronizedAppenderBase<ILoggingEvent> implements AutoCloseable {

        final List<String> messages = new CopyOnWriteArrayList<>();
        private final Logger logger = (Logger) LoggerFactory.getLogger(RunningAttempts.class);
        private final Thread testThread = Thread.currentThread();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();

        BlockedLog() {
            start();
            logger.addAppender(this);
        }

        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel().isGreaterOrEqual(Level.INFO)) {
                messages.add(event.getFormattedMessage());
                if (Thread.currentThread() != testThread) {
                    closed.join();
                }
            }
        }

        @Override
        public void close() {
            logger.detachAppender(this);
            closed.complete(null);
        }
    }

    @Test
    void aCallerThatGivesUpInterruptsTheTask() throws InterruptedException {
        CompletableFuture<Outcome> outcome = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();

        executor.attempts().cancel("t1", 1, "test");

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Cancelled.class);
        assertThat(desk.interrupted).isTrue();
    }

    @Test
    void aTaskWhoseCallerHasLeftIsInterruptedAndWhatWaitsForItIsNotStarted() throws InterruptedException {
        CompletableFuture<Outcome> running = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        Attempt other = new Attempt(Tasks.of(Desk.class, "hold"), "t2", 1, 0, System.nanoTime() + LONG.toNanos(), "n7");
        CompletableFuture<Outcome> waiting = executor.submit(other, () -> new Object[] {"b"}, null);

        executor.attempts()
                .stopForDepartedCaller(attempt -> attempt.callerNode().equals("n8"));
        assertThat(desk.interrupted).isFalse();
        executor.attempts()
                .stopForDepartedCaller(attempt -> attempt.callerNode().equals("n7"));

        assertThat(running).succeedsWithin(LONG).isInstanceOfSatisfying(Outcome.Unknown.class, unknown -> {
            assertThat(unknown.timedOut()).isFalse();
            assertThat(unknown.reason()).contains("the calling node had left");
        });
        assertThat(desk.interrupted).isTrue();
        assertRefused(waiting, Refusal.TOO_LATE);
    }

    @Test
    void aFutureIsCancelledWithItsAttempt() {
        CompletableFuture<Object> future = new CompletableFuture<>();
        CompletableFuture<Outcome> outcome = returning(future);
        assertThat(executor.inFlight()).isOne();

        executor.attempts().cancel("t1", 1, "test");

        assertThat(outcome).succeedsWithin(LONG).isEqualTo(new Outcome.Cancelled());
        assertThat(future).isCancelled();
        assertThat(executor.inFlight()).isZero();
    }

    @Test
    void blockingCallbacksOfACancelledFutureDelayNoOtherThread() {
        CountDownLatch blocked = new CountDownLatch(1);
        CompletableFuture<Object> future = new CompletableFuture<>();
        future.whenComplete((value, error) -> {
            try {
                blocked.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        CompletableFuture<Outcome> outcome = returning(future);

        // Must not block, because the election and watchdog threads also stop attempts.
        executor.attempts().cancel("t1", 1, "test");

        assertThat(executor.inFlight()).isLessThanOrEqualTo(1);
        blocked.countDown();
        assertThat(outcome).succeedsWithin(LONG).isEqualTo(new Outcome.Cancelled());
    }

    /** The application may have added blocking callbacks to the future. */
    @Test
    void futuresAreNotCancelledOnAThreadThatTheApplicationUses() {
        CompletableFuture<Object> future = new CompletableFuture<>();
        CompletableFuture<String> thread = new CompletableFuture<>();
        future.whenComplete(
                (value, error) -> thread.complete(Thread.currentThread().getName()));
        returning(future);

        executor.attempts().cancel("t1", 1, "test");

        assertThat(thread).succeedsWithin(LONG).asString().startsWith("ha-cancel-");
    }

    @ParameterizedTest
    @ValueSource(strings = {"timeout", "cancellation", "departed caller", "claim", "mastership", "shutdown"})
    void everyStopClosesTheResourcesAndKeepsItsOutcome(String cause) throws Exception {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CompletableFuture<String> closedOn = new CompletableFuture<>();
        AutoCloseable blocking = desk.leave::await;
        CompletableFuture<Outcome> outcome = local(attempt("master", LONG, 4), () -> {
            TaskContext context = TaskContext.current();
            context.closeOnStop(blocking);
            context.closeOnStop(() -> closedOn.complete(Thread.currentThread().getName()));
            context.closeOnStop(blocking);
            context.closeOnStop(() -> {
                throw new AssertionError("from the test");
            });
            desk.entered.countDown();
            closedOn.join(); // Ignores the interrupt, like a read from a socket.
            throw new IOException("the socket is closed");
        });
        desk.entered.await();

        switch (cause) {
            case "timeout" -> pass(LONG);
            case "cancellation" -> executor.attempts().cancel("t1", 1, "test");
            case "departed caller" -> executor.attempts().stopForDepartedCaller(attempt -> true);
            case "claim" -> executor.attempts().interrupt("t1", 1, "test");
            case "mastership" -> executor.stopMasterTasks(Partition.CLUSTER, 4);
            default -> executor.close();
        }

        assertThat(closedOn).succeedsWithin(LONG).asString().startsWith("ha-close-");
        switch (cause) {
            case "timeout" -> assertThat(outcome.join()).asString().contains("after its timeout");
            case "cancellation" -> assertThat(outcome.join()).isEqualTo(new Outcome.Cancelled());
            case "departed caller" -> assertThat(outcome.join()).asString().contains("had left the cluster");
            default -> assertInterrupted(outcome);
        }
    }

    @Test
    void aStopClosesTheResourcesOfAPendingFuture() {
        CompletableFuture<Object> future = new CompletableFuture<>();
        CompletableFuture<String> closed = new CompletableFuture<>();
        CompletableFuture<Outcome> outcome = local(attempt("later"), () -> {
            TaskContext.Registration registration = TaskContext.current().closeOnStop(() -> closed.complete("closed"));
            future.whenComplete((value, error) -> registration.close());
            return future;
        });
        await().until(() -> future.getNumberOfDependents() == 2);

        executor.attempts().cancel("t1", 1, "test");

        assertThat(closed).succeedsWithin(LONG);
        assertThat(outcome).succeedsWithin(LONG).isEqualTo(new Outcome.Cancelled());
    }

    @ParameterizedTest
    @ValueSource(strings = {"context", "later"})
    void aStopThatArrivesAfterTheEndClosesNothing(String method) {
        CompletableFuture<RunningAttempt> ended = new CompletableFuture<>();
        CompletableFuture<Object> future = new CompletableFuture<>();
        CompletableFuture<Outcome> outcome = local(attempt(method), () -> {
            ended.complete((RunningAttempt) TaskContext.current());
            return method.equals("later") ? future : "done";
        });
        await().until(() -> outcome.isDone() || future.getNumberOfDependents() > 0);
        future.complete("done");
        assertThat(outcome).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("done"));
        AtomicBoolean closed = new AtomicBoolean();

        ended.join().stopState().stop(StopState.StopCause.SHUTDOWN);
        ended.join().closeOnStop(() -> closed.set(true));

        assertThat(closed).isFalse();
    }

    @Test
    void aMethodThatDetectsTheLostMastershipBeforeTheInterruptClosesItsResources() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CompletableFuture<String> closed = new CompletableFuture<>();

        assertInterrupted(local(attempt("master", LONG, 4), () -> {
            TaskContext.current().closeOnStop(() -> closed.complete("closed"));
            heldEpoch.set(0);
            TaskContext.current().checkMaster();
            return 4L;
        }));

        assertThat(closed).succeedsWithin(LONG);
    }

    @Test
    void aSuccessThatHasCommittedSurvivesTheClosingOfItsResources() {
        Outcome.Succeeded committed = new Outcome.Succeeded("committed");
        TransactionHook transactions = mock(TransactionHook.class);
        when(transactions.committedSuccess()).thenReturn(committed);
        Journal journal = mock(Journal.class);
        when(journal.transactions()).thenReturn(transactions);
        CompletableFuture<String> closed = new CompletableFuture<>();

        CompletableFuture<Outcome> outcome = executor.submit(
                attempt("context"),
                BodyInvoker.running(() -> {
                    TaskContext.current().closeOnStop(() -> closed.complete("closed"));
                    executor.attempts().cancel("t1", 1, "test");
                    throw new IOException(closed.join());
                }),
                journal);

        assertThat(outcome).succeedsWithin(LONG).isEqualTo(committed);
    }

    @Test
    void aFutureThatCannotBeCancelledDelaysNoOtherTimeout() {
        AtomicBoolean tried = new AtomicBoolean();
        CompletableFuture<Object> stubborn = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterrupt) {
                tried.set(true);
                throw new UnsupportedOperationException("not this one");
            }
        };
        returning(stubborn);
        pass(LONG);
        await().untilTrue(tried);
        CompletableFuture<Object> future = new CompletableFuture<>();

        returning(future);
        pass(LONG);

        await().atMost(LONG).until(future::isCancelled);
    }

    @Test
    void aTaskOfTheMasterNeedsTheMastershipOfItsEpoch() {
        desk.leave.countDown();
        assertRefused(executor.submit(attempt("master", LONG, 3), () -> new Object[0], null), Refusal.NOT_MASTER);

        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        assertRefused(executor.submit(attempt("master", LONG, 3), () -> new Object[0], null), Refusal.STALE_EPOCH);
        assertThat(executor.submit(attempt("master", LONG, 4), () -> new Object[0], null))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Succeeded(4L));
    }

    @Test
    void theMastershipIsCheckedAgainWhenTheTaskLeavesTheQueue() throws InterruptedException {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        executor.submit(attempt("master", LONG, 4), () -> new Object[0], null);
        desk.entered.await();
        CompletableFuture<Outcome> waiting = executor.submit(attempt("master", LONG, 4), () -> new Object[0], null);

        heldEpoch.set(0);
        desk.leave.countDown();

        assertRefused(waiting, Refusal.NOT_MASTER);
    }

    @Test
    void theEndOfTheMastershipInterruptsItsTasksAndNoOthers() throws InterruptedException {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CompletableFuture<Outcome> outcome = executor.submit(attempt("master", LONG, 4), () -> new Object[0], null);
        desk.entered.await();

        heldEpoch.set(0);
        executor.stopMasterTasks(Partition.CLUSTER, 4);

        assertInterrupted(outcome);
    }

    @Test
    void checkMasterThrowsOnceTheMastershipIsOver() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        Outcome outcome = local(attempt("master", LONG, 4), () -> {
                    TaskContext.current().checkMaster();
                    heldEpoch.set(0);
                    TaskContext.current().checkMaster();
                    return "not reached";
                })
                .join();

        assertInterrupted(CompletableFuture.completedFuture(outcome));
    }

    private static void assertInterrupted(CompletableFuture<Outcome> outcome) {
        assertThat(outcome)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Unknown.class,
                        unknown -> assertThat(unknown.cause()).isEqualTo(Outcome.Unknown.Cause.INTERRUPTED));
    }

    @Test
    void aMethodThatReturnsAfterAFailedMasterCheckWasInterrupted() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertInterrupted(local(attempt("master", LONG, 4), () -> {
            heldEpoch.set(0);
            try {
                TaskContext.current().checkMaster();
            } catch (StaleEpochException e) {
                return "unfinished";
            }
            return "not reached";
        }));
    }

    @Test
    void anyExceptionAfterTheEndOfTheMastershipIsAnInterruption() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertInterrupted(local(attempt("master", LONG, 4), () -> {
            heldEpoch.set(0);
            throw new IllegalStateException("the next master has closed this connection");
        }));
    }

    @Test
    void aTaskThatRunsOutOfMemoryHasFailedEvenIfThatCostTheMastership() {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);

        assertThat(local(attempt("master", LONG, 4), () -> {
                    heldEpoch.set(0);
                    throw new OutOfMemoryError("from the test");
                }))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Failed.class);
    }

    @Test
    void aFutureThatCompletesNormallyAfterTheStopWasInterrupted() {
        CompletableFuture<String> future = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean interrupt) {
                return complete("unfinished");
            }
        };
        CompletableFuture<Outcome> outcome = local(attempt("later"), () -> future);
        await().until(() -> future.getNumberOfDependents() > 0);

        executor.close();

        assertInterrupted(outcome);
    }

    @Test
    void aTaskThatIgnoresItsInterruptIsNotAwaited() throws InterruptedException {
        heldEpoch.set(4);
        executor.masterAdmission().open(4);
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch leave = new CountDownLatch(1);
        CompletableFuture<Outcome> deaf = CompletableFuture.supplyAsync(() -> local(attempt("master", LONG, 4), () -> {
                    entered.countDown();
                    while (leave.getCount() > 0) {
                        Thread.onSpinWait();
                    }
                    return null;
                })
                .join());
        entered.await();
        CompletableFuture<Boolean> handedOver =
                executor.drains().handOver(Partition.CLUSTER, 4, new Drains.DrainLimits(LONG, LONG));
        assertThat(handedOver).isNotDone();

        executor.attempts().cancel("t1", 1, "test");
        pass(Duration.ofSeconds(2));

        assertThat(handedOver).succeedsWithin(LONG).isEqualTo(true);
        assertThat(deaf).isNotDone();
        leave.countDown();
        assertThat(deaf).succeedsWithin(LONG);
    }

    @Test
    void aDrainingNodeFinishesWhatRunsAndRefusesTheRest() throws InterruptedException {
        CompletableFuture<Outcome> running = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        CompletableFuture<Outcome> waiting = executor.submit(attempt("hold"), () -> new Object[] {"b"}, null);

        Drains.DrainPeers peers = new Drains.DrainPeers() {
            @Override
            public boolean canExecute(TaskDefinition task) {
                return true;
            }

            @Override
            public boolean hasSuccessor() {
                return true;
            }

            @Override
            public boolean areStopping() {
                return false;
            }

            @Override
            public boolean areStoppingWithTasks() {
                return false;
            }
        };
        CompletableFuture<Boolean> drained =
                executor.drains().shutDown("n1", new Drains.DrainLimits(LONG, LONG), peers);

        assertThat(drained).isNotDone();
        assertRefused(executor.submit(attempt("hold"), () -> new Object[] {"c"}, null), Refusal.DRAINING);
        desk.leave.countDown();
        assertThat(running).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("a"));
        assertRefused(waiting, Refusal.DRAINING);
        assertThat(drained).succeedsWithin(LONG).isEqualTo(true);
    }

    @Test
    void closingInterruptsWhatRunsAndRefusesWhatWaits() throws InterruptedException {
        CompletableFuture<Outcome> running = executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();
        CompletableFuture<Outcome> waiting = executor.submit(attempt("hold"), () -> new Object[] {"b"}, null);

        executor.close();

        assertThat(running).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
        assertRefused(waiting, Refusal.DRAINING);
    }

    /** A finishing attempt may start several queued attempts, and the executor may close between two of them. */
    @Test
    void aCallAboutToStartDuringShutdownIsAnsweredAndRunsAtMostOnce() throws InterruptedException {
        for (int round = 0; round < 200; round++) {
            int last = round;
            Counting counting = new Counting();
            StaticListableBeanFactory bean = new StaticListableBeanFactory();
            bean.addBean("bean", counting);
            TaskExecutor closing = new TaskExecutor(
                    new ExecutorSettings(4, 100, false),
                    heldEpoch::get,
                    () -> self,
                    new TaskInvoker(new TaskProxies(bean), CallerContext.NONE),
                    System::nanoTime,
                    TaskObserver.NONE,
                    CallerContext.NONE,
                    new ArgumentChanges(null, () -> 0),
                    () -> false,
                    new IdleSleep(),
                    MasterAdmission.MasterBeans.NONE,
                    TaskExecutor.RunListener.NONE);
            List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                Object[] number = {i};
                long deadline = System.nanoTime() + LONG.toNanos();
                outcomes.add(closing.submit(
                        new Attempt(COUNTED.get(i % COUNTED.size()), "t" + i, 1, 0, deadline, "n7"),
                        () -> number,
                        null));
            }
            // Vary the timing in each round.
            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofNanos(10_000))
                    .atMost(LONG)
                    .until(() -> counting.runs.size() >= last % 50);

            closing.close();

            for (int i = 0; i < outcomes.size(); i++) {
                Outcome outcome =
                        outcomes.get(i).orTimeout(30, TimeUnit.SECONDS).join();
                int runs = Collections.frequency(counting.runs, i);
                if (outcome instanceof Outcome.Refused) {
                    assertThat(runs).isZero();
                } else {
                    assertThat(runs).as("%s", outcome).isEqualTo(1);
                }
            }
        }
    }

    private static final List<TaskDefinition> COUNTED = Stream.of("a", "b", "c", "c", "b", "a")
            .map(method -> Tasks.of(Counting.class, method))
            .toList();

    static class Counting {

        final Queue<Integer> runs = new ConcurrentLinkedQueue<>();

        @HaTask
        public void a(int number) {
            runs.add(number);
        }

        @HaTask
        public void b(int number) {
            runs.add(number);
        }

        @HaTask
        public void c(int number) {
            runs.add(number);
        }
    }

    @Test
    void aNodeThatTakesNoTasksRefusesThem() {
        self = aNode("n1", "i1").at(self.uri()).acceptsTasks(false).build();

        assertRefused(executor.submit(attempt("context"), () -> new Object[0], null), Refusal.NOT_ACCEPTING);
    }

    @Test
    void runningCallsAreListedOldestFirst() throws InterruptedException {
        executor.submit(attempt("hold"), () -> new Object[] {"a"}, null);
        desk.entered.await();

        List<RunningAttempts.AttemptSummary> running = executor.attempts().oldest(10);

        assertThat(running).hasSize(1);
        assertThat(running.get(0).task()).isEqualTo("bean.hold");
    }

    private static void assertRefused(CompletableFuture<Outcome> outcome, Refusal refusal) {
        assertThat(outcome)
                .succeedsWithin(30, TimeUnit.SECONDS)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(refusal));
    }

    @Test
    void anObserverIsNotifiedOfStartAndOutcome() {
        Attempt own =
                new Attempt(Tasks.of(Desk.class, "context"), "t1", 1, 0, System.nanoTime() + LONG.toNanos(), "n1");
        local(own, () -> "x").join();
        executor.submit(attempt("context"), () -> new Object[0], null).join();
        local(own, () -> {
                    throw new IllegalStateException("x");
                })
                .join();

        assertThat(recorder.events)
                .containsExactly(
                        "begun LOCAL on ha-task-",
                        "ran SUCCEEDED",
                        "begun REMOTE on ha-task-",
                        "ran SUCCEEDED",
                        "begun LOCAL on ha-task-",
                        "ran FAILED");
    }

    @Test
    void anObserverIsNotifiedHowLongAMethodRan() {
        AtomicLong nanos = new AtomicLong();
        try (TaskExecutor timed = new TaskExecutor(
                new ExecutorSettings(1, 1, false),
                () -> 0,
                () -> self,
                BodyInvoker.of(beans),
                nanos::get,
                recorder,
                CallerContext.NONE,
                new ArgumentChanges(null, () -> 0),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE)) {
            Attempt own = new Attempt(Tasks.of(Desk.class, "context"), "t1", 1, 0, LONG.toNanos(), "n1");
            timed.submitLocal(own, BodyInvoker.running(() -> nanos.addAndGet(5_000_000)))
                    .join();
        }

        assertThat(recorder.tookNanos).containsExactly(5_000_000L);
    }

    @Test
    void anObserverIsNotNotifiedOfARefusedAttempt() {
        local(attempt("context", Duration.ofNanos(-1), 0), () -> "x").join();

        assertThat(recorder.events).isEmpty();
    }

    @Test
    void forAnObserverAnAttemptEndsWithTheFutureThatItReturns() {
        executor.submit(attempt("later"), () -> new Object[0], null);
        await().until(() -> !desk.futures.isEmpty());
        assertThat(recorder.events).containsExactly("begun REMOTE on ha-task-");

        desk.futures.get(0).complete("x");

        await().untilAsserted(() -> assertThat(recorder.events).endsWith("ran SUCCEEDED"));
    }
}
