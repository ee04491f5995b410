package org.hatask.benchmarks.slots;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.benchmarks.calls.ContenderProcess;
import org.hatask.benchmarks.calls.WebApplication;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * A child process of {@link SlotsBenchmark}. The input line {@code start}, followed by properties, starts its node, and {@code stop} stops
 * the node. The name of a task and a number start a fan-out, and the response is its duration in nanoseconds. A failed call ends the process.
 */
public final class SlotsNode {

    static final int CPU_MILLIS = 100;
    static final int SLEEP_SLOTS = 4;
    static final int SLEEP_MILLIS = 400;

    private static final byte[] SHARED_ARRAY = new byte[1 << 20];

    private ConfigurableApplicationContext context;

    private SlotsNode() {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Tasks.class)
    static class Application {}

    static class Tasks {

        @Value("${benchmark.cpu-millis:" + CPU_MILLIS + "}")
        private int cpuMillis;

        @HaTask
        public CompletableFuture<Void> compute() {
            ThreadMXBean clock = ManagementFactory.getThreadMXBean();
            long end = clock.getCurrentThreadCpuTime() + TimeUnit.MILLISECONDS.toNanos(cpuMillis);
            while (clock.getCurrentThreadCpuTime() < end) {
                Thread.onSpinWait();
            }
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(slots = SLEEP_SLOTS)
        public CompletableFuture<Void> sleep() throws InterruptedException {
            Thread.sleep(SLEEP_MILLIS);
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(slots = 1)
        public CompletableFuture<Integer> array(byte[] values) throws InterruptedException {
            Thread.sleep(10);
            return CompletableFuture.completedFuture(values.length);
        }

        @HaTask(slots = 1)
        public CompletableFuture<Void> queued() {
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(role = Role.WORKER)
        public CompletableFuture<Void> empty() {
            return CompletableFuture.completedFuture(null);
        }
    }

    /** Responds to each input line, and exits at the end of the input. */
    public static void serve() throws IOException, InterruptedException {
        ContenderProcess.showLog();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        SlotsNode node = new SlotsNode();
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                ContenderProcess.respond(node.execute(List.of(line.split(" "))));
            }
        } catch (RuntimeException e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    private String execute(List<String> command) throws InterruptedException {
        long start = System.nanoTime();
        switch (command.get(0)) {
            case "start" -> context = WebApplication.start(Application.class, 0, command.subList(1, command.size()));
            case "stop" -> context.close();
            default -> fanOut(command.get(0), Integer.parseInt(command.get(1)));
        }
        return String.valueOf(System.nanoTime() - start);
    }

    private void fanOut(String task, int calls) throws InterruptedException {
        Tasks tasks = context.getBean(Tasks.class);
        CompletableFuture<?>[] futures = new CompletableFuture<?>[calls];
        for (int i = 0; i < calls; i++) {
            futures[i] = switch (task) {
                case "compute" -> tasks.compute();
                case "sleep" -> tasks.sleep();
                case "array" -> tasks.array(SHARED_ARRAY);
                case "queued" -> tasks.queued();
                case "empty" -> tasks.empty();
                default -> throw new IllegalArgumentException("'" + task + "' is not a known task.");
            };
        }
        CompletableFuture.allOf(futures).join();
    }
}
