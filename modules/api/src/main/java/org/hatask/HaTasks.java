package org.hatask;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Submits, finds, counts, awaits, cancels and deletes durable tasks. An instance is available as a bean. Calling the method of a durable task also submits the task;
 * use this interface when you need the task's id or further options.
 *
 * <pre>
 * DurableTask task = tasks.prepare(() -&gt; invoices.send(invoiceId))
 *         .idempotencyKey(tenant + "/invoice-" + invoiceId)
 *         .startAfter(Duration.ofMinutes(5))
 *         .submit();
 * </pre>
 *
 * <p><b>An id is no permission.</b> The methods that find, list or change tasks and batches do not check the user. Store the owner
 * with the id, and check the owner before you pass an id from a request. Or put the logged-in user into the idempotency key, and use
 * {@link #find(String, String)}.
 *
 * <p>All methods are thread-safe. Except for {@link #prepare}, they access the task store, may block, and throw
 * {@link TaskStoreException} if the store does not respond. With {@code ha.task-store.type=none}, they throw {@link HaException}.
 */
public interface HaTasks {

    /** The number at which {@link #count} stops counting the tasks in one state. As a result, it means "at least this many". */
    int COUNT_CAP = 10_000;

    /** Calls one durable task on an injected bean, for {@link #prepare(Call)}. */
    @FunctionalInterface
    interface Call {

        /**
         * Makes the call, and ignores its result.
         *
         * @throws Exception declared so that the task's method may have checked exceptions
         */
        void run() throws Exception;
    }

    /**
     * Prepares a submission. Nothing is stored until {@link TaskSubmission#submit()} or {@link #submitAll} is called. Method security
     * and method validation check the call here, and throw the same exceptions as for a call of the method.
     *
     * <p>The task gets the user and the registered values that the current thread has when the lambda calls the task. The
     * submitting thread adds only those that are missing, and its trace. If that thread has another user or value,
     * {@link TaskSubmission#submit()} refuses the task.
     *
     * <p>The lambda runs once, on the current thread. The bean's proxy records the call of the task instead of executing the method, and
     * ignores {@link HaTask#offRole()}. A call on {@code this} does not reach the proxy, and runs as an ordinary method.
     *
     * @param call calls exactly one task with {@link Delivery#DURABLE}, for example {@code () -> mails.confirm(order)}
     * @throws IllegalArgumentException if the lambda calls no task, several tasks or a task that is not durable, if the lambda throws a
     *     checked exception, or if the arguments cannot be serialized
     */
    TaskSubmission prepare(Call call);

    /**
     * Prepares a submission like {@link #prepare(Call)}, for a task whose name is known only at run time.
     *
     * @param task the name of a task with {@link Delivery#DURABLE}
     * @param arguments the arguments of the method; numbers are widened as in a Java call, so {@code 42} matches a {@code long}
     * @throws IllegalArgumentException if this node has no such durable task, or the arguments do not match its parameters or
     *     cannot be serialized
     */
    TaskSubmission prepare(String task, @Nullable Object... arguments);

    /**
     * Submits several tasks in one operation, which is much faster than separate submissions. Either all tasks are stored or none.
     *
     * <p>Each task keeps the user and the values with which it was prepared, so one thread can prepare tasks for several tenants.
     * A task that was prepared without a user or without a value gets that of the current thread.
     *
     * @param submissions results of {@link #prepare}, for any tasks; may be empty. If several have the same task name and idempotency
     *     key, only the first is stored
     * @return the stored task for each submission, in the same order
     * @throws HaTaskRejectedException if an {@linkplain TaskSubmission#idempotencyKey idempotency key} belongs to another user or tenant,
     *     also within the collection; or if the user or a value of a task differs from that of the current thread, and the task was prepared by another
     *     thread, or was already submitted under another user or value
     * @throws TaskStoreException see {@link TaskSubmission#submit}
     */
    List<DurableTask> submitAll(Collection<TaskSubmission> submissions);

    /**
     * Submits a batch. The durable tasks that {@code submissions} submits on the current thread are the children. They start after
     * {@code submissions} has returned and, in an open transaction, only if that commits. If {@code submissions} throws, only the
     * children of committed transactions start, and {@code then} does not run.
     *
     * <p>To use several threads, let them call {@link #prepare}, and pass the results to {@link #submitAll} on the current thread. A
     * task that another thread submits is not a child, and starts at once. Each call creates a new batch, so a task that may run again
     * should declare {@link HaTask#then()} instead.
     *
     * <p>A child cannot have an idempotency key, and its result cannot be awaited inside {@code submissions}. Its delay and its time to
     * live count from its release.
     *
     * <p>If a task calls this method, {@link TaskContext#wrap(Runnable)} adds children only while the
     * task has no second call of this method open.
     *
     * @param then the name of the durable task that runs when all children have finished; its parameter is a {@link BatchResult}
     * @return the id of the batch
     * @throws IllegalArgumentException if this node has no such task
     * @throws IllegalStateException if the current thread already submits the children of a batch
     * @throws HaTaskRejectedException if the current thread is in a writable transaction that the task store cannot join
     * @throws HaException if the batch has no child, but a thread that {@code submissions} has started has submitted a durable task
     */
    String batch(String then, Runnable submissions);

    /**
     * Returns a batch, or an empty value if the batch does not exist yet or was deleted after its retention period. An id is no
     * permission, so check first that the batch belongs to your user.
     *
     * @param id the id of the batch, which is also the id of its parent
     */
    Optional<BatchStatus> findBatch(String id);

    /**
     * Returns the task with this id, or an empty value if the task does not exist or was deleted after its retention period. An id is
     * no permission, so check first that the task belongs to your user.
     */
    Optional<DurableTask> find(String taskId);

    /**
     * Returns the task with this name and {@linkplain TaskSubmission#idempotencyKey idempotency key}, or an empty value if the task
     * does not exist or was deleted after its retention period. All users share the keys, so build the key from the logged-in user, and
     * never take the whole key from a request.
     */
    Optional<DurableTask> find(String task, String idempotencyKey);

    /**
     * Returns the first page of tasks, newest submission first. Each run of a schedule is a task too.
     *
     * @param task the task name to select, or null for all names
     * @param states the states to select, or an empty set for all states
     * @param atMost the page size, 1 to 1000
     * @throws IllegalArgumentException if the page size is out of range
     */
    default List<DurableTask> list(@Nullable String task, Set<TaskState> states, int atMost) {
        return list(task, states, null, atMost);
    }

    /**
     * Returns one page of tasks, newest submission first.
     *
     * @param task the task name to select, or null for all names
     * @param states the states to select, or an empty set for all states
     * @param after the last task of the previous page, even if it has been deleted since; null for the first page
     * @param atMost the page size, 1 to 1000; a shorter page is the last one
     * @throws IllegalArgumentException if the page size is out of range
     */
    List<DurableTask> list(@Nullable String task, Set<TaskState> states, @Nullable DurableTask after, int atMost);

    /**
     * Returns one page of the tasks with this name and {@link TaskKey}, newest submission first. Idempotency keys do not match.
     * Keys are compared as texts, so the {@code BigDecimal} values {@code 1.0} and {@code 1.00} differ.
     *
     * <p>Like {@link #cancelByKey} and {@link #deleteByKey}, this method does not find tasks that were submitted before their method
     * had a key, or rows that are corrupt or that this node cannot decrypt.
     *
     * @param task the name of a task with {@link Delivery#DURABLE}
     * @param key the argument of the {@code @TaskKey} parameter; numbers are widened as in a Java call, so {@code 42} matches a
     *     {@code long}
     * @param states the states to select, or an empty set for all states
     * @param after the last task of the previous page, even if it has been deleted since; null for the first page
     * @param atMost the page size, 1 to 1000; a shorter page is the last one
     * @throws IllegalArgumentException if this node has no such durable task with a {@code @TaskKey}, if the key is null, empty or of
     *     another type than the parameter, or if the page size is out of range
     */
    List<DurableTask> listByKey(
            String task, Object key, Set<TaskState> states, @Nullable DurableTask after, int atMost);

    /**
     * Counts the stored tasks of one name by state, for example to refuse further work while too much is waiting. Each count stops at
     * {@link #COUNT_CAP}. One query reads at most that many entries of an index for each state, however large the tables are. So name
     * only the states that you need.
     *
     * <p>{@link TaskState#PENDING} includes delayed and paused tasks. Uncommitted submissions are not counted, not even those of the
     * caller. The count reserves nothing, so concurrent callers can together exceed a bound that each of them has checked.
     *
     * @param task the name of a durable or scheduled task
     * @param states the states to count, or an empty set for all states
     * @return an unmodifiable map with a count for each of these states, including zeros
     * @throws IllegalArgumentException if this node has no such task
     */
    Map<TaskState, Long> count(String task, Set<TaskState> states);

    /**
     * Returns a future for the result of a task. Cancelling the future does not cancel the task; use {@link #cancel} for that. An id
     * is no permission, so check first that the task belongs to your user.
     *
     * <p>The future fails with the exception of the method, with a {@link java.util.concurrent.CancellationException} if the task was
     * cancelled, or with a {@link HaException}. In particular, the future fails with a {@link HaTaskRejectedException} if the task has expired
     * or was parked. A callback on the future gets each exception, except a {@code CancellationException}, as the cause of a
     * {@link java.util.concurrent.CompletionException}. After a cancellation, {@code join()} and {@code get()} throw a new
     * {@code CancellationException}, whose cause gives the reason.
     *
     * @param taskId the {@linkplain DurableTask#id() id} of the task
     * @param type the result type; a wrapper class for a primitive type, and {@code Void.class} for {@code void}
     */
    <T> CompletableFuture<@Nullable T> result(String taskId, Class<T> type);

    /**
     * Cancels a task. A task that no node has claimed never starts. A {@link TaskState#RUNNING} task is interrupted within about a second.
     * Until then its method may still start, and may succeed unless it is transactional on the data source of the task store. If the
     * attempt throws or times out, the task is {@link TaskState#CANCELLED}.
     *
     * <p>The cancellation commits and rolls back with a transaction that a submission would join. A running task continues until the
     * commit. If the task succeeds first, the commit throws Spring's {@code ConcurrencyFailureException}. Waiting for the task's result
     * inside the transaction throws an {@link IllegalStateException}. In any other transaction, and if a task cancels itself, the
     * cancellation is stored immediately.
     *
     * <p>To stop a running task, cancel it outside your transaction. Otherwise a transaction that touches the task's rows waits for the
     * task, or deadlocks.
     *
     * <p>A {@link TaskState#FAILED} task can be cancelled until its failure is dismissed. The status then no longer reports the failure,
     * and the later tasks of an {@linkplain Limit#ordered() ordered} key continue.
     *
     * @return false if the task does not exist, has succeeded, was cancelled before, or its failure was dismissed
     * @throws IllegalStateException if the task is a child that its {@linkplain #batch batch} has not released yet
     */
    boolean cancel(String taskId);

    /**
     * {@linkplain #cancel Cancels} all tasks with this name and {@link TaskKey}, including those with an unresolved failure. Does not
     * wait for running tasks to stop, and leaves the {@link TaskState#STAGED} children of batches. Schedules and batches continue.
     *
     * <p>The tasks are changed in many small transactions. After an exception, some may be cancelled, and you can repeat the call.
     *
     * @param task the name of a task with {@link Delivery#DURABLE}
     * @param key the argument of the {@code @TaskKey} parameter, as for {@link #listByKey}
     * @return how many tasks were cancelled or asked to stop, and how many are still unfinished or have an unresolved failure
     * @throws IllegalArgumentException if {@link #listByKey} would refuse the name or the key
     * @throws IllegalStateException if the thread is in an open transaction, because a rollback could not undo the change
     */
    RemovalResult cancelByKey(String task, Object key);

    /**
     * Deletes all finished tasks with this name and {@link TaskKey}, with their checkpoints and steps, and frees their idempotency keys.
     * Leaves unfinished tasks and failures that halt an {@linkplain Limit#ordered() ordered} key, so call {@link #cancelByKey} first.
     * Also leaves the children of batches, which are deleted with their batch, and the parents of unfinished batches. The task of a
     * {@linkplain HaTask#onFailure() failure handler} has no key, and keeps its copy of the arguments.
     *
     * <p>The tasks are deleted in many small transactions. After an exception, some may be deleted, and you can repeat the call.
     *
     * @param task the name of a task with {@link Delivery#DURABLE}
     * @param key the argument of the {@code @TaskKey} parameter, as for {@link #listByKey}
     * @return how many tasks were deleted, and how many are still stored
     * @throws IllegalArgumentException if {@link #listByKey} would refuse the name or the key
     * @throws IllegalStateException if the thread is in an open transaction, because a rollback could not undo the change
     * @throws HaException if HA Task has not started yet, or has stopped
     */
    RemovalResult deleteByKey(String task, Object key);

    /**
     * Gives a new set of attempts to a task that is {@link TaskState#FAILED}, is {@link TaskState#PARKED}, or waits because no node could
     * read it. The task keeps its id and its checkpoint, and loses its time to live.
     *
     * <p>In an open transaction, the task is retried right after the commit, and the result describes the stored task at the time of the
     * call. After a rollback, or if the process dies just after the commit, the task stays unchanged.
     *
     * @return false if the task does not exist or is in another state
     */
    boolean retry(String taskId);

    /**
     * Ends the wait of a task for its delay, its next retry or the end of its snooze, and wakes a node. The task keeps its checkpoint, its
     * attempts and its time to live. It still waits for a free slot, for its {@link Limit}, for the earlier tasks of an ordered key, and
     * while its name is paused.
     *
     * <p>In an open transaction, the task becomes due right after the commit, so that it reads the changes of that transaction. The
     * result then describes the stored task at the time of the call. After a rollback, or if the process dies just after the commit, the
     * task keeps its due time.
     *
     * <p>A call during an attempt does not shorten the wait that follows the attempt.
     *
     * <p>A due task that has failed before waits briefly for a node on which it has not failed. This method ends that wait too. A task
     * that this call makes due still waits up to two seconds for such a node.
     *
     * @return true if the due time was moved, or the time in which the task prefers another node was ended. False if the task does not
     *     exist, is due and past that time, is running, has finished or expired, is parked or unreadable, or is a child that its
     *     {@linkplain #batch batch} has not released yet
     */
    boolean runNow(String taskId);
}
