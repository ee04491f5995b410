package org.hatask.internal.durable;

import org.hatask.internal.durable.batch.BatchStore;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.schedule.ScheduleStore;

/** The task store with the stores of schedules and batches, which use the same connections. These methods do not block. */
public interface DurableStore extends TaskStore {

    @Override
    DurableStore reserved();

    ScheduleStore schedules();

    BatchStore batches();
}
