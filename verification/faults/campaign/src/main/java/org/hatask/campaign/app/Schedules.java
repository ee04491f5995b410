package org.hatask.campaign.app;

import java.time.ZoneOffset;
import java.util.concurrent.locks.LockSupport;
import org.hatask.HaSchedules;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Registers thirty schedules when the node starts, and retries until the task store responds. */
@Component
class Schedules {

    private static final int[] SECONDS = {1, 2, 5, 10, 10, 30};
    private static final int SCHEDULES_PER_PERIOD = 5;
    private static final long PAUSE_NANOS = 200_000_000;

    private final HaSchedules schedules;

    Schedules(HaSchedules schedules) {
        this.schedules = schedules;
    }

    @EventListener(ApplicationReadyEvent.class)
    void put() {
        Thread thread = new Thread(
                () -> {
                    for (int i = 0; i < SECONDS.length * SCHEDULES_PER_PERIOD; i++) {
                        while (!tryPut("schedule-" + i, SECONDS[i % SECONDS.length])) {
                            LockSupport.parkNanos(PAUSE_NANOS);
                        }
                    }
                },
                "schedules");
        thread.setDaemon(true);
        thread.start();
    }

    private boolean tryPut(String id, int seconds) {
        try {
            Timing timing = Timing.cron("*/" + seconds + " * * * * *", ZoneOffset.UTC);
            schedules.put(Tasks.SCHEDULED, id, timing, id, seconds);
            return true;
        } catch (TaskStoreException e) {
            return false;
        }
    }
}
