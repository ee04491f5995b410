package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTaskTimeoutException;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.node.Engine;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import reactor.core.publisher.Mono;

/** Tests what happens to the calls of a caller that gives up, or of a task that is stopped. */
@HaClusterTest(nodes = 2, classes = AbandonedCallsTest.Application.class)
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
@TasksInH2
class AbandonedCallsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final List<String> STARTED = new CopyOnWriteArrayList<>();
    private static final List<String> INTERRUPTED = new CopyOnWriteArrayList<>();

    /** The futures that the tasks have got, by the name of the call. */
    private static final Map<String, CompletableFuture<String>> CALLS = new ConcurrentHashMap<>();

    private static HaTestCluster cluster;
    private static volatile CountDownLatch gate;

    enum Caller {
        MASTER,
        WORKER;

        HaTestNode node() {
            return this == MASTER ? cluster.master() : cluster.workers().get(0);
        }
    }

    enum Way {
        BLOCKING,
        FUTURE,
        MONO,
        ASYNC;

        CompletableFuture<String> call(Desk desk, String name) {
            return switch (this) {
                case BLOCKING -> CompletableFuture.completedFuture(desk.blocking(name));
                case FUTURE -> desk.future(name);
                case MONO -> desk.mono(name).toFuture();
                case ASYNC -> desk.async(name);
            };
        }
    }

    /** Each call runs until the test opens the gate. */
    static class Desk {

        @HaTask(role = Role.MASTER, slots = 1)
        public String blocking(String name) {
            return block(name);
        }

        private String block(String name) {
            STARTED.add(name);
            try {
                gate.await();
            } catch (InterruptedException e) {
                INTERRUPTED.add(name);
            }
            return name;
        }

        @HaTask(role = Role.MASTER, slots = 1)
        public CompletableFuture<String> future(String name) {
            return completeAfterBlocking(name);
        }

        private CompletableFuture<String> completeAfterBlocking(String name) {
            return CompletableFuture.completedFuture(block(name));
        }

        @HaTask(role = Role.MASTER, slots = 1)
        public Mono<String> mono(String name) {
            return Mono.just(block(name));
        }

        @Async
        @HaTask(role = Role.MASTER, slots = 1)
        public CompletableFuture<String> async(String name) {
            return completeAfterBlocking(name);
        }

        @HaTask
        public CompletableFuture<String> anywhere(String name) {
            return completeAfterBlocking(name);
        }
    }

    static class Parent {

        private final Desk desk;

        Parent(Desk desk) {
            this.desk = desk;
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<String> onMaster(Way way) {
            return callChild(way);
        }

        private CompletableFuture<String> callChild(Way way) {
            return CompletableFuture.completedFuture(way.call(desk, "child").join());
        }

        @HaTask(role = Role.WORKER)
        public CompletableFuture<String> onWorker(Way way) {
            return callChild(way);
        }

        @HaTask(name = "fanOut", delivery = Delivery.DURABLE)
        public void fanOut() {
            IntStream.range(0, 200).forEach(i -> CALLS.put("part " + i, desk.anywhere("part " + i)));
            CALLS.values().forEach(CompletableFuture::join);
        }

        @HaTask(name = "inSteps", delivery = Delivery.DURABLE)
        public void inSteps() {
            TaskContext context = TaskContext.current();
            call("before the steps");
            context.step("first", () -> call("in a finished step"));
            try {
                context.step("second", () -> call("in an open step").join());
            } finally {
                call("after the stop");
            }
        }

        @HaTask
        public CompletableFuture<String> shares() {
            Executor executor = new SimpleAsyncTaskExecutor();
            CALLS.computeIfAbsent(
                    "shared",
                    key -> CompletableFuture.supplyAsync(() -> desk.anywhere(key), executor)
                            .thenCompose(call -> call));
            return CompletableFuture.completedFuture(call("own").join());
        }

        @HaTask
        public void returns() {
            call("left behind");
        }

        @HaTask(role = Role.WORKER, timeout = "2s")
        public void inAHurry() {
            call("too long");
        }

        private CompletableFuture<String> call(String name) {
            return CALLS.computeIfAbsent(name, desk::anywhere);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableAsync(proxyTargetClass = true)
    @Import({Desk.class, Parent.class})
    static class Application {}

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
    }

    @BeforeEach
    void closeGate() {
        gate = new CountDownLatch(1);
        STARTED.clear();
        INTERRUPTED.clear();
        CALLS.clear();
    }

    @AfterEach
    void finishAllCalls() {
        gate.countDown();
        await().until(() -> attemptsOn(Caller.MASTER) + attemptsOn(Caller.WORKER) == 0);
    }

    private static int attemptsOn(Caller node) {
        return node.node().bean(Engine.class).executor().inFlight();
    }

    private static HaTasks tasks() {
        return cluster.master().bean(HaTasks.class);
    }

    @ParameterizedTest
    @EnumSource
    void completingAFutureWithdrawsAWaitingCallAndLetsARunningOneFinish(Caller caller) {
        Desk desk = caller.node().bean(Desk.class);
        CompletableFuture<String> running = desk.future("running");
        await().until(() -> STARTED.contains("running"));
        CompletableFuture<String> waiting = desk.future("waiting");
        await().until(() -> attemptsOn(Caller.MASTER) == 2);
        // A slow fallback must not delay the withdrawal.
        CompletableFuture<Void> fallback = waiting.thenRun(() -> await().until(() -> attemptsOn(Caller.MASTER) == 1));

        running.completeExceptionally(new TimeoutException());
        waiting.complete("too late");
        fallback.join();
        gate.countDown();

        assertThat(desk.future("later")).succeedsWithin(PATIENCE);
        assertThat(STARTED).containsExactly("running", "later");
        assertThat(INTERRUPTED).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "BLOCKING, MASTER", "BLOCKING, WORKER", "FUTURE, MASTER", "FUTURE, WORKER",
        "MONO, MASTER", "MONO, WORKER", "ASYNC, MASTER", "ASYNC, WORKER"
    })
    void theStopOfATaskInterruptsItsCall(Way way, Caller caller) {
        Parent parent = cluster.master().bean(Parent.class);
        CompletableFuture<String> task = caller == Caller.MASTER ? parent.onMaster(way) : parent.onWorker(way);
        await().until(() -> STARTED.contains("child"));

        task.cancel(true);

        await().until(() -> INTERRUPTED.contains("child"));
    }

    @Test
    void cancellingADurableTaskCancelsItsRunningAndWaitingCalls() {
        String id = tasks().prepare("fanOut").submit().id();
        await().until(() -> CALLS.size() == 200 && !STARTED.isEmpty());

        tasks().cancel(id);

        await().until(() -> CALLS.values().stream().allMatch(CompletableFuture::isCancelled));
        await().until(() -> attemptsOn(Caller.MASTER) + attemptsOn(Caller.WORKER) == 0);
        assertThat(STARTED).hasSizeLessThan(100);
        assertThat(tasks().find(id).orElseThrow().state()).isEqualTo(TaskState.CANCELLED);
    }

    @Test
    void aStopSparesTheCallsOfFinishedStepsAndLaterCalls() {
        String id = tasks().prepare("inSteps").submit().id();
        await().until(() -> CALLS.size() == 3);

        tasks().cancel(id);

        await().until(() -> CALLS.size() == 4 && CALLS.get("before the steps").isCancelled());
        assertThat(CALLS.get("in an open step")).isCancelled();
        gate.countDown();
        assertThat(CALLS.get("in a finished step")).succeedsWithin(PATIENCE);
        assertThat(CALLS.get("after the stop")).succeedsWithin(PATIENCE);
    }

    @Test
    void aStopSparesACallThatAnotherThreadHasStarted() {
        CompletableFuture<String> task = cluster.master().bean(Parent.class).shares();
        await().until(() -> STARTED.contains("shared") && CALLS.containsKey("own"));

        task.cancel(true);

        await().until(() -> CALLS.get("own").isCancelled());
        gate.countDown();
        assertThat(CALLS.get("shared")).succeedsWithin(PATIENCE);
    }

    @Test
    void aTaskThatReturnsCancelsNothing() {
        cluster.master().bean(Parent.class).returns();
        await().until(() -> STARTED.contains("left behind"));

        gate.countDown();

        assertThat(CALLS.get("left behind")).succeedsWithin(PATIENCE);
    }

    @Test
    void aCallThatReachesTheDeadlineOfItsTaskSaysSo(CapturedOutput log) {
        Caller.WORKER.node().bean(Parent.class).inAHurry();

        assertThat(CALLS.get("too long"))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(HaTaskTimeoutException.class)
                .withMessageContainingAll("the deadline of the calling task", "raise the timeout of the calling task");
        assertThat(log).doesNotContain("exceeded its timeout");
    }
}
