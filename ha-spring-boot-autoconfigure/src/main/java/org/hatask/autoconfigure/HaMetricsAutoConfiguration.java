package org.hatask.autoconfigure;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import org.hatask.internal.actuator.endpoint.HaReporter;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.metrics.DemandMeters;
import org.hatask.internal.metrics.DurableMeters;
import org.hatask.internal.metrics.EngineMeters;
import org.hatask.internal.metrics.TaskTimers;
import org.hatask.internal.node.Engine;
import org.hatask.internal.tracing.TaskObservations;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures the Micrometer meters for calls, durable tasks and the cluster.
 *
 * <p>Applies if the application has a {@link MeterRegistry} and {@link HaAutoConfiguration} is active.
 */
@AutoConfiguration(
        after = HaAutoConfiguration.class,
        // Spring Boot 3 and 4 have these classes in different packages.
        afterName = {
            "org.springframework.boot.actuate.autoconfigure.metrics.MetricsAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration",
            "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration"
        })
@ConditionalOnClass(MeterRegistry.class)
@ConditionalOnBean({Engine.class, MeterRegistry.class})
public class HaMetricsAutoConfiguration {

    /**
     * Looks up the registry lazily, because a registry customizer may depend on the engine, which depends on this
     * bean.
     */
    @Bean
    @ConditionalOnMissingBean(TaskObserver.class)
    TaskTimers haTaskTimers(ObjectProvider<MeterRegistry> registry) {
        return new TaskTimers(SingletonSupplier.of(registry::getObject));
    }

    /**
     * Suppresses the meters that Micrometer would derive from {@link TaskObservations}, which exist for tracing.
     * {@link TaskTimers} measures the same at a lower cost.
     */
    @Bean
    static MeterFilter haNoMetersOfObservations() {
        return MeterFilter.deny(id -> TaskObservations.isMeterOfObservation(id.getName()));
    }

    @Bean
    EngineMeters haEngineMeters(Engine engine, ObjectProvider<HaReporter> reporter) {
        return new EngineMeters(engine, reporter.getIfAvailable());
    }

    @Bean
    DurableMeters haDurableMeters(
            HaProperties properties, TaskManager manager, ObjectProvider<MeterRegistry> registry) {
        return new DurableMeters(
                manager,
                SingletonSupplier.of(registry::getObject),
                properties.taskStore().metricsRefresh());
    }

    @Bean
    DemandMeters haDemandMeters(Engine engine, DurableMeters durable) {
        return new DemandMeters(engine, durable);
    }
}
