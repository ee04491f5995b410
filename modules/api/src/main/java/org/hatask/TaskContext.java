package org.hatask;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.Nullable;

/**
 * Describes the running attempt to the method of a task.
 *
 * <pre>
 * &#64;HaTask(delivery = Delivery.DURABLE)
 * public void export(int pages) {
 *     TaskContext context = TaskContext.current();
 *     for (int page = context.checkpoint(Integer.class).orElse(0); page &lt; pages; page++) {
 *         exportPage(page);
 *         context.saveCheckpoint(page + 1);
 *     }
 * }
 * </pre>
 *
 * <p>The context is bound to the thread that executes the method. Other threads do not inherit it; pass it on with
 * {@link #wrap(Runnable)}.
 *
 * <p>A running {@link MasterOnly} bean has a context too, in its lifecycle methods, scheduled methods and listeners.
 * The {@link #task()} is the bean name, the {@link #epoch()} is that of the bean's start, and
 * {@link #isCancelled()} becomes true when the bean must stop.
 *
 * <p><b>The stop of a task cancels its unfinished direct calls.</b> The cause of the stop still determines the task's
 * outcome. These calls are not cancelled:
 *
 * <ul>
 *   <li>the calls of a finished step, because that step does not run again
 *   <li>calls that the task makes after the stop, so check {@link #isCancelled()} in a long loop
 *   <li>calls on threads without the task's context, such as those in a callback
 *   <li>running calls whose futures are already complete, for example after {@code orTimeout}
 *   <li>blocking calls on threads other than the task's own
 * </ul>
 *
 * <p>So start a call whose future is shared through a cache on an executor that you have not wrapped. That call has
 * neither the task's deadline nor its user. The cache must also evict a future that has failed.
 *
 * <pre>
 * return cache.computeIfAbsent(currency, key -&gt;
 *         CompletableFuture.supplyAsync(() -&gt; rates.load(key), executor).thenCompose(call -&gt; call))
 *         .copy();      // a stop cancels the future that a task returns
 * </pre>
 *
 * <p><b>A callback on a task's future</b> has no such context, but gets the user, the trace and the registered
 * values of the code that attached it, also on the executor of {@code thenApplyAsync}. The thread gets its
 * previous values back afterwards. If that code has no user and no value other than the MDC, a callback on HA Task's
 * threads gets those of the call instead. If your own thread cancels or completes the future, it runs the callbacks. A
 * {@link ScopedValue} that only this thread has is then bound to null in them, because a binding cannot be removed.
 * These rules hold for the futures of direct and durable tasks, and for the stages that you derive from them.
 *
 * <p>A {@code Mono} takes the values and the trace from the thread that subscribes, and the user from the Reactor
 * context if there is one. If the subscriber has neither a value nor such a user, as after {@code subscribeOn}, the
 * task gets those of the code that called the method. Each {@link ScopedValue} that the subscriber has not bound comes
 * from that code too. If an accessor throws when HA Task completes a {@code Mono} or a
 * future, the operators and the callbacks after {@code allOf} run without that value, and the node logs a warning.
 */
public interface TaskContext {

    /** Returns the context of the task that the current thread executes, or an empty value outside of a task. */
    static Optional<TaskContext> find() {
        return Optional.ofNullable(TaskContextHolder.get());
    }

    /**
     * Returns the context of the task that the current thread executes.
     *
     * @throws IllegalStateException if the current thread does not execute a task
     */
    static TaskContext current() {
        return find().orElseThrow(() -> new IllegalStateException(
                "The current thread does not execute a task or a running @MasterOnly bean, so it has no TaskContext."
                        + " Threads do not inherit the context. Pass it on with"
                        + " executor.submit(TaskContext.current().wrap(work))."));
    }

    /**
     * Calls {@code work} on the current thread with {@code context} bound, and then restores the previous binding. Use this in
     * unit tests of task methods.
     *
     * @return the result of {@code work}
     * @throws Exception if {@code work} throws
     */
    static <T> T callWith(TaskContext context, Callable<T> work) throws Exception {
        TaskContext previous = TaskContextHolder.replace(context);
        try {
            return work.call();
        } finally {
            TaskContextHolder.replace(previous);
        }
    }

    /**
     * Returns a {@code Runnable} that runs {@code work} with this context on any thread, and then restores the previous context of
     * that thread. The user, the transaction, scoped values and thread-locals are not passed on. HA Task does not interrupt that thread, so long
     * work should check {@link #isCancelled()}.
     *
     * <pre>
     * executor.submit(TaskContext.current().wrap(service::write));
     * </pre>
     */
    default Runnable wrap(Runnable work) {
        return () -> {
            TaskContext previous = TaskContextHolder.replace(this);
            try {
                work.run();
            } finally {
                TaskContextHolder.replace(previous);
            }
        };
    }

