package com.example.changed;

import java.util.function.Consumer;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;

/** The tasks of {@code ChangedTasksTest} in the releases before and after the one that has the field {@code cents}. */
public class Shop {

    record Refund(String order) {}

    private final Consumer<String> log;

    public Shop(Consumer<String> log, HaTasks tasks) {
        this.log = log;
    }

    @HaTask
    public String quote(Refund refund) {
        return refund.toString();
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void refund(Refund refund) {
        log.accept("refund " + refund.order());
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void scheduled(Refund refund) {
        log.accept("scheduled " + refund.order());
    }

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
    public void checkpoint() {
        log.accept("checkpoint "
                + TaskContext.current().checkpoint(Refund.class).orElseThrow().order());
    }

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
    public void step() {
        log.accept("step "
                + TaskContext.current().step("decide", Refund.class, () -> null).order());
    }

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1), onFailure = "shop.handler")
    public void charge(Refund refund) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void handler(FailedTask failed) {
        log.accept("handler " + failed.arguments());
    }
}
