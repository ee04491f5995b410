package com.example.changed;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.Timing;

/** The tasks before the changes of {@code ChangedTasksTest}, which compiles this file. */
public class Shop {

    enum Speed {
        SLOW
    }

    enum Size {
        BIG
    }

    interface Payment {}

    record Cash() implements Payment {}

    record Client(String name) {}

    record Address(String city) {}

    record Note(String text, String author) {}

    record Price(long cents) {}

    private final Consumer<String> log;
    private final HaTasks tasks;

    public Shop(Consumer<String> log, HaTasks tasks) {
        this.log = log;
        this.tasks = tasks;
    }

    public void submit(HaSchedules schedules) {
        tasks.prepare("shop.reordered", 1L, 2L).submit();
        tasks.prepare("shop.renamedParameter", "a").submit();
        tasks.prepare("shop.addedParameter", "a").submit();
        tasks.prepare("shop.renamedClass", new Client("ann")).submit();
        tasks.prepare("shop.fields", new Address("Rome"), new Note("hi", "bob")).submit();
        tasks.prepare("shop.widened", 3).submit();
        tasks.prepare("shop.oldName", "key", new Price(1999)).submit();
        tasks.prepare("shop.renamedConstant", Size.BIG).submit();
        tasks.prepare("shop.addedPrimitive", "a").submit();
        tasks.prepare("shop.removedParameter", "a", 2).submit();
        tasks.prepare("shop.types", 1.5, List.of("a")).submit();
        tasks.prepare("shop.batch").submit();
        tasks.prepare("shop.charge", new Price(7)).submit();
        schedules.put("shop.scheduled", "daily", Timing.fixedDelay(Duration.ofDays(1)), new Price(8));
    }

    @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true), onFailure = "shop.refund")
    public void ship(@TaskKey String key, int number, Speed speed, Payment payment) {
        log.accept("ship " + number);
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void reordered(long from, long to) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void renamedParameter(String text) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void addedParameter(String text) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void renamedClass(Client client) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void fields(Address address, Note note) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void widened(int number) {}

    @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
    public void oldName(@TaskKey String key, Price price) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void renamedConstant(Size size) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void addedPrimitive(String text) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void removedParameter(String text, int copies) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void types(double total, List<String> tags) {}

    @HaTask(delivery = Delivery.DURABLE)
    public void scheduled(Price price) {}

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1))
    public void checkpoint(boolean ofPrice) {
        TaskContext.current().saveCheckpoint(ofPrice ? new Price(5) : new Client("ann"));
        throw new IllegalStateException("declined");
    }

    @HaTask(delivery = Delivery.DURABLE, then = "shop.sum")
    public void batch() {
        tasks.prepare("shop.quote").submit();
    }

    @HaTask(delivery = Delivery.DURABLE)
    public CompletableFuture<Price> quote() {
        return CompletableFuture.completedFuture(new Price(6));
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void sum(BatchResult batch) {}

    @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 1), onFailure = "shop.refund")
    public void charge(Price price) {
        throw new IllegalStateException("declined");
    }

    @HaTask(delivery = Delivery.DURABLE)
    public void refund(FailedTask failed) {}
}
