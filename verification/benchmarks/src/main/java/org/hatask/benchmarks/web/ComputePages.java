package org.hatask.benchmarks.web;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.hatask.MasterLostEvent;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.event.EventListener;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** The pages of a {@link WebNode} that {@link ComputeBenchmark} requests. Each GET responds with one number. */
@RestController
@RequestMapping(produces = MediaType.APPLICATION_JSON_VALUE)
class ComputePages {

    /** Spring Boot's executor for {@code @Async} has as many threads. */
    private final Executor controlThreads = Executors.newFixedThreadPool(8);

    private final AtomicInteger lostRoles = new AtomicInteger();
    private final Computations tasks;
    private final Computations control;

    ComputePages(Computations tasks, @Qualifier(WebNode.PLAIN) Work work) {
        this.tasks = tasks;
        this.control = new Computations(work);
    }

    /** Starts all calls at once, waits for them, and returns how many have failed. */
    @GetMapping("/fan-out/{bean}/{scenario}/{calls}")
    long fanOut(
            @PathVariable("bean") String bean,
            @PathVariable("scenario") String scenario,
            @PathVariable("calls") int calls) {
        Function<Computations, CompletableFuture<Void>> method = switch (scenario) {
            case "memory" -> Computations::scale;
            case "connections" -> Computations::query;
            case "timeout" -> Computations::computeWithTimeout;
            default -> throw new IllegalArgumentException("'" + scenario + "' is not a known fan-out.");
        };
        List<CompletableFuture<Void>> futures = Stream.generate(() -> bean.equals(WebNode.TASKS)
                        ? method.apply(tasks)
                        : CompletableFuture.runAsync(() -> method.apply(control), controlThreads))
                .limit(calls)
                .toList();
        return futures.stream()
                .filter(future ->
                        future.handle((result, error) -> error != null).join())
                .count();
    }

    @EventListener(MasterLostEvent.class)
    void countLostRole() {
        lostRoles.incrementAndGet();
    }

    /** Returns how often this node has lost the master's role since the last such request. */
    @GetMapping("/lost-roles")
    int lostRoles() {
        return lostRoles.getAndSet(0);
    }
}
