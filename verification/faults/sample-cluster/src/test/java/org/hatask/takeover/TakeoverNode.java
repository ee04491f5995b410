package org.hatask.takeover;

import java.util.concurrent.CountDownLatch;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Role;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The application of the crash takeover test. A separate package keeps this class out of the sample's component scan. */
@SpringBootApplication
public class TakeoverNode {

    /** Precedes the name of a task in the log. */
    public static final String STARTED = "Started the endless task ";

    private static final Logger log = LoggerFactory.getLogger(TakeoverNode.class);

    public static void main(String[] args) {
        SpringApplication.run(TakeoverNode.class, args);
    }

    @Service
    public static class Tasks {

        @HaTask(role = Role.ALL)
        public void ping() {}

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE)
        public void lead() throws InterruptedException {
            runForever("lead");
        }

        @HaTask(role = Role.WORKER, delivery = Delivery.DURABLE)
        public void work() throws InterruptedException {
            runForever("work");
        }

        private static void runForever(String task) throws InterruptedException {
            log.info("{}{}", STARTED, task);
            new CountDownLatch(1).await();
        }
    }

    @RestController
    static class Calls {

        private final Tasks tasks;

        Calls(Tasks tasks) {
            this.tasks = tasks;
        }

        @PostMapping("/call/{task}")
        void call(@PathVariable String task) throws ReflectiveOperationException {
            Tasks.class.getMethod(task).invoke(tasks);
        }
    }
}
