package org.hatask.integration.durable.flow;

import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/** Tasks with keys, priorities and limits. All nodes write to one static journal. */
@Component("flow")
class LimitedTasks {

    /** The names of the calls, in the order of their starts. */
    static final List<String> STARTS = new CopyOnWriteArrayList<>();

    static final AtomicInteger MOST_RUNNING = new AtomicInteger();

    /** The context of the call that has started last. */
    static volatile TaskContext lastContext;

    private static final AtomicInteger RUNNING = new AtomicInteger();
    private static final Map<String, CompletableFuture<Void>> GATES = new ConcurrentHashMap<>();

    @Autowired
    private HaTasks tasks;

    static void reset() {
        GATES.values().forEach(gate -> gate.complete(null));
        await().pollDelay(Duration.ZERO).until(() -> RUNNING.get() == 0);
        GATES.clear();
        STARTS.clear();
        MOST_RUNNING.set(0);
    }

    /** Returns the future for which the calls of this name wait. They ignore interrupts meanwhile. */
    static CompletableFuture<Void> gate(String name) {
        return GATES.computeIfAbsent(name, unused -> new CompletableFuture<>());
    }

    /** A call whose name starts with "fail" fails in its first attempt, and a call named "broken" fails in every attempt. */
    private static void run(String name) {
        MOST_RUNNING.accumulateAndGet(RUNNING.incrementAndGet(), Math::max);
        lastContext = TaskContext.find().orElse(null);
        STARTS.add(name);
        GATES.getOrDefault(name, CompletableFuture.completedFuture(null)).join();
        RUNNING.decrementAndGet();
        if (name.equals("broken")
                || name.startsWith("fail") && TaskContext.find().orElseThrow().attempt() == 1) {
            throw new IllegalStateException(name);
        }
    }

    @HaTask(delivery = DURABLE, limit = @Limit(name = "erp", concurrency = 2))
    public void export(String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, limit = @Limit(name = "erp"))
    public void reconcile(String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, limit = @Limit(ordered = true), retry = @Retry(maxAttempts = 2, delay = "50ms"))
    public void apply(@TaskKey String account, String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, priority = 1, limit = @Limit(name = "one", concurrency = 1))
    public void single(String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, timeout = "200ms", limit = @Limit(name = "one"))
    public void brief(String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, timeout = "200ms", limit = @Limit(concurrency = 1))
    public CompletableFuture<Void> async(String name) {
        return CompletableFuture.runAsync(() -> run(name), action -> new Thread(action).start());
    }

    @HaTask(delivery = DURABLE, timeout = "2s", limit = @Limit(name = "one"))
    public void parent() throws Exception {
        tasks.result(tasks.prepare("flow.single", "child").submit().id(), Void.class)
                .get();
    }

    @HaTask(delivery = DURABLE, limit = @Limit(rate = "20/1s"))
    public void spaced(String name) {
        run(name);
    }

    @HaTask(delivery = DURABLE, priority = 3, limit = @Limit(rate = "20/1s", perKey = true))
    public void sync(@TaskKey String shop) {
        run(shop);
    }

    @HaTask(delivery = DURABLE, limit = @Limit(concurrency = 1))
    public void tenant(@TaskKey String tenant) {
        run(tenant);
    }

    @HaTask(delivery = DURABLE, retry = @Retry(maxAttempts = 2, delay = "1h"))
    public void plain(String name) {
        run(name);
    }
}
