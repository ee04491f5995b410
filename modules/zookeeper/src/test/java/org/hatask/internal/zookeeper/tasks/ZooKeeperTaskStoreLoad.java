package org.hatask.internal.zookeeper.tasks;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.StoreLoad;
import org.hatask.internal.durable.Transitions;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.Lease;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;

/**
 * Measures the throughput of the store alone, without the engine. One server and two nodes run in this process; one node submits, and
 * both claim and complete tasks.
 *
 * <p>Run it manually. The arguments are the number of tasks and the number of submitting threads. {@code -Dzookeeper.forceSync=no}
 * stops the server from syncing to disk.
 */
final class ZooKeeperTaskStoreLoad {

    private static final String SIGNATURE = "(java.lang.String)void";

    private final List<TaskStore> nodes;
    private final int tasks;
    private final int threads;

    private ZooKeeperTaskStoreLoad(List<TaskStore> nodes, int tasks, int threads) {
        this.nodes = nodes;
        this.tasks = tasks;
        this.threads = threads;
    }

    public static void main(String[] arguments) throws Exception {
        int tasks = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 4_000;
        int threads = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 4;
        StoreLimits unlimited =
                new StoreLimits(8 * 1024, 1_000_000, 1_000_000, 1_000_000, 1_000_000, TaskStoreFixture.TIMEOUT);
        try (TaskStoreFixture fixture = new TaskStoreFixture()) {
            int port = fixture.server().getPort();
            ZooKeeperTaskStoreLoad load = new ZooKeeperTaskStoreLoad(
                    List.of(fixture.store(port, unlimited), fixture.store(port, unlimited)), tasks, threads);
            load.run(100); // JIT warm-up
            System.out.printf(
                    "%d tasks, %d threads, written through to the disk: %s%n",
                    tasks, threads, System.getProperty("zookeeper.forceSync", "yes"));
            for (int batch : new int[] {1, 16, 100}) {
                System.out.println(load.run(batch));
            }
        }
    }

    private String run(int batch) throws Exception {
        TaskStore node = nodes.get(0);
        double submitted = StoreLoad.perSecond(tasks, () -> {
            AtomicInteger toSubmit = new AtomicInteger(tasks);
            StoreLoad.runInThreads(threads, number -> () -> {
                for (int size = take(toSubmit, batch); size > 0; size = take(toSubmit, batch)) {
                    node.submit(IntStream.range(0, size).mapToObj(i -> task()).toList());
                }
                return null;
            });
        });
        AtomicInteger left = new AtomicInteger(tasks);
        double completed = StoreLoad.perSecond(
                tasks, () -> StoreLoad.runInThreads(nodes.size(), number -> () -> work(number, batch, left)));
        double forgotten = StoreLoad.perSecond(tasks, () -> {
            int kept = tasks;
            while (kept > 0) {
                kept -= node.prune(node.now().plusSeconds(60), 200);
            }
        });
        return String.format(
                "batches of %3d: %6.0f submitted/s, %6.0f begun and completed/s, %6.0f forgotten/s",
                batch, submitted, completed, forgotten);
    }

    private static int take(AtomicInteger left, int batch) {
        return Math.min(batch, left.getAndAdd(-batch));
    }

    private int work(int number, int batch, AtomicInteger left) {
        TaskStore node = nodes.get(number);
        Lease worker = new Lease("w." + batch + "." + number, "n" + number);
        node.register(worker.worker(), Duration.ofHours(1));
        ClaimRequest.Claimable wanted =
                new ClaimRequest.Claimable(SIGNATURE, 1, Set.of("n" + (1 - number)), NodeLoss.RERUN);
        ClaimRequest request = new ClaimRequest(worker, Map.of("mail", wanted), Duration.ZERO, batch, false);
        while (left.get() > 0) {
            List<TaskRecord> running = node.claim(request);
            if (!running.isEmpty()) {
                StoreLoad.replaceAll(
                        node,
                        running.stream()
                                .map(task -> Transitions.markSucceeded(task, node.now(), "\"done\""))
                                .toList());
                left.addAndGet(-running.size());
            }
        }
        node.release(worker.worker());
        return 0;
    }

    private TaskRecord task() {
        return TaskRecord.submitted(
                UUID.randomUUID().toString(),
                "mail",
                SIGNATURE,
                "[\"" + "x".repeat(200) + "\"]",
                nodes.get(0).now(),
                "n0",
                null,
                Duration.ZERO,
                null,
                1);
    }
}
