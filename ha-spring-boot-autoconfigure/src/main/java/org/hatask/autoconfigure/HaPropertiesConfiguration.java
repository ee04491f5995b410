package org.hatask.autoconfigure;

import org.hatask.internal.autoconfigure.properties.DurationUnitHandler;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.Secrets;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** Binds the properties for each auto-configuration that needs them, and hides their secrets. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(HaProperties.class)
class HaPropertiesConfiguration {

    /** Requires a unit in every duration of the properties. */
    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor haDurationUnits() {
        return DurationUnitHandler::new;
    }

    /** Applies also if the application has excluded the endpoint of HA Task. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SanitizingFunction.class)
    static class HiddenSecrets {

        /** Hides the keys and credentials of HA Task in the endpoints {@code env} and {@code configprops}. */
        @Bean
        SanitizingFunction haSecretSanitizer(HaProperties properties, ConfigurableEnvironment environment) {
            Secrets secrets = new Secrets(properties, environment);
            return data -> {
                Object value = data.getValue();
                return value != null && secrets.areRevealedBy(data.getKey(), value) ? data.withSanitizedValue() : data;
            };
        }
    }
}
