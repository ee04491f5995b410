package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Fills the queue of the master. The task sets {@code slowAfter}, because its calls could not be slow otherwise. Only the
 * runs count, so two hanging threads need a lower minimum of calls.
 */
@HaClusterTest(
        classes = FullMasterTest.Application.class,
        nodes = 2,
        properties = {
            "ha.executor.threads=2",
            "ha.failure-detection.window=5s",
            "ha.failure-detection.minimum-calls=2",
            "management.endpoints.web.exposure.include=ha"
        })
@Extended
class FullMasterTest {

    private static volatile CountDownLatch finish;
    private static volatile long runMillis;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    @Import(Desk.class)
    static class Application {}

    static class Desk {
        @HaTask(name = "book", role = Role.MASTER, slowAfter = "1s")
        public CompletableFuture<Boolean> book() throws InterruptedException {
            return CompletableFuture.completedFuture(finish.await(runMillis, TimeUnit.MILLISECONDS));
        }
    }

    @Test
    void aFullMasterIsOverloadedAndBecomesSlowOnlyWhenItsRunsHang(HaTestCluster cluster) throws Exception {
        HaTestNode caller = cluster.workers().get(0);
        finish = new CountDownLatch(1);
        runMillis = 0;
        caller.bean(Desk.class).book().join();
        runMillis = 200;
        try {
            for (int i = 0; i < 600; i++) {
                caller.bean(Desk.class).book();
            }

            JsonNode status = await().until(
                            () -> Operator.read(caller.context(), "status"),
                            found -> !found.findValues("text").isEmpty());
            assertThat(status.findValuesAsText("text"))
                    .containsExactly("is OVERLOADED: calls of task book wait for a thread");
            assertThat(status.findValuesAsText("level")).containsExactly("OK");

            runMillis = 60_000;
            await().untilAsserted(() -> assertThat(
                            Operator.read(caller.context(), "members").findValuesAsText("status"))
                    .contains("SLOW"));
        } finally {
            finish.countDown();
        }
    }
}
