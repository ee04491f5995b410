package org.hatask.internal.autoconfigure;

import io.micrometer.context.ContextRegistry;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.ClassUtils;

/** Configures the warnings about behaviour that a method loses when it becomes a task. */
@Configuration(proxyBeanMethods = false)
class HaWarningsConfiguration {

    @Bean
    TestSupport haTestSupport(HaProperties properties, ConfigurableListableBeanFactory beans) {
        return new TestSupport(!properties.enabled(), beans.getBeanClassLoader());
    }

    @Bean
    TransactionWarning haTransactionWarning(TestSupport tests) {
        return new TransactionWarning(tests);
    }

    @Bean
    static LocalCacheWarning haLocalCacheWarning(ConfigurableListableBeanFactory beans, HaTaskBeanPostProcessor tasks) {
        return new LocalCacheWarning(beans, bean -> tasks.typeWithTasks(bean) != null);
    }

    @Bean
    ThreadLocalWarning haThreadLocalWarning() {
        boolean canRegister = ClassUtils.isPresent(
                "io.micrometer.context.ContextRegistry", getClass().getClassLoader());
        return new ThreadLocalWarning(canRegister ? RegisteredValues::ofCurrentThread : List::of);
    }

    /** Runs the checks that need the tasks, which the registrar collects after the singletons are created. */
    @Bean
    ApplicationListener<ContextRefreshedEvent> haStartupWarnings(
            ConfigurableApplicationContext context,
            TaskRegistrar registrar,
            LocalCacheWarning caches,
            ThreadLocalWarning threadLocals) {
        return event -> {
            if (event.getApplicationContext() == context
                    && !registrar.registry().all().isEmpty()) {
                caches.checkTasks(registrar.registry());
                new UnannotatedCacheWarning(context.getBeanFactory())
                        .check(registrar.registry().all());
                threadLocals.findHolders(context.getBeanFactory());
            }
        };
    }

    /** Isolates the optional library. */
    private static final class RegisteredValues {

        static List<Object> ofCurrentThread() {
            return ContextRegistry.getInstance().getThreadLocalAccessors().stream()
                    .<Object>flatMap(accessor -> Stream.ofNullable(accessor.getValue()))
                    .toList();
        }
    }
}
