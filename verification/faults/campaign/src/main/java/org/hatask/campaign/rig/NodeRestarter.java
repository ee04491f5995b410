package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.hatask.support.Polling;
import org.hatask.support.process.JavaProcess;

/** Repeatedly starts a node, lets the node run for a few seconds, and then kills or stops it. Runs on its own thread. */
final class NodeRestarter implements AutoCloseable {

    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    private final JavaProcess node;
    private final BooleanSupplier responds;
    private final Random random;
    private final AtomicLong kills = new AtomicLong();
    private final AtomicLong stops = new AtomicLong();
    private final Thread thread = new Thread(this::run, "churn");
    private volatile boolean closed;

    /** @param responds returns whether the node responds */
    NodeRestarter(JavaProcess node, BooleanSupplier responds, long seed) {
        this.node = node;
        this.responds = responds;
        this.random = new Random(seed);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!closed) {
            node.start();
            boolean worked = Polling.until(START_TIMEOUT, () -> closed || !node.isAlive() || responds.getAsBoolean())
                    && node.isAlive();
            Polling.until(Duration.ofMillis(random.nextInt(1_000, 6_000)), () -> closed);
            if (random.nextInt(3) > 0) {
                node.kill();
                kills.addAndGet(worked ? 1 : 0);
            } else {
                node.terminate();
                if (!node.waitFor(STOP_TIMEOUT)) {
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
    long restarts() {
        return kills.get() + stops.get();
    }

    @Override
    public void close() {
        closed = true;
        try {
            thread.join(STOP_TIMEOUT.plus(STOP_TIMEOUT).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
