package org.hatask.spi;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Stores durable tasks and schedules. A bean of this type replaces the built-in store. The engine makes every decision about a task and
 * writes it as a new {@link TaskRecord}; the store only ensures that a record replaces the version from which it was made. Test an
 * implementation with {@code org.hatask.test.TaskStoreConformanceTest} from {@code ha-store-tests}.
 *
 * <p>An implementation must be thread-safe. Methods may block. They throw {@link StoreUnavailableException} if the store does not respond
 * in reasonable time, and the effect of the call is then unknown. Any other {@link org.hatask.TaskStoreException} means that the call had
 * no effect. No argument or result is null. A record that cannot be read is left out of all results, logged once and counted in
 * {@link #counts}.
 */
public interface TaskStore extends AutoCloseable {

    /** Returns the time of the store's clock, in whole milliseconds. All times in records are written and compared by this clock. */
    Instant now();

    /** Returns whether all nodes of the cluster see the same data. */
    default boolean isShared() {
        return true;
    }

    /** Returns whether the store encrypts the values of tasks, as {@code ha.task-store.encrypt} requires. */
    default boolean encrypts() {
        return false;
    }

    /** Returns whether the record is small enough to be stored. Must not block. */
    boolean fits(TaskRecord task);

    /**
     * Stores new tasks. A task whose name and idempotency key are already stored is not stored again.
     *
     * @param tasks records with version 0 and new ids
     * @return the stored record of each task, with its version and in the same order; for a known key, the earlier record
     * @throws org.hatask.TaskStoreException if a task is too large, which the message names, or the store is full; no task is stored
     */
    List<TaskRecord> submit(List<TaskRecord> tasks);

    /**
     * Returns whether {@link #submit} on this thread now writes in an open transaction of the application. If not, the caller delays a
     * submission until the thread's transaction has committed.
     */
    default boolean joinsTransaction() {
        return false;
    }

    /** Returns the tasks with these ids, in any order. Unknown ids are left out. */
    List<TaskRecord> find(Collection<String> ids);

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that {@link #find(Collection)} would return. */
    default List<TaskRecord> summaries(Collection<String> ids) {
        return find(ids).stream().map(TaskRecord::summary).toList();
    }

    /** Returns the task with this name and idempotency key. Both are compared exactly. */
    Optional<TaskRecord> find(String task, String key);

    /**
     * Replaces each task whose stored version equals the version of the given record, and increments the stored version by one.
     *
     * @return whether each task was replaced, in the same order
     */
    List<Boolean> replace(List<TaskRecord> changed);

    // Workers

    /**
     * Registers a worker, which may then claim tasks.
     *
     * @param worker a new id of the form {@code <incarnation>.<number>}
     * @param lease the time from now after which {@link #expire} removes the worker
     */
    void register(String worker, Duration lease);

    /**
     * Extends the lease of a worker to this time from now.
     *
     * @return false if the worker is not registered; other workers may then have claimed its tasks
     */
    boolean renew(String worker, Duration lease);

    /** Removes the registration of the worker. Its claimed tasks become {@linkplain #abandoned abandoned}. */
    void release(String worker);

    /**
     * Removes the registrations whose lease has expired.
     *
     * @param latest if the store's clock is later than this, the clock has jumped, and no registration is removed
     */
    void expire(Instant latest);

    /** Returns the ids of the registered workers. */
    Set<String> workers();

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that the worker has claimed. */
    List<TaskRecord> heldBy(String worker);

    /** Returns tasks claimed by a worker that is not registered. May return fewer than exist, if their payloads are large. */
    List<TaskRecord> abandoned(int atMost);

    /** Returns waiting tasks whose time to live is over. May return fewer than exist, if their payloads are large. */
    List<TaskRecord> outdated(int atMost);

    /**
     * Claims tasks for a worker, earliest due time first. A task qualifies if it {@linkplain TaskRecord#isDue is due}, its name is not paused
     * and the request {@linkplain ClaimRequest#matches matches} it. The store replaces each task atomically with {@link ClaimRequest#claim}, or
     * with {@link TaskRecord#leasedTo} if it cannot record the start in the same write.
     *
     * @return the claimed tasks with their new versions, RUNNING or LEASED; empty if the worker is not registered
     */
    List<TaskRecord> claim(ClaimRequest request);

    /**
     * Adds a listener that the store may call, on any thread, when tasks have changed. The listener returns quickly. This only reduces
     * latency, because the engine also polls.
     */
    default void addListener(Runnable listener) {}

    // Operators

    /** Stops all claims of tasks with this name. Does nothing if the name is already paused. */
    void pause(String task);

    /** Allows claims of tasks with this name again. Does nothing if the name is not paused. */
    void resume(String task);

    /** Returns the paused task names. */
    Set<String> paused();

    /** Counts the stored tasks by name and state. A store may stop each count at {@link TaskCounts#CAP}. */
    TaskCounts counts();

    /**
     * Counts the tasks that are PENDING or in RETRY_WAIT, due or not, by name and signature and in any order. The engine calls this every
     * few seconds. A store may stop each count at {@link TaskCounts#CAP}.
     */
    List<WaitingTasks> waiting();

    /** Returns one page of {@linkplain TaskRecord#summary summaries} that the query {@linkplain TaskQuery#matches matches}, the last submitted first. */
    List<TaskRecord> list(TaskQuery query);

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that have a recurrence, the last submitted first. */
    List<TaskRecord> schedules(int atMost);

    /** Returns the oldest {@linkplain TaskRecord#failedAt unresolved failures} of each task name, in no order. Polled by every node. */
    List<FailedRun> failedRuns(int atMostPerName);

    /**
     * Deletes final tasks that finished before this time, and their idempotency keys. Tasks with an unresolved failure stay.
     *
     * @return the number of deleted tasks
     */
    int prune(Instant endedBefore, int atMost);

    /**
     * Does a bounded amount of the store's own maintenance. Every node calls this method from time to time.
     *
     * @return whether more may be left to do
     */
    default boolean runMaintenance() {
        return false;
    }

    /**
     * Does a bounded part of the work of finding tasks that this node has no key for, and of encrypting tasks with the current key. Every
     * node calls this method about once a second.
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

    /** Releases the resources of the store, but not those that it was given, such as a data source. */
    @Override
    void close();
}
