package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;

import java.lang.reflect.Method;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests that an annotation fails the startup on an element where it compiles, but would have no effect. */
class MisplacedAnnotationsTest {

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(EngineAlone.Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test");

    static class Schedule implements Runnable {
        @Override
        @MasterOnly
        @Scheduled(fixedDelay = 1000)
        public void run() {}
    }

    @Lazy
    static class LazyListener {
        @MasterOnly
        @EventListener
        private void on(String event) {}
    }

    static class Inherited extends Schedule {}

    interface Polling {
        @MasterOnly
        void poll();
    }

    static class Implementation implements Polling {
        @Override
        public void poll() {}
    }

    static class BehindInterfaceProxy {
        @Bean
        Runnable poller() {
            return (Runnable) new ProxyFactory(new Schedule()).getProxy();
        }
    }

    @HaTask
    static class NoPublicMethod {
        void price() {}
    }

    static class KeyWithoutTask {
        public void book(@TaskKey String account) {}
    }

    interface Bank {
        void book(String account);
    }

    static class KeyInImplementation implements Bank {
        @Override
        public void book(@TaskKey String account) {}
    }

    record Order(@TaskKey String account) {}

    static class KeyInRecord {
        @HaTask
        public void book(Order order) {}
    }

    @ParameterizedTest
    @CsvSource({
        "Schedule, Move @MasterOnly to the class",
        "LazyListener, use @HaTask(role = Role.MASTER)",
        "Inherited, declares no bean",
        "Implementation, declares no bean",
        "BehindInterfaceProxy, declares no bean",
        "NoPublicMethod, applies to none of its methods",
        "KeyWithoutTask, but is no task",
        "KeyInImplementation, but is no task",
        "KeyInRecord, in which @TaskKey has no effect"
    })
    void theStartupFails(String type, String message) throws ClassNotFoundException {
        node.withUserConfiguration(Class.forName(getClass().getName() + "$" + type))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    interface Pricing {
        double price(@TaskKey String share);
    }

    @Test
    void theMockOfAnInterfaceWithATaskKeyNeedsNoTask() {
        node.withBean(Pricing.class, () -> mock(Pricing.class))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @HaTask
    interface Booking {
        void book();
    }

    interface Accounting extends Booking {}

    static class Accountant implements Accounting {
        @Override
        public void book() {}
    }

    @Test
    void anAnnotationOnASuperinterfaceApplies() {
        assertThat(TaskDefinitionFactory.taskMethods(Accountant.class))
                .extracting(Method::getName)
                .containsExactly("book");
    }

    static class Factory {
        @MasterOnly
        static Object create() {
            return new Object() {
                @Scheduled(cron = "-")
                void poll() {}
            };
        }
    }

    @Test
    void aFactoryMethodNeedsNoBeanAnnotation() {
        RootBeanDefinition product = new RootBeanDefinition(Factory.class);
        product.setFactoryMethodName("create");

        node.withBean(Factory.class)
                .withInitializer(
                        context -> ((BeanDefinitionRegistry) context).registerBeanDefinition("product", product))
                .run(context -> assertThat(context).hasNotFailed());
    }

    static class HiddenType {
        @Bean
        @Lazy
        Runnable poller() {
            return new Schedule();
        }
    }

    @Test
    void aLazyBeanWhoseDeclaredTypeHidesTheMethodIsRefusedWhenItIsCreated() {
        node.withUserConfiguration(HiddenType.class)
                .run(context -> assertThatThrownBy(() -> context.getBean("poller"))
                        .hasStackTraceContaining("declares no bean"));
    }
}
