package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.hatask.support.Polling;
import org.hatask.support.process.JavaProcess;

/** Repeatedly starts a node, lets the node run for a few seconds, and then kills or stops it. Runs on its own thread. */
final class Churn implements AutoCloseable {

    private static final Duration TO_START = Duration.ofSeconds(60);
    private static final Duration TO_STOP = Duration.ofSeconds(20);

    private final JavaProcess node;
    private final BooleanSupplier answers;
    private final Random random;
    private final AtomicLong kills = new AtomicLong();
    private final AtomicLong stops = new AtomicLong();
    private final Thread thread = new Thread(this::run, "churn");
    private volatile boolean closed;

    /** @param answers returns whether the node responds */
    Churn(JavaProcess node, BooleanSupplier answers, long seed) {
        this.node = node;
        this.answers = answers;
        this.random = new Random(seed);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!closed) {
            node.start();
            boolean worked = Polling.until(TO_START, () -> closed || !node.isAlive() || answers.getAsBoolean())
                    && node.isAlive();
            Polling.until(Duration.ofMillis(random.nextInt(1_000, 6_000)), () -> closed);
            if (random.nextInt(3) > 0) {
                node.kill();
                kills.addAndGet(worked ? 1 : 0);
            } else {
                node.terminate();
                if (!node.waitFor(TO_STOP)) {
                    node.kill();
                }
                stops.addAndGet(worked ? 1 : 0);
            }
        }
    }

    /** Returns how often the node was killed after a successful start. */
    long kills() {
        return kills.get();
    }

    /** Returns how often the node was killed or stopped after a successful start. */
    long ends() {
        return kills.get() + stops.get();
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join(TO_STOP.plus(TO_STOP).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