    /** Returns a {@code Callable} that calls {@code work} with this context, like {@link #wrap(Runnable)}. */
    default <T> Callable<T> wrap(Callable<T> work) {
        return () -> callWith(this, work);
    }

    /**
     * Returns an executor that runs all work on {@code executor} with this context, like {@link #wrap(Runnable)}. Each start of a
     * {@link MasterOnly} bean has a new context, so wrap the executor again in each {@code start()}.
     */
    default Executor wrap(Executor executor) {
        return work -> executor.execute(wrap(work));
    }

    /** Returns the {@linkplain HaTask#name() name} of the task. */
    String task();

    /**
     * Returns the id of the call. All attempts of a call have the same id, on every node.
     *
     * @throws IllegalStateException if the task has {@link HaTask#bulk()}
     */
    String taskId();

    /**
     * Returns the number of this attempt, starting at 1. Snoozed, interrupted and lost attempts are numbered too, so the number may exceed
     * {@link Retry#maxAttempts()}.
     */
    int attempt();

    /**
     * Returns the epoch in which this {@link Role#MASTER} task runs, or an empty value for other roles. The epoch increases with every
     * new master, so it can serve as a fencing token.
     */
    OptionalLong epoch();

    /**
     * Returns the name of this attempt's partition, for example {@code accounts/17}, or an empty string if the task has no
     * {@linkplain HaTask#group() group}. For a task with a group, {@link #epoch()} is the epoch of this partition.
     */
    default String partition() {
        return "";
    }

    /** Returns whether this context belongs to a {@link MasterOnly} bean, and not to a task. */
    default boolean isMasterOnly() {
        return false;
    }

    /** Returns whether this attempt belongs to a durable task or to the run of a schedule. Without a task store, a run cannot save a checkpoint. */
    default boolean isDurable() {
        return false;
    }

    /**
     * Returns the scheduled time of this run of a schedule. All attempts of a run have the same scheduled time. A run that makes up for
     * several missed times ({@link Misfire#RUN_ONCE}) has the first of them. A run that an operator started has the time that the
     * operator gave, or else the time of the command.
     *
     * @return empty if this attempt is not the run of a schedule, as in a direct call of a {@code @Scheduled} method
     */
    default Optional<Instant> scheduledTime() {
        return Optional.empty();
    }

    /**
     * Returns the time until this attempt times out. The result is zero after the timeout, and at least a year if there is no timeout.
     */
    Duration remaining();

    /** Returns the id of the node that made the call, which may be this node. */
    String callerNode();

    /**
     * Returns whether this attempt should stop, for example because the caller has cancelled it, the timeout has passed, or the node
     * has lost its mastership. HA Task also interrupts the thread in these cases, and cancels the futures of the direct calls that the
     * attempt has made so far, except those of finished steps.
     */
    boolean isCancelled();

    /**
     * Registers a resource that HA Task closes when it {@linkplain #isCancelled() stops} this attempt, for any cause. Use this for work
     * that an interrupt does not end, such as a read from a socket or from a child process.
     *
     * <pre>
     * try (Socket socket = new Socket(host, port);
     *         var registration = TaskContext.current().closeOnStop(socket)) {
     *     return socket.getInputStream().readAllBytes();
     * }
     * </pre>
     *
     * <p>HA Task closes each resource once, on a separate thread without a context, and does not wait for that thread. If the attempt is
     * already stopped, this method closes the resource on the calling thread. An exception of {@code close} is only logged. The cause of
     * the stop still determines the outcome, whatever the method then throws.
     *
     * <p>Nothing is closed if the attempt ends without a stop. An attempt that returns a future ends when the future completes. The
     * resources of a {@link MasterOnly} bean are closed during the bean's stop, when its scheduled methods and listeners have finished or are
     * interrupted. Any thread may call this method. In a context of your own, such as a fake in a unit test, this method does nothing.
     *
     * @param resource the resource, or an action such as {@code process::destroyForcibly}; not null
     * @return the handle that removes the registration
     */
    default Registration closeOnStop(AutoCloseable resource) {
        return () -> {};
    }

    /** Removes a resource that was passed to {@link TaskContext#closeOnStop}. */
    interface Registration extends AutoCloseable {

        /** Removes the registration without closing the resource. Does nothing after a stop, or when called again. Thread-safe. */
        @Override
        void close();
    }

    /**
     * Reports the progress of a durable task as a human-readable text, which appears in {@link DurableTask#progress()}. The text is
     * stored asynchronously, so a later text may replace it before it is written. Texts are truncated to 200 characters. Does nothing
     * if the task is not durable.
     */
    default void reportProgress(String text) {}

    /**
     * Returns the latest value that this attempt or an earlier one has passed to {@link #saveCheckpoint}. Returns an empty value if
     * there is none, or if the task is not durable.
     *
     * @param type the class of the saved value, or a superclass
     * @throws HaException if the saved value cannot be read as that type. If this exception ends the method, the task waits for a node
     *     that can read the value
     * @throws IllegalStateException if the task has {@link HaTask#bulk()}
     */
    default <T> Optional<T> checkpoint(Class<T> type) {
        return Optional.empty();
    }

