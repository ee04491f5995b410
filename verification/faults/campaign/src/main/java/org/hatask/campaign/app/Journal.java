package org.hatask.campaign.app;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.hatask.MasterOnly;
import org.hatask.TaskContext;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/** A component that records its instance number and its epoch from its start to its stop, without checking the mastership. */
@Component
@MasterOnly
class Journal implements SmartLifecycle {

    private final EventLog events;
    private int starts;
    private volatile @Nullable ScheduledExecutorService writer;

    Journal(EventLog events) {
        this.events = events;
    }

    @Override
    public synchronized void start() {
        int instance = ++starts;
        long epoch = TaskContext.current().epoch().orElseThrow();
        ScheduledExecutorService started = Executors.newSingleThreadScheduledExecutor();
        started.scheduleWithFixedDelay(() -> events.record("journal", instance, epoch), 0, 50, TimeUnit.MILLISECONDS);
        writer = started;
    }

    @Override
    public synchronized void stop() {
        ScheduledExecutorService stopped = writer;
        writer = null;
        if (stopped != null) {
            stopped.shutdown();
            try {
                stopped.awaitTermination(1, TimeUnit.MINUTES);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public boolean isRunning() {
        return writer != null;
    }
}
