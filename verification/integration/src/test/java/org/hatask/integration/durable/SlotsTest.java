package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.INTEGER;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** Shows how many durable tasks one node runs at a time. */
@HaClusterTest(classes = SlotsTest.Application.class, nodes = 0)
@TasksInH2
class SlotsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Api.class)
    static class Application {}

    @Component("api")
    static class Api {

        private final Semaphore responses = new Semaphore(0);
        private final AtomicInteger quickStarts = new AtomicInteger();

        @HaTask(delivery = Delivery.DURABLE, slots = 50)
        public void own() throws InterruptedException {
            responses.acquire();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void shared() throws InterruptedException {
            responses.acquire();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Integer> countRequests() {
            return CompletableFuture.completedFuture(responses.getQueueLength());
        }

        @HaTask
        public int requests() {
            return responses.getQueueLength();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void second() throws InterruptedException {
            responses.acquire();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void third() throws InterruptedException {
            responses.acquire();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void quick() throws InterruptedException {
            quickStarts.incrementAndGet();
            responses.tryAcquire(10, TimeUnit.MILLISECONDS);
        }

        /** The limit keeps a node from claiming this task in advance. */
        @HaTask(delivery = Delivery.DURABLE, priority = 10, limit = @Limit(concurrency = 1))
        public CompletableFuture<Integer> urgent() {
            return CompletableFuture.completedFuture(quickStarts.get());
        }

        public int quickStarts() {
            return quickStarts.get();
        }

        public void respond() {
            responses.release(1000);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "api.own, ha.executor.threads=2, 50",
        "api.own, ha.tasks.[api.own].slots=1, 1",
        "api.shared, ha.durable.slots=100, 100"
    })
    void aNodeFillsTheSlotsAndStillRunsOtherTasks(String task, String property, int slots, HaTestCluster cluster) {
        ApplicationContext node = cluster.add("n1", property).context();
        HaTasks tasks = node.getBean(HaTasks.class);
        Api api = node.getBean(Api.class);

        tasks.submitAll(
                IntStream.range(0, slots + 5).mapToObj(i -> tasks.prepare(task)).toList());

        await().atMost(LONG).until(() -> api.requests() >= slots);
        assertThat(api.countRequests()).succeedsWithin(LONG).isEqualTo(slots);
        api.respond();
    }

    @Test
    @Extended
    void aStreamOfShortTasksDoesNotKeepTheLastSlotFromAHigherPriority(HaTestCluster cluster) {
        ApplicationContext node = cluster.add("n1").context();
        HaTasks tasks = node.getBean(HaTasks.class);
        Api api = node.getBean(Api.class);
        // By their shares, these names get four, two and one of the eight slots.
        for (String task : List.of("shared", "shared", "shared", "shared", "second", "second", "third")) {
            int running = api.requests();
            tasks.prepare("api." + task).submit();
            await().atMost(LONG).until(() -> api.requests() > running);
        }
        tasks.submitAll(IntStream.range(0, 1000)
                .mapToObj(i -> tasks.prepare("api.quick"))
                .toList());
        await().atMost(LONG).until(() -> api.quickStarts() > 100);

        CompletableFuture<Integer> urgent = api.urgent();
        int startsBefore = api.quickStarts();

        assertThat(urgent).succeedsWithin(LONG, INTEGER).isLessThan(startsBefore + 100);
        api.respond();
    }
}
