package org.hatask;

import java.time.Instant;

/**
 * Nobody could begin a schedule when it was due, as all nodes were down or busy, or the task was paused. Published on the node that
 * begins it now, or sees that it is left out.
 *
 * @param task name of the task
 * @param schedule its id among the schedules of the task; empty for what {@code @Scheduled} says
 * @param plannedTime the first planned time that was missed
 * @param times how many have passed since, this one included; at most 10000 are counted
 * @param misfire what becomes of them
 */
public record ScheduleMissedEvent(String task, String schedule, Instant plannedTime, int times, Misfire misfire) {}
