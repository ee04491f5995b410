package org.hatask.integration.durable.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.hatask.BatchStatus;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.DailyCron;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests a scheduled run that is the parent of a batch. */
@HaClusterTest(
        nodes = 1,
        classes = ScheduledParentTest.Application.class,
        properties = {"ha.task-store.type=jdbc", "management.endpoints.web.exposure.include=ha"})
@Timeout(120)
@ExtendWith(DailyCron.class)
@Extended
class ScheduledParentTest {

    static class Billing {

        private final ObjectProvider<HaTasks> tasks;

        Billing(ObjectProvider<HaTasks> tasks) {
            this.tasks = tasks;
        }

        @Scheduled(cron = DailyCron.PLACEHOLDER, zone = "UTC")
        @HaTask(name = "start", then = "finish", retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void start() {
            tasks.getObject().prepare("bill").submit();
            if (TaskContext.current().checkpoint(Integer.class).isEmpty()) {
                TaskContext.current().saveCheckpoint(1);
                throw new IllegalStateException("after the first customer");
            }
        }

        @HaTask(name = "bill", delivery = Delivery.DURABLE)
        public void bill() {}

        @HaTask(name = "finish", delivery = Delivery.DURABLE)
        public void finish() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableScheduling
    @Boot.ImportDataSource
    @ImportAutoConfiguration({HaEndpointAutoConfiguration.class, HaTaskStoreAutoConfiguration.class})
    @Import(Billing.class)
    static class Application {}

    @Test
    void theBatchOfAParentThatResumedFromACheckpointIsFound(HaTestCluster cluster) {
        cluster.moveClock(Duration.ofDays(1));
        await().until(() -> !cluster.runsOf("finish").isEmpty());

        String runId = cluster.runsOf("start").get(1).taskId();
        BatchStatus batch =
                cluster.node("n1").bean(HaTasks.class).findBatch(runId).orElseThrow();

        assertThat(batch.succeeded()).isEqualTo(2);
        assertThat(Operator.read(cluster.node("n1").context(), "schedules")
                        .at("/schedules/0/batches/0/id")
                        .asText())
                .isEqualTo(batch.id());
    }
}
