package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.stereotype.Component;
import reactor.core.publisher.Mono;

/** Tasks call tasks on two nodes with few threads. The calls that fail are in {@link FailingNestedCallsTest}. */
@HaClusterTest(
        nodes = 2,
        classes = {EngineAlone.Application.class, NestedCallsTest.Desk.class},
        properties = {"ha.dispatch.balance=consistent-hash", "ha.executor.threads=16"})
@Timeout(120)
@TasksInH2
class NestedCallsTest {

    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    /** Three times the number of threads of a task. */
    private static final int CALLS = 3 * 16;

    /** One key for each node. */
    private static final String[] KEYS = new String[2];

    private static volatile CountDownLatch together = new CountDownLatch(0);
    private static HaTestCluster nodes;

    /** How a task calls the next one. */
    enum Way {
        BLOCKING,
        JOINED_FUTURE,
        BLOCKED_MONO,
        CALLBACK,
        OWN_THREAD
    }

    @Component("desk")
    static class Desk {

        private final BeanFactory beans;

        Desk(BeanFactory beans) {
            this.beans = beans;
        }

        private Desk proxy() {
            return beans.getBean(Desk.class);
        }

        private static String other(String key) {
            return KEYS[key.equals(KEYS[0]) ? 1 : 0];
        }

        /** Holds the first attempts until they occupy all threads. */
        private static void meet() {
            together.countDown();
            try {
                together.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }

        @HaTask
        public String node(@TaskKey String key) {
            return beans.getBean(HaCluster.class).self().id();
        }

        @HaTask
        public int hop(@TaskKey String key, Way way, int left) {
            return next(key, way, left);
        }

        @HaTask
        public CompletableFuture<Integer> hopLater(@TaskKey String key, Way way, int left) {
            return CompletableFuture.completedFuture(next(key, way, left));
        }

        @HaTask
        public Mono<Integer> hopReactive(@TaskKey String key, Way way, int left) {
            return Mono.just(next(key, way, left));
        }

        private int next(String key, Way way, int left) {
            meet();
            return left == 0 ? 0 : 1 + call(other(key), way, left - 1);
        }

        private static Executor threadsWithContext() {
            return TaskContext.find().map(context -> context.wrap(THREADS)).orElse(THREADS);
        }

        int call(String key, Way way, int left) {
            Desk desk = proxy();
            return switch (way) {
                case BLOCKING -> desk.hop(key, way, left);
                case JOINED_FUTURE -> desk.hopLater(key, way, left).join();
                case BLOCKED_MONO -> desk.hopReactive(key, way, left).block();
                case CALLBACK ->
                    desk.echo(key)
                            .thenCompose(same -> desk.hopLater(same, way, left))
                            .join();
                case OWN_THREAD ->
                    CompletableFuture.supplyAsync(() -> desk.hop(key, way, left), threadsWithContext())
                            .join();
            };
        }

        @HaTask
        public CompletableFuture<String> echo(@TaskKey String key) {
            return CompletableFuture.completedFuture(key);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Integer> durableParent(String key) {
            return CompletableFuture.completedFuture(proxy().hop(key, Way.BLOCKING, 2));
        }

        @HaTask
        public int fanOut(@TaskKey String key, int calls) {
            Desk desk = proxy();
            List<CompletableFuture<String>> all = IntStream.range(0, calls)
                    .mapToObj(i -> desk.echo(KEYS[i % 2]))
                    .toList();
            return all.stream().map(CompletableFuture::join).toList().size();
        }

        @HaTask
        public CompletableFuture<String> slowToReturn(@TaskKey String key) {
            meet();
            return CompletableFuture.completedFuture(key);
        }
    }

    private static Desk desk(int node) {
        return nodes.node("n" + (node + 1)).bean(Desk.class);
    }

    @BeforeAll
    static void findAKeyOfEachNode(HaTestCluster cluster) {
        nodes = cluster;
        for (int i = 0; KEYS[0] == null || KEYS[1] == null; i++) {
            KEYS[desk(0).node("k" + i).equals("n1") ? 0 : 1] = "k" + i;
        }
    }

    @AfterAll
    static void stopThreads() {
        THREADS.shutdownNow();
    }

    private interface Call<T> {
        T make(int node) throws Exception;
    }

    /** Makes the given number of concurrent calls from each node. */
    private static <T> List<Future<T>> fromBothNodes(int calls, Call<T> call) throws InterruptedException {
        return THREADS.invokeAll(IntStream.range(0, 2 * calls)
                .<Callable<T>>mapToObj(i -> () -> call.make(i % 2))
                .toList());
    }

    @ParameterizedTest
    @EnumSource
    void moreCallsThanThreadsThatCallTheOtherNodeAllFinish(Way way) throws Exception {
        together = new CountDownLatch(2 * CALLS / 3);
        int hops = 7;

        for (Future<Integer> call : fromBothNodes(CALLS, node -> desk(node).call(KEYS[1 - node], way, hops))) {
            assertThat(call.get()).isEqualTo(hops);
        }
    }

    @Test
    void durableTasksMayCallTasks() throws Exception {
        for (Future<Integer> call : fromBothNodes(
                CALLS, node -> desk(node).durableParent(KEYS[1 - node]).get())) {
            assertThat(call.get()).isEqualTo(2);
        }
    }

    @Test
    void aTaskMayStartMoreCallsThanAnyQueueHolds() {
        assertThat(desk(0).fanOut(KEYS[1], 2400)).isEqualTo(2400);
    }

    @Test
    void callbacksMayBlockOnOtherCalls() {
        together = new CountDownLatch(1);
        Desk desk = desk(0);
        List<CompletableFuture<String>> calls = IntStream.range(0, CALLS)
                .mapToObj(i -> desk.slowToReturn(KEYS[i % 2])
                        .thenApply(key -> desk.echo(key).join()))
                .toList();

        together.countDown();

        assertThat(calls).allSatisfy(call -> assertThat(call).succeedsWithin(Duration.ofSeconds(60)));
    }

    @Test
    void aLocalMethodThatIsSlowToReturnItsFutureDoesNotBlockTheCaller() throws Exception {
        together = new CountDownLatch(2);

        CompletableFuture<String> call = desk(0).slowToReturn(KEYS[0]);
        together.countDown();

        assertThat(call.get(60, TimeUnit.SECONDS)).isEqualTo(KEYS[0]);
    }
}
