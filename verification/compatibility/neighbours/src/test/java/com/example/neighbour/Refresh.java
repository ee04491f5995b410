package com.example.neighbour;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.endpoint.event.RefreshEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** Changes a property and publishes the event, as Nacos does after a change on its server. */
@Configuration(proxyBeanMethods = false)
@Profile("refresh")
@EnableConfigurationProperties(Refresh.Prices.class)
class Refresh {

    @ConfigurationProperties("prices")
    static class Prices {

        private String tea = "old";

        public String getTea() {
            return tea;
        }

        public void setTea(String tea) {
            this.tea = tea;
        }
    }

    @Bean
    Probe refreshedValue(ApplicationContext context, Prices prices) {
        return () -> {
            System.setProperty("prices.tea", "new");
            context.publishEvent(new RefreshEvent(this, null, "The price has changed"));
            return prices.getTea();
        };
    }
}
