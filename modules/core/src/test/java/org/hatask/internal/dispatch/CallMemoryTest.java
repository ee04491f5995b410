package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;
import static org.mockito.Mockito.withSettings;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoNodeAvailableException;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskArgumentException;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.balance.NodeLoads;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.CallbackThreads;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Makes calls on a node whose waiting calls may hold 1 MiB. */
@Timeout(120)
class CallMemoryTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final long HEAP = 8 << 20;
    private static final byte[] ARRAY = new byte[100_000];
    private static final String TEXT = "x".repeat(100_000);

    /** How many calls with the text or the array fill the memory. */
    private static final int FITTING = 10;

    /** How many calls without arguments fill nine tenths of the memory. */
    private static final int FITTING_EMPTY = 461;

    private static final TaskCodec CODEC = new TaskCodec(16 << 20, List.of(), value -> false, List.of());
    private static final TaskDefinition HELD = Tasks.of(Desk.class, "held");
    private static final TaskDefinition OTHER = Tasks.of(Desk.class, "other");
    private static final TaskDefinition QUICK = Tasks.of(Desk.class, "quick");
    private static final TaskDefinition PENDING = Tasks.of(Desk.class, "pending");
    private static final TaskDefinition RETRIED = Tasks.of(Desk.class, "retried");
    private static final TaskDefinition PARENT = Tasks.of(Desk.class, "parent");
    private static final TaskDefinition RECURSIVE = Tasks.of(Desk.class, "recursive");
    private static final TaskDefinition BLOCKING = Tasks.of(Desk.class, "blocking");
    private static final TaskDefinition EVERYWHERE = Tasks.of(Desk.class, "everywhere");

    @SuppressWarnings("unused")
    class Desk {

        @HaTask(slots = 1)
        public CompletableFuture<Void> held(Object value) throws InterruptedException {
            started.incrementAndGet();
            gate.await();
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(slots = 1)
        public CompletableFuture<Void> other(Object value) throws InterruptedException {
            return held(value);
        }

        @HaTask
        public CompletableFuture<Void> quick(Object value) {
            return CompletableFuture.completedFuture(null);
        }

        @HaTask
        public CompletableFuture<Void> pending(Object value) {
            started.incrementAndGet();
            return returned.copy();
        }

        @HaTask(retry = @Retry(maxAttempts = 2, delay = "1m", maxDelay = "1m"))
        public CompletableFuture<Void> retried(Object value) {
            return returned.copy();
        }

        @HaTask
        public CompletableFuture<Void> parent(Object value) throws InterruptedException {
            gate.await();
            return CompletableFuture.completedFuture(
                    all(calls(2 * FITTING, QUICK, TEXT)).join());
        }

        @HaTask(slots = 1)
        public CompletableFuture<Void> recursive(Object value) {
            return value == null ? all(calls(3 * FITTING, RECURSIVE, TEXT)) : CompletableFuture.completedFuture(null);
        }

        @HaTask(slots = 1)
        public void blocking(Object value) throws InterruptedException {
            gate.await();
        }

        @HaTask(role = Role.ALL)
        public void everywhere(Object value) {}
    }

    private final CountDownLatch gate = new CountDownLatch(1);
    private final AtomicInteger started = new AtomicInteger();
    private final CompletableFuture<Void> returned = new CompletableFuture<>();
    private final CompletableFuture<Outcome> remoteOutcome = new CompletableFuture<>();
    private final Node self = aNode("n1", "n1-a").build();
    private final ClusterState cluster = new ClusterState(self, Runnable::run);
    private final CallbackThreads callbackThreads = CallbackThreads.unlimited("test-callback-");
    private final TaskExecutor executor;
    private final Dispatcher dispatcher;

    CallMemoryTest() {
        cluster.setMembers(List.of(self), OperatorCommands.NONE);
        executor = new TaskExecutor(
                new ExecutorSettings(null, null, false),
                () -> 0,
                () -> self,
                new TaskInvoker(
                        new TaskProxies(new StaticListableBeanFactory(Map.of("bean", new Desk()))), new NoContext()),
                System::nanoTime,
                new RunningAttempts(System::nanoTime),
                TaskObserver.NONE,
                new NoContext(),
                new ArgumentChanges(CODEC, System::nanoTime),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE);
        LinkTransport transport = mock(LinkTransport.class, withSettings().stubOnly());
        when(transport.send(any(), any(), any(), any())).thenAnswer(call -> remoteOutcome.copy());
        dispatcher = new Dispatcher(
                cluster,
                executor,
                transport,
                new Routing(
                        (task, key, candidates) -> Optional.of(candidates.get(0)),
                        new Verdict(cluster::view, new FakeHealthGate(), System::nanoTime),
                        new RetryBudget(1, 1000, System::nanoTime)),
                WaitRules.of(cluster, transport, PATIENCE, false),
                new NodeLoads(() -> self, executor::inFlight, Duration.ofSeconds(1), System::nanoTime),
                new Callbacks(callbackThreads, getClass().getClassLoader(), new NoContext(), TaskObserver.NONE),
                TaskObserver.NONE,
                new ValueCopier(CODEC),
                HEAP);
    }

    @AfterEach
    void close() {
        dispatcher.close();
        executor.close();
        callbackThreads.close();
    }

    private CompletableFuture<Object> call(TaskDefinition task, Object value) {
        return dispatcher.callAsync(task, new Object[] {value}, Set.of());
    }

    private Object callBlocking(TaskDefinition task, Object value) {
        try {
            return dispatcher.call(task, new Object[] {value}, Set.of());
        } catch (Throwable e) {
            throw new CompletionException(e);
        }
    }

    private List<CompletableFuture<Object>> calls(int count, TaskDefinition task, Object value) {
        return Stream.generate(() -> call(task, value)).limit(count).toList();
    }

    private static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> calls) {
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    }

    private void occupySlot(TaskDefinition task) {
        int before = started.get();
        call(task, null);
        await().until(() -> started.get() > before);
    }

    private List<CompletableFuture<Object>> fillMemory() {
        occupySlot(HELD);
        return calls(FITTING, HELD, TEXT);
    }

    private record Caller(Thread thread, CompletableFuture<Object> result) {}

    /** Makes the calls on a new thread, and returns when that thread waits before it has got its future. */
    private static Caller waitingCaller(Supplier<CompletableFuture<?>> calls) {
        CompletableFuture<CompletableFuture<?>> future = new CompletableFuture<>();
        Thread thread = new Thread(() -> future.complete(calls.get()));
        thread.start();
        await().until(() -> thread.getState() == Thread.State.TIMED_WAITING || future.isDone());
        assertThat(future).isNotDone();
        return new Caller(thread, future.thenCompose(call -> call.thenApply(value -> value)));
    }

    private CompletableFuture<Object> callOnEventLoop(TaskDefinition task, Object value) {
        return Mono.fromCallable(() -> call(task, value))
                .subscribeOn(Schedulers.parallel())
                .block(PATIENCE);
    }

    private static void assertFails(CompletableFuture<?> call, Class<? extends Throwable> type, String text) {
        assertThat(call)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .isInstanceOf(type)
                .withMessageContaining(text);
    }

    /** Leaves calls waiting that fill the memory exactly if no earlier call has kept any, or has returned too much. */
    private void assertAllMemoryIsFree() {
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        int admitted = 0;
        while (!callOnEventLoop(OTHER, null).isDone()) {
            admitted++;
        }
        assertThat(admitted).isEqualTo(FITTING_EMPTY);
    }

    @Test
    void aCallerOfManyCallsWithASharedArrayWaitsAndThenFinishes() {
        occupySlot(HELD);

        Caller caller = waitingCaller(() -> all(calls(100, HELD, ARRAY)));

        assertThat(executor.queued()).isEqualTo(FITTING);
        gate.countDown();
        assertThat(caller.result()).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void callsWithoutArgumentsCountToo() {
        occupySlot(HELD);

        Caller caller = waitingCaller(() -> all(calls(3000, HELD, null)));

        assertThat(executor.queued()).isEqualTo(FITTING_EMPTY);
        gate.countDown();
        assertThat(caller.result()).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void blockingCallersWaitToo() {
        List<Caller> callers = Stream.generate(
                        () -> waitingCaller(() -> CompletableFuture.completedFuture(callBlocking(BLOCKING, ARRAY))))
                .limit(FITTING + 4)
                .toList();

        await().until(() -> executor.queued() == FITTING);
        gate.countDown();
        assertThat(all(callers.stream().map(Caller::result).toList())).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void aCallOnAnotherNodeCountsUntilItReturns() {
        cluster.setMembers(List.of(aNode("n2", "n2-a").build()), OperatorCommands.NONE);
        calls(FITTING, QUICK, TEXT);

        Caller caller = waitingCaller(() -> call(QUICK, TEXT));

        remoteOutcome.complete(new Outcome.Succeeded(null));
        assertThat(caller.result()).succeedsWithin(PATIENCE);
    }

    @Test
    void aPendingFutureOnThisNodeDoesNotCount() {
        List<CompletableFuture<Object>> calls = calls(5 * FITTING, PENDING, TEXT);

        await().until(() -> started.get() == calls.size());
        returned.complete(null);
        assertThat(all(calls)).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void theWaitEndsAtTheTimeout() throws Exception {
        fillMemory();
        TaskContext parent = mock(TaskContext.class);
        when(parent.task()).thenReturn("parent");
        when(parent.remaining()).thenReturn(Duration.ofMillis(50));

        CompletableFuture<Object> call = TaskContext.callWith(parent, () -> call(HELD, TEXT));

        assertFails(call, HaTaskRejectedException.class, "no memory became free within");
    }

    @Test
    void anInterruptEndsTheWaitAndKeepsItsFlag() {
        List<CompletableFuture<Object>> earlier = fillMemory();
        CompletableFuture<Boolean> flag = new CompletableFuture<>();
        Caller caller = waitingCaller(() -> {
            CompletableFuture<Object> call = call(HELD, TEXT);
            flag.complete(Thread.currentThread().isInterrupted());
            return call;
        });

        caller.thread().interrupt();

        assertFails(caller.result(), CancellationException.class, "interrupted while waiting for memory");
        assertThat(flag).isCompletedWithValue(true);
        earlier.forEach(call -> call.cancel(true));
        assertAllMemoryIsFree();
    }

    @Test
    void aShutdownEndsTheWaitAndPreventsFurtherOnes() {
        fillMemory();
        Caller caller = waitingCaller(() -> call(HELD, TEXT));

        dispatcher.close();

        assertFails(caller.result(), NoNodeAvailableException.class, "this node has stopped");
        assertFails(call(HELD, TEXT), NoNodeAvailableException.class, "this node has stopped");
    }

    @Test
    void aNonBlockingThreadIsRefused() {
        fillMemory();

        assertFails(callOnEventLoop(HELD, null), HaTaskRejectedException.class, "must not wait for memory");
    }

    @Test
    void theThreadThatStartsTheApplicationDoesNotWait() {
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        cluster.setStartupThread(Thread.currentThread());

        assertThat(calls(2 * FITTING, QUICK, TEXT)).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void aRetryIsAdmittedAndCountsAgain() {
        List<CompletableFuture<Object>> retried = calls(2 * FITTING, RETRIED, TEXT);
        await().until(() -> returned.getNumberOfDependents() == 2 * FITTING);

        returned.completeExceptionally(new IllegalStateException("from the test"));

        await().until(() -> {
            CompletableFuture<Object> probe = callOnEventLoop(RETRIED, null);
            return !probe.cancel(true);
        });
        assertThat(retried).noneMatch(CompletableFuture::isDone);
        retried.forEach(call -> call.cancel(true));
        assertAllMemoryIsFree();
    }

    @Test
    void anotherTaskGetsOneCallOfAnySize() {
        fillMemory();
        occupySlot(OTHER);

        assertThat(callOnEventLoop(OTHER, new byte[2 << 20])).isNotDone();
        assertThat(callOnEventLoop(OTHER, null)).isCompletedExceptionally();
        assertThat(call(QUICK, TEXT)).succeedsWithin(PATIENCE);
    }

    @Test
    void oneTaskLeavesMemoryForTheSmallCallsOfAnother() {
        occupySlot(HELD);
        waitingCaller(() -> all(calls(1000, HELD, null)));

        for (int i = 0; i < 40; i++) {
            assertThat(callOnEventLoop(OTHER, null)).isNotDone();
        }
    }

    @Test
    void parentsThatFillTheMemoryCanMakeTheirCalls() {
        Caller caller = waitingCaller(() -> all(calls(100, PARENT, TEXT)));

        gate.countDown();

        assertThat(caller.result()).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void aTaskThatHoldsItsOnlySlotCanStartManyCallsOfItself() {
        assertThat(call(RECURSIVE, null)).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void callbacksCanCallTheSameTaskMoreOftenThanTheMemoryAllows() {
        List<CompletableFuture<Void>> chains = fillMemory().stream()
                .map(call -> call.thenCompose(value -> all(calls(2 * FITTING, HELD, TEXT))))
                .toList();

        gate.countDown();

        assertThat(all(chains)).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void aSlowSecondTaskDelaysTheCallerOfTheChainsAndBlocksNoCallback() {
        occupySlot(HELD);
        AtomicInteger chains = new AtomicInteger();
        AtomicInteger continued = new AtomicInteger();
        Supplier<CompletableFuture<?>> chain = () -> {
            CompletableFuture<Object> first = call(QUICK, null);
            CompletableFuture<?> both = first.thenCompose(value -> {
                CompletableFuture<Void> second = all(calls(3, HELD, null));
                continued.incrementAndGet();
                return second;
            });
            chains.incrementAndGet();
            return both;
        };

        Caller caller =
                waitingCaller(() -> all(Stream.generate(chain).limit(3000).toList()));

        await().until(() -> caller.thread().getState() == Thread.State.TIMED_WAITING
                && executor.queued() >= FITTING_EMPTY
                && continued.get() == chains.get());
        assertThat(chains).hasValueLessThan(1000);
        gate.countDown();
        assertThat(caller.result()).succeedsWithin(PATIENCE);
        assertAllMemoryIsFree();
    }

    @Test
    void aForkJoinPoolReplacesItsWaitingThread() {
        fillMemory();
        ForkJoinPool pool = new ForkJoinPool(1);
        try {
            CompletableFuture<Thread> worker = new CompletableFuture<>();
            CompletableFuture<Object> call = CompletableFuture.supplyAsync(
                            () -> {
                                worker.complete(Thread.currentThread());
                                return call(HELD, TEXT);
                            },
                            pool)
                    .thenCompose(future -> future);
            await().until(() -> worker.join().getState() == Thread.State.TIMED_WAITING);

            pool.execute(gate::countDown);

            assertThat(call).succeedsWithin(PATIENCE);
        } finally {
            pool.shutdownNow();
        }
    }

    @Test
    void eachEndOfACallReturnsItsMemory() {
        List<CompletableFuture<Object>> calls = fillMemory();
        calls.get(0).complete(null);
        calls.get(1).completeExceptionally(new IllegalStateException("from the test"));
        calls.forEach(call -> call.cancel(true));
        assertFails(call(QUICK, Thread.currentThread()), TaskArgumentException.class, "quick");
        callBlocking(EVERYWHERE, ARRAY);

        assertAllMemoryIsFree();
    }

    @Test
    void theFutureOfAFinishedCallKeepsNoArguments() {
        String[] text = {"y".repeat(1000)};
        WeakReference<String> reference = new WeakReference<>(text[0]);
        CompletableFuture<Object> call = call(QUICK, text[0]);
        text[0] = null;

        await().until(() -> {
            System.gc();
            return reference.get() == null;
        });

        assertThat(call).succeedsWithin(PATIENCE);
    }
}
