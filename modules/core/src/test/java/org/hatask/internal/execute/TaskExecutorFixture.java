package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskStep;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.mockito.Mockito;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.test.util.ReflectionTestUtils;

/** Provides a {@link TaskExecutor} with one thread, a queue for one call, and a clock that a test can advance. */
@Timeout(120)
abstract class TaskExecutorFixture {

    static final Duration LONG = Duration.ofMinutes(1);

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

    final Desk desk = new Desk();
    final AtomicLong heldEpoch = new AtomicLong();
    private final AtomicLong skippedNanos = new AtomicLong();
    final AtomicInteger watchdogErrors = new AtomicInteger();
    volatile long frozenNanos;
    volatile boolean declarationsConflict;
    Node self = aNode("n1", "i1").at("http://localhost:1").build();
    final StaticListableBeanFactory beans = new StaticListableBeanFactory();
    final RecordingObserver recorder = new RecordingObserver();

    /** Has no time limit in practice, so that a lost wake-up fails a test. */
    private final IdleSleep idleSleep = new IdleSleep(System::nanoTime, Duration.ofHours(1));

    volatile TaskExecutor.RunListener runListener = TaskExecutor.RunListener.NONE;
    final TaskExecutor executor;

    TaskExecutorFixture() {
        beans.addBean("bean", desk);
        executor = newExecutor(new ExecutorSettings(1, 1, false));
    }

    TaskExecutor newExecutor(ExecutorSettings settings) {
        return newExecutor(settings, BodyInvoker.of(beans), recorder);
    }

    TaskExecutor newExecutor(ExecutorSettings settings, TaskInvoker invoker, TaskObserver observer) {
        Mastership mastership = new Mastership() {
            @Override
            public long heldEpoch() {
                return heldEpoch.get();
            }

            @Override
            public boolean isRejected() {
                return declarationsConflict;
            }
        };
        return new TaskExecutor(
                settings,
                mastership,
                () -> self,
                invoker,
                this::nanoTime,
                new RunningAttempts(this::nanoTime),
                observer,
                new NoContext(),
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

    Thread watchdogThread() {
        Object watchdog = ReflectionTestUtils.getField(executor, "watchdog");
        return (Thread) ReflectionTestUtils.getField(watchdog, "thread");
    }

    long nanoTime() {
        if (Thread.currentThread().getName().startsWith("ha-watchdog-") && watchdogErrors.getAndDecrement() > 0) {
            throw new OutOfMemoryError("from the test");
        }
        return frozenNanos != 0 ? frozenNanos : System.nanoTime() + skippedNanos.get();
    }

    void pass(Duration time) {
        skippedNanos.addAndGet(time.toNanos());
    }

    Attempt attempt(String method) {
        return attempt(method, LONG, 0);
    }

    Attempt attempt(String method, Duration time, long epoch) {
        return new Attempt(Tasks.of(Desk.class, method), "t1", 1, epoch, nanoTime() + time.toNanos(), "n7");
    }

    CompletableFuture<Outcome> local(Attempt attempt, Callable<Object> body) {
        return executor.submitLocal(attempt, BodyInvoker.running(body));
    }

    /** Starts an attempt whose method returns this future, and waits until the executor follows the future. */
    CompletableFuture<Outcome> returning(CompletableFuture<Object> future) {
        int before = future.getNumberOfDependents();
        CompletableFuture<Outcome> outcome = local(attempt("later"), () -> future);
        await().until(() -> future.getNumberOfDependents() > before);
        return outcome;
    }

    static Journal journalThatRunsSteps() throws Exception {
        Journal journal = Mockito.mock(Journal.class);
        Mockito.when(journal.step(Mockito.any(), Mockito.any(), Mockito.any(), Mockito.any()))
                .thenAnswer(call -> call.<TaskStep<?>>getArgument(2).call());
        return journal;
    }

    static void assertInterrupted(CompletableFuture<Outcome> outcome) {
        assertThat(outcome)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Unknown.class,
                        unknown -> assertThat(unknown.cause()).isEqualTo(Outcome.Unknown.Cause.INTERRUPTED));
    }

    static void assertRefused(CompletableFuture<Outcome> outcome, Refusal refusal) {
        assertThat(outcome)
                .succeedsWithin(30, TimeUnit.SECONDS)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(refusal));
    }
}
