package org.hatask;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Manages schedules that the application creates at run time, for example one per customer. An instance is available as a bean.
 *
 * <pre>
 * schedules.put("reports.daily", customerId, Timing.cron("0 0 6 * * *", zone), customerId);
 * </pre>
 *
 * <p>Schedules are kept in the task store and belong to the cluster. Each scheduled time causes one run, on any node that may execute
 * the task.
 *
 * <p>An id is no permission: the methods do not check whose schedule it is. Build the id from the logged-in user, and never take the whole
 * id from a request.
 *
 * <p>All methods are thread-safe. They access the task store, may block, and throw {@link TaskStoreException} if the store does not
 * respond. At startup, call them from an {@code ApplicationRunner}, because {@code @PostConstruct} is too early.
 *
 * <p>Every change commits and rolls back with a transaction that a {@linkplain TaskSubmission#submit submission} would join. Until then,
 * the schedule is locked and submits no run, and {@link #find(String, String) find} and {@link #list} do not return the change. A conflict between transactions
 * throws Spring's {@code ConcurrencyFailureException}. In a read-only transaction, the change is written right after the commit.
 *
 * <p>In any other transaction, such as one on a second database, a change throws {@link HaTaskRejectedException}, because a crash after the
 * commit would lose it. Submit a durable task there, and let that task make the change outside a transaction.
 */
public interface HaSchedules {

    /**
     * Creates a schedule, or replaces the schedule with the same task and id, even during a run. If nothing differs, the existing
     * schedule continues unchanged. A schedule that has {@linkplain HaSchedule#ended ended} continues from now if the timing has further times.
     *
     * <p>If the timing has a {@linkplain Timing#start start}, its first scheduled time is due even if it lies up to 24 hours in the past,
     * unless the second time has passed too, or this schedule has run that time or a later one, also before a removal. So each call with
     * a fresh "now" causes a run. That time is not due either if a later time is already waiting, or an operator has overridden the
     * timing. A run of {@link #runNow(String, String, Instant) runNow} does not count as a run of that time. Pauses and
     * {@link Misfire#SKIP} apply as usual.
     *
     * <p>If a new start or end excludes a missed time, that time and the later missed times are dropped. A run that is already stored as
     * a task still runs. Missed times are kept across at most 100 changes of the timing.
     *
     * <p>The schedule stores the thread's registered values, such as a tenant, and each run gets them. The MDC, the trace and the user are
     * not stored. A stored value that this thread does not have is kept, and a new value alone causes no run. To change a stored value,
     * {@linkplain #remove remove} the schedule first.
     *
     * @param task the name of a task with {@link Delivery#DURABLE}
     * @param id 1 to 150 characters, unique among the schedules of the task
     * @param timing determines the scheduled times
     * @param arguments the arguments of the method, also for a stored run that has not started, unless its time lies before the start
     * @return the schedule after the change
     * @throws IllegalArgumentException if this node has no such durable task, the arguments do not match its parameters, the id or
     *     the cron expression is invalid, the interval or period exceeds 1000 years, the task's limit is ordered, or its method security
     *     needs a user, which a scheduled run does not have
     * @throws HaTaskRejectedException if a registered value differs from the stored one or cannot be copied, the values are too long, or
     *     the task store cannot join the writable transaction
     */
    HaSchedule put(String task, String id, Timing timing, @Nullable Object... arguments);

    /** Returns the schedule that {@code @Scheduled} declares for the task with this name, or an empty value if there is none. */
    default Optional<HaSchedule> find(String task) {
        return find(task, "");
    }

    /**
     * Returns a schedule, or an empty value if there is none.
     *
     * @param task the name of the task
     * @param id the id of the schedule; empty for the schedule of {@code @Scheduled}
     */
    Optional<HaSchedule> find(String task, String id);

    /**
     * Returns the first page of schedules, in the order of {@link #list(String, HaSchedule, int)}.
     *
     * @param task the task name to select, or null for all names
     * @param atMost the page size, 1 to 1000
     * @throws IllegalArgumentException if the page size is out of range
     */
    default List<HaSchedule> list(@Nullable String task, int atMost) {
        return list(task, null, atMost);
    }

    /**
     * Returns one page of schedules, ordered by id and then by task name. The schedules of {@code @Scheduled} therefore come first.
     *
     * @param task the task name to select, or null for all names
     * @param after the last schedule of the previous page, even if it has been removed since; null for the first page
     * @param atMost the page size, 1 to 1000; a shorter page is the last one
     * @throws IllegalArgumentException if the page size is out of range
     */
    List<HaSchedule> list(@Nullable String task, @Nullable HaSchedule after, int atMost);

    /**
     * Starts an extra run of a {@code @Scheduled} task, as {@link #runNow(String, String, Instant)} does without a time.
     *
     * @param task the name of the task
     * @return the schedule after the run was stored
     * @throws IllegalArgumentException if the task has no schedule of {@code @Scheduled}
     * @throws IllegalStateException if another run has not finished
     */
    default HaSchedule runNow(String task) {
        return runNow(task, "", null);
    }

    /**
     * Starts an extra run of a schedule, also of a {@linkplain #pause(String, String) paused} one, and does not wait for it. The scheduled times do not
     * change.
     *
     * <p>In a read-only transaction, the schedule must already be stored, because a {@link #put} in that transaction is
     * written only after the commit.
     *
     * @param task the name of the task
     * @param id the id of the schedule; empty for the schedule of {@code @Scheduled}
     * @param scheduledTime the {@link TaskContext#scheduledTime()} of the run, or null for now. With null, a run that already waits
     *     starts instead
     * @return the schedule after the run was stored; the run may already have started or finished
     * @throws IllegalArgumentException if there is no such schedule, or the time is in the future
     * @throws IllegalStateException if another run has not finished, because runs do not overlap; or if a run for this time has an
     *     unresolved failure, which you repeat with {@link HaTasks#retry}
     */
    HaSchedule runNow(String task, String id, @Nullable Instant scheduledTime);

    /**
     * Pauses a {@code @Scheduled} task, as {@link #pause(String, String)} does. The schedules that {@link #put} has stored continue.
     *
     * @param task the name of the task
     * @return false if the task has no schedule of {@code @Scheduled}
     */
    default boolean pause(String task) {
        return pause(task, "");
    }

    /**
     * Stops the scheduled runs of one schedule on all nodes, until {@link #resume(String, String) resume} is called. The pause outlasts restarts, deployments and
     * {@link #put}. A run that has started finishes, with its retries, and so may a run that starts within 200 ms. Other schedules and
     * calls of the task continue. Pausing a paused schedule changes nothing.
     *
     * @param task the name of the task
     * @param id the id of the schedule; empty for the schedule of {@code @Scheduled}
     * @return true if the schedule exists, even if it was already paused
     * @throws HaException if this node has no task store
     */
    boolean pause(String task, String id);

    /**
     * Ends the pause of a {@code @Scheduled} task, as {@link #resume(String, String)} does.
     *
     * @param task the name of the task
     * @return false if the task has no schedule of {@code @Scheduled}
     */
    default boolean resume(String task) {
        return resume(task, "");
    }

    /**
     * Ends the {@linkplain #pause(String, String) pause} of one schedule, if it has one. The task's {@link Misfire} applies to the scheduled times that have
     * passed meanwhile, so by default one run makes up for them. If an operator has paused the whole task name, that pause stays.
     *
     * @param task the name of the task
     * @param id the id of the schedule; empty for the schedule of {@code @Scheduled}
     * @return true if the schedule exists, even if it was not paused
     * @throws HaException if this node has no task store
     */
    boolean resume(String task, String id);

    /**
     * Removes a schedule. Cancels a waiting run. An attempt in progress may finish, and is repeated after a shutdown or a crash.
     * Under {@link Misfire#RUN_ALL}, a failed run stays unresolved, and its {@linkplain HaTasks#retry retry} continues.
     *
     * @return false if there was no such schedule
     * @throws IllegalArgumentException if the id is empty; a schedule of {@code @Scheduled} exists for as long as a node declares it
     */
    boolean remove(String task, String id);
}
