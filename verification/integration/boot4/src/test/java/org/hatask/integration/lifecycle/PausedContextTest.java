package org.hatask.integration.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.integration.TestNodes;
import org.hatask.internal.actuator.status.OutageLog;
import org.hatask.support.Extended;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Pauses and restarts a context as Spring 7 does with the cached context of a test. */
@Timeout(120)
@Extended
class PausedContextTest {

    private static final List<String> events = new CopyOnWriteArrayList<>();

    static class Outbox {
        @Scheduled(fixedDelay = 50)
        @HaTask
        public void send() {
            events.add("send");
        }
    }

    static class Mails {
        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> mail() {
            return CompletableFuture.completedFuture("sent");
        }
    }

    @MasterOnly
    static class Consumer implements SmartLifecycle {
        private volatile boolean running;

        @Scheduled(fixedDelay = 50)
        public void poll() {
            events.add("poll");
        }

        @Override
        public void start() {
            events.add("start");
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class Application {}

    @BeforeEach
    void clearEvents() {
        events.clear();
    }

    private static ConfigurableApplicationContext start(String store, Class<?>... beans) {
        return TestNodes.application(Application.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .properties("ha.standalone=true", "spring.autoconfigure.exclude=", "ha.task-store.type=" + store)
                .run();
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "none"})
    void aScheduleWaitsUntilTheContextResumes(String store) {
        try (var context = start(store, Outbox.class)) {
            await().until(() -> events.contains("send"));

            context.pause();
            events.clear();
            // One run may have started before the pause.
            await().during(Duration.ofMillis(1500)).until(() -> events.size() <= 1);

            context.restart();
            await().until(() -> events.size() > 2);
        }
    }

    @Test
    void aDurableTaskWaitsUntilTheContextResumesAndIsNoOutage() {
        try (var context = start("jdbc", Mails.class)) {
            Mails mails = context.getBean(Mails.class);
            assertThat(mails.mail()).succeedsWithin(Duration.ofSeconds(60));

            context.pause();
            CompletableFuture<String> result = mails.mail();
            await().during(Duration.ofSeconds(1)).until(() -> !result.isDone());
            assertThat(context.getBean(OutageLog.class).isRunning()).isFalse();

            context.restart();
            assertThat(result).succeedsWithin(Duration.ofSeconds(60));
            assertThat(context.getBean(OutageLog.class).isRunning()).isTrue();
        }
    }

    @Test
    void aMasterOnlyBeanHasStoppedAfterEachPauseAndRunsAfterEachRestart() {
        try (var context = start("none", Consumer.class)) {
            Consumer consumer = context.getBean(Consumer.class);
            for (int i = 0; i < 2; i++) {
                context.pause();
                assertThat(consumer.isRunning()).isFalse();
                events.clear();

                context.restart();
                assertThat(consumer.isRunning()).isTrue();
                await().until(() -> events.contains("poll"));
            }
            context.pause();
            events.clear();
        }
        assertThat(events).as("the close of a paused context starts nothing").isEmpty();
    }
}
