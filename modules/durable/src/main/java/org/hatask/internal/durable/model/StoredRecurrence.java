package org.hatask.internal.durable.model;

import java.util.Objects;

/**
 * Holds the part of a {@link TaskRecord} that makes the task a schedule, which is a task that runs repeatedly. A store
 * must return both texts unchanged.
 *
 * @param rule the timings and the progress of the schedule, in a format that only HA Task reads
 * @param arguments the serialized arguments of each run; empty in a {@linkplain TaskRecord#summary summary}
 */
public record StoredRecurrence(String rule, String arguments) {

    /** Creates the value. Neither text may be null. */
    public StoredRecurrence {
        Objects.requireNonNull(rule);
        Objects.requireNonNull(arguments);
    }
}
