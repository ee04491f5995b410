package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.actuate.scheduling.ScheduledTasksEndpoint;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/** Spring's own scheduling beside HA tasks. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class SpringSchedulingTest {

    static class Shop {

        @Scheduled(fixedRate = 20)
        @HaTask(name = "tick")
        public void tick() {}

        @HaTask(name = "count-stock")
        public void countStock() {}

        @HaTask(name = "greet")
        public void greet() {}
    }

    static class Reception {

        private final Shop shop;

        Reception(Shop shop) {
            this.shop = shop;
        }

        /** Each node has its own guests. */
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

        /** As one does who reads the times from a table. */
        @Bean
        SchedulingConfigurer timesOfItsOwn(Shop shop) {
            return schedules -> schedules.addFixedRateTask(shop::countStock, Duration.ofMillis(20));
        }
    }

    private static ConfigurableApplicationContext node;

    @BeforeAll
    static void start() {
        node = TestNodes.application(Application.class)
                .properties("ha.enabled=false", TestNodes.EVERYTHING)
                .run();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void whatSpringFiresItListsAndObserves() {
        assertThat(new ScheduledTasksEndpoint(
                                node.getBeansOfType(ScheduledTaskHolder.class).values())
                        .scheduledTasks()
                        .getFixedRate())
                .extracting(task -> task.getRunnable().getTarget())
                .contains(Shop.class.getName() + ".tick", Reception.class.getName() + ".receive");
        MeterRegistry meters = node.getBean(MeterRegistry.class);
        await().atMost(TestNodes.PATIENCE).untilAsserted(() -> assertThat(meters.find("tasks.scheduled.execution")
                        .tag("code.function", "tick")
                        .tag("outcome", "SUCCESS")
                        .timer())
                .isNotNull());
    }

    @Test
    void whoeverHandsATaskToSpringsSchedulerIsToldThatEachNodeRunsIt(CapturedOutput output) {
        await().atMost(TestNodes.PATIENCE).untilAsserted(() -> assertThat(output)
                .contains("Task count-stock is called by Spring's TaskScheduler"));

        assertThat(output).doesNotContain("Task tick is called", "Task greet is called");
    }
}
