package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.proxy.TaskProxies;
import org.junit.jupiter.api.Test;
import org.mockito.Mockito;

/** Tests how many attempts the {@link TaskExecutor} accepts, and when it refuses a waiting attempt. */
class TaskExecutorQueueTest extends TaskExecutorFixture {

    @Test
    void aTaskIsOverloadedWhileItsCallsWaitForAThread() {
        Semaphore permits = new Semaphore(0);
        AtomicInteger starts = new AtomicInteger();
        int localThreads = 200;
        for (int i = 0; i <= localThreads; i++) {
            local(attempt("later", Duration.ofHours(1), 0), () -> {
                starts.incrementAndGet();
                permits.acquire();
                return CompletableFuture.completedFuture("done");
            });
        }
        await().until(() -> starts.get() == localThreads);
        assertThat(executor.overloadedTasks()).containsExactly("bean.later");

        permits.release();

        await().until(() -> executor.overloadedTasks().isEmpty());
    }

    /** Submits remote attempts until the node refuses one as busy, and returns how many the node has accepted. */
    private int capacity(ExecutorSettings settings, String method, boolean holdsThread) {
        CompletableFuture<Object[]> arguments =
                holdsThread ? new CompletableFuture<>() : CompletableFuture.completedFuture(new Object[0]);
        heldEpoch.set(1);
        TaskDefinition task = Tasks.of(Desk.class, method);
        long deadline = nanoTime() + Duration.ofHours(1).toNanos();
        // The spy and the recorder are too slow for thousands of attempts.
        TaskInvoker invoker = new TaskInvoker(new TaskProxies(beans), new NoContext());
        try (TaskExecutor node = newExecutor(settings, invoker, TaskObserver.NONE)) {
            node.masterAdmission().open(1);
            int accepted = 0;
            while (!RemoteCalls.submit(node, new Attempt(task, "t" + accepted, 1, 1, deadline, "n7"), arguments::join)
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
    void aFullQueueRefusesInsteadOfGrowing() throws InterruptedException {
        CompletableFuture<Outcome> running = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"b"});

        assertRefused(RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"c"}), Refusal.BUSY);

        desk.leave.countDown();
        assertThat(running).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("a"));
        assertThat(waiting).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("b"));
    }

    @Test
    void aTaskWithFullThreadsAndAFullQueueDoesNotBlockOtherTasks() throws InterruptedException {
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"b"});

        for (int i = 0; i < 10; i++) {
            assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
                    .succeedsWithin(LONG)
                    .isInstanceOf(Outcome.Succeeded.class);
        }
        assertThat(waiting).isNotDone();
        assertThat(executor.queued()).isOne();
    }

    @Test
    void aBusyRefusalContainsARetryDelay() throws InterruptedException {
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"b"});

        assertThat(RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"c"}))
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.retryAfter()).isEqualTo(TaskExecutor.PAUSE_WHEN_BUSY));
    }

    @Test
    void pendingFuturesAreLimitedAlthoughTheyHoldNoThread() {
        List<CompletableFuture<Outcome>> running = List.of(
                RemoteCalls.submit(executor, attempt("later"), () -> new Object[0]),
                RemoteCalls.submit(executor, attempt("later"), () -> new Object[0]));
        await().atMost(LONG).until(() -> desk.futures.size() == 2);

        assertRefused(RemoteCalls.submit(executor, attempt("later"), () -> new Object[0]), Refusal.BUSY);

        desk.futures.forEach(future -> future.complete("x"));
        assertThat(running).allSatisfy(outcome -> assertThat(outcome).succeedsWithin(LONG));
        assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aCallThatArrivesTooLateIsNotStarted() {
        assertRefused(
                RemoteCalls.submit(executor, attempt("context", Duration.ZERO, 0), () -> new Object[0]),
                Refusal.TOO_LATE);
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
                /* inheritsDeadline= */ false,
                "n7",
                "",
                Trace.NONE,
                TaskPools.MAX_SHALLOW_DEPTH + 1,
                CallKeys.NONE,
                Set.of(),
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

        assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
                .succeedsWithin(LONG)
                .isInstanceOf(Outcome.Succeeded.class);
    }

    @Test
    void aCallBehindAHangingCallIsRefusedBeforeItsDeadline() throws InterruptedException {
        RemoteCalls.submit(executor, attempt("hold", LONG.multipliedBy(2), 0), () -> new Object[] {"a"});
        desk.entered.await();
        Attempt late = attempt("hold");
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, late, () -> new Object[] {"b"});

        frozenNanos = late.deadlineNanos() - Duration.ofMillis(100).toNanos();

        assertThat(waiting).succeedsWithin(Duration.ofSeconds(20));
        assertRefused(waiting, Refusal.BUSY);
        assertThat(executor.queued()).isZero();
    }

    @Test
    void aCallThatWaitedTooLongInTheQueueIsNotStarted() throws InterruptedException {
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        Attempt late = attempt("hold", LONG.dividedBy(2), 0);
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, late, () -> new Object[] {"b"});
        pass(LONG.dividedBy(2));

        // The caller receives the refusal before a thread becomes free.
        assertRefused(waiting, Refusal.TOO_LATE);
        assertThat(executor.queued()).isZero();
        CompletableFuture<Outcome> next = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"c"});

        desk.leave.countDown();

        assertThat(next).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("c"));
    }

    @Test
    void anAttemptOfADurableTaskStartsWithoutWaitingInTheQueue() throws InterruptedException {
        Journal journal = Mockito.mock(Journal.class);
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"direct"});
        desk.entered.await();
        CountDownLatch started = new CountDownLatch(3);

        for (int i = 0; i < 3; i++) {
            executor.submitStored(
                    attempt("hold"),
                    () -> {
                        started.countDown();
                        return new Object[] {"durable"};
                    },
                    journal);
        }

        await().atMost(LONG).until(() -> started.getCount() == 0);
    }
}
