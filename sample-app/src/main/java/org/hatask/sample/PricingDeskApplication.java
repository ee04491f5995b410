package org.hatask.sample;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;

/**
 * A small pricing desk. It prices options on any node, books trades on the master of each account, and creates reports on the
 * workers.
 */
@SpringBootApplication
@EnableConfigurationProperties(DeskProperties.class)
public class PricingDeskApplication {

    public static void main(String[] args) {
        SpringApplication.run(PricingDeskApplication.class, args);
    }
}
