package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Limits the starts of a durable or scheduled task in the whole cluster. A task that waits for a limit stays stored, and uses no
 * thread, attempt or timeout. Limits need the {@code jdbc} or {@code memory} task store. Invalid attributes make the application fail at
 * startup.
 *
 * <pre>
 * &#64;HaTask(delivery = Delivery.DURABLE, limit = &#64;Limit(name = "erp", concurrency = 5))
 * public void export(Invoice invoice) { ... }
 * </pre>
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

    /** Sets how many tasks may run at the same time. The default, 0, sets no such limit. */
    int concurrency() default 0;

    /**
     * Spaces the starts evenly, by the clock of the task store. The form is {@code <count>/<duration>}: {@code 100/1m} allows one start
     * every 600 milliseconds. Retries count as starts. By default there is no rate limit.
     */
    String rate() default "";

    /** Applies {@link #concurrency()} and {@link #rate()} to each {@link TaskKey} separately. */
    boolean perKey() default false;

    /**
     * Runs the tasks of each {@link TaskKey} one at a time, in the order in which their submissions committed. A retry keeps its place.
     * A task that fails permanently halts its key until an operator retries or cancels the task.
     *
     * <p>This is the only attribute that also applies to direct calls. For a {@link Role#MASTER} task, the master then executes the
     * calls of one key one after the other.
     */
    boolean ordered() default false;
}
