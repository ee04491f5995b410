package org.hatask.integration.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.integration.TestNodes;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport.HealthStatus;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests Spring Boot's {@code diskSpace} indicator in the readiness group, on nodes with ZooKeeper and the whole actuator. */
@Extended
@EachGeneration
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
class ReadinessGroupTest {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(ReadinessGroupTest.Desk.class)
    static class Application {}

    @Test
    void aNodeGetsNoCallsWhileItsMountIsLost(@TempDir Path directory, CapturedOutput log) throws Exception {
        Path mount = Files.createDirectory(directory.resolve("mount"));
        try (TestNodes nodes =
                new TestNodes(Application.class, "management.endpoint.health.group.readiness.include=diskSpace")) {
            ApplicationContext n1 =
                    nodes.start("n1", TestNodes.ALL_AUTO_CONFIGURATIONS, "management.health.diskspace.path=" + mount);
            ApplicationContext n2 = nodes.start("n2");
            Desk desk = n2.getBean(Desk.class);

            Files.delete(mount);

            await().atMost(TestNodes.TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    n2.getBean(HaEndpoint.class).report().members())
                            .map(node -> node.health().status())
                            .containsExactly(HealthStatus.UNFIT, HealthStatus.UP));
            assertThat(Stream.generate(desk::where).limit(20)).containsOnly("n2");
            await().untilAsserted(() -> assertThat(n1.getBean(MeterRegistry.class)
                            .find("ha.node.excluded")
                            .tags("node", "n1", "reason", "unfit")
                            .gauges())
                    .map(Gauge::value)
                    .containsExactly(1.0));

            Files.createDirectory(mount);
            await().atMost(TestNodes.TIMEOUT).until(desk::where, "n1"::equals);
        }
        assertThat(log).containsOnlyOnce("Node n1 is UNFIT: its health indicator diskSpace is DOWN");
    }

    static class Desk {
        @Value("${ha.node.id}")
        private String node;

        @HaTask
        public String where() {
            return node;
        }
    }
}
