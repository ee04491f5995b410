package com.example.render.shared;

import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;

/** The tasks that the API imports and the worker implements. Neither application's package contains this one. */
public interface Renderer {

    ScopedValue<String> TENANT = ScopedValue.newInstance();

    /** A class that no signature names. */
    record Invoice(int number) {}

    @HaTask(name = "render.pdf", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5))
    void pdf(Object document);

    @HaTask(name = "render.pages", role = Role.MASTER, delivery = Delivery.DURABLE, retry = @Retry)
    CompletableFuture<Integer> pages(String text);

    @HaTask(name = "render.append", delivery = Delivery.DURABLE, retry = @Retry, limit = @Limit(ordered = true))
    void append(@TaskKey String book, String chapter);

    /** Never returns. */
    @HaTask(
            name = "render.video",
            delivery = Delivery.DURABLE,
            retry = @Retry,
            limit = @Limit(name = "video", concurrency = 2))
    void video(int number);

    /** Never returns. */
    @HaTask(name = "render.print", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
    void print();

    /** Returns the id of the node. The first attempt never returns. */
    @HaTask(name = "render.preview", retry = @Retry)
    String preview();

    @HaTask(name = "render.evict", role = Role.ALL)
    void evict();

    @HaTask(name = "render.cover", delivery = Delivery.DURABLE, retry = @Retry)
    void cover(Cover cover);
}
