package org.hatask.campaign.soak.app;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A node that makes calls continuously. The application itself retains no data about the calls. */
@SpringBootApplication
@EnableScheduling
public class SoakNode {

    public static void main(String[] args) {
        SpringApplication.run(SoakNode.class, args);
    }
}
