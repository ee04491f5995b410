package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method of a Spring bean a task of the cluster: a call on any node is executed on a node that has the
 * {@link #role()}, and elsewhere when that node fails. On a type it stands for every public method that the
 * application declares there; on an interface for the methods of its implementations.
 *
 * <p>Arguments and results are copied, by their fields, also when the own node executes, unless nobody can change them. A method may
 * return any value, {@code void}, or a {@link java.util.concurrent.CompletableFuture} or Reactor's {@code Mono} of one.
 *
 * <p>Together with {@code @Scheduled} each planned time is one execution in the cluster, also when nodes die just then.
 *
 * <p>Every attribute can be overridden in configuration: {@code ha.tasks."[name]".timeout=5s}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface HaTask {

    /**
     * Name of the task in the cluster, unique within an application and the same on every node. Empty means
     * {@code <beanName>.<methodName>}. On a type, a name is the prefix: {@code <name>.<methodName>}. May hold
     * <code>${…}</code>.
     */
    String name() default "";

    /**
     * Names that the task had in earlier versions of the application. The task keeps the schedules, stored tasks, idempotency keys and
     * pause of these names, and works with nodes that still use them. List every name under which something may still be stored. On a
     * type, each name is a former prefix. May hold <code>${…}</code>.
     */
    String[] formerNames() default {};

    /** Which nodes may execute it. */
    Role role() default Role.ANY;

    /**
     * For {@link Role#MASTER}: the group whose master executes it, which may be another node than the cluster's master. Empty means the
     * cluster's. With {@code ha.groups.<name>.partitions} and a {@link MasterKey} it has as many masters, one for each key. May hold
     * <code>${…}</code>.
     */
    String group() default "";

    /** When an attempt is followed by another. The default is never: what was started is not started twice. */
    Retry retry() default @Retry;

    /**
     * Longest time of one attempt, a duration such as {@code 30s}; may hold <code>${…}</code>. Empty means
     * {@code ha.dispatch.timeout}. An attempt that takes longer is interrupted.
     */
    String timeout() default "";

    /**
     * An attempt that takes longer counts as slow, which tells against its node: a duration such as {@code 2s}; may hold
     * <code>${…}</code>. Empty means {@code ha.failure-detection.slow-after}.
     */
    String slowAfter() default "";

    /** What a call does on a node that has not the role. */
    OffRole offRole() default OffRole.FORWARD;

    /** What becomes of a call when its caller dies. {@link Delivery#DURABLE} takes {@code void} or a future as result. */
    Delivery delivery() default Delivery.DIRECT;

    /** How one of several nodes is chosen. Not for {@link Delivery#DURABLE}: such tasks are taken by nodes that have a place free. */
    Balance balance() default Balance.DEFAULT;

    /** What becomes of planned times at which nobody could begin it; for {@code @Scheduled} and {@link HaSchedules}. */
    Misfire misfire() default Misfire.RUN_ONCE;
}
