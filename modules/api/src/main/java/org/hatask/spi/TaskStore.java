package org.hatask.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Where durable tasks are kept. Every decision about a task is made outside, as a new {@link TaskRecord}; the store only makes
 * sure that a record takes the place of no other than the one it was made from. The stores of this project all pass
 * {@code TaskStoreConformanceTest}, which is among its tests and not published: an implementation of one's own takes a copy.
 *
 * <p>Thread-safe. Methods block, and throw {@link StoreUnavailableException} when the store does not answer in reasonable
 * time, after which nothing is known of what they did; any other {@link org.hatask.TaskStoreException} means that nothing was
 * done. A record that cannot be read is left out everywhere, set aside, logged once and counted in {@link #counts}.
 */
public interface TaskStore extends AutoCloseable {

    /** The time of the store's own clock: the only one by which times of records are written and compared. */
    Instant now();

    /** Whether all nodes of the cluster see what is kept here. */
    default boolean isShared() {
        return true;
    }

    /** Returns whether the store encrypts the values of tasks, as {@code ha.task-store.encrypt} requires. */
    default boolean encrypts() {
        return false;
    }

    /** Whether the record is small enough to be kept. */
    boolean fits(TaskRecord task);

    /**
     * Keeps new tasks, or finds those that were submitted before with the same name and idempotency key.
     *
     * @param tasks with version 0; their ids are new
     * @return for every task the record that is kept, with its version; another than the given one where the key was known
     * @throws org.hatask.TaskStoreException when one of them is too large or the store is full; none is kept then
     */
    List<TaskRecord> submit(List<TaskRecord> tasks);

    /**
     * Returns whether {@link #submit} on this thread now writes in an open transaction of the application. If not, the caller delays a
     * submission until the thread's transaction has committed.
     */
    default boolean joinsTransaction() {
        return false;
    }

    /** The tasks with these ids; those that are not kept are missing. In no order. */
    List<TaskRecord> find(Collection<String> ids);

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that {@link #find(Collection)} would return. */
    default List<TaskRecord> summaries(Collection<String> ids) {
        return find(ids).stream().map(TaskRecord::summary).toList();
    }

    /** The task of this name that was submitted with this idempotency key; empty when none is kept. */
    Optional<TaskRecord> find(String task, String key);

    /**
     * Changes tasks, each only if the store still has it in the version of the given record; that then becomes one more.
     *
     * @return for every task whether it was changed
     */
    List<Boolean> replace(List<TaskRecord> changed);

    // Workers

    /**
     * Lets a worker hold tasks, for as long as its lease is renewed.
     *
     * @param worker {@code <incarnation>.<number>}, never used before
     */
    void register(String worker, Duration lease);

    /**
     * Prolongs the lease to this time from now.
     *
     * @return false when the worker is not registered: its tasks may have been given to others
     */
    boolean renew(String worker, Duration lease);

    /** Ends the registration of the worker; what it holds is {@link #abandoned} from now on. */
    void release(String worker);

    /**
     * Ends the registrations whose lease has run out.
     *
     * @param latest none of them if the store's clock is later than this, since then it was set
     */
    void expire(Instant latest);

    /** The workers registered now. */
    Set<String> workers();

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that the worker has claimed. */
    List<TaskRecord> heldBy(String worker);

    /** Returns tasks claimed by a worker that is not registered. May return fewer than exist, if their payloads are large. */
    List<TaskRecord> abandoned(int atMost);

    /** Returns waiting tasks whose time to live is over. May return fewer than exist, if their payloads are large. */
    List<TaskRecord> outdated(int atMost);

    /**
     * Gives tasks that are due and not paused to the worker, those due longest first. As far as {@link ClaimRequest#give} begins their
     * attempts, the store may do so in the same write: that is up to it, task by task. Where workers that ask at the same time would come
     * in each other's way, it lets them in by turns.
     *
     * @return them, RUNNING or LEASED; none when the worker is not registered
     */
    List<TaskRecord> claim(ClaimRequest request);

    /**
     * Calls the listener, quickly and on any thread, when something may have changed that concerns this node: for stores that
     * can tell. Others are looked at from time to time.
     */
    default void addListener(Runnable listener) {}

    // Operators

    /** From now on gives out no task of this name. */
    void pause(String task);

    /** Gives out tasks of this name again. */
    void resume(String task);

    /** Names of the tasks that are paused. */
    Set<String> paused();

    /** Counts the stored tasks by name and state. A store may stop each count at {@link TaskCounts#CAP}. */
    TaskCounts counts();

    /**
     * How many tasks are PENDING or in RETRY_WAIT, whenever they are due, by name and signature. In no order. It is asked every
     * few seconds, and a store may stop each count at {@link TaskCounts#CAP}.
     */
    List<WaitingTasks> waiting();

    /** Returns one page of {@linkplain TaskRecord#summary summaries} that the query {@linkplain TaskQuery#wants wants}, the last submitted first. */
    List<TaskRecord> list(TaskQuery query);

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that have a recurrence, the last submitted first. */
    List<TaskRecord> schedules(int atMost);

    /** Returns the oldest {@linkplain TaskRecord#failedAt unresolved failures} of each task name, in no order. Polled by every node. */
    List<FailedRun> failedRuns(int atMostPerName);

    /**
     * Deletes final tasks that ended before this time, except those with an unresolved failure.
     *
     * @return how many
     */
    int prune(Instant endedBefore, int atMost);

    /**
     * Does a bounded amount of the store's own maintenance. Every node calls it from time to time.
     *
     * @return whether more may be left to do
     */
    default boolean tidy() {
        return false;
    }

    /**
     * Does a bounded part of the work of finding tasks that this node has no key for, and of encrypting tasks with the current key. Every
     * node calls it about once a second.
     *
     * @return whether more work is due at once
     */
    default boolean checkKeys() {
        return false;
    }

    /** Returns, without blocking, how many open tasks {@link #checkKeys} has found that this node has no key for. */
    default long withoutKey() {
        return 0;
    }

    /** Leaves alone what it was given from outside, such as a data source. */
    @Override
    void close();
}
