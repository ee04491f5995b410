package org.hatask.internal.durable.schedule;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Stores the schedules, in the database of the {@link TaskStore} and with its exceptions. A row that cannot be read is left out of all
 * results. A <em>summary</em> is a schedule without its arguments, context and task key, and must not be written. Thread-safe.
 */
public interface ScheduleStore {

    /** The new content of a schedule, with the writes of tasks that must commit together with it. */
    record Change(Schedule schedule, List<TaskRecord> newTasks, List<TaskChange> changedTasks) {

        public Change(Schedule schedule) {
            this(schedule, List.of(), List.of());
        }
    }

    /** Inserts the schedule unless its identity exists. Joins a transaction as {@link TaskStore#submit} does. */
    void insert(Schedule schedule);

    /** Works like {@link #insert}, and returns the row that has the identity afterwards. A joined transaction locks that row. */
    Optional<Schedule> insertAndFind(Schedule schedule);

    /**
     * Waits for the lock of a row, and writes the change that the rule returns, if any. Joins a transaction as {@link #insert} does.
     *
     * @param rule may run several times, and must not access the store or throw
     * @return the result of the rule, or the unchanged schedule if one of the tasks has changed or is locked; empty without a row
     */
    Optional<Change> change(Schedule.Identity identity, Function<Schedule, Optional<Change>> rule);

    /** Works like {@link #change}, and saves a read, for a schedule that {@link #find} has just returned. */
    Optional<Change> changeFound(Schedule.Identity identity, Function<Schedule, Optional<Change>> rule);

    /** Writes the schedule unless it has changed or is locked, and returns whether it was written. */
    default boolean update(Schedule schedule) {
        return !updatePage(List.of(new Change(schedule))).isEmpty();
    }

    /**
     * Writes the changes of a page of different schedules in one transaction. Leaves out a change if its schedule or one of its tasks has
     * changed or is locked.
     *
     * @return the changes that were written
     */
    List<Change> updatePage(List<Change> changes);

    /** Deletes the schedule unless it has changed or is locked. */
    void delete(Schedule schedule);

    Optional<Schedule> find(Schedule.Identity identity);

    /** Finds a page of schedules with one read. Leaves out schedules with large arguments, which need {@link #find}. */
    List<Schedule> findPage(List<Schedule.Identity> identities);

    /** Returns the summaries of a page of schedules, with one read. */
    List<Schedule> summaries(List<Schedule.Identity> identities);

    /** Returns all rows with an empty id. */
    List<Schedule> declared();

    /** Returns a checksum of the rows with an empty id, including the unreadable ones. Runs do not change the checksum. */
    long declaredChecksum();

    /** Returns summaries of the selected schedules of one task, or with null of all tasks. */
    List<Schedule> list(@Nullable String task, ScheduleQuery query);

    /**
     * Returns two pages of summaries: the schedules that are due first, and the schedules that have a run.
     *
     * @param until the latest due time to return
     * @param afterRunId the highest run id of the previous page; empty for the first page
     */
    List<Schedule> poll(Instant until, String afterRunId, int pageSize);

    /**
     * Locks a page of the schedules that are due first, and writes the changes that the rule returns in the same transaction. Skips the
     * locked rows and those with an empty id.
     *
     * @param onLocked receives each row of the page, also if it is too large or corrupt, so that the rule does not get it
     * @param rule may run several times, and must not access the store
     * @return the changes that were written
     */
    List<Change> changeDue(
            Instant until,
            int pageSize,
            Consumer<Schedule.Identity> onLocked,
            Function<Schedule, Optional<Change>> rule);

    /** Returns whether the task waits or runs, even if this node cannot decrypt the task. */
    boolean isOpen(String taskId);
}
