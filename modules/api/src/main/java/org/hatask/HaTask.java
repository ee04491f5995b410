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

    /** Whether the method starts again after it has thrown an exception or timed out. The default is never. */
    Retry retry() default @Retry;

    /**
     * Whether a durable task or a scheduled run starts again when its node is lost or the engine interrupts it. The default is that
     * it does. A direct call starts again only with {@link #retry()}, and never with {@link NodeLoss#FAIL}.
     */
    NodeLoss onNodeLoss() default NodeLoss.RERUN;

    /**
     * Longest time of one attempt, a duration such as {@code 30s}; may hold <code>${…}</code>. An attempt that takes longer is
     * interrupted. Empty means {@code ha.dispatch.timeout} for a direct call, and no limit for a durable task or a scheduled run.
     */
    String timeout() default "";

    /**
     * A direct call that takes longer counts as slow for the health of its node; a durable task or a scheduled run that takes longer
     * appears in the status. A duration such as {@code 2s}; may hold <code>${…}</code>. For a direct call, empty means
     * {@code ha.failure-detection.slow-after}, or half of the task's own {@link #timeout()} if that is a minute or more.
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
