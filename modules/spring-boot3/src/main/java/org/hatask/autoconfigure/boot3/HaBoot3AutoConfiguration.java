package org.hatask.autoconfigure.boot3;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.hatask.autoconfigure.HaEndpointAutoConfiguration;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.internal.node.EmbeddedServer;
import org.hatask.internal.node.ReadinessGroup;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.CompositeHealth;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthEndpoint;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.web.context.WebServerApplicationContext;
import org.springframework.boot.web.server.WebServer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Adapts HA Task to the web server and health types of Spring Boot 3. */
@AutoConfiguration(after = HaEndpointAutoConfiguration.class)
public class HaBoot3AutoConfiguration {

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(WebServerApplicationContext.class)
    static class WebServerConfiguration {

        /** Returns null if the application has no embedded server, as in mock tests and in an external container. */
        @Bean
        @Nullable
        EmbeddedServer haEmbeddedServer(ApplicationContext context) {
            return context instanceof WebServerApplicationContext web
                    ? () -> Optional.ofNullable(web.getWebServer())
                            .map(WebServer::getPort)
                            .orElse(-1)
                    : null;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
    @ConditionalOnBean(HaHealth.class)
    static class HealthConfiguration {

        @Bean
        ReadinessGroup haReadinessGroup(ObjectProvider<HealthEndpoint> endpoints) {
            return () -> {
                Map<String, String> statuses = new HashMap<>();
                HealthEndpoint endpoint = endpoints.getIfUnique();
                if (endpoint != null
                        && endpoint.healthForPath("readiness") instanceof CompositeHealth group
                        && group.getComponents() != null) {
                    group.getComponents()
                            .forEach((name, health) ->
                                    statuses.put(name, health.getStatus().getCode()));
                }
                return statuses;
            };
        }

        @Bean
        @ConditionalOnEnabledHealthIndicator("ha")
        AbstractHealthIndicator haHealthIndicator(HaHealth ha) {
            return new AbstractHealthIndicator("HA health check failed") {
                @Override
                protected void doHealthCheck(Health.Builder builder) {
                    HaHealth.HealthResult report = ha.report();
                    builder.status(new Status(report.status())).withDetails(report.details());
                }
            };
        }
    }
}
