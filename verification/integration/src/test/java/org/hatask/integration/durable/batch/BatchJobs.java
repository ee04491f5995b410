package org.hatask.integration.durable.batch;

import static org.hatask.Delivery.DURABLE;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.hatask.BatchResult;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.scheduling.annotation.Scheduled;

/** Declares the tasks of the batch tests. Each parent runs a script that the test has set. */
class BatchJobs {

    /** What one execution of a {@code then} task has seen. */
    record Closed(BatchResult batch, List<BatchResult.Child> children) {

        List<Integer> results() {
            return BatchResult.of(null, 1, children).results(Integer.class).toList();
        }
    }

    /** The ids of a batch and of its children. */
    record Submitted(String id, List<String> children) {}

    interface Script {
        void run(HaTasks tasks, TaskContext context) throws Exception;
    }

    static final List<Integer> STARTED = new CopyOnWriteArrayList<>();
    static final List<Closed> CLOSED = new CopyOnWriteArrayList<>();
    static volatile BatchResult lastReceived;
    static final List<Instant> RUNS = new CopyOnWriteArrayList<>();

    /** The numbers of the parts that throw. 0 makes {@link #close} throw, and -1 {@link #sum}. */
    static final Set<Integer> BROKEN = ConcurrentHashMap.newKeySet();

    /** Children with a negative number wait for this gate. */
    static volatile CompletableFuture<Void> gate = new CompletableFuture<>();

    static volatile Script script = (tasks, context) -> {};

    private final ObjectProvider<HaTasks> tasks;

    BatchJobs(ObjectProvider<HaTasks> tasks) {
        this.tasks = tasks;
    }

    static void reset() {
        gate.complete(null);
        gate = new CompletableFuture<>();
        List.of(STARTED, CLOSED, RUNS, BROKEN).forEach(Collection::clear);
    }

    /** Submits a batch that ends with {@link #close}. The supplier submits the children and returns their ids. */
    static Submitted submitBatch(HaTasks tasks, Supplier<List<String>> submissions) {
        List<String> children = new ArrayList<>();
        String id = tasks.batch("close", () -> children.addAll(submissions.get()));
        return new Submitted(id, children);
    }

    /** Submits a part that does not become due during a test, and returns its id. */
    static String submitDelayedPart(HaTasks tasks, int number) {
        return tasks.prepare("part", number, "")
                .startAfter(Duration.ofDays(100))
                .submit()
                .id();
    }

    /** Returns the ids of the parts. */
    static List<String> submitParts(HaTasks tasks, int... numbers) {
        return IntStream.of(numbers)
                .mapToObj(number -> tasks.prepare("part", number, "").submit().id())
                .toList();
    }

    /** Submits parts that are so large that two of them fill the buffer of their parent. */
    static List<String> submitLargeParts(HaTasks tasks, int... numbers) {
        return IntStream.of(numbers)
                .mapToObj(number -> tasks.prepare("part", number, "x".repeat(130_000))
                        .submit()
                        .id())
                .toList();
    }

    @HaTask(name = "parent", delivery = DURABLE, then = "close", retry = @Retry(maxAttempts = 2, delay = "1ms"))
    public void parent() throws Exception {
        runScript();
    }

    private void runScript() throws Exception {
        script.run(tasks.getObject(), TaskContext.current());
    }

    @HaTask(name = "direct", then = "close", retry = @Retry(maxAttempts = 2, delay = "1ms"))
    public void direct() throws Exception {
        runScript();
    }

    @HaTask(name = "async", delivery = DURABLE, then = "close")
    public CompletableFuture<Void> async() {
        TaskContext context = TaskContext.current();
        return CompletableFuture.runAsync(() -> {
            try {
                TaskContext.callWith(
                        context, () -> tasks.getObject().prepare("part", 1, "").submit());
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @HaTask(name = "escaping", delivery = DURABLE, then = "close")
    public void escaping(int number) {
        CompletableFuture.runAsync(() -> submitParts(tasks.getObject(), number)).join();
    }

    /** Submits one child, and then from a parallel stream that does not use its own thread. */
    @HaTask(name = "pooled", delivery = DURABLE, then = "close", retry = @Retry(maxAttempts = 2, delay = "1ms"))
    public void pooled(String style) throws Exception {
        HaTasks own = tasks.getObject();
        Runnable stream = switch (style) {
            case "lambda" -> () -> IntStream.of(1).parallel().forEach(i -> submitParts(own, i));
            case "reference" ->
                () -> List.of(List.of(own.prepare("part", 1, ""))).parallelStream()
                        .forEach(own::submitAll);
            default -> () -> submitUnrelatedPart(own);
        };
        submitParts(own, 2);
        ForkJoinPool pool = new ForkJoinPool(1);
        try {
            CompletableFuture.runAsync(stream, pool).get();
        } finally {
            pool.shutdown();
        }
    }

    /** Any other thread could run this code while a parent runs. */
    static void submitUnrelatedPart(HaTasks tasks) {
        IntStream.of(9).parallel().forEach(i -> submitParts(tasks, i));
    }

    @HaTask(name = "relay")
    public void relay(int number) {
        submitParts(tasks.getObject(), number);
    }

    @HaTask(name = "nightly", then = "close")
    @Scheduled(cron = "${nightly:-}")
    public void nightly() {
        RUNS.add(TaskContext.current().scheduledTime().orElseThrow());
        submitParts(tasks.getObject(), -5);
    }

    @HaTask(name = "part", delivery = DURABLE)
    public CompletableFuture<Integer> part(int number, String padding) throws Exception {
        STARTED.add(number);
        if (number < 0) {
            gate.get();
        }
        return CompletableFuture.completedFuture(unlessBroken(number));
    }

    /** A task that only some nodes have. */
    @ConditionalOnProperty("added")
    static class Added {

        @HaTask(name = "added", delivery = DURABLE)
        public CompletableFuture<Long> added() {
            return CompletableFuture.completedFuture(7L);
        }
    }

    @HaTask(name = "collect", delivery = DURABLE)
    public void collect(BatchResult batch) throws Exception {
        script.run(tasks.getObject(), TaskContext.current());
    }

    @HaTask(name = "group", delivery = DURABLE, then = "sum")
    public void group(int first, int second) {
        submitParts(tasks.getObject(), first, second);
    }

    @HaTask(name = "sum", delivery = DURABLE)
    public CompletableFuture<Integer> sum(BatchResult batch) {
        unlessBroken(-1);
        return CompletableFuture.completedFuture(
                batch.results(Integer.class).mapToInt(Integer::intValue).sum());
    }

    @HaTask(name = "double", delivery = DURABLE, then = "close")
    public void doubleAll(BatchResult batch) {
        batch.results(Integer.class).forEach(number -> submitParts(tasks.getObject(), 2 * number));
    }

    @HaTask(name = "close", delivery = DURABLE)
    public void close(BatchResult batch) {
        lastReceived = batch;
        CLOSED.add(new Closed(batch, batch.children().toList()));
        unlessBroken(0);
    }

    private static int unlessBroken(int number) {
        if (BROKEN.contains(number)) {
            throw new IllegalStateException("broken " + number);
        }
        return number;
    }
}
