package org.hatask.benchmarks.web;

import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.hatask.HaTask;

/** The tasks of {@link ComputeBenchmark}. The control calls an instance that is not a bean, so the annotations have no effect there. */
class Computations {

    private final Work work;

    Computations(Work work) {
        this.work = work;
    }

    /** Needs 50 MB and 0.2 s of CPU time, like scaling a photograph. */
    @HaTask
    public CompletableFuture<Void> scale() {
        byte[] pixels = new byte[50_000_000];
        Arrays.fill(pixels, (byte) 1);
        work.compute(200);
        Reference.reachabilityFence(pixels);
        return CompletableFuture.completedFuture(null);
    }

    @HaTask
    public CompletableFuture<Void> query() {
        work.query(300);
        return CompletableFuture.completedFuture(null);
    }

    @HaTask(timeout = "5s")
    public CompletableFuture<Void> computeWithTimeout() {
        work.compute(200);
        return CompletableFuture.completedFuture(null);
    }
}
