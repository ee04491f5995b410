package org.hatask;

import java.time.Duration;
import java.time.Instant;
import reactor.core.publisher.Mono;

/**
 * Collects the options for the submission of one durable task. Obtain an instance from {@link HaTasks#prepare}. Nothing is stored
 * before {@link #submit()}. Not thread-safe.
 */
public interface TaskSubmission {

    /**
     * Sets a key that prevents duplicate submissions. A later submission with the same task name and key stores nothing and returns
     * the existing task, even if its arguments or options differ.
     *
     * <p>All users and tenants have the same keys, so include the tenant or the user. The submission is refused if both it and the
     * existing task have a registered value, such as the tenant, and the two values are neither {@code equals} nor identical when
     * serialized. The MDC and the values of frameworks may differ.
     *
     * <p>It is also refused if the existing task belongs to another logged-in user, and returns a value or has other arguments. That check
     * compares the arguments by their serialized fields, not by {@code equals}. The class of a JDK list, set or map does not matter, and
     * neither does the order in a set or map. An anonymous caller and a caller without a user get the task and the result of any user.
     *
     * <p>The key is in use for as long as the task is stored, even if the task has failed or was cancelled. A finished task is kept
     * for its {@linkplain HaTask#retention retention}. To repeat the work, use another key or let an operator retry the task.
     *
     * <p>A child of a {@linkplain HaTasks#batch batch} cannot have a key, and {@link #submit()} rejects it.
     *
     * @param key 1 to 200 characters, without NUL and without half of a surrogate pair
     * @return this submission
     */
    TaskSubmission idempotencyKey(String key);

    /**
     * Sets a key like {@link #idempotencyKey}, and accepts the existing task even if it belongs to another user or tenant. That task keeps its
     * own user, values and arguments. This also applies if that user has called {@link #idempotencyKey}, so use this method only if every
     * user may see the result. Of both methods, the last call applies.
     *
     * @param key 1 to 200 characters, without NUL and without half of a surrogate pair
     * @return this submission
     */
    TaskSubmission sharedIdempotencyKey(String key);

    /**
     * Delays the first attempt.
     *
     * @param delay the time from the submission, zero to 36,500 days
     * @return this submission
     */
    TaskSubmission startAfter(Duration delay);

    /**
     * Delays the first attempt until a time on the clock of the task store. Of this method and {@link #startAfter}, the last call applies.
     * A child of a {@linkplain HaTasks#batch batch} starts later by the time between its submission and its release.
     *
     * @param time at most 36,500 days after the submission; a past time means no delay
     * @return this submission
     */
    TaskSubmission startAt(Instant time);

    /**
     * Sets the time after which no attempt may start. A task that still waits for its first attempt or for a retry then becomes
     * {@link TaskState#FAILED}. A running attempt is not stopped, and an interrupted or lost attempt is still repeated.
     *
     * @param time the time from the submission; positive, at most 36,500 days, and longer than the {@linkplain #startAfter delay}
     * @return this submission
     */
    TaskSubmission timeToLive(Duration time);

    /**
     * Sets the priority of this task, in place of {@link HaTask#priority()}.
     *
     * @param priority -1000 to 1000; nodes claim a higher priority first
     * @return this submission
     */
    TaskSubmission priority(int priority);

    /**
     * Replaces the waiting task that has the same {@linkplain #idempotencyKey idempotency key}, instead of returning that task unchanged.
     * Together with {@link #startAfter}, this debounces a series of updates. Any user may replace the task, but the submission is refused
     * if a registered value differs from that of the earlier task, also of a finished one.
     *
     * <ul>
     *   <li>A task that waits for its first attempt or for a retry keeps its id. The task gets the arguments, the options, the user and
     *       the context values of this submission, and a new set of attempts. Its checkpoint is discarded. All its futures receive the
     *       result of the new arguments, also the futures of another user.
     *       If the task is due and this submission has no delay, the task keeps its place in the queue.
     *   <li>If the task is running, one successor is stored, which starts after the running attempt. Later submissions replace that
     *       successor. The earlier task gets no further attempt, and is cancelled instead.
     *   <li>If there is no such task or the task has finished, a new task is stored. If an operator retries the earlier task
     *       afterwards, that task is cancelled.
     * </ul>
     *
     * @return this submission
     */
    TaskSubmission replaceWaiting();

    /**
     * Stores the task. Without an open transaction, the task is stored when this method returns. This also applies in the callbacks
     * after a commit or rollback.
     *
     * <p>In an open transaction, the task is stored only if the transaction commits. The task store joins the transaction if
     * it can. Otherwise the task is stored right after the commit, and the commit throws if that fails.
     *
     * <p>If a writable transaction is not joined, and the process dies during the commit or its outcome is unknown, the task is
     * {@linkplain TaskState#PARKED parked}. This method cannot see a reactive transaction, so use {@link #submitReactive} there.
     *
     * <p>A rollback to a savepoint discards the tasks that were submitted since that savepoint. If the transaction manager is not a
     * bean, a task that is submitted in {@code afterCommit} is stored only when that callback has returned, and a transaction that starts
     * inside a callback is not joined.
     *
     * @return the stored task, or the existing task with the same idempotency key
     * @throws IllegalArgumentException if the time to live is not longer than the delay, {@link #replaceWaiting} has no idempotency key,
     *     or the task store does not support an option
     * @throws HaTaskRejectedException if the {@linkplain #idempotencyKey idempotency key} belongs to another user or tenant, or if the
     *     user or a registered value differs from the one at {@link HaTasks#prepare}. The MDC and an anonymous user may differ
     * @throws TaskStoreException if the store is unavailable or full, the arguments are too large, the idempotency key contains NUL,
     *     the idempotency key or the {@link TaskKey} contains half of a surrogate pair, or the transaction is routed to a
     *     database that no node polls. The task is then not stored, except that the outcome of a
     *     {@link StoreUnavailableException} may be unknown
     */
    DurableTask submit();

    /**
     * Returns a Mono that submits the task for each subscription, with the user of Reactor's context. The Mono never blocks an event loop.
     *
     * <p>In a reactive transaction, the Mono completes at once, and the task is stored only if the transaction commits. Delays count from
     * the commit, and an error of {@link #submit} fails the commit. A failure after the commit parks the task, and is not signalled.
     * Without a reactive transaction, the Mono works like {@link #submit}.
     *
     * <p>In a reactive transaction, a rollback to a savepoint does not discard the task. A task that is submitted in
     * {@code beforeCommit} is not parked if the process dies during the commit, and can then be lost.
     *
     * @return a Mono without a value. To find the task later, give it an {@linkplain #idempotencyKey idempotency key}
     */
    Mono<Void> submitReactive();
}
