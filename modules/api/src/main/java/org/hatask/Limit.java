package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Limits the starts of a durable or scheduled task in the whole cluster. A task that waits for a limit stays stored, and uses no
 * thread, attempt or timeout. Limits need a task store. Invalid attributes make the application fail at startup.
 *
 * <pre>
 * &#64;HaTask(delivery = Delivery.DURABLE, limit = &#64;Limit(name = "erp", concurrency = 5))
 * public void export(Invoice invoice) { ... }
 * </pre>
 *
 * <p>A direct call of a {@code @Scheduled} task with a limit throws {@link HaTaskRejectedException}, because it would bypass the limit. Use
 * {@link HaSchedules#runNow(String)}, or make the task {@link Delivery#DURABLE}.
 *
 * <p>If the running nodes declare different values, for example during a deployment, the strictest values apply.
 *
 * @see HaTask#limit()
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({})
public @interface Limit {

    /**
     * Names the limit. Tasks with the same limit name share the limit. The properties {@code ha.limits.<name>.*} override the other
     * attributes, and operators can change the concurrency and the rate at run time. The default is the name of the task.
     */
    String name() default "";

    /**
     * Sets how many tasks may run at the same time. The default, 0, sets no such limit.
     *
     * <p>A task that ignores its timeout or cancellation counts until its method has returned and its future is complete. A task must not
     * wait for the result of a task with the same limit, because the waiting tasks can use up the limit.
     */
    int concurrency() default 0;

    /**
     * Spaces the starts evenly, by the clock of the task store. The form is {@code <count>/<duration>}: {@code 100/1m} allows one start
     * every 600 milliseconds. Retries count as starts. By default there is no rate limit.
     *
     * <p>No period has more starts than the count, but the starts of 50 milliseconds may come together. This reserve costs up to 50
     * milliseconds in each period, so {@code 20/1s} reaches 19 starts a second, and {@code 1200/1m} almost 20. With
     * {@link #perKey()}, a node that is busy with very short tasks reserves up to 25 milliseconds more.
     */
    String rate() default "";

    /** Applies {@link #concurrency()} and {@link #rate()} to each {@link TaskKey} separately. */
    boolean perKey() default false;

    /**
     * Runs the tasks of each {@link TaskKey} one at a time, in the order in which their submissions committed. A retry keeps its place.
     * A task that fails permanently halts its key until an operator retries or cancels the task. So does a task that expires or is
     * parked. Tasks with the same limit name share one order. An ordered task cannot have a schedule.
     *
     * <p>In a transaction, the tasks get their place after all other writes, including the flush of JPA. Only if the commits of two
     * transactions overlap may their tasks be in either order. A transaction manager that is not a bean gives this guarantee only with
     * Hibernate. Tasks that were stored before the method had a key count as tasks of one key, whose failures do not halt that key.
     *
     * <p>This is the only attribute that also applies to direct calls. For a {@link Role#MASTER} task, the master then executes the
     * calls of one key one after the other. The calls of one node keep their order, also across retries and a change of master. A key is
     * busy until the method has returned and its future is complete, even if the caller has timed out. A call waits for at most three
     * quarters of its remaining time, and then fails with {@link TaskOutcome#NOT_RUN}. A call is rejected if {@code
     * ha.executor.queue-capacity} calls already wait for its key, or if an enclosing call has the same key.
     */
    boolean ordered() default false;
}
