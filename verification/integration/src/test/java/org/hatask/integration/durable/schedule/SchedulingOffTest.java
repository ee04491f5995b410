package org.hatask.integration.durable.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.HaTask;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests an application that has a scheduled task and lacks {@code @EnableScheduling}. */
@HaClusterTest(nodes = 0, classes = SchedulingOffTest.Application.class)
@ExtendWith(OutputCaptureExtension.class)
class SchedulingOffTest {

    static class Books {

        @Scheduled(cron = "0 30 2 * * *")
        @HaTask(name = "close-books")
        public void close() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaTaskStoreAutoConfiguration.class)
    @Import(Books.class)
    static class Application {}

    @Test
    void aWarningNamesTheTaskAndTheRemedy(HaTestCluster cluster, CapturedOutput output) {
        cluster.add("n1");

        assertThat(output.getAll()).containsPattern("WARN.*\\[close-books].*Add @EnableScheduling");
    }
}
