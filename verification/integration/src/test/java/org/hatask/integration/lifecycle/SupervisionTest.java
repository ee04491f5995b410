package org.hatask.integration.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Scheduled;

@Extended
class SupervisionTest {

    @SpringBootConfiguration
    @WithoutLogin
    static class Application {
        @Bean
        Work work(HaCluster cluster) {
            return new Work(cluster);
        }

        @Bean
        Feed feed() {
            return new Feed();
        }
    }

    @MasterOnly
    static class Feed {
        @Scheduled(cron = "-")
        void poll() {}
    }

    static class Work {

        private final HaCluster cluster;

        Work(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE)
        public CompletableFuture<String> master() {
            return CompletableFuture.completedFuture(cluster.self().id());
        }
    }

    /** A process at its limit of threads could not start the thread again, and its beans could then not stop. */
    @Test
    void theTimerKeepsItsThreadOnAnIdleNode() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class).withTasksInH2().startAll("n1")) {
            CompletableFuture<Void> timeout = new CompletableFuture<>();
            CompletableFuture<Thread> timer = timeout.thenApply(expired -> Thread.currentThread());
            Timeouts.completeAfter(timeout, null, 0);

            await().during(Duration.ofSeconds(4)).until(timer.join()::isAlive);
        }
    }

    @Test
    void beansStopWhileTheCoordinationIsBlockedAndStartAgainAfterwards() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class).withTasksInH2().startAll("n1")) {
            MasterComponents components = nodes.bean("n1", MasterComponents.class);
            await().until(() -> components.statuses().get(0).state() == ComponentState.RUNNING);

            CompletableFuture<Void> release = new CompletableFuture<>();
            nodes.bean("n1", ClusterParts.class).store().loop().execute(release::join);
            try {
                await().until(() -> components.statuses().get(0).state() == ComponentState.STANDBY);
            } finally {
                release.complete(null);
            }

            await().until(() -> components.statuses().get(0).state() == ComponentState.RUNNING);
        }
    }

    @Test
    void masterWhoseEngineHasFailedReportsItAndLeavesTheCluster() throws Exception {
        try (TestNodes nodes =
                new TestNodes(Application.class).withTasksInH2().startAll("n1").startAll("n2")) {
            nodes.bean("n1", ClusterParts.class).store().loop().execute(() -> {
                throw new OutOfMemoryError("injected");
            });

            ApplicationAvailability failed = nodes.bean("n1", ApplicationAvailability.class);
            await().until(() -> failed.getLivenessState() == LivenessState.BROKEN
                    && failed.getReadinessState() == ReadinessState.REFUSING_TRAFFIC);
            assertThat(nodes.bean("n1", HaHealth.class).report().status()).isEqualTo("DOWN");
            assertThat(Operator.read(nodes.node("n1"), "status").toString())
                    .contains("engine-failed", "ha-coordination", "OutOfMemoryError: injected");

            await().until(() -> nodes.bean("n2", HaCluster.class).members().size() == 1);
            assertThat(nodes.bean("n2", Work.class).master().get(30, TimeUnit.SECONDS))
                    .isEqualTo("n2");
            assertThat(nodes.mastership("n1").isHeld()).isFalse();
            assertThat(nodes.bean("n2", ApplicationAvailability.class).getLivenessState())
                    .isEqualTo(LivenessState.CORRECT);
        }
    }
}
