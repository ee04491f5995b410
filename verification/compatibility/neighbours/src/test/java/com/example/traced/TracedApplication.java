package com.example.traced;

import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaEvent;
import org.hatask.HaTask;
import org.hatask.TaskContext;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Logs the context of each kind of work, with the number of the request that has caused the work, or with 0. */
@SpringBootApplication(proxyBeanMethods = false)
@EnableScheduling
public class TracedApplication {

    public static void main(String[] arguments) {
        SpringApplication.run(TracedApplication.class, arguments);
    }

    @Service("desk")
    static class Desk {

        @HaTask
        public void call(int request) {
            Tenants.log("call", request);
        }

        @HaTask
        public CompletableFuture<Integer> future(int request) {
            Tenants.log("future", request);
            return CompletableFuture.completedFuture(request);
        }

        @HaTask(timeout = "5s")
        public CompletableFuture<Void> hang(int request) {
            CompletableFuture<Void> never = new CompletableFuture<>();
            never.whenComplete((value, error) -> Tenants.log("cancellation", request));
            return never;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void store(int request) {
            Tenants.log("durable", request);
            if (request % 10 == 0) {
                throw new IllegalStateException("broken " + request);
            }
        }

        @Scheduled(fixedRate = 1000)
        @HaTask
        public void tick() {
            Tenants.log("schedule", 0);
            if (TaskContext.current().scheduledTime().orElseThrow().getEpochSecond() % 5 == 0) {
                throw new IllegalStateException("broken 0");
            }
        }
    }

    @RestController
    static class Requests {

        private final Desk desk;

        Requests(Desk desk) {
            this.desk = desk;
        }

        @GetMapping("/work")
        void work(@RequestParam int request) {
            desk.store(request);
            desk.call(request);
            desk.future(request).thenRun(() -> Tenants.log("callback", request)).join();
            desk.hang(request);
        }

        @EventListener({HaEvent.class, AvailabilityChangeEvent.class})
        void onEvent() {
            Tenants.log("event", 0);
        }
    }
}
