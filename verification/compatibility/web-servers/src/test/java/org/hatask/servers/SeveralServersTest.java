package org.hatask.servers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

/** Tests an application that adds another web server without excluding Tomcat. This test's class path contains all servers. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
@Tag("proof")
class SeveralServersTest {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {}

    @Test
    void aNodeThatCanTakeNoLinksSinceSeveralServersAreThereSaysWhatToChange(CapturedOutput output) {
        try (ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .properties(
                        "server.port=0",
                        "ha.cluster=several",
                        "ha.security.key=" + NodeProcess.KEY,
                        "ha.zookeeper.connect-string=127.0.0.1:1",
                        "ha.zookeeper.connection-timeout=10ms",
                        "logging.level.org.apache=OFF")
                .run()) {
            assertThat(output)
                    .contains(
                            "receives no direct calls from other nodes, because TomcatWebServer has no WebSocket support."
                                    + " Keep only one web server on the class path");
        }
    }
}
