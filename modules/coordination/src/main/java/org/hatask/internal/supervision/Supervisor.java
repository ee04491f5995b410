package org.hatask.internal.supervision;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the parts of one node's engine, which are HA Task's own threads and state machines. A node with a dead part could otherwise stay
 * master without doing any work. When a part has failed permanently, the node leaves the cluster and reports Spring Boot's liveness state
 * BROKEN, so that other nodes take over and the platform restarts the process.
 *
 * <p>The supervisor's thread owns the state. To survive an exhausted heap, that thread uses no executor, allocates nothing while all parts
 * work, and repeats a step that throws.
 */
public final class Supervisor implements EngineLifecycle {

    /**
     * Describes why the engine has failed.
     *
     * @param reason the failed part and the cause
     * @param since when the supervisor detected the failure
     */
    public record EngineFailure(String reason, Instant since) {}

    private static final Logger log = LoggerFactory.getLogger(Supervisor.class);

    private final Supervised[] parts;
    private final Runnable leave;
    private final Runnable reportBroken;
    private final long periodNanos;

    private volatile @Nullable Thread thread;
    private volatile @Nullable EngineFailure failure;
    private boolean leaving;
    private int loggedExhaustions = HeapGuard.exhaustions();

    /**
     * @param leave gives up masterships, leases and the membership; called once, on a thread of its own, and may block
     * @param reportBroken sets the liveness state; called in every period after the failure
     * @param period between two checks; one second except in tests
     */
    public Supervisor(List<Supervised> parts, Runnable leave, Runnable reportBroken, Duration period) {
        this.parts = parts.toArray(Supervised[]::new);
        this.leave = leave;
        this.reportBroken = reportBroken;
        this.periodNanos = period.toNanos();
    }

    /** Returns why the engine has failed, or null while the engine works. Thread-safe. */
    public @Nullable EngineFailure failure() {
        return failure;
    }

    @Override
    public void start() {
        Thread started = EngineThreads.create("ha-supervisor", this::run);
        thread = started;
        started.start();
    }

    private void run() {
        while (thread == Thread.currentThread()) {
            try {
                supervise();
            } catch (Throwable e) {
                if (HeapGuard.isAvailable()) {
                    GuardedScheduler.logFailure(e);
                }
            }
            LockSupport.parkNanos(periodNanos);
        }
    }

    private void supervise() {
        if (HeapGuard.isAvailable() && loggedExhaustions != HeapGuard.exhaustions()) {
            loggedExhaustions = HeapGuard.exhaustions();
            log.warn(
                    "The heap was exhausted. HA Task paused and now resumes. Find the code that filled the heap, or raise -Xmx");
        }
        for (int i = 0; i < parts.length && failure == null; i++) {
            String reason = parts[i].check();
            if (reason != null) {
                failure = new EngineFailure(reason, Instant.now());
            }
        }
        EngineFailure found = failure;
        if (found == null) {
            return;
        }
        try {
            if (!leaving) {
                EngineThreads.create("ha-supervisor-leave", leave).start();
                leaving = true;
                log.error(
                        "The HA Task engine has failed: {}. This node leaves the cluster and its liveness is BROKEN. Restart the"
                                + " process",
                        found.reason());
            }
        } finally {
            reportBroken.run();
        }
    }

    @Override
    public void stop() {
        Thread stopped = thread;
        thread = null;
        if (stopped != null) {
            LockSupport.unpark(stopped);
        }
    }

    @Override
    public boolean isRunning() {
        return thread != null;
    }
}
