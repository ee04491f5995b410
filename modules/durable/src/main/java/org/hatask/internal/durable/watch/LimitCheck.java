package org.hatask.internal.durable.watch;

import java.time.Instant;
import org.hatask.internal.durable.model.TaskRecord;

/** Decides whether a limit explains why a due task does not start. */
public interface LimitCheck {

    /** Returns whether a limit may hold the task, which has waited since the given time. Does not read the store. */
    boolean mayHold(TaskRecord task, Instant since);
}
