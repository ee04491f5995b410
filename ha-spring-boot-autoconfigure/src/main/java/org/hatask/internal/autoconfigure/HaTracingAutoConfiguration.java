package org.hatask.internal.autoconfigure;

import io.micrometer.observation.ObservationRegistry;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.tracing.TaskObservations;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.util.function.SingletonSupplier;

/** Configures tracing if the application has an {@link ObservationRegistry}. */
@AutoConfiguration(
        after = {HaAutoConfiguration.class, HaMetricsAutoConfiguration.class},
        // Spring Boot 3 and 4 have these classes in different packages.
        afterName = {
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration",
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration"
        })
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnBean({Dispatcher.class, ObservationRegistry.class})
public class HaTracingAutoConfiguration {

    /**
     * Looks up the registry lazily, because a registry customizer may depend on the engine, which depends on this
     * bean.
     */
    @Bean
    TaskObservations haTaskObservations(ConfigurableListableBeanFactory beans) {
        return new TaskObservations(
                SingletonSupplier.of(() -> ObservationListeners.registry(beans)),
                () -> beans.getBean(ClusterState.class).view().self().id());
    }
}
