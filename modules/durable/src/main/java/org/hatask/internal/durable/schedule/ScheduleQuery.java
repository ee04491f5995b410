package org.hatask.internal.durable.schedule;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Selects a page of schedules, ordered by id and then by task name. The schedules of {@code @Scheduled} therefore come first. With a text, the
 * schedules that have exactly this id precede all others.
 *
 * @param text a part of the id or of the task name, in any case; empty for all schedules
 * @param after the identity of the last schedule of the previous page; null for the first page
 * @param endedSince also selects the schedules of {@code @Scheduled} that have ended at this time or later; null for no ended schedules
 */
public record ScheduleQuery(
        String text,
        Filter filter,
        Schedule.@Nullable Identity after,
        int atMost,
        @Nullable Instant endedSince) {

    /** Selects schedules by their condition. */
    public enum Filter {
        ALL,
        /** The schedule has an unresolved failure. */
        FAILED,
        /** The schedule or its whole task name is paused. */
        PAUSED
    }

    public ScheduleQuery(String text, Filter filter, Schedule.@Nullable Identity after, int atMost) {
        this(text, filter, after, atMost, null);
    }
}
