package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.internal.actuator.alert.AlertSender;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.env.EnvironmentEndpoint;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;

class AlertsConfigurationTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaEndpointAutoConfiguration.class,
                    LoadBalancerAutoConfiguration.class,
                    UtilAutoConfiguration.class))
            .withPropertyValues("ha.standalone=true", "ha.alerts.webhook-url=https://chat.invalid/t0ken");

    @Test
    void aStandaloneNodeSendsNoAlertsAndNeedsNoValidUrl() {
        runner.withPropertyValues("ha.alerts.webhook-url=${CHAT_WEBHOOK}")
                .run(context -> assertThat(context.getBean(AlertSender.class).isRunning())
                        .isFalse());
    }

    @Test
    void aUrlWithoutTheActuatorStopsTheStartupUnlessItIsEmpty() {
        ApplicationContextRunner without = runner.withClassLoader(new FilteredClassLoader(Endpoint.class));

        without.run(
                context -> assertThat(context).getFailure().hasMessageContaining("Add spring-boot-starter-actuator"));
        without.withPropertyValues("ha.alerts.webhook-url=")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void theUrlIsNotShown() {
        runner.run(context -> {
            EnvironmentEndpoint env = new EnvironmentEndpoint(
                    context.getEnvironment(), context.getBeanProvider(SanitizingFunction.class), Show.ALWAYS);

            assertThat(env.environmentEntry("ha.alerts.webhook-url")
                            .getProperty()
                            .getValue())
                    .isEqualTo("******");
            assertThat(env.environmentEntry("ha.standalone").getProperty().getValue())
                    .isEqualTo("true");
            assertThat(context.getBean(HaProperties.class).toString()).doesNotContain("t0ken");
        });
    }
}
