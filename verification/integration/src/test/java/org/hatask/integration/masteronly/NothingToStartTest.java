package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import jakarta.annotation.PostConstruct;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the warnings about a {@link MasterOnly} bean that the master cannot start. */
@ExtendWith(OutputCaptureExtension.class)
class NothingToStartTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test")
            .withBean("poller", Poller.class);

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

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
        @PostConstruct
        private void begin() {}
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

    static class WithListener extends Poller {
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

    @Test
    void onlyABeanWithAnInitMethodAndNothingForTheMasterToStartCausesAWarning(CapturedOutput output) {
        node.withBean("initializing", Initializing.class)
                .withBean("afterSingletons", AfterSingletons.class)
                .withBean("lazy", Poller.class, Poller::new, definition -> definition.setLazyInit(true))
                .withBean("withTask", WithTask.class)
                .withBean(Plain.class)
                .withBean(WithSchedules.class)
                .withBean(WithListener.class)
                .withBean(WithLifecycle.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(warnings(output))
                .allMatch(line -> line.contains("WARN") && line.contains("Implement SmartLifecycle"))
                .map(line -> line.replaceAll(".*bean '(.*?)'.*", "$1"))
                .containsExactlyInAnyOrder("poller", "declared", "initializing", "afterSingletons", "lazy", "withTask");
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
    void aBeanThatOnlyALibraryCallsCausesAWarningUnlessItHasTasks(CapturedOutput output) {
        node.withUserConfiguration(Functions.class)
                .withBean(OnlyTasks.class)
                .withBean(WithSchedules.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output.getAll().lines().filter(line -> line.contains("the annotation has no effect")))
                .singleElement()
                .asString()
                .contains("WARN", "'orders'", "SmartLifecycle");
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
    void anApplicationWithAColdStandbyGetsNoWarningEvenOnAStandaloneNode(CapturedOutput output) {
        node.withPropertyValues("ha.topology=primary-backup", "ha.standby=COLD")
                .withUserConfiguration(Functions.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output).doesNotContain("has an init method", "the annotation has no effect");
    }

    private static List<String> warnings(CapturedOutput output) {
        return output.getAll()
                .lines()
                .filter(line -> line.contains("has an init method"))
                .toList();
    }
}
