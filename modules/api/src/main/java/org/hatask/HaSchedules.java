package org.hatask;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Schedules that the application makes while it runs, such as one for each customer, beside those of {@code @Scheduled}; a bean to
 * inject. They are kept in the store of durable tasks and belong to the cluster: each planned time is one run, on whatever node. All
 * methods are thread-safe, ask the store and may block for it, and throw {@link TaskStoreException} when it does not answer.
 *
 * <p>In an open transaction, {@link #put} and {@link #remove} take effect only if that transaction commits. Until then no method of
 * this interface sees the change.
 */
public interface HaSchedules {

    /**
     * Keeps a schedule. One of the same task and id becomes this one, also while it runs; if nothing of it changes it goes on as it was.
     *
     * @param task name of a task with {@code delivery = DURABLE}
     * @param id 1 to 150 characters, unique among the schedules of the task
     * @param arguments those of its method, the same for each run
     * @throws IllegalArgumentException when this node has no such durable task, the arguments do not fit its parameters, or the cron
     *     expression cannot be understood
     */
    HaSchedule put(String task, String id, Timing timing, @Nullable Object... arguments);

    /** @param id empty for what {@code @Scheduled} says */
    Optional<HaSchedule> find(String task, String id);

    /** All schedules of the cluster, those of {@code @Scheduled} first. */
    List<HaSchedule> list();

    /**
     * Ends a schedule; a run that goes on may end.
     *
     * @return false when there was none
     * @throws IllegalArgumentException if the id is empty: a schedule of {@code @Scheduled} exists as long as a node declares it
     */
    boolean remove(String task, String id);
}
