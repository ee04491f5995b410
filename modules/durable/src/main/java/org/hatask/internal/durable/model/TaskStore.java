package org.hatask.internal.durable.model;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * Stores durable tasks. The implementation is in the JDBC module. The rules for changes of a task are in the
 * engine, and the store applies them under a row lock.
 *
 * <p>A <em>task</em> is here one stored call, and its <em>name</em> identifies the method.
 * A <em>worker</em> is the registration under which a node, master or not, executes tasks. A
 * worker <em>claims</em> a task to reserve the task for itself. The registration has a <em>lease</em>: it expires
 * unless the node renews it, and other workers may then take over the claimed tasks.
 *
 * <p>An implementation must be thread-safe. Methods may block. They throw {@link StoreUnavailableException} if the
 * store does not respond in reasonable time, and the effect of the call is then unknown. Any other {@link
 * org.hatask.TaskStoreException} means that the call had no effect. No argument or result is null. A record that cannot
 * be read is left out of all results, logged once and counted in {@link #counts}.
 */
public interface TaskStore extends AutoCloseable {

    /** Returns the time of the store's clock, in whole milliseconds. All times in records are written and compared by this clock. */
    Instant now();

    /**
     * Returns a view of this store that uses reserved connections. Claims, outcomes and task recovery use this view, so that they never
     * wait behind the application's submissions or an operator's queries. No request of the application or of an operator
     * may use this view. The view is closed with this store.
     */
    TaskStore reserved();

    /** Returns whether the record is within the store's size limit for one task. Must not block. */
    boolean fits(TaskRecord record);

    /** Describes the limit of {@link #fits}, as a phrase that follows a number of characters. Must not block. */
    String describeSizeLimit();

    /** Throws if {@link #submit} would reject a value of the task. Does not access the database. */
    void requireStorable(TaskRecord task);

    /**
     * Stores new tasks. A task whose name and idempotency key are already stored is not stored again.
     *
     * @param tasks records with new ids
     * @return the stored record of each task, in the same order; for an idempotency key that an earlier call has stored, the earlier
     *     record {@linkplain TaskRecord#withoutValues without its values}
     * @throws org.hatask.TaskStoreException if a task is too large, which the message names; no task is stored
     * @throws org.hatask.HaTaskRejectedException if the check refuses a duplicate. No task is stored, and a transaction of the
     *     application can still commit
     */
    List<TaskRecord> submit(List<TaskRecord> tasks, DuplicateCheck check);

    /** Stores new tasks, and allows every duplicate. */
    default List<TaskRecord> submit(List<TaskRecord> tasks) {
        return submit(tasks, DuplicateCheck.NONE);
    }

    /**
     * Returns whether a call of {@link #submit} on the current thread would become part of the application's open
     * transaction. If the result is false and the thread has a transaction, the engine calls {@code submit} only after
     * the commit.
     */
    boolean joinsTransaction();

    /** Returns whether the store joins every writing transaction on this data source. Does not access the database. */
    boolean joinsTransactionsOf(DataSource dataSource);

    /** Returns the tasks with these ids, in any order. Unknown ids are left out. */
    List<TaskRecord> find(Collection<String> ids);

    /** Like {@link #find(Collection)}, but returns {@linkplain TaskRecord#summary summaries}, which omit the large values of a task. */
    List<TaskRecord> summaries(Collection<String> ids);

    /** Returns the number of bytes of the values that {@link #find(Collection)} would read, by id, also of unreadable records. Unknown ids are left out. */
    Map<String, Long> sizes(Collection<String> ids);

    /** Returns the task with this name and idempotency key. Both are compared exactly. */
    Optional<TaskRecord> find(String taskName, String idempotencyKey);

    /** Like {@link #find(String, String)}, but returns the task {@linkplain TaskRecord#withoutValues without its values}. */
    Optional<TaskRecord> findWithoutValues(String taskName, String idempotencyKey);

    /**
     * Stores successes without reading the tasks. Skips a task if its claim has ended, its cancellation was requested or its row is
     * locked. A repeated call therefore changes nothing.
     *
     * @param succeeded SUCCEEDED records with different ids
     * @return the ids of the written tasks
     */
    Set<String> succeed(List<TaskRecord> succeeded);

    /**
     * Locks the tasks, applies the rule to each, and writes what has changed, in one transaction of the store. Skips the tasks whose rows
     * are locked. Succeeded and cancelled tasks never change.
     *
     * @param rule returns its argument to change nothing. May run again after a rollback, and may call no method of the store but {@link
     *     #now} and {@link #fits}
     * @param handlers returns a new task without an idempotency key, which is stored together with the change and regardless of its size
     * @return the stored changes
     */
    List<TaskChange> change(
            Collection<String> ids,
            UnaryOperator<TaskRecord> rule,
            Function<TaskChange, Optional<TaskRecord>> handlers);

    /** Changes tasks with a rule that fails no task, and skips locked rows. */
    default List<TaskChange> change(Collection<String> ids, UnaryOperator<TaskRecord> rule) {
        return change(ids, rule, change -> Optional.empty());
    }

    /** Changes one task with a rule that does not fail the task, and waits if its row is locked. */
    Optional<TaskChange> change(String id, UnaryOperator<TaskRecord> rule);

    /**
     * Cancels a task in the application's transaction, which must be open and {@linkplain #joinsTransaction joinable}. The commit fails
     * if the task succeeds first.
     *
     * @param onCommitted receives the changed task after the commit
     * @return false if the task does not exist or does not {@linkplain TaskRecord#allowsCancel allow this}
     */
    boolean cancelInTransaction(String id, Consumer<TaskRecord> onCommitted);

    // Workers

    /** Returns the store of the workers. Does not block. */
    WorkerStore workers();

    /** Returns the {@linkplain TaskRecord#summary summaries} of the tasks that the worker has claimed. */
    List<TaskRecord> heldBy(String worker);

    /**
     * Returns tasks claimed by a worker that is not registered. May return fewer than exist, if their payloads are large.
     *
     * @param skipped the ids of the tasks to leave out. Neither they nor their payloads count towards a maximum
     */
    List<TaskRecord> abandoned(int atMost, Set<String> skipped);

    /** Returns waiting tasks whose time to live has expired. May return fewer than exist, if their payloads are large. */
    List<TaskRecord> outdated(int atMost);

    /**
     * Claims tasks for a worker, in the {@linkplain ClaimRequest#order order of the request}. A task qualifies if it
     * {@linkplain TaskRecord#isDue is due}, its name is not paused and the request lists its name. The store
     * replaces each task atomically with {@link ClaimRequest#claim}. It stops early if the tasks are large, see {@link
     * ClaimRequest#isFilledBy}.
     *
     * @return the claimed tasks; empty if the worker is not registered
     */
    default List<TaskRecord> claim(ClaimRequest request) {
        return claim(request, () -> {});
    }

    /**
     * Claims tasks like {@link #claim(ClaimRequest)}. A claim never waits for the lock of a limit or a key.
     *
     * @param retrySoon runs on the calling thread if the claim has left out tasks because another claim holds their lock for a moment
     */
    List<TaskRecord> claim(ClaimRequest request, Runnable retrySoon);

    /** Returns false if no claim could find a task of these names now, because none is due or its name is paused. Only reads. */
    boolean mayHaveDue(Collection<String> taskNames);

    /**
     * Returns the heads of the queues of these names. Only reads.
     *
     * @return empty while a claim is cheaper than this read
     */
    Optional<List<QueueHead>> heads(Collection<String> taskNames);

    // Flow control

    /**
     * Stores a task that has an idempotency key, in place of the task that owns it. Joins a transaction as {@link #submit} does.
     *
     * <ul>
     *   <li>If the owner is PENDING or in RETRY_WAIT, it keeps its id and gets the arguments, context, due time, time to live, key and priority of
     *       the given task, and a new set of attempts. Its progress, checkpoint and failure are cleared, and its predecessor stays.
     *   <li>Otherwise the given task is stored and becomes the owner. If the former owner is RUNNING, it is recorded as the
     *       {@linkplain TaskFlow#predecessor predecessor}. A former owner that has never started passes on its own
     *       predecessor.
     * </ul>
     *
     * @param task a record with a new id
     * @return the stored record that now owns the idempotency key
     * @throws org.hatask.HaTaskRejectedException if the check refuses the task, with the same effects as in {@link #submit}
     */
    TaskRecord replaceWaiting(TaskRecord task, DuplicateCheck check);

    /** Replaces any owner. */
    default TaskRecord replaceWaiting(TaskRecord task) {
        return replaceWaiting(task, DuplicateCheck.NONE);
    }

    /**
     * Deletes the {@linkplain Transitions#placeholder placeholders} of the tasks and {@linkplain #submit submits} the tasks, in one
     * transaction of the store. A placeholder that was cancelled or claimed meanwhile stays, in place of its task.
     */
    List<TaskRecord> replacePlaceholders(List<TaskRecord> tasks, DuplicateCheck check);

    /** Works like {@link #replacePlaceholders}, but stores the task like {@link #replaceWaiting}. */
    TaskRecord replacePlaceholderAndWaiting(TaskRecord task, DuplicateCheck check);

    /** Deletes the placeholders with these ids, unless they were cancelled or claimed. */
    void deletePlaceholders(List<String> ids);

    /** Returns the values that operators have set, by the name of the limit. */
    Map<String, LimitOverride> limitOverrides();

    /**
     * Stores an operator's values for a limit.
     *
     * @param override null to restore the declared values
     */
    void overrideLimit(String name, @Nullable LimitOverride override);

    // Operators

    /** Stops all claims of tasks with this name. Does nothing if the name is already paused. */
    void pause(String taskName);

    /** Allows claims of tasks with this name again. Does nothing if the name is not paused. */
    void resume(String taskName);

    /** Returns the paused task names. */
    Set<String> paused();

    /** Counts the stored tasks by name and state. Each count stops at {@link TaskCounts#CAP}. */
    TaskCounts counts();

    /**
     * Counts the tasks of one name in each of the states, including zeros. Each count stops at {@link TaskCounts#CAP}.
     *
     * @param states not empty
     */
    Map<TaskState, Long> count(String taskName, Set<TaskState> states);

    /**
     * Counts the tasks that are PENDING or in RETRY_WAIT, due or not, by name and in any order. The engine calls this every
     * few seconds. Each count stops at {@link TaskCounts#CAP}.
     */
    List<WaitingTasks> waiting();

    /** Returns the names that have a due task and are not paused. A name without waiting tasks costs nothing. */
    Set<String> dueNames();

    /**
     * Returns the {@linkplain TaskRecord#summary summary} of the first task in the order of priority and due time, among the due tasks of
     * this name that this node can decrypt. Ignores limits and pauses.
     */
    Optional<TaskRecord> firstDue(String taskName);

    /**
     * Returns for each key the {@linkplain TaskRecord#summary summary} of the task that holds the first place in the key's order. That
     * task is open or halts the key. Leaves out a key without such a task.
     *
     * @param taskNames the names that share the order
     * @param keys the empty key stands for the tasks without a key
     */
    Map<String, TaskRecord> firstOfKeys(Collection<String> taskNames, Set<String> keys);

    /** Returns the groups of the {@linkplain TaskRecord#isUnreadable unreadable} tasks, in any order. */
    List<UnreadableGroup> unreadableGroups();

    /** Returns the ids of the first tasks in a group: those that are due, and then the oldest. */
    List<String> unreadable(UnreadableGroup group, int atMost);

    /** Returns one page of {@linkplain TaskRecord#summary summaries} that the query {@linkplain TaskQuery#matches matches}, in its order. */
    List<TaskRecord> list(TaskQuery query);

    /** Returns the store that takes samples, which uses the same connections. Does not block. */
    SampleStore samples();

    /** Returns the checkpoints and the progress of the tasks. */
    JournalStore journal();

    /**
     * Returns a checksum for each name that has {@linkplain #failedRuns unresolved failures}, parked tasks or quarantined tasks. The
     * checksum changes when one of the first such tasks appears, disappears, changes its state or fails again, and when the newest
     * failure does. Polled by every node.
     */
    Map<String, Long> failureChecksums(int atMostPerName);

    /** Returns the oldest {@linkplain TaskRecord#failedAt unresolved failures} of a task name, in no order. */
    List<FailedRun> failedRuns(String taskName, int atMost);

    /**
     * Returns the ids of the tasks with this name whose records cannot be read and therefore halt an {@linkplain TaskLimit#ordered ordered}
     * key.
     */
    List<String> quarantined(String taskName, int atMost);

    /**
     * Deletes the tasks that reached a {@linkplain org.hatask.TaskState#isFinished final state} before this time, and their idempotency keys. Tasks
     * with an {@linkplain TaskRecord#failedAt unresolved failure} stay, and so do the members of a batch, and a parent
     * whose batch was not checked yet, and the current run of a schedule. For a name in {@link #retentions}, that retention replaces the time.
     *
     * @return the number of deleted tasks
     */
    int prune(Instant endedBefore, int atMost);

    /**
     * Deletes a few finished tasks with their idempotency keys, checkpoints and progress, and returns their number. Skips the members of
     * batches, and tasks with an unresolved failure.
     */
    int delete(List<String> ids);

    /** Returns the retention of each task name that has its own. */
    Map<String, Duration> retentions();

    /** Stores the retention that a task declares, for the nodes that do not have the task. Null selects the default. */
    void setRetention(String task, @Nullable Duration retention);

    /**
     * Does a bounded amount of the store's own maintenance. Every node calls this method from time to time.
     *
     * @return whether more may be left to do
     */
    boolean runMaintenance();

    /** Returns the current blocker or null, and adapts the store's scans to the result. Called every few seconds. */
    @Nullable
    CleanupBlocker checkCleanup();

    /**
     * Checks that this version of HA Task may still use the tables. A failed check does not stop the other methods.
     *
     * @throws org.hatask.SchemaException if a migration has removed this version, or the tables cannot be used for another reason
     */
    void checkVersion();

    /**
     * Does a small chunk of the background work for encryption keys. The work has two parts: counting the tasks that
     * this node cannot decrypt (see {@link #withoutEncryptionKey}), and encrypting tasks again with the current encryption key.
     * Every node calls this method every few seconds.
     *
     * @return whether more work remains, so that the method should be called again immediately
     */
    boolean checkEncryptionKeys();

    /**
     * Returns how many unfinished tasks this node cannot decrypt because it lacks their encryption key, as last counted
     * by {@link #checkEncryptionKeys}. Must not block.
     */
    long withoutEncryptionKey();

    /** Returns a lower bound of the number of quarantined tasks and schedules. */
    long countQuarantined();

    // Activity

    /**
     * Stores the record in place of a record with the same minute and source, and deletes old records of all sources. A node that
     * executes tasks calls this every few seconds.
     *
     * @param keptFrom the earliest minute to keep
     */
    void saveActivity(ActivityRecord record, Instant keptFrom);

    /** Returns the records of this minute and of later minutes, the latest minute first. */
    List<ActivityRecord> activity(Instant from, int atMost);

    /** Releases the resources of the store, but not those that it was given, such as a data source. */
    @Override
    void close();
}
