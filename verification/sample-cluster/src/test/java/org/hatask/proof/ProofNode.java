package org.hatask.proof;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A test application whose tasks only record their runs. It has its own package, so that the sample does not scan it. */
@SpringBootApplication
@EnableScheduling
public class ProofNode {

    public static void main(String[] args) {
        SpringApplication.run(ProofNode.class, args);
    }
}
