package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;
import static org.mockito.Mockito.withSettings;

import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.AllNodesException;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskArgumentException;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.balance.NodeLoads;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.execute.RecordingObserver;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.proxy.TaskProxies;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.support.StaticListableBeanFactory;

/** Tests how each kind of outcome is reported to failure detection. The only candidate is a remote node. */
@Timeout(120)
class DispatcherTest {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    @SuppressWarnings("unused")
    static class Desk {

        final CompletableFuture<String> returned = new CompletableFuture<>();

        @HaTask
        public String quote() {
            return "";
        }

        @HaTask(role = Role.ALL)
        public void evict() {}

        @HaTask
        public CompletableFuture<String> later() {
            return returned;
        }
    }

    private final RecordingObserver recorder = new RecordingObserver();
    private final Desk desk = new Desk();
    private final List<String> sentIds = new CopyOnWriteArrayList<>();

    private final CompletableFuture<Outcome> answer = new CompletableFuture<>();
    private volatile CompletableFuture<Outcome> asked = new CompletableFuture<>();
    private volatile Runnable whenAsked = () -> {};
    private final FakeHealthGate fitness = new FakeHealthGate();
    private final Node self = node("n1");
    private final ClusterState cluster = new ClusterState(self, Runnable::run);
    private final AtomicInteger callbacks = new AtomicInteger();
    private final TaskExecutor executor;
    private final Dispatcher dispatcher;

    DispatcherTest() {
        cluster.setMembers(List.of(node("n2")), OperatorCommands.NONE);
        executor = new TaskExecutor(
                new ExecutorSettings(1, 1, false),
                () -> 0,
                () -> self,
                new TaskInvoker(new TaskProxies(new StaticListableBeanFactory(Map.of("bean", desk))), new NoContext()),
                System::nanoTime,
                new RunningAttempts(System::nanoTime),
                TaskObserver.NONE,
                new NoContext(),
                new ArgumentChanges(null, () -> 0),
                () -> false,
                new IdleSleep(),
                MasterAdmission.MasterBeans.NONE,
                TaskExecutor.RunListener.NONE);
        LinkTransport transport = mock(LinkTransport.class, withSettings().stubOnly());
        when(transport.send(any(), any(), any(), any())).thenAnswer(call -> {
            sentIds.add(call.<Attempt>getArgument(1).taskId());
            return answer;
        });
        when(transport.queryOutcome(any(), any(), anyLong())).thenAnswer(call -> {
            whenAsked.run();
            return asked;
        });
        dispatcher = new Dispatcher(
                cluster,
                executor,
                transport,
                new Routing(
                        (task, key, candidates) -> Optional.of(candidates.get(0)),
                        new Verdict(cluster::view, fitness, System::nanoTime),
                        new RetryBudget(1, 1000, System::nanoTime)),
                WaitRules.of(cluster, transport, PATIENCE, false),
                new NodeLoads(() -> self, executor::inFlight, Duration.ofSeconds(1), System::nanoTime),
                new Callbacks(
                        callback -> {
                            callbacks.incrementAndGet();
                            callback.run();
                        },
                        getClass().getClassLoader(),
                        new NoContext(),
                        TaskObserver.NONE),
                recorder,
                new ValueCopier(Tasks.CODEC),
                Long.MAX_VALUE);
    }

    @AfterEach
    void close() {
        executor.close();
    }

    private static Node node(String id) {
        return aNode(id, id + "-a").build();
    }

    private Object call() throws Throwable {
        return dispatcher.call(task("quote"), new Object[0], Set.of());
    }

    private CompletableFuture<Object> callLater() {
        return dispatcher.callAsync(task("later"), new Object[0], Set.of());
    }

    private static TaskDefinition task(String method) {
        return Tasks.of(Desk.class, method);
    }

    @Test
    void aCallToAllNodesWaitsForTheMembersAndCountsAsOneCall() {
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        answer.complete(new Outcome.Succeeded(null));
        fitness.unhealthy.add("n2");
        CompletableFuture<Void> call = CompletableFuture.runAsync(() ->
                assertThatNoException().isThrownBy(() -> dispatcher.call(task("evict"), new Object[0], Set.of())));
        await().until(() -> !recorder.events.isEmpty());

        cluster.setMembers(List.of(self, node("n2"), node("n3")), OperatorCommands.NONE);

        assertThat(call).succeedsWithin(PATIENCE);
        assertThat(recorder.events)
                .contains("try n1#1 here", "try n2#1", "try n3#1")
                .containsOnlyOnce("ended SUCCEEDED");
        assertThat(dispatcher.statistics(task("evict")).calls()).isEqualTo(1);
    }

