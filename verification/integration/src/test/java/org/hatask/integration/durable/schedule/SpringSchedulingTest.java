package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.actuate.scheduling.ScheduledTasksEndpoint;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/** Tests Spring's own scheduling in combination with HA tasks. */
@Timeout(120)
@Extended
class SpringSchedulingTest {

    private static final List<Optional<Instant>> REPORTS = new CopyOnWriteArrayList<>();
    private static final List<Optional<Instant>> ARCHIVES = new CopyOnWriteArrayList<>();

    static class Shop {

        @Scheduled(fixedRate = 20)
        @HaTask(name = "tick")
        public void tick() {}

        @Scheduled(cron = "* * * * * *")
        @HaTask(name = "report", retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void report() {
            REPORTS.add(TaskContext.current().scheduledTime());
            if (TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("Fails once");
            }
        }

        @Scheduled(cron = "* * * * * *")
        @HaTask(name = "archive", delivery = Delivery.DURABLE)
        public void archive() {
            ARCHIVES.add(TaskContext.current().scheduledTime());
        }

        @HaTask(name = "ask")
        public boolean hasScheduledTime() {
            return TaskContext.current().scheduledTime().isPresent();
        }

        @HaTask(name = "greet")
        public void greet() {}
    }

    static class Reception {

        private final Shop shop;

        Reception(Shop shop) {
            this.shop = shop;
        }

        /** An ordinary scheduled method, which runs on every node. */
        @Scheduled(fixedRate = 20)
        public void receive() {
            shop.greet();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @EnableScheduling
    static class Application {

        @Bean
        Shop shop() {
            return new Shop();
        }

        @Bean
        Reception reception(Shop shop) {
            return new Reception(shop);
        }

        @Bean
        ThreadPoolTaskScheduler clockwork() {
            return new ThreadPoolTaskScheduler();
        }
    }

    private static ConfigurableApplicationContext node;

    @BeforeAll
    static void start() {
        node = TestNodes.application(Application.class)
                .properties("ha.standalone=true", "ha.task-store.type=jdbc", "spring.autoconfigure.exclude=")
                .run();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void runsOnALoneNodeHaveTheirPlannedTime() {
        await().atMost(TestNodes.TIMEOUT).until(() -> REPORTS.size() >= 2 && !ARCHIVES.isEmpty());

        assertThat(REPORTS.get(0).orElseThrow().getNano()).isZero();
        assertThat(REPORTS.get(1)).as("the retry").isEqualTo(REPORTS.get(0));
        assertThat(ARCHIVES.get(0).orElseThrow().getNano()).isZero();
        assertThat(node.getBean(Shop.class).hasScheduledTime()).isFalse();
    }

    @Test
    void springListsOnlyTheMethodsThatAreNoTasks() {
        assertThat(new ScheduledTasksEndpoint(
                                node.getBeansOfType(ScheduledTaskHolder.class).values())
                        .scheduledTasks()
                        .getFixedRate())
                .extracting(task -> task.getRunnable().getTarget())
                .doesNotContain(Shop.class.getName() + ".tick")
                .contains(Reception.class.getName() + ".receive");
    }
}
