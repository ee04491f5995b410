package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.Mockito;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests how a cancellation, a lost claim or a shutdown stops the attempts of the {@link TaskExecutor}. */
class TaskExecutorStopTest extends TaskExecutorFixture {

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
            assertInterrupted(
                    executor.submitStored(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps()));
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
        executor.submitStored(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps())
                .join();
        assertThat(desk.thrownByStep).isInstanceOf(OutOfMemoryError.class);

        desk.step = () -> {
            pass(LONG);
            desk.leave.await();
        };
        executor.submitStored(attempt("ship", LONG, 4), () -> new Object[0], journalThatRunsSteps())
                .join();
        assertThat(desk.thrownByStep).isInstanceOf(InterruptedException.class);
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
    @ExtendWith(OutputCaptureExtension.class)
    void theLogNamesADurableTaskThatIsInterrupted(CapturedOutput output) throws InterruptedException {
        executor.submitStored(attempt("hold"), () -> new Object[] {"a"}, Mockito.mock(Journal.class));
        desk.entered.await();

        executor.attempts().interrupt("t1", 1, "the lease ended");

        assertThat(output).containsPattern("Interrupting task bean.hold.*t1.*the lease ended");
    }

    @Test
    void aCallerThatGivesUpInterruptsTheTask() throws InterruptedException {
        CompletableFuture<Outcome> outcome = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();

        executor.attempts().cancel("t1", 1, "test");

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Cancelled.class);
        assertThat(desk.interrupted).isTrue();
    }

    @Test
    void theRunningCallsOfADepartedCallerAreInterruptedAndItsQueuedCallsAreRefused() throws InterruptedException {
        CompletableFuture<Outcome> running = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        Attempt other = new Attempt(Tasks.of(Desk.class, "hold"), "t2", 1, 0, System.nanoTime() + LONG.toNanos(), "n7");
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, other, () -> new Object[] {"b"});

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

        CompletableFuture<Outcome> outcome = executor.submitStored(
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
    void aDrainingNodeFinishesRunningCallsAndRefusesQueuedAndNewCalls() throws InterruptedException {
        CompletableFuture<Outcome> running = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"b"});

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
        assertRefused(RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"c"}), Refusal.DRAINING);
        desk.leave.countDown();
        assertThat(running).succeedsWithin(LONG).isEqualTo(new Outcome.Succeeded("a"));
        assertRefused(waiting, Refusal.DRAINING);
        assertThat(drained).succeedsWithin(LONG).isEqualTo(true);
    }

    @Test
    void closingInterruptsRunningCallsAndRefusesQueuedCalls() throws InterruptedException {
        CompletableFuture<Outcome> running = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        CompletableFuture<Outcome> waiting = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"b"});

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
                    new TaskInvoker(new TaskProxies(bean), new NoContext()),
                    System::nanoTime,
                    new RunningAttempts(System::nanoTime),
                    TaskObserver.NONE,
                    new NoContext(),
                    new ArgumentChanges(null, () -> 0),
                    () -> false,
                    new IdleSleep(),
                    MasterAdmission.MasterBeans.NONE,
                    TaskExecutor.RunListener.NONE);
            List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                Object[] number = {i};
                long deadline = System.nanoTime() + LONG.toNanos();
                outcomes.add(RemoteCalls.submit(
                        closing,
                        new Attempt(COUNTED.get(i % COUNTED.size()), "t" + i, 1, 0, deadline, "n7"),
                        () -> number));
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
}
