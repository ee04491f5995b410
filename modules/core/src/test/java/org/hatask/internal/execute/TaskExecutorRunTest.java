package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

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
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mockito.Mockito;
import org.slf4j.MDC;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Tests how the {@link TaskExecutor} runs an attempt: its thread, its context, its outcome and its observer. */
class TaskExecutorRunTest extends TaskExecutorFixture {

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

    private Outcome charge(boolean fails, Journal journal) {
        Mockito.when(journal.markSteps()).thenReturn(() -> {});
        return executor.submitStored(attempt("charge"), () -> new Object[] {fails}, journal)
                .join();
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
        assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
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
    void anErrorInTheExecutorsOwnCodeFinishesTheAttempt() {
        Journal journal = mock();
        when(journal.scheduledTime()).thenThrow(new OutOfMemoryError("from the test"));

        CompletableFuture<Outcome> outcome = executor.submitStored(attempt("context"), () -> new Object[0], journal);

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
    void aCallWithUnreadableArgumentsIsNotStarted() {
        assertThat(RemoteCalls.submit(executor, attempt("hold"), () -> {
                    throw new CodecException("argument 1 does not fit", new IllegalArgumentException());
                }))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Refused(Refusal.BAD_ARGUMENTS, "argument 1 does not fit"));
        assertThat(RemoteCalls.submit(executor, attempt("hold"), () -> {
                    throw new NoClassDefFoundError("of the application");
                }))
                .succeedsWithin(LONG)
                .isEqualTo(new Outcome.Refused(
                        Refusal.BAD_ARGUMENTS,
                        "deserializing the arguments failed with java.lang.NoClassDefFoundError"));

        assertThat(executor.inFlight()).isZero();
        assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
                .succeedsWithin(LONG);
    }

    @Test
    void slowReadingOfArgumentsBlocksNoOtherTaskAndEndsOnCancellationOrTimeout() {
        CompletableFuture<Outcome> slow = RemoteCalls.submit(executor, attempt("hold"), () -> {
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            return new Object[0];
        });

        assertThat(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]))
                .succeedsWithin(LONG);
        assertThat(slow).isNotDone();
        executor.attempts().cancel("t1", 1, "test");

        assertThat(slow).succeedsWithin(LONG).isInstanceOf(Outcome.Cancelled.class);
        assertThat(desk.entered.getCount()).isOne();
        assertThat(RemoteCalls.submit(executor, attempt("hold"), () -> {
                    pass(LONG);
                    while (!Thread.currentThread().isInterrupted()) {
                        LockSupport.park();
                    }
                    throw new IllegalStateException("interrupted");
                }))
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Refused.class,
                        refused -> assertThat(refused.refusal()).isEqualTo(Refusal.TOO_LATE));
    }

    @Test
    void aNodeThatTakesNoTasksRefusesThem() {
        self = aNode("n1", "i1").at(self.uri()).acceptsTasks(false).build();

        assertRefused(RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]), Refusal.NOT_ACCEPTING);
    }

    @Test
    void runningCallsAreListedOldestFirst() throws InterruptedException {
        RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();

        List<RunningAttempts.AttemptSummary> running = executor.attempts().oldest(10);

        assertThat(running).hasSize(1);
        assertThat(running.get(0).task()).isEqualTo("bean.hold");
    }

    @Test
    void anObserverIsNotifiedOfStartAndOutcome() {
        Attempt own =
                new Attempt(Tasks.of(Desk.class, "context"), "t1", 1, 0, System.nanoTime() + LONG.toNanos(), "n1");
        local(own, () -> "x").join();
        RemoteCalls.submit(executor, attempt("context"), () -> new Object[0]).join();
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
                new RunningAttempts(nanos::get),
                recorder,
                new NoContext(),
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
        RemoteCalls.submit(executor, attempt("later"), () -> new Object[0]);
        await().until(() -> !desk.futures.isEmpty());
        assertThat(recorder.events).containsExactly("begun REMOTE on ha-task-");

        desk.futures.get(0).complete("x");

        await().untilAsserted(() -> assertThat(recorder.events).endsWith("ran SUCCEEDED"));
    }
}
