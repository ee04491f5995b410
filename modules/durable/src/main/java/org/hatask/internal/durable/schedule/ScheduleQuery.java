package org.hatask.internal.durable.schedule;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Selects a page of schedules, ordered by id and then by task name. The schedules of {@code @Scheduled} therefore come first.
 *
 * @param text a part of the id or of the task name, in any case; empty for all schedules
 * @param onlyFailed whether a schedule must have an unresolved failure
 * @param after the identity of the last schedule of the previous page; null for the first page
 * @param endedSince also selects the schedules of {@code @Scheduled} that have ended at this time or later; null for no ended schedules
 */
public record ScheduleQuery(
        String text,
        boolean onlyFailed,
        Schedule.@Nullable Identity after,
        int atMost,
        @Nullable Instant endedSince) {

    public ScheduleQuery(String text, boolean onlyFailed, Schedule.@Nullable Identity after, int atMost) {
        this(text, onlyFailed, after, atMost, null);
    }
}