    /** The id of a call with {@code then} is also the id of its batch. The load estimate needs the prefix. */
    @Test
    void theIdsOfCallsStartWithTheIncarnationAndAreNotConsecutive() throws Throwable {
        answer.complete(new Outcome.Succeeded(null));
        for (int i = 0; i < 3; i++) {
            call();
            dispatcher.call(task("evict"), new Object[0], Set.of());
        }

        String prefix = self.incarnation() + "-";
        assertThat(sentIds).hasSize(6).allMatch(id -> id.startsWith(prefix));
        List<BigInteger> numbers = sentIds.stream()
                .map(id -> new BigInteger(id.substring(prefix.length()), Character.MAX_RADIX))
                .toList();
        assertThat(numbers).noneMatch(number -> numbers.contains(number.add(BigInteger.ONE)));
    }

    /** Removing a callback scans all others, so a callback for each call would make a backlog quadratic. */
    @Test
    void callsThatWaitForANodeAddNoCallbacksToTheViewAndContinueWhenItChanges() {
        answer.complete(new Outcome.Succeeded("done"));
        for (int round = 0; round < 2; round++) {
            cluster.setMembers(List.of(), OperatorCommands.NONE);
            int before = cluster.view().changed().getNumberOfDependents();

            List<CompletableFuture<Object>> calls = List.of(callLater(), callLater());

            assertThat(calls).noneMatch(CompletableFuture::isDone);
            assertThat(cluster.view().changed().getNumberOfDependents()).isEqualTo(before);
            cluster.setMembers(List.of(node("n2")), OperatorCommands.NONE);
            assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedWithValue("done"));
        }
    }

    @Test
    void aCallToAllNodesNamesAMemberWithoutLinks() {
        cluster.setMembers(List.of(self, node("n2").withLinks(NodeLinks.NONE)), OperatorCommands.NONE);

        assertThatExceptionOfType(AllNodesException.class)
                .isThrownBy(() -> dispatcher.call(task("evict"), new Object[0], Set.of()))
                .withMessageContainingAll("succeeded on [n1]", "n2 accepts no links");
    }

    @Test
    void aCallToAllNodesGivesTheReasonOfACancellation() {
        cluster.setMembers(List.of(self, node("n2")), OperatorCommands.NONE);
        CancellationException thrown = new CancellationException("No stock");
        answer.complete(Outcome.Failed.of(thrown));

        assertThatExceptionOfType(AllNodesException.class)
                .isThrownBy(() -> dispatcher.call(task("evict"), new Object[0], Set.of()))
                .withMessageEndingWith("n2: " + thrown)
                .satisfies(error -> assertThat(error.failures()).isEqualTo(Map.of("n2", thrown)));
    }

    @Test
    void theReasonOfACancellationIsTheCauseInJoinButTheExceptionItselfElsewhere() {
        answer.complete(new Outcome.Cancelled());
        String reason = "was cancelled after it was dispatched to node n2";

        assertThatExceptionOfType(CancellationException.class)
                .isThrownBy(() -> callLater().join())
                .havingCause()
                .withMessageEndingWith(reason);
        assertThat(callLater().handle((_, error) -> error).join()).hasMessageEndingWith(reason);
        assertThatExceptionOfType(CancellationException.class)
                .isThrownBy(this::call)
                .withMessageEndingWith(reason);
    }

    @Test
    void aResponseIsReportedToFailureDetection() throws Throwable {
        answer.complete(new Outcome.Succeeded("x"));

        assertThat(call()).isEqualTo("x");
        assertThat(callLater()).isCompletedWithValue("x");
        assertThat(fitness.events).containsExactly("begin n2", "ended n2 Succeeded", "begin n2", "ended n2 Succeeded");
    }

    @Test
    void aCallbackGetsAFailureOfTheCallAsTheCause() {
        answer.completeExceptionally(new TaskArgumentException("too large", "task", null));

        assertThat(callLater().exceptionally(Throwable::getCause))
                .succeedsWithin(PATIENCE)
                .isInstanceOf(TaskArgumentException.class);
    }

    @Test
    void argumentsThatCannotBeWrittenDoNotAffectNodeHealth() {
        answer.completeExceptionally(new TaskArgumentException("too large", "task", null));

        assertThatExceptionOfType(TaskArgumentException.class).isThrownBy(this::call);
        assertThatExceptionOfType(CompletionException.class)
                .isThrownBy(() -> callLater().join())
                .withCauseInstanceOf(TaskArgumentException.class);
        assertThat(fitness.events).containsExactly("begin n2", "abandoned n2", "begin n2", "abandoned n2");
    }

    @Test
    void anInterruptedCallerDoesNotAffectNodeHealth() throws InterruptedException {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Thread caller = new Thread(() -> {
            try {
                call();
            } catch (Throwable e) {
                thrown.complete(e);
            }
        });
        caller.start();
        await().until(() -> fitness.events.contains("begin n2"));

        caller.interrupt();

        assertThat(thrown).succeedsWithin(PATIENCE).isInstanceOf(CancellationException.class);
        caller.join();
        assertThat(fitness.events).containsExactly("begin n2", "ended n2 Cancelled");
    }

    @Test
    void anInterruptedOrCancelledCallNoLongerCountsAsWaiting() throws InterruptedException {
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        Thread caller = new Thread(() -> catchThrowable(this::call));
        caller.start();
        CompletableFuture<Object> future = callLater();
        List<TaskDefinition> tasks = List.of(task("quote"), task("later"));
        await().until(() -> tasks.stream().allMatch(task -> dispatcher.waitingCalls(task) == 1));

        caller.interrupt();
        future.cancel(true);
        caller.join();

        assertThat(tasks).allSatisfy(task -> {
            assertThat(dispatcher.waitingCalls(task)).isZero();
            assertThat(dispatcher.statistics(task).blocked()).isNull();
        });
    }

    @Test
    void aCancelledFutureDoesNotAffectNodeHealth() {
        callLater().cancel(true);

        assertThat(fitness.events).containsExactly("begin n2", "abandoned n2");
    }

    @Test
    void dependentStagesRunOnCallbackThreadsAndNotOnTheCompletingThread() {
        cluster.setMembers(List.of(self), OperatorCommands.NONE);
        CompletableFuture<Object> call = callLater();
        CompletableFuture<Integer> callbacksBefore = call.thenApply(value -> callbacks.get());
        assertThat(call).isNotDone();

        desk.returned.complete("here");

        assertThat(callbacksBefore).succeedsWithin(PATIENCE).isEqualTo(1);
        assertThat(call).isCompletedWithValue("here");
    }

    // ---- while the outcome is queried after a broken connection

    private static final Outcome BROKE = new Outcome.Unknown("the connection broke", false, 77);

    @Test
    void aFutureCancelledDuringAnOutcomeQueryDoesNotAffectNodeHealth() {
        answer.complete(BROKE);

        callLater().cancel(true);

        assertThat(asked).isCancelled();
        assertThat(fitness.events).containsExactly("begin n2", "abandoned n2");
    }

    @Test
    void anExceptionOfTheTransportFailsTheFutureAndDoesNotAffectNodeHealth() {
        IllegalStateException error = new IllegalStateException("from the test");
        answer.complete(BROKE);
        whenAsked = () -> {
            throw error;
        };

        assertThat(callLater().exceptionally(Throwable::getCause))
                .succeedsWithin(PATIENCE)
                .isSameAs(error);
        assertThat(fitness.events).containsExactly("begin n2", "abandoned n2");
    }

    @Test
    void aFutureCancelledBetweenOutcomeQueriesDoesNotAffectNodeHealth() {
        answer.complete(BROKE);
        asked.complete(new Outcome.NotSent("no connection"));

        callLater().cancel(true);

        await().until(() -> fitness.events.size() == 2);
        assertThat(fitness.events).containsExactly("begin n2", "abandoned n2");
    }

    @Test
    void aCallerInterruptedBetweenOutcomeQueriesDoesNotAffectNodeHealth() throws InterruptedException {
        answer.complete(BROKE);
        asked.complete(new Outcome.NotSent("no connection"));
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Thread caller = new Thread(() -> {
            try {
                call();
            } catch (Throwable e) {
                thrown.complete(e);
            }
        });
        // The response is immediate, so the interrupt arrives during a pause. An interrupt from this thread could
        // arrive after the last pause.
        whenAsked = caller::interrupt;

        caller.start();

        assertThat(thrown).succeedsWithin(PATIENCE).isInstanceOf(CancellationException.class);
        caller.join();
        assertThat(fitness.events).startsWith("begin n2").endsWith("abandoned n2");
    }
}
