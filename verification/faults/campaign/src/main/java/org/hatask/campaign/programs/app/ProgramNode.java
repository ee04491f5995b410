package org.hatask.campaign.programs.app;

import org.hatask.campaign.programs.scenario.Scenario;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;

/** One node of the cluster under test. */
@SpringBootApplication
@EnableConfigurationProperties(RunSettings.class)
public class ProgramNode {

    @Bean
    Scenario scenario(RunSettings settings) {
        return Scenario.of(settings.seed(), settings.length());
    }

    @Bean
    static ScopedValue<String> tenant() {
        return BulkTasks.TENANT;
    }

    public static void main(String[] args) {
        // The default name would select the settings of the fault campaign.
        System.setProperty("spring.config.name", "programs");
        SpringApplication.run(ProgramNode.class, args);
    }
}
