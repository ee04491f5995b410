package com.example.shop;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Delivers orders with a durable task. The rest of the shop needs no database. */
@RestController
@Profile("database")
public class Deliveries {

    private final HaCluster cluster;
    private final HaTasks tasks;
    private final Deliveries self;

    Deliveries(HaCluster cluster, HaTasks tasks, @Lazy Deliveries self) {
        this.cluster = cluster;
        this.tasks = tasks;
        this.self = self;
    }

    @HaTask(
            name = "deliver",
            delivery = Delivery.DURABLE,
            retry = @Retry(maxAttempts = 10, delay = "100ms", maxDelay = "5s"))
    public CompletableFuture<String> deliver(Order order) {
        String node = cluster.self().id();
        return CompletableFuture.completedFuture(order.pieces() + " " + order.article() + " delivered by " + node);
    }

    /** Submits a delivery and returns the task id. */
    @PostMapping("/deliveries/{article}")
    public String submit(@PathVariable String article, @RequestParam(defaultValue = "PT0S") Duration in) {
        return tasks.prepare(() -> self.deliver(new Order(article, 1)))
                .startAfter(in)
                .submit()
                .id();
    }

    @GetMapping("/deliveries/{id}")
    public String delivered(@PathVariable String id) {
        return tasks.result(id, String.class).join();
    }
}
