package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaMetricsAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.metrics.Scrape;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tests the metrics for failures, in a cluster in which only an operator can end the failure. */
@HaClusterTest(
        nodes = 1,
        classes = MasterAbsenceTest.Application.class,
        properties = {"ha.topology=master-slave", "ha.tasks.[desk.deaf].timeout=1s"})
@Timeout(120)
@Extended
class MasterAbsenceTest {

    static class Desk {

        static final CountDownLatch closed = new CountDownLatch(1);

        /** Ignores interrupts. Runs locally, because a first remote call may time out before the task starts. */
        @HaTask(role = Role.MASTER)
        public void deaf() {
            boolean open = true;
            while (open) {
                try {
                    open = !closed.await(60, TimeUnit.SECONDS);
                } catch (InterruptedException e) {
                    // Ignored on purpose.
                }
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Boot.ImportMetrics
    @ImportAutoConfiguration({HaMetricsAutoConfiguration.class, HaEndpointAutoConfiguration.class})
    static class Application {
        @Bean
        PrometheusMeterRegistry meters() {
            return new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        }

        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    private static HaTestCluster nodes;

    @BeforeEach
    void start(HaTestCluster cluster) {
        nodes = cluster;
        nodes.add("n2");
    }

    @AfterAll
    static void stop() {
        Desk.closed.countDown();
    }

    private static Scrape scrape(String id) {
        return Scrape.parse(nodes.node(id).bean(PrometheusMeterRegistry.class).scrape());
    }

    @Test
    void theTimeWithoutAMasterIsMeasured() {
        Scrape before = scrape("n1");
        assertThat(before.sum("ha_cluster_master_absences_seconds_count")).isZero();

        Operator.execute(
                nodes.node("n1").context(),
                OperatorAction.CommandKind.DEMOTE,
                nodes.master().id());
        await().untilAsserted(() ->
                assertThat(scrape("n1").sum("ha_cluster_master_absent_seconds")).isGreaterThan(0.5));
        assertThat(scrape("n1").sum("ha_node_role", "role=master")
                        + scrape("n2").sum("ha_node_role", "role=master"))
                .isZero();
        await().untilAsserted(() -> assertThat(scrape("n2").sum("ha_tasks_runnable", "tasks=master"))
                .isZero());
        assertThat(scrape("n2").sum("ha_concerns")).isPositive();
        Operator.execute(nodes.node("n1").context(), OperatorAction.CommandKind.PROMOTE, "n2");

        await().untilAsserted(() -> {
            Scrape after = scrape("n1");
            assertThat(after.sum("ha_cluster_master_absent_seconds")).isZero();
            assertThat(after.sum("ha_cluster_master_absences_seconds_count")).isOne();
            assertThat(after.sum("ha_cluster_master_absences_seconds_sum")).isBetween(0.5, 60.0);
            assertThat(after.sum("ha_cluster_master_changes_total")).isOne();
            assertThat(after.sum("ha_tasks_runnable", "tasks=master")).isOne();
        });

        nodes.cut("n1");
        await().untilAsserted(() ->
                assertThat(scrape("n1").sum("ha_cluster_master_absent_seconds")).isNaN());
        nodes.resume("n1");
        await().untilAsserted(() ->
                assertThat(scrape("n1").sum("ha_cluster_master_absent_seconds")).isZero());
    }

    @Test
    @Proof
    void aStuckTaskIsCountedWhileItIsStuck() {
        CompletableFuture<Void> stuck =
                CompletableFuture.runAsync(() -> nodes.master().bean(Desk.class).deaf());

        await().untilAsserted(() -> assertThat(sum("ha_tasks_stuck")).isOne());
        assertThat(sum("ha_tasks_overdue")).isOne();
        Desk.closed.countDown();

        await().untilAsserted(() ->
                assertThat(sum("ha_tasks_stuck") + sum("ha_tasks_overdue")).isZero());
        stuck.exceptionally(error -> null).join();
    }

    private static double sum(String name) {
        return scrape("n1").sum(name) + scrape("n2").sum(name);
    }
}
