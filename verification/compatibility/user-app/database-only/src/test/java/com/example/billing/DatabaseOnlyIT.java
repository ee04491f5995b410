package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.hatask.HaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.AotDetector;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.SpringProperties;
import org.springframework.web.client.RestClient;

/** The starter without {@code ha-zookeeper}. The POM bans ZooKeeper and its libraries from the class path. */
@Timeout(120)
@ExtendWith(OutputCaptureExtension.class)
class DatabaseOnlyIT {

    private static final String KEY = "ha.security.key=q3Jx8Zk1vT5mW9cR2bN7yH4dL6fG0sPaE8uXiO1tKwM=";

    @ParameterizedTest(name = "processed ahead of time: {0}")
    @ValueSource(booleans = {false, true})
    void aNodeWithOnlyADatabaseRunsTasksAndReportsItsStatus(boolean aheadOfTime) throws Exception {
        SpringProperties.setProperty(AotDetector.AOT_ENABLED, String.valueOf(aheadOfTime));
        try (ConfigurableApplicationContext node = start()) {
            assertRunsTasks(node.getBean(Billing.class));

            String port = node.getEnvironment().getProperty("local.server.port");
            String status = RestClient.create()
                    .get()
                    .uri("http://127.0.0.1:" + port + "/actuator/ha")
                    .retrieve()
                    .body(String.class);
            assertThat(status).contains("MASTER", "jdbc:h2:mem:");
        } finally {
            SpringProperties.setProperty(AotDetector.AOT_ENABLED, null);
        }
    }

    @Test
    void aNodeWithoutAClusterIgnoresZooKeeperSettings() throws Exception {
        try (ConfigurableApplicationContext node = start(
                "--ha.standalone=true",
                "--ha.coordination.type=zookeeper",
                "--ha.task-store.type=jdbc",
                "--ha.zookeeper.connect-string=127.0.0.1:2181")) {
            assertRunsTasks(node.getBean(Billing.class));
        }
    }

    @Test
    void theDefaultCoordinationFailsTheStartWithTheRemedy(CapturedOutput output) {
        // Without application.properties, no coordination is selected.
        assertThatThrownBy(() -> start("--spring.config.name=none")).hasRootCauseInstanceOf(HaException.class);

        assertThat(output)
                .contains(
                        "APPLICATION FAILED TO START",
                        "ha.coordination.type is zookeeper, the default, but org.hatask:ha-zookeeper is not on",
                        "Set ha.coordination.type=jdbc");
    }

    private static void assertRunsTasks(Billing billing) throws Exception {
        assertThat(billing.quote("tea")).isEqualTo("quote for tea");
        assertThat(billing.invoice("tea").get()).isEqualTo("invoice for tea");
    }

    private static ConfigurableApplicationContext start(String... arguments) {
        return new SpringApplicationBuilder(BillingApplication.class)
                .main(BillingApplication.class)
                .properties("server.port=0", "server.address=127.0.0.1", KEY)
                .properties("management.endpoint.ha.show-details=always")
                .run(arguments);
    }
}
