package org.hatask.internal.autoconfigure;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import java.time.Clock;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.RetryBudget;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.failure.NodeHealth;
import org.hatask.internal.failure.StuckTaskWatchdog;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.metrics.ClusterMeters;
import org.hatask.internal.metrics.DurableMeters;
import org.hatask.internal.metrics.ExecutorMeters;
import org.hatask.internal.metrics.GroupMeters;
import org.hatask.internal.metrics.PeerMeters;
import org.hatask.internal.metrics.TaskTimers;
import org.hatask.internal.tracing.TaskObservations;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.util.function.SingletonSupplier;

/** Configures the metrics if the application has a {@link MeterRegistry}. */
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
@ConditionalOnBean({Dispatcher.class, MeterRegistry.class})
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
    ClusterMeters haClusterMeters(ClusterState cluster, MasterElection election, Coordination coordination) {
        ClusterMeters meters = new ClusterMeters(cluster, election, coordination, Clock.systemUTC());
        cluster.addListener(meters);
        return meters;
    }

    @Bean
    GroupMeters haGroupMeters(ClusterState cluster, StoreGroups masterships) {
        GroupMeters meters = new GroupMeters(cluster::view, masterships);
        cluster.addListener(meters);
        return meters;
    }

    @Bean
    PeerMeters haPeerMeters(ClusterState cluster, NodeHealth health, LinkTransport transport) {
        PeerMeters meters = new PeerMeters(cluster::view, health, transport::links);
        cluster.addListener(meters);
        transport.addReportListener(meters);
        return meters;
    }

    @Bean
    ExecutorMeters haExecutorMeters(
            TaskExecutor executor, StuckTaskWatchdog watchdog, NodeHealth health, RetryBudget budget) {
        return new ExecutorMeters(executor, watchdog, health, budget);
    }

    @Bean
    DurableMeters haDurableMeters(
            HaProperties properties, TaskManager manager, ObjectProvider<MeterRegistry> registry) {
        return new DurableMeters(
                manager,
                SingletonSupplier.of(registry::getObject),
                properties.metrics().durableRefresh());
    }
}