    /**
     * Saves the state of a durable task, so that a later attempt on any node can resume from it. Blocks until the value is stored,
     * which can take long during a store outage. A task that was interrupted may call this method once more, even with the interrupt
     * flag set.
     *
     * <p>In a writing transaction, this method returns at once, and the value is stored only if the transaction commits. A transaction
     * on the data source of the task store includes the value, and fails to commit if this attempt no longer owns the task.
     *
     * @param value any value that a task could return; not null
     * @throws Error instead of an exception, if the task would start again, as for {@link #step(String, Class, TaskStep)}
     * @throws TaskStoreException if the value is too large, or if a task with {@link NodeLoss#FAIL} has lost its claim
     * @throws IllegalStateException if the task is not durable, or has {@link HaTask#bulk()}
     * @throws IllegalArgumentException if the value is null
     */
    default void saveCheckpoint(Object value) {
        throw new IllegalStateException(
                "Task " + task() + " is not durable, so it cannot save a checkpoint. Annotate it with"
                        + " @HaTask(delivery = DURABLE).");
    }

    /**
     * Runs a step of a durable task and stores its result, or returns the stored result if an earlier attempt has finished the step.
     *
     * <pre>
     * Receipt receipt = context.step("charge", Receipt.class, () -&gt; payments.charge(order));
     * context.step("mail", () -&gt; mails.send(receipt));
     * </pre>
     *
     * <p>A step runs again if it throws, if the attempt is {@linkplain #isCancelled() stopped} during the step, or if the node dies before
     * the result is stored. Its exception arrives unchanged, even a checked exception, which this method does not declare.
     * If a call inside a step loses its node, only {@link HaTask#retry()} repeats the step.
     *
     * <p>If HA Task would start the task again even without {@link HaTask#retry()}, this method throws an {@link Error} instead of any
     * exception. So a {@code catch} block does not undo a step that the next attempt will skip. The causes are an interruption, a lost
     * claim, a database outage while additional attempts remain, a snooze, and a stored result that cannot be read. With
     * {@link NodeLoss#FAIL}, only the last two start the task again. Do not catch the error. Advice on the task's method gets an ordinary
     * exception.
     *
     * <p>Once a shutdown of the node has begun, or a hand-over of the task's mastership, this method stops the attempt instead of starting
     * a new step. It does not if another step is running, if an open transaction holds a finished step, if only this node can finish the
     * task for another task that waits here, or with {@link NodeLoss#FAIL}.
     *
     * <p>Steps are stored with the {@linkplain #saveCheckpoint checkpoint}, share its size limit, and like it commit or roll back with the
     * caller's transaction. The step runs on the calling thread, and this method blocks during a store outage. In a context of your own,
     * such as a fake in a unit test, this method only runs the step.
     *
     * @param name identifies the step in its task, also across deployments; at most 200 characters. The console shows the name
     * @param type the class of the result, or a superclass
     * @return the result, which may be null
     * @throws IllegalStateException before the step runs, if the task is not durable, has {@link HaTask#bulk()} or is
     *     {@code @Transactional} as a whole, or if a step
     *     of this name is running or has returned in this attempt. The name is free again after a rollback, after an enclosing step
     *     has thrown, and in the next try of a retry annotation
     * @throws IllegalArgumentException before the step runs, if the name is invalid or the type cannot be serialized
     * @throws java.util.concurrent.CancellationException if the attempt has timed out or was cancelled, or if a task with
     *     {@link NodeLoss#FAIL} was interrupted
     * @throws TaskStoreException if a task with {@link NodeLoss#FAIL} has lost its claim, or if the result is too large or cannot be
     *     serialized. In the second case the step does not run again, and later attempts get this exception too
     */
    default <T extends @Nullable Object> T step(String name, Class<@NonNull T> type, TaskStep<T> step) {
        return CheckedExceptions.passThrough(step);
    }

    /** Runs a step without a result, unless an earlier attempt has finished it. See {@link #step(String, Class, TaskStep)}. */
    @SuppressWarnings("NullAway") // NullAway does not apply the nullable type argument to the lambda.
    default void step(String name, TaskStep.WithoutResult step) {
        this.<@Nullable Void>step(name, Void.class, () -> {
            step.run();
            return null;
        });
    }

    /**
     * Checks that this node is still the master of {@link #epoch()}. Call this immediately before an action that only the master may
     * perform. Does nothing in tasks with other roles. After this method has thrown, the attempt counts as interrupted.
     *
     * <p>The process can still be paused between the check and the action. {@link JdbcFence} closes this gap for
     * database writes.
     *
     * @throws StaleEpochException if this node has lost the mastership, or its lease has expired
     */
    void checkMaster();
}
