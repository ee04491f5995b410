package org.hatask.internal.autoconfigure;

import java.util.List;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/** Configures the warnings about behaviour that a method loses when it becomes a task, and about schedules that would never run. */
@Configuration(proxyBeanMethods = false)
class HaWarningsConfiguration {

    private static final Logger log = LoggerFactory.getLogger(HaWarningsConfiguration.class);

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

    /** Runs the checks that need the tasks, which the registrar collects after the singletons are created. */
    @Bean
    ApplicationListener<ContextRefreshedEvent> haStartupWarnings(
            ConfigurableApplicationContext context, TaskRegistrar registrar, LocalCacheWarning caches) {
        return event -> {
            if (event.getApplicationContext() == context
                    && !registrar.registry().all().isEmpty()) {
                caches.checkTasks(registrar.registry());
                new UnannotatedCacheWarning(context.getBeanFactory())
                        .check(registrar.registry().all());
                warnIfSchedulingIsOff(context.getBeanFactory(), registrar.registry());
            }
        };
    }

    private static void warnIfSchedulingIsOff(ConfigurableListableBeanFactory beans, TaskRegistry tasks) {
        List<String> scheduled = tasks.all().stream()
                .filter(TaskDefinition::scheduled)
                .map(TaskDefinition::name)
                .toList();
        if (!scheduled.isEmpty()
                && beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length == 0) {
            log.warn(
                    "Tasks {} have @Scheduled, but scheduling is not enabled, so this node does not schedule them. Add @EnableScheduling to the application",
                    scheduled);
        }
    }
}
