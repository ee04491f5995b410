package org.hatask.internal.autoconfigure.startup;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.util.Map;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class BreakerConfigWarningTest {

    @Test
    void theWarningNamesThePropertiesThatAreSetAndReplaced(CapturedOutput output) {
        start(
                "ha-task",
                "ha.failure-detection.window=30s",
                "ha.failure-detection.minimumCalls=5",
                "ha.failure-detection.slow-after=2s");

        assertThat(output)
                .contains("resilience4j.circuitbreaker.configs.ha-task replaces"
                        + " [ha.failure-detection.window, ha.failure-detection.minimum-calls]");
    }

    @Test
    void eitherKindOfSettingAloneCausesNoWarning(CapturedOutput output) {
        start("ha-task", "ha.failure-detection.slow-after=2s");
        start("payment", "ha.failure-detection.window=30s");

        assertThat(output).doesNotContain("resilience4j.circuitbreaker.configs");
    }

    private static void start(String configName, String... properties) {
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(HaAutoConfiguration.class, HaCoordinationAutoConfiguration.class))
                .withBean(
                        CircuitBreakerRegistry.class,
                        () -> CircuitBreakerRegistry.of(Map.of(configName, CircuitBreakerConfig.ofDefaults())))
                .withPropertyValues("ha.standalone=true")
                .withPropertyValues(properties)
                .run(context -> assertThat(context).hasNotFailed());
    }
}
