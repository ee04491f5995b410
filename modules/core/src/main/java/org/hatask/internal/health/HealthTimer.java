package org.hatask.internal.health;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.IdleSleep;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the health checks twenty times a second on one thread, from construction until {@link #close}. The thread sleeps
 * while the node is idle and all members are healthy; see {@link IdleSleep}.
 */
public final class HealthTimer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(HealthTimer.class);
    private static final long PERIOD_MILLIS = 50;

    private final ScheduledThreadPoolExecutor timer = new GuardedScheduler(1, EngineThreads.numbered("ha-health-"));

    /** Starts the timer. Each tick evaluates all nodes, and publishes this node's marks. */
    public HealthTimer(NodeHealth health, Runnable publishMarks, IdleSleep idleSleep) {
        Runnable tick = () -> {
            long start = System.nanoTime();
            try {
                health.tick();
                publishMarks.run();
                if (idleSleep.sleepIfIdle(start)) {
                    health.resumeAfterSleep();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // The timer is closed.
            } catch (RuntimeException | Error e) {
                log.error("Failed to evaluate the health of the nodes; retrying at the next tick", e);
            }
        };

        timer.scheduleWithFixedDelay(tick, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
