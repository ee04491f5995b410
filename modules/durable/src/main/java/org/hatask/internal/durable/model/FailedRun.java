package org.hatask.internal.durable.model;

import java.time.Instant;
import java.util.Comparator;

/**
 * Identifies a stored task with an {@linkplain TaskRecord#failedAt unresolved failure}. A <em>run</em> is the execution
 * of a task with all its attempts.
 *
 * @param task the name of the task
 * @param id the id of the stored task
 * @param failedAt when the run failed
 */
public record FailedRun(String task, String id, Instant failedAt) {

    /** Orders the oldest failure first. */
    public static final Comparator<FailedRun> OLDEST =
            Comparator.comparing(FailedRun::failedAt).thenComparing(FailedRun::id);
}
