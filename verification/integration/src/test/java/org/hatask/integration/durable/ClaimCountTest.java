package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.HaTask;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.FlakyStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Counts the claims of two equal nodes. No node polls, so a slow machine adds no claims over time. */
@TasksInH2
@HaClusterTest(
        classes = ClaimCountTest.Application.class,
        nodes = 2,
        properties = {"ha.durable.lease=2h", "ha.durable.poll-interval=1h"})
class ClaimCountTest {

    private static final int TASKS = 100;
    private static final AtomicInteger CLAIMS = new AtomicInteger();
    private static final Semaphore STARTS = new Semaphore(0);
    private static final CompletableFuture<Void> GATE = new CompletableFuture<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import({Jobs.class, ClaimCounter.class})
    static class Application {}

    static class ClaimCounter implements BeanPostProcessor {

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof DurableStore store)) {
                return bean;
            }
            FlakyStore counting = new FlakyStore(store);
            counting.set(
                    FlakyStore.NetworkState.CONNECTED,
                    method -> method.equals("claim") && CLAIMS.incrementAndGet() > 0);
            return counting.store();
        }
    }

    static class Jobs {

        @HaTask(delivery = DURABLE)
        public void quick() {
            STARTS.release();
        }

        @HaTask(delivery = DURABLE, slots = 1)
        public void slow() {
            STARTS.release();
            GATE.join();
        }

        @HaTask(delivery = DURABLE, slots = 2)
        public void idle() {}

        @HaTask(delivery = DURABLE)
        public void idleWithKey(@TaskKey String key) {}
    }

    @Test
    void aTaskCostsOneClaimBesideIdleNamesAndAFullOne(HaTestCluster cluster) throws InterruptedException {
        Jobs[] nodes = {cluster.node("n1").bean(Jobs.class), cluster.node("n2").bean(Jobs.class)};
        try {
            for (int i = 0; i < 3; i++) {
                nodes[0].slow();
            }
            awaitStarts(2);

            // Each change of the members costs a claim for every name, and a busy node can see the last change late.
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(claimsOfOneRound(nodes)).isLessThanOrEqualTo(TASKS * 11 / 10));
        } finally {
            GATE.complete(null);
        }
        awaitStarts(1); // The name without a free slot is not forgotten.
    }

    private static int claimsOfOneRound(Jobs[] nodes) throws InterruptedException {
        int before = CLAIMS.get();
        for (int i = 0; i < TASKS; i++) {
            nodes[i % 2].quick();
            awaitStarts(1);
        }
        return CLAIMS.get() - before;
    }

    private static void awaitStarts(int count) throws InterruptedException {
        assertThat(STARTS.tryAcquire(count, 30, TimeUnit.SECONDS)).isTrue();
    }
}
