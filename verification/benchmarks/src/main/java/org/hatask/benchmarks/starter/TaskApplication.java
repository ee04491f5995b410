package org.hatask.benchmarks.starter;

import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.ComponentScan;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Like {@link PlainApplication}, but the controller calls a task. */
@SpringBootApplication
@ComponentScan(useDefaultFilters = false)
@Import({TaskApplication.Greeter.class, TaskApplication.GreetingService.class})
public class TaskApplication {

    public static void main(String[] args) {
        SpringApplication.run(TaskApplication.class, args);
    }

    @Component
    static class GreetingService {

        @HaTask
        public String greet() {
            return "hello";
        }
    }

    @RestController
    static class Greeter {

        private final GreetingService service;
        private final HaCluster cluster;

        Greeter(GreetingService service, HaCluster cluster) {
            this.service = service;
            this.cluster = cluster;
        }

        @GetMapping("/")
        String greet() {
            return cluster.members().isEmpty() ? "" : service.greet();
        }
    }
}
