package org.hatask.benchmarks.fleet;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.benchmarks.calls.WebApplication;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.support.Polling;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The application of a node. The node makes its calls itself, because an HTTP request for each call would take a good part of the
 * shared cores. The arguments are the web port, and then the properties.
 */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(FleetNode.Work.class)
public class FleetNode {

    private static final Duration CALL_INTERVAL = Duration.ofMillis(250);
    private static final Duration CALL_TIME = Duration.ofMillis(20);

    /**
     * A finished call. On Linux, all processes of a machine share the monotonic clock.
     *
     * @param attempt the number of the attempt that has succeeded, or 0
     * @param error null if the call has succeeded
     */
    record Call(
            long startNanos,
            long endNanos,
            int attempt,
            @Nullable String error) {

        double seconds() {
            return (endNanos - startNanos) / 1e9;
        }
    }

    public static void main(String[] args) {
        WebApplication.start(
                FleetNode.class, Integer.parseInt(args[0]), List.of(args).subList(1, args.length));
    }

    static class Work {

        @HaTask(role = Role.ANY, retry = @Retry(maxAttempts = 3))
        public int attempt(boolean takesTime) {
            Polling.pause(takesTime ? CALL_TIME : Duration.ZERO);
            return TaskContext.current().attempt();
        }
    }

    /** Takes the commands of the {@link Fleet}, which sends one at a time. */
    @RestController
    static class Caller {

        private final Executor threads = Executors.newCachedThreadPool(EngineThreads.numbered("load-"));
        private final Work work;
        private volatile boolean calling;
        private volatile CompletableFuture<List<Call>> load = CompletableFuture.completedFuture(List.of());

        Caller(Work work) {
            this.work = work;
        }

        @PostMapping("/warm-up/{calls}")
        void warmUp(@PathVariable("calls") int calls) {
            for (int i = 0; i < calls; i++) {
                call(false);
            }
        }

        @PostMapping("/start")
        void start() {
            calling = true;
            load = CompletableFuture.supplyAsync(this::callUntilStopped, threads);
        }

        @PostMapping("/stop")
        void stop() {
            calling = false;
        }

        /** Waits for the calls between the last start and stop. */
        @PostMapping("/calls")
        List<Call> calls() {
            return load.join();
        }

        @PostMapping("/live-heap")
        long liveHeap() {
            System.gc();
            return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        }

        /** Does not wait for earlier calls, as independent users do. */
        private List<Call> callUntilStopped() {
            List<CompletableFuture<Call>> calls = new ArrayList<>();
            // Otherwise all nodes would call at the same moments.
            Polling.pause(Duration.ofNanos(ThreadLocalRandom.current().nextLong(CALL_INTERVAL.toNanos())));
            while (calling) {
                calls.add(CompletableFuture.supplyAsync(() -> call(true), threads));
                Polling.pause(CALL_INTERVAL);
            }
            return calls.stream().map(CompletableFuture::join).toList();
        }

        private Call call(boolean takesTime) {
            long start = System.nanoTime();
            try {
                int attempt = work.attempt(takesTime);
                return new Call(start, System.nanoTime(), attempt, null);
            } catch (HaException e) {
                return new Call(start, System.nanoTime(), 0, e.toString());
            }
        }
    }
}
