package org.hatask.internal.autoconfigure;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.failure.FailureSettings;
import org.hatask.internal.failure.HealthListener;
import org.hatask.internal.failure.HealthReport;
import org.hatask.internal.failure.HealthTimer;
import org.hatask.internal.failure.NodeBreakers;
import org.hatask.internal.failure.NodeCondition;
import org.hatask.internal.failure.NodeHealth;
import org.hatask.internal.failure.SickTask;
import org.hatask.internal.failure.StuckTaskWatchdog;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.NodeReport;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures failure detection, which decides which nodes are healthy enough to receive tasks. {@link NodeHealth}
 * evaluates all nodes, and {@link StuckTaskWatchdog} detects tasks on this node that ignore their timeout.
 */
@Configuration(proxyBeanMethods = false)
class HaFailureConfiguration {

    /**
     * Looks up the transport and the watchdog lazily, because they depend on this bean in turn. The nodes' circuit
     * breakers are kept in the application's registry if there is one.
     */
    @Bean
    NodeHealth haNodeHealth(
            HaProperties properties,
            ClusterState cluster,
            ClusterEvents events,
            HaThreads threads,
            ObjectProvider<CircuitBreakerRegistry> registry,
            ObjectProvider<LinkTransport> transport,
            ObjectProvider<StuckTaskWatchdog> stuckTasks) {
        Supplier<LinkTransport> links = SingletonSupplier.of(transport::getObject);
        Supplier<StuckTaskWatchdog> watchdog = SingletonSupplier.of(stuckTasks::getObject);
        FailureSettings settings = properties.failureDetection().settings();
        return new NodeHealth(
                settings,
                new NodeBreakers(
                        registry.getIfUnique(CircuitBreakerRegistry::ofDefaults),
                        settings,
                        System::nanoTime,
                        Clock.systemUTC()),
                properties.dispatch().timeout(),
                cluster::view,
                node -> links.get().isReachable(node),
                () -> selfReports(
                        cluster.view().self(),
                        watchdog.get().state(),
                        links.get().links()),
                new HealthEventPublisher(threads.events(), cluster, events),
                System::nanoTime,
                Clock.systemUTC());
    }

    @Bean
    StuckTaskWatchdog haStuckTaskWatchdog(
            HaProperties properties,
            TaskExecutor executor,
            ClusterState cluster,
            NodeHealth health,
            MasterElection election) {
        // A node with a stuck task refuses work only if another node can replace it. With manual election, no other
        // node replaces the master.
        boolean staysMaster = properties.strategy() == HaProperties.ElectionMode.MANUAL;
        return new StuckTaskWatchdog(
                executor,
                () -> cluster.view().self().id(),
                health::isNodeResponsible,
                () -> health.hasHealthyOthers()
                        && !(staysMaster && election.mastership().isHeld()),
                election::preferOtherNodes);
    }

    @Bean(destroyMethod = "close")
    HealthTimer haHealthTimer(StuckTaskWatchdog stuckTasks, NodeHealth health, LinkTransport transport) {
        return new HealthTimer(stuckTasks, health);
    }

    /** Returns what each node, including this node, last reported about its own stuck and overdue tasks. */
    private static List<HealthReport> selfReports(
            Node self, StuckTaskWatchdog.WatchdogStatus ownStatus, List<LinkInfo> links) {
        Map<String, LinkInfo> latest = new HashMap<>();
        for (LinkInfo link : links) {
            if (link.report() != null) {
                latest.merge(link.incarnation(), link, (a, b) -> a.lastSeen().isAfter(b.lastSeen()) ? a : b);
            }
        }
        List<HealthReport> reports = new ArrayList<>();
        reports.add(new HealthReport(self.id(), self.incarnation(), ownStatus.suspect(), ownStatus.overdue()));
        latest.forEach((incarnation, link) -> {
            NodeReport report = link.report();
            if (report != null) {
                reports.add(new HealthReport(link.nodeId(), incarnation, report.suspect(), report.overdue()));
            }
        });
        return reports;
    }

    /** Publishes health changes on the event thread, with the cluster view at the time of publication. */
    private record HealthEventPublisher(Executor eventExecutor, ClusterState cluster, ClusterEvents events)
            implements HealthListener {

        @Override
        public void healthChanged(Node node, NodeCondition before, NodeCondition after) {
            publish(() -> events.healthChanged(cluster.view(), node, before, after));
        }

        @Override
        public void panicChanged(boolean panic, int sick, int living) {
            publish(() -> events.panicChanged(panic, sick, living));
        }

        @Override
        public void sickTaskDetected(SickTask task) {
            publish(() -> events.sickTaskDetected(task));
        }

        private void publish(Runnable notification) {
            try {
                eventExecutor.execute(notification);
            } catch (RejectedExecutionException e) {
                // The node is shutting down, so the event can be dropped.
            }
        }
    }
}
