package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.annotation.PostConstruct;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ContextConsumer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the refusal of a {@link MasterOnly} bean that the master cannot start. */
@ExtendWith(OutputCaptureExtension.class)
class NothingToStartTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test");

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {}

    static class Declared {

        @Bean(initMethod = "open")
        Plain declared() {
            return new Plain();
        }
    }

    @MasterOnly
    static class Plain {
        void open() {}
    }

    static class Poller extends Plain {

        boolean polling;

        @PostConstruct
        private void begin() {
            polling = true;
        }
    }

    static class Initializing extends Plain implements InitializingBean {
        @Override
        public void afterPropertiesSet() {}
    }

    static class AfterSingletons extends Plain implements SmartInitializingSingleton {
        @Override
        public void afterSingletonsInstantiated() {}
    }

    static class WithTask extends Poller {
        @HaTask(role = Role.MASTER)
        public void poll() {}
    }

    static class WithSchedules extends Poller {
        @Scheduled(cron = "@daily")
        @Scheduled(cron = "@hourly")
        public void poll() {}
    }

    static class StopsAtShutdown extends Poller {
        @EventListener(ContextClosedEvent.class)
        public void end() {}
    }

    static class ShutdownListener extends Poller implements ApplicationListener<ContextClosedEvent> {
        @Override
        public void onApplicationEvent(ContextClosedEvent event) {}
    }

    static class ReportsAtShutdown extends Plain {
        @EventListener
        public void report(ContextClosedEvent event) {}
    }

    static class WithListener extends StopsAtShutdown {
        @EventListener
        public void on(String event) {}
    }

    @MasterOnly
    static class WithLifecycle extends MasterOnlyTest.Feed {

        WithLifecycle() {
            super("feed");
        }

        @PostConstruct
        void prepare() {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Declared.class,
                Initializing.class,
                AfterSingletons.class,
                WithTask.class,
                StopsAtShutdown.class,
                ShutdownListener.class
            })
    void aBeanWithAnInitMethodAndNothingForTheMasterToStartIsRefused(Class<?> type) {
        node.withUserConfiguration(type).run(refused("has an init method", "every node", "Implement SmartLifecycle"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPollerIsRefusedBeforeItPolls(boolean lazy) {
        Poller poller = new Poller();

        node.withBean("poller", Poller.class, () -> poller, definition -> definition.setLazyInit(lazy))
                .run(refused("'poller'", "has an init method"));

        assertThat(poller.polling).isFalse();
    }

    @Test
    void aBeanWithWorkForTheMasterOrOnlyWithTasksStarts() {
        node.withBean(WithSchedules.class)
                .withBean(WithListener.class)
                .withBean(ReportsAtShutdown.class)
                .withBean(WithLifecycle.class)
                .withBean(OnlyTasks.class)
                .withUserConfiguration(BehindAnInterface.class)
                .run(context -> assertThat(context.getBean("job")).isNotNull());
    }

    static class BehindAnInterface {
        @Bean
        @Lazy
        @MasterOnly
        Runnable job() {
            return new Job();
        }
    }

    static class Job implements Runnable {
        @Override
        @Scheduled(cron = "@daily")
        public void run() {}
    }

    @MasterOnly
    static class OnlyTasks {
        @HaTask
        public void book() {}
    }

    @Configuration(proxyBeanMethods = false)
    static class Functions {

        @Bean
        @MasterOnly
        Consumer<String> orders() {
            return order -> {};
        }
    }

    @Test
    void aBeanThatOnlyALibraryCallsIsRefused() {
        node.withUserConfiguration(Functions.class).run(refused("'orders'", "has no lifecycle", "SmartLifecycle"));
    }

    static class ScheduledConsumer extends WithSchedules implements Consumer<String> {
        @Override
        public void accept(String order) {}
    }

    static class SwitchedConsumer extends WithLifecycle implements Consumer<String> {
        @Override
        public void accept(String order) {}
    }

    @Test
    void aBoundFunctionIsRefusedBesideAScheduleUnlessItStartsItsOwnBinding() {
        ApplicationContextRunner stream =
                node.withPropertyValues("spring.cloud.function.definition=audit;parse|orders");

        stream.withBean("orders", ScheduledConsumer.class).run(refused("'orders'", "Spring Cloud Stream"));
        stream.withBean("orders", SwitchedConsumer.class).run(refused("'orders'", "Spring Cloud Stream"));
        stream.withBean("orders", SwitchedConsumer.class)
                .withBean("unbound", ScheduledConsumer.class)
                .withPropertyValues("spring.cloud.stream.bindings.orders-in-0.consumer.auto-startup=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void anInactiveProfileWithAColdStandbyAllowsPlainBeansButNoBoundFunction(@TempDir Path directory)
            throws IOException {
        Files.writeString(directory.resolve("application-prod.yml"), "ha: {topology: primary-backup, standby: cold}");
        ApplicationContextRunner local =
                node.withPropertyValues("spring.config.additional-location=" + directory.toUri());

        local.withBean(Plain.class)
                .withBean(Poller.class)
                .run(context -> assertThat(context).hasNotFailed());
        local.withUserConfiguration(Functions.class)
                .withPropertyValues("spring.cloud.function.definition=orders")
                .run(refused("'orders'", "Spring Cloud Stream"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"application.yml", "application-prod.yml"})
    void anOverriddenColdStandbyAllowsPlainBeans(String file, @TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve(file), "ha: {topology: primary-backup, standby: cold}");

        node.withPropertyValues("spring.config.additional-location=" + directory.toUri(), "ha.standby=warm")
                .withInitializer(context -> context.getEnvironment().setActiveProfiles("prod"))
                .withBean(Plain.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @MasterOnly
    static class Manual implements SmartLifecycle {

        final List<String> calls = new CopyOnWriteArrayList<>();

        @Override
        public boolean isAutoStartup() {
            return false;
        }

        @Override
        public void start() {
            calls.add("start");
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }

        @Scheduled(fixedDelay = 3_600_000)
        public void poll() {
            calls.add("poll");
        }

        @EventListener
        public void on(String event) {
            calls.add(event);
        }

        List<String> calls() {
            return calls;
        }
    }

    @EnableScheduling
    static class Scheduling {}

    @Test
    void theLogSaysIfSchedulingIsNotEnabled(CapturedOutput output) {
        node.withUserConfiguration(Scheduling.class)
                .withBean("enabled", WithSchedules.class)
                .run(context -> assertThat(context).hasNotFailed());
        node.withBean("forgotten", WithSchedules.class)
                .withBean("unscheduled", WithListener.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output)
                .containsPattern("WARN.*'forgotten' has @Scheduled.*Add @EnableScheduling")
                .doesNotContain("'enabled' has @Scheduled", "'unscheduled' has @Scheduled");
    }

    @Test
    void aBeanWithoutAutoStartupRunsOnlyItsSchedulesAndListenersAndTheLogSaysSo(CapturedOutput output) {
        node.withUserConfiguration(Scheduling.class)
                .withBean("manual", Manual.class)
                .run(context -> {
                    List<String> calls = context.getBean(Manual.class).calls();
                    await().until(() -> !calls.isEmpty());
                    context.publishEvent("event");

                    assertThat(calls).containsExactly("poll", "event");
                });

        assertThat(output)
                .containsPattern("WARN.*'manual' is not started.*isAutoStartup")
                .doesNotContain("Started the @MasterOnly bean 'manual'");
    }

    @Test
    void anApplicationWithAColdStandbyStartsEvenOnAStandaloneNode() {
        node.withPropertyValues("ha.topology=primary-backup", "ha.standby=COLD")
                .withUserConfiguration(Functions.class, Poller.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    private static ContextConsumer<AssertableApplicationContext> refused(String... texts) {
        return context -> assertThat(context).getFailure().hasMessageContainingAll(texts);
    }
}
