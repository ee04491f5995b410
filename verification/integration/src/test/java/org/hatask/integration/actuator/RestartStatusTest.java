package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.Operator;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests the status of a node whose web server runs while the node is not a member. */
@HaClusterTest(
        nodes = 0,
        classes = RestartStatusTest.Application.class,
        properties = "management.endpoints.web.exposure.include=ha")
@Timeout(120)
class RestartStatusTest {

    static class Desk {

        @HaTask(role = Role.WORKER)
        public void price() {}
    }

    /** Reads the status in the phase of a web server: before the node joins, and after the node has left. */
    static class Monitor implements SmartLifecycle {

        private final List<JsonNode> statuses = new CopyOnWriteArrayList<>();
        private final ApplicationContext context;

        Monitor(ApplicationContext context) {
            this.context = context;
        }

        @Override
        public void start() {
            statuses.add(Operator.read(context, "status"));
        }

        @Override
        public void stop() {
            statuses.add(Operator.read(context, "status"));
        }

        @Override
        public boolean isRunning() {
            return statuses.size() == 1;
        }

        @Override
        public int getPhase() {
            return DEFAULT_PHASE - 1;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaEndpointAutoConfiguration.class)
    @Import({Desk.class, Monitor.class})
    static class Application {}

    @Test
    void onlyTheRemainingMemberReportsTheMissingWorker(HaTestCluster cluster) {
        HaTestNode master = cluster.add("n1");
        List<JsonNode> ofWorker = cluster.add("n2").bean(Monitor.class).statuses;

        cluster.stop("n2");

        assertThat(ofWorker)
                .extracting(status -> status.get("level").asText() + ": "
                        + status.get("summary").asText())
                .containsExactly(
                        "DEGRADED: This node has not joined the cluster yet, and reports only its own concerns",
                        "OK: This node is about to stop, and reports only its own concerns");
        await().untilAsserted(() -> assertThat(
                        Operator.read(master.context(), "status").toString())
                .contains("OUTAGE", "No node accepts WORKER tasks"));
    }
}
