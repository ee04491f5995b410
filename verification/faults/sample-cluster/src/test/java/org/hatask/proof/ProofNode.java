package org.hatask.proof;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.scheduling.annotation.EnableScheduling;

/** A test application whose tasks only record their runs. A separate package keeps this class out of the sample's component scan. */
@SpringBootApplication
@EnableScheduling
public class ProofNode {

    public static void main(String[] args) {
        SpringApplication.run(ProofNode.class, args);
    }
}
