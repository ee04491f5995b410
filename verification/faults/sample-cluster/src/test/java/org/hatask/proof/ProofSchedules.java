package org.hatask.proof;

import java.time.ZoneOffset;
import org.hatask.HaSchedules;
import org.hatask.TaskStoreException;
import org.hatask.Timing;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Thirty schedules, which every node creates at startup. */
@Component
class ProofSchedules {

    private static final Logger log = LoggerFactory.getLogger(ProofSchedules.class);
    private static final int SCHEDULES = 30;
    private static final int[] SECONDS = {1, 2, 3, 5, 10, 30};

    private final HaSchedules schedules;

    ProofSchedules(HaSchedules schedules) {
        this.schedules = schedules;
    }

    /** Uses a separate thread, because an embedded ZooKeeper may have no quorum yet. */
    @EventListener(ApplicationReadyEvent.class)
    void make() {
        Thread thread = new Thread(
                () -> {
                    for (int i = 0; i < SCHEDULES; i++) {
                        put(i);
                    }
                },
                "schedules");
        thread.setDaemon(true);
        thread.start();
    }

    private void put(int i) {
        int seconds = SECONDS[i % SECONDS.length];
        Timing timing = Timing.cron("*/" + seconds + " * * * * *", ZoneOffset.UTC);
        for (boolean done = false; !done; ) {
            try {
                schedules.put(ProofTasks.SCHEDULED, "schedule " + i, timing, i, seconds);
                done = true;
            } catch (TaskStoreException e) {
                log.warn("Schedule {} is put again", i, e);
            }
        }
    }
}
