package com.example.changed;

import java.time.Duration;
import java.util.function.Consumer;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.Timing;

/** The tasks of {@code ChangedTasksTest} in the release that has the field {@code cents}. */
public class Shop {

    record Refund(String order, Long cents) {}

    private static final Refund PARTIAL = new Refund("a", 100L);

    private final HaTasks tasks;

    public Shop(Consumer<String> log, HaTasks tasks) {
        this.tasks = tasks;
    }

    public void submit(HaSchedules schedules) {
        tasks.prepare("shop.refund", PARTIAL).submit();
        tasks.prepare("shop.refund", new Refund("whole", null)).submit();
        schedules.put("shop.scheduled", "daily", Timing.fixedDelay(Duration.ofDays(1)), PARTIAL);
    }

    public Object partial() {
        return PARTIAL;
    }

    @HaTask
    public String quote(Refund refund) {
        return refund.toString();
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void refund(Refund refund) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void scheduled(Refund refund) {}

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
    public void checkpoint() {
        TaskContext.current().saveCheckpoint(PARTIAL);
        throw new IllegalStateException("declined");
    }

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
    public void step() {
        TaskContext.current().step("decide", Refund.class, () -> PARTIAL);
        throw new IllegalStateException("declined");
    }

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1), onFailure = "shop.handler")
    public void charge(Refund refund) {
        throw new IllegalStateException("declined");
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void handler(FailedTask failed) {}
}
