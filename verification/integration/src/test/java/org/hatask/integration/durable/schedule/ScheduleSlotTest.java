package org.hatask.integration.durable.schedule;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

@HaClusterTest(nodes = 1, classes = ScheduleSlotTest.Application.class, properties = "ha.durable.slots=1")
@Timeout(120)
@TasksInH2
class ScheduleSlotTest {

    private static final CountDownLatch FINISH = new CountDownLatch(1);
    private static final AtomicInteger RUNNING = new AtomicInteger();
    private static final AtomicInteger TICKS = new AtomicInteger();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Import(Jobs.class)
    static class Application {}

    @Component("jobs")
    static class Jobs {

        @HaTask(delivery = Delivery.DURABLE)
        public void export() throws InterruptedException {
            holdSlot();
        }

        private void holdSlot() throws InterruptedException {
            RUNNING.incrementAndGet();
            FINISH.await();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void archive() throws InterruptedException {
            holdSlot();
        }

        @Scheduled(cron = "* * * * * *")
        @HaTask
        public void tick() {
            TICKS.incrementAndGet();
        }
    }

    @Test
    void aScheduleRunsWhileLongDurableTasksHoldAllSlots(HaTestCluster cluster) throws InterruptedException {
        Jobs jobs = cluster.node("n1").bean(Jobs.class);
        try {
            jobs.export();
            jobs.archive();
            await().until(() -> RUNNING.get() == 2);
            int before = TICKS.get();

            await().until(() -> TICKS.get() >= before + 2);
        } finally {
            FINISH.countDown();
        }
    }
}
