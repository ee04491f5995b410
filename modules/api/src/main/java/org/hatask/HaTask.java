package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Turns a method of a Spring bean into a task of the cluster. Call the method on any node, and HA Task runs it on a
 * suitable node.
 *
 * <pre>
 * &#64;HaTask(timeout = "30s")
 * public Quote price(Order order) { ... }
 * </pre>
 *
 * <p>The method must be public, and neither static nor final. It gets copies of its arguments, and does not join the
 * caller's transaction. <b>A call on {@code this} ignores the annotation,</b> and can fail the startup. On a type, the
 * annotation applies to the public methods.
 *
 * <p>By default, a call is <em>direct</em>: the caller gets the result or the exception. A
 * {@linkplain #delivery() durable} task is stored first. With {@code @Scheduled}, a job runs once in the cluster, not
 * once per node. Durable tasks and scheduled runs are <em>stored tasks</em>.
 *
 * <p>If a task's future is cancelled, or fails with a {@code CancellationException}, {@code join()} and {@code get()}
 * throw a new {@code CancellationException} with the message "join" or "get". Its cause is the original exception, which
 * gives the reason.
 *
 * <p>Durations need a unit, as in {@code 500ms}, {@code 30s} or {@code 2h}. Strings may contain <code>${...}</code>
 * placeholders. Properties such as {@code ha.tasks[pricing.price].timeout=5s} override every attribute except
 * {@code name} and {@code delivery}.
 *
 * <p>These rules apply to the annotation on a type:
 *
 * <ul>
 *   <li>On a class, it applies to every public instance method that the class or a subclass declares, but not to the
 *       methods of a base class without the annotation. On an interface, it applies to the methods that implement the
 *       interface. The startup fails if it applies to no method.
 *   <li>Methods that Spring declares or calls, such as a repository's {@code save} or an event listener, need their own
 *       annotation.
 *   <li>If the annotation of a class is durable, or has labels or a role other than {@code ANY}, only the bean's own
 *       tasks may call its package-private and protected methods. Other calls throw an {@link HaException}. A fallback
 *       method, whose last parameter is an exception, is exempt.
 *   <li>A {@code @Scheduled} method that is not public is no task, so Spring runs it on every node. The startup fails
 *       if the annotation of its class has labels or the role {@code MASTER} or {@code WORKER}, unless the bean is
 *       {@link MasterOnly}.
 *   <li>A {@code balance} or {@code misfire} without effect is accepted on a type, but not in a method's own or
 *       composed annotation. The attributes {@code priority}, {@code limit}, {@code onFailure} and {@code retention}
 *       are refused wherever they do not apply, even if a type or a property sets them.
 * </ul>
 *
 * <p>A task may call itself on {@code this}. It may also call a task that needs no other role, group or label than its
 * own, in the following two cases. Such a call ignores the retry, the timeout, the slots, the {@link TaskKey} and the
 * limit of the called task.
 *
 * <ul>
 *   <li>The other task is direct, and has no {@link TaskKey}, no limit and no other {@link #then()}.
 *   <li>The other task is an overload. A durable overload needs a durable or scheduled caller with the same
 *       {@link #then()}.
 * </ul>
 *
 * <p>A child context, such as that of a second {@code DispatcherServlet}, does not start if one of its beans has a
 * task. A call on {@code AopContext.currentProxy()} can be an ordinary method call in a {@code @RefreshScope} bean or
 * on a cold standby. A wrapper that is not a Spring proxy runs only for the bean's callers, and not inside the task.
 *
 * <p>Titles in quotes name pages in the {@code docs} directory of HA Task's repository. See "Calls".
 *
 * @see TaskContext
 * @see HaTasks
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE})
public @interface HaTask {

    /**
     * Sets the task's unique name. The default is {@code <beanName>.<methodName>}. On a type, the value replaces the
     * bean's name.
     *
     * <p><b>Stored tasks and schedules refer to this name.</b> If you rename the method or its bean, set the old name
     * on the method.
     *
     * <pre>
     * &#64;HaTask(name = "invoices.send")
     * </pre>
     *
     * <p>See "Calls".
     */
    String name() default "";

    /**
     * Selects the nodes that may run the task. By default, any one node runs a call.
     *
     * <pre>
     * &#64;HaTask(role = Role.MASTER)
     * </pre>
     *
     * <p>See "Calls".
     */
    Role role() default Role.ANY;

    /**
     * Names the group whose master runs a {@link Role#MASTER} task. The default is the master of the cluster.
     *
     * <pre>
     * &#64;HaTask(role = Role.MASTER, group = "imports")
     * </pre>
     *
     * <p>See "Masters".
     */
    String group() default "";

    /**
     * Lists the labels that a node needs in {@code ha.node.labels} to run the task. The default is none. Without such a
     * node, direct calls fail and stored tasks wait.
     *
     * <pre>
     * &#64;HaTask(requires = "gpu")
     * </pre>
     *
     * <ul>
     *   <li>A label is case-sensitive, and has up to 50 letters, digits, dots, hyphens and underscores. A task can
     *       require 32 labels.
     *   <li>A direct call fails with {@link NoNodeAvailableException}, or {@link NoMasterException} for a
     *       {@code MASTER} task. It first waits for a node only if a node with labels has just left, or the calling
     *       node has just started.
     *   <li>Only nodes with a task's labels become masters of its group. A {@code MASTER} task without a group needs
     *       its labels on every node that may become master, or that node does not start.
     *   <li>For {@link #offRole()}, a node without the labels counts as a node without the role.
     *   <li>During a deployment, each node applies the requirements of its own version. A standalone node has every
     *       label.
     * </ul>
     *
     * <p>See "Calls".
     */
    String[] requires() default {};

    /**
     * Configures further attempts after an exception or a timeout. By default there are none, unless a stored task gets
     * {@code ha.durable.retry} or {@linkplain Retry loses its database connection}. The default value only marks that
     * no retry is declared.
     *
     * <p><b>A retry repeats the method's effects,</b> so make the method idempotent.
     *
     * <pre>
     * &#64;HaTask(retry = &#64;Retry(maxAttempts = 5, delay = "2s"))
     * </pre>
     *
     * <p>See "Calls" and "When a durable task fails".
     */
    Retry retry() default @Retry(maxAttempts = Integer.MIN_VALUE);

    /**
     * Determines whether a stored task starts again after the loss of its node, or after an interruption such as a
     * shutdown. <b>By default it starts again, so its effects can repeat.</b> A direct call starts again only with
     * {@link #retry()}, and never with {@link NodeLoss#FAIL}.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
     * </pre>
     *
     * <p>An exception during a shutdown counts as an interruption too. It stays a failure in these cases:
     *
     * <ul>
     *   <li>The task has {@link NodeLoss#FAIL}, or {@link Retry#noRetryFor()} names the exception.
     *   <li>Authorization or validation has rejected the task.
     *   <li>The exception is an {@code OutOfMemoryError}, or is caused by one.
     *   <li>The task has stored a step, and the exception comes from code outside the steps, which may have undone that
     *       step.
     * </ul>
     *
     * <p>Even then, a {@code RejectedExecutionException}, {@code CancellationException},
     * {@link NoNodeAvailableException} or {@link NoMasterException} is an interruption, also as a cause.
     *
     * <p>See "When a durable task fails".
     */
    NodeLoss onNodeLoss() default NodeLoss.RERUN;

    /**
     * Sets the duration after which an attempt is interrupted. For a direct call, this includes the wait for a node,
     * and the default is {@code ha.dispatch.timeout} (10 minutes). Stored tasks have no timeout by default.
     *
     * <p><b>A method that ignores the interrupt keeps running,</b> and can overlap its next attempt.
     *
     * <pre>
     * &#64;HaTask(timeout = "30s")
     * </pre>
     *
     * <p>A stored task passes its remaining time to the Spring transactions that it starts. Spring prefers that timeout
     * even to a shorter query timeout of a {@code JdbcTemplate}. For a shorter limit, use the timeout of
     * {@code @Transactional}, or {@code setQueryTimeout} in a {@code PreparedStatementSetter}.
     *
     * <p>See "Calls" and "Long-running tasks".
     */
    String timeout() default "";

    /**
     * Sets the duration after which an attempt counts as slow, without interrupting it. Slow direct calls count against
     * their node's health. Slow stored tasks appear in the status. By default, the threshold depends on recent
     * durations.
     *
     * <pre>
     * &#64;HaTask(slowAfter = "20s")
     * </pre>
     *
     * <p>By default, a direct call is slow after a second, or after half of a {@code timeout} of at least a minute, and
     * its node is compared with the others. With this attribute, nodes are not compared. Set it if one node can get
     * most of the long calls, as with an expensive key of {@link Balance#CONSISTENT_HASH}. You also need it to detect a
     * slow node in these cases:
     *
     * <ul>
     *   <li>The task runs on only one node, as a {@code MASTER} task does, or uses {@link Balance#LOCAL_FIRST}.
     *   <li>The node is alone in its zone, or most nodes are slow.
     *   <li>The node has so few slots that it gets fewer than ten calls, and they all hang.
     * </ul>
     *
     * <p>For the status, a call is <em>overdue</em> after its timeout. Once the task has succeeded ten times on a node,
     * a call there is also overdue when it has made no progress for a minute, and for ten times the longest recent
     * success. But it may always take this duration, or half of a {@code timeout} of at least a minute.
     *
     * <p>By default, the status compares a stored task with the longest of the latest 20 successful runs, and reports:
     *
     * <ul>
     *   <li>a scheduled run after three times that duration, but not before 30 seconds;
     *   <li>a durable task after twenty times that duration, but not before 30 minutes, or 3 minutes if it is blocked;
     *   <li>a task without a successful run after its {@code timeout}, or else {@code ha.dispatch.timeout}.
     * </ul>
     *
     * <p>A durable task is <em>blocked</em> if no task of its name has succeeded for three minutes. It is also blocked if
     * none has succeeded on its node for that time, and three runs there have each taken three minutes and twenty times
     * the longest run.
     *
     * <p>See "Calls".
     */
    String slowAfter() default "";

    /**
     * Determines how a node without the {@link #role()} handles a call. By default, the node forwards the call.
     *
     * <pre>
     * &#64;HaTask(role = Role.MASTER, offRole = OffRole.SKIP)
     * </pre>
     *
     * <p>See "Calls".
     */
    OffRole offRole() default OffRole.FORWARD;

    /**
     * Determines whether a call is stored before it runs. <b>By default it is not stored, and is lost if its caller
     * dies.</b> A durable method returns {@code void} or a {@code CompletableFuture}, and
     * {@linkplain #onNodeLoss() can run more than once}.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE)
     * </pre>
     *
     * <p>See "Durable tasks".
     */
    Delivery delivery() default Delivery.DIRECT;

    /**
     * Sets the priority of a stored task, from -1000 to 1000. The default is 0. A higher priority starts first, but
     * never stops a running task.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, priority = 10)
     * </pre>
     *
     * <p>See "Flow control".
     */
    int priority() default 0;

    /**
     * Limits how many calls of this task one node runs at once. Further calls wait. Use a low number for work that
     * needs much memory. With the default, 0, the node limits the calls only in an overload.
     *
     * <pre>
     * &#64;HaTask(slots = 2)
     * </pre>
     *
     * <p>The maximum is 100,000. A node counts the direct calls and the stored tasks of a method separately. An
     * {@code ANY} or {@code WORKER} call waits at its caller for the next free slot:
     *
     * <ul>
     *   <li>The calling threads take turns, and the metric {@code ha.task.waiting} counts their calls.
     *   <li>A caller sends a node only as many calls as the node has slots, or up to 100 more while the calls succeed
     *       within 50 ms.
     *   <li>The caller chooses by zone and strategy among the healthy nodes that have room. If all are full, the call
     *       waits rather than go to a bad node.
     *   <li>A call that throws counts against the slots for as long as a success usually takes, because a broken node
     *       would otherwise attract calls. No call waits for such a slot if the task fails about as often on the other
     *       nodes.
     * </ul>
     *
     * <p>These calls wait on their node instead:
     *
     * <ul>
     *   <li>{@code MASTER}, {@code ALL}, ordered and {@link Balance#CONSISTENT_HASH} calls
     *   <li>calls without slots that block, return a {@code Mono}, or are {@code @Async}
     *   <li>futures without slots, if one of the nodes has virtual threads and does not set {@code ha.executor.threads}
     * </ul>
     *
     * <p>See "Calls" and "Flow control".
     */
    int slots() default 0;

    /**
     * Lets one run of the method handle up to this many durable tasks, from 1 to 100. The default, 0, runs each task
     * alone. The method returns {@code void} and takes one {@code List}, and the task needs its own {@link #retry()}.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, bulk = 100, retry = &#64;Retry(maxAttempts = 5))
     * public void index(List&lt;Long&gt; ids) { ... }
     * </pre>
     *
     * <p>Each call stays one stored task. A node joins the lists of tasks that are due, and never waits for more.
     * <b>If a joined run fails, each of its tasks runs again alone,</b> whatever {@link Retry#maxAttempts()} says.
     *
     * <ul>
     *   <li>{@link #timeout()}, {@link #slots()} and the method's other annotations apply to the run and its joined list.
     *   <li>Only tasks with the same priority, number of the attempt and registered values join, also in the test kit.
     *       A run takes no more tasks after about 2 MB of arguments.
     *   <li>The tasks also run again alone if their run snoozes, times out or loses its node. The joined attempt raises
     *       their {@link TaskContext#attempt()}. Cancelling one task interrupts the run, and the others start again alone.
     *   <li>A run that ignores the interrupt at its timeout keeps its slot, and its locks on any database but that of
     *       the task store.
     *   <li>The method runs with the registered values of its callers, such as a tenant, but without their users and
     *       their MDC.
     *   <li>{@link TaskContext#taskId()}, steps and checkpoints throw, also in a run of one task.
     *   <li>The startup fails with {@link NodeLoss#FAIL}, {@link #then()}, a {@link #limit()}, {@link TaskKey},
     *       {@code @Scheduled}, {@code noRollbackFor}, {@code @PreFilter}, or a security rule that needs a user.
     * </ul>
     */
    int bulk() default 0;

    /**
     * Sets the duration for which a finished stored task is kept. The default is {@code ha.durable.retention} (7 days).
     * A changed value also applies to tasks that have already finished.
     *
     * <p><b>The idempotency key of a deleted task no longer prevents duplicates.</b>
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, retention = "90d")
     * </pre>
     *
     * <p>See "Monitor and manage tasks".
     */
    String retention() default "";

    /**
     * Limits the concurrency or the rate of stored tasks in the whole cluster, or orders the tasks of each
     * {@link TaskKey}. The default is no limit.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, limit = &#64;Limit(rate = "100/1m"))
     * </pre>
     *
     * <p>See "Flow control".
     */
    Limit limit() default @Limit;

    /**
     * Names the durable task that runs when this task has succeeded and its children have finished. The children are
     * the durable tasks that this task submits on its own thread. The default is none.
     *
     * <p><b>The named task also runs if children have failed,</b> so give it a {@link BatchResult} parameter and check
     * that result.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, then = "ledger.close")
     * </pre>
     *
     * <p>A task that another thread submits is not a child. Two forms of this mistake fail this task without a retry,
     * and also fail {@link HaTasks#batch}:
     *
     * <ul>
     *   <li>This task ends without a child, but a thread that it has started has submitted a durable task, as in
     *       {@code Gatherers.mapConcurrent}. This includes an {@code @Async} method or a shared pool that starts a new
     *       thread for this task.
     *   <li>This task submits from a parallel stream. If the stream is in code that other methods use too, or in
     *       {@link HaTasks#batch}, this is detected only when this task's own thread submits one of the tasks.
     * </ul>
     *
     * <p>See "Batches".
     */
    String then() default "";

    /**
     * Names the durable task that runs when a stored task has failed and no attempt follows. The named task returns
     * {@code void} and takes one {@link FailedTask}. The default is {@code ha.durable.on-failure}, if set.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, onFailure = "alerts.failed")
     * </pre>
     *
     * <p>During a deployment, the node that stores a failure uses the handler that its own version declares, or else
     * the handler that the submitting node declared. Either takes precedence over the default handler.
     *
     * <p>See "When a durable task fails".
     */
    String onFailure() default "";

    /**
     * Selects the strategy that chooses a node for a direct call. The default is {@code ha.dispatch.balance}
     * (round-robin). A method that sets a strategy needs a choice of nodes: direct delivery, the role {@code ANY} or
     * {@code WORKER}, and {@link OffRole#FORWARD}. Otherwise the startup fails.
     *
     * <pre>
     * &#64;HaTask(balance = Balance.LEAST_ACTIVE)
     * </pre>
     *
     * <p>See "Calls".
     */
    Balance balance() default Balance.DEFAULT;

    /**
     * Determines how a schedule handles times at which no node could start the task. By default, one run makes up for
     * all missed times. A method that sets another value must be durable or have {@code @Scheduled}. Otherwise the
     * startup fails.
     *
     * <pre>
     * &#64;Scheduled(cron = "0 0 * * * *", zone = "UTC")
     * &#64;HaTask(misfire = Misfire.RUN_ALL)
     * </pre>
     *
     * <p>See "Schedules".
     */
    Misfire misfire() default Misfire.RUN_ONCE;
}
