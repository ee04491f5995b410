package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Turns a method of a Spring bean into a task of the cluster. Any node may call the method. HA Task executes the call on a node that
 * has the {@link #role()}, and chooses another node if that node cannot be reached.
 *
 * <pre>
 * &#64;Service
 * public class Pricing {
 *     &#64;HaTask(role = Role.WORKER, retry = &#64;Retry(maxAttempts = 3))
 *     public Quote price(Order order) { ... }
 * }
 *
 * Quote quote = pricing.price(order);   // an ordinary call, on any node
 * </pre>
 *
 * <p><b>Placement.</b> The method must be public, and neither static nor final. As with {@code @Transactional}, a call on {@code this}
 * is not intercepted. On a class, the annotation applies to every public method that the application declares there or in a subclass,
 * but not to those of a base class without the annotation. On an interface, it applies to the methods of the implementations. Methods that Spring declares or calls, such as {@code save} of a repository or an
 * event listener, need their own annotation. The bean must be a singleton, or have {@code @RefreshScope}.
 *
 * <p><b>Values.</b> Mutable arguments and results are copied field by field, even if the calling node executes the task. The caller
 * therefore does not see changes that the method makes to an argument. The method may return a value, {@code void}, a
 * {@link java.util.concurrent.CompletableFuture} or Reactor's {@code Mono}, or be a Kotlin {@code suspend} function.
 *
 * <p><b>Threads.</b> A direct call blocks the caller until the task has finished, unless the method returns a future or a
 * {@code Mono}. The method does not share the caller's transaction or thread. Several calls may run at the same time. Each
 * subscription to a {@code Mono} is a separate call. A callback on the result may block, and then occupies one thread.
 *
 * <p><b>User.</b> With Spring Security, a direct call runs with a copy of the caller's {@code Authentication}, on which
 * {@code eraseCredentials()} was called. A durable task keeps only the name and the authorities, from which a
 * {@link org.hatask.spi.TaskUserResolver} can rebuild the principal. Its parameters and result must not declare a user or a token. A durable
 * task is authorized and validated at its submission and again at its start, but {@code @PostAuthorize}, {@code @PostFilter} and
 * constraints on the result apply only to the execution. A scheduled run has no user.
 *
 * <p><b>Errors.</b> An exception of the method reaches the caller with its original type. A {@link TaskException} reports that the
 * call itself failed, and its {@linkplain TaskException#outcome() outcome} states whether the method may have run. As with
 * {@code @Async}, a callback on a returned future gets the exception as the cause of a
 * {@link java.util.concurrent.CompletionException}. A {@code CancellationException} is not wrapped.
 *
 * <p><b>Schedules.</b> Together with {@code @Scheduled}, the method runs once per scheduled time in the whole cluster, not once per
 * node. Spring reads {@code @Scheduled} once, at startup. An overriding method does not inherit that annotation. The startup fails for a
 * {@code scheduler}, for a one-time schedule, for a time of more than 100 years, and for a fixed rate or delay beside another timing.
 *
 * <p>With a task store, a run continues during an outage of that store, as a durable task does. So the run of a node that alone is
 * disconnected can overlap other runs until the node reconnects. With a {@linkplain Limit#concurrency() concurrency limit} or the role
 * {@link Role#MASTER}, the node interrupts the run instead, also in an outage.
 *
 * <p><b>Configuration.</b> Properties override every attribute except the name and the delivery, for example
 * {@code ha.tasks.[pricing.price].timeout=5s}. Attributes of type {@code String} may contain <code>${...}</code> placeholders. Invalid
 * attributes make the application fail at startup.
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
     * Sets the name that identifies the task in the cluster, in properties and in metrics. The name must be unique within the
     * application and the same on every node. The default is {@code <beanName>.<methodName>}. On a type, the value is a prefix, and
     * each task is named {@code <name>.<methodName>}.
     *
     * <p>Stored tasks and schedules refer to this name. If you rename the method or its bean, set the old name in an annotation on the method.
     *
     * <pre>
     * &#64;HaTask(name = "invoices.send")
     * public void send(long invoiceId) { ... }
     * </pre>
     */
    String name() default "";

    /**
     * Selects the nodes that may execute the task. By default, any one node executes a call. With {@link Role#ALL}, every member does.
     *
     * <pre>
     * &#64;HaTask(role = Role.MASTER)
     * public void closeBooks() { ... }
     * </pre>
     */
    Role role() default Role.ANY;

    /**
     * Names the group whose master executes the task. Applies to {@link Role#MASTER} only. Each group has its own master, which may
     * differ from the master of the cluster. The default is the master of the cluster.
     *
     * <p>The property {@code ha.groups.<name>.partitions} divides a group into partitions with one master each. The argument marked
     * with {@link TaskKey} then selects the partition.
     *
     * <p>A durable or scheduled task cannot use a group with several partitions. If an operator chooses the master, that master executes
     * the tasks of all groups. A node does not start while a running node declares another group, key position or number of partitions for
     * the task, or disagrees on whether the task has the role {@code MASTER}.
     *
     * <pre>
     * // ha.groups.accounts.partitions=32
     * &#64;HaTask(role = Role.MASTER, group = "accounts")
     * public void book(&#64;TaskKey String account, BigDecimal amount) { ... }
     * </pre>
     */
    String group() default "";

    /**
     * Lists the labels that a node needs to execute the task. A node declares its labels with {@code ha.node.labels}. If no node has
     * all labels, a direct call fails with {@link NoNodeAvailableException}, and a durable task or a scheduled run waits. With a
     * {@link #group()}, only nodes with these labels become masters of the group. A {@link Role#MASTER}
     * task without a group needs the labels on every master-eligible node, or that node does not start. Supports placeholders. By
     * default no label is needed.
     *
     * <p>A label has up to 50 letters, digits, dots, hyphens and underscores, and is case-sensitive. A task has at most 32 labels. If a
     * node with labels has just left, or the calling node has just started, a direct call waits up to {@code ha.election.wait} before it
     * fails. During a deployment, each node applies the requirements of its own version. A node with {@code ha.standalone=true} has every
     * label.
     *
     * <pre>
     * &#64;HaTask(requires = "gpu")
     * public Image render(Scene scene) { ... }
     * </pre>
     */
    String[] requires() default {};

    /**
     * Configures further attempts after the method has thrown an exception or timed out. By default there are none, unless a
     * stored task {@linkplain Retry loses its database connection}. A method with retries should be idempotent.
     *
     * <p>{@code ha.durable.retry} applies to a durable task or a scheduled run that declares neither a retry nor {@link NodeLoss#FAIL}.
     * Declare {@code @Retry(maxAttempts = 1)} to exclude a task.
     *
     * <p>A {@code @Retry} without {@code maxAttempts} means three attempts. The default value of this attribute only marks that the task
     * declares no retry.
     *
     * <pre>
     * &#64;HaTask(retry = &#64;Retry(retryFor = IOException.class))
     * public Rates fetchRates() throws IOException { ... }
     * </pre>
     */
    Retry retry() default @Retry(maxAttempts = Integer.MIN_VALUE);

    /**
     * Determines whether a durable task or a scheduled run starts again after its node is lost, or after a shutdown, a hand-over or a
     * lost lease has interrupted it. By default the task starts again. A direct call starts again only with {@link #retry()}, and
     * never with {@link NodeLoss#FAIL}.
     *
     * <pre>
     * // Starts at most once.
     * &#64;HaTask(delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
     * public void chargeCard(Payment payment) { ... }
     * </pre>
     */
    NodeLoss onNodeLoss() default NodeLoss.RERUN;

    /**
     * Limits the duration of one attempt, for example to {@code 500ms}, {@code 30s} or {@code 2h}. For a direct call, this includes
     * the wait for a node. At the limit, HA Task interrupts the method. If no retry follows, the caller receives a
     * {@link HaTaskTimeoutException}. A number without a unit makes the application fail at startup.
     *
     * <p>The default for a direct call is {@code ha.dispatch.timeout}, which is 10 minutes unless configured. Durable tasks and
     * scheduled runs have no limit by default.
     *
     * <p>An attempt that was interrupted at its timeout has not succeeded, even if the method then returns normally. A direct call that a
     * task makes gets at most the remaining time of that task. A durable task also passes its remaining time to the Spring
     * transactions that it starts, and keeps its slot until the method ends.
     *
     * <p>Spring prefers the timeout of a transaction to the query timeout of a {@code JdbcTemplate}, even if the query timeout is shorter.
     * For a shorter limit in such a task, call {@code setQueryTimeout} in a {@code PreparedStatementSetter}, or limit the whole
     * transaction with the {@code timeout} of {@code @Transactional}.
     *
     * <pre>
     * &#64;HaTask(timeout = "${reports.timeout:30s}")
     * public Report render(long reportId) { ... }
     * </pre>
     */
    String timeout() default "";

    /**
     * Sets the duration after which an attempt counts as slow, for example {@code 2s}. A slow attempt is not interrupted. Slow direct
     * calls count against the health of the executing node. A slow durable task or scheduled run is reported in the status.
     * A number without a unit makes the application fail at startup.
     *
     * <p>The default for a direct call is {@code ha.failure-detection.slow-after}. Without that property, a call is slow if it takes
     * more than a second, and more than twice as long as on another node. If there is no node to compare with, only an {@code ANY} or
     * {@code WORKER} call can be slow, after 30 seconds. If the task has its own {@link #timeout()} of at least one minute, the default
     * is at least half of that timeout. While calls wait for {@link #slots()}, only a duration that you have set makes a call slow.
     *
     * <p>A durable task or a scheduled run without this attribute is reported after three times its longest recent successful run, and at
     * least 30 seconds. If there is no such run, the threshold is the task's timeout, or else {@code ha.dispatch.timeout}.
     *
     * <pre>
     * // 20 seconds are too long, even if all nodes need that time.
     * &#64;HaTask(slowAfter = "20s")
     * public Image resize(Image original) { ... }
     * </pre>
     */
    String slowAfter() default "";

    /**
     * Determines how a call is handled on a node that does not have the {@link #role()}. By default the call is forwarded to a node
     * that has the role.
     *
     * <p>With {@link OffRole#SKIP} and {@link OffRole#REJECT}, a node without the {@linkplain #requires() labels} counts as a node without
     * the role.
     *
     * <pre>
     * // Every node calls this method, and only the master's call has an effect.
     * &#64;HaTask(role = Role.MASTER, offRole = OffRole.SKIP)
     * public void refreshPrices() { ... }
     * </pre>
     */
    OffRole offRole() default OffRole.FORWARD;

    /**
     * Determines whether a call is stored, so that it survives the loss of the calling node. By default a call is not stored. With
     * {@link Delivery#DURABLE}, the method must return {@code void} or a {@link java.util.concurrent.CompletableFuture}, or be a Kotlin {@code suspend} function.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE)
     * public void sendConfirmation(long orderId) { ... }
     * </pre>
     */
    Delivery delivery() default Delivery.DIRECT;

    /**
     * Sets the priority of a durable task or a scheduled run, from -1000 to 1000. Among the tasks that are due, a higher priority starts
     * first. A running task is never stopped for another. In every fifth claim of a node, a task that has been due for more than a minute
     * counts as the highest priority. {@code TaskSubmission.priority} sets the priority of a single task.
     *
     * <p>A priority does not raise the share of a node's slots that a task name gets, and bounds no wait on overloaded nodes. It never
     * changes the order within an {@linkplain Limit#ordered() ordered} key.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, priority = 10)
     * public void sendPasswordReset(long userId) { ... }
     * </pre>
     */
    int priority() default 0;

    /**
     * Limits how many calls of this task one node runs at once, up to 100,000. Further calls wait for a free slot, and the wait of a direct
     * call counts towards its {@link #timeout}. Direct calls and stored tasks are counted separately. A pending future needs no slot.
     *
     * <p>Use a low number for work that needs a processor or much memory. For the defaults, which 0 selects, see "Busy nodes" and "Run
     * more tasks on a node" in the documentation.
     */
    int slots() default 0;

    /**
     * Sets how long a finished durable task or scheduled run of this method is kept, such as {@code "1h"} or {@code "90d"}. The default is
     * {@code ha.durable.retention}. A changed value also applies to the tasks that have already finished. If you remove a value that is
     * longer than the default, that value stays in force until you declare another one.
     *
     * <p>The members of a batch are kept as long as their batch, which has the retention of its parent, or else of its {@link #then} task.
     * A number without a unit, or a direct task with a retention, makes the application fail at startup.
     */
    String retention() default "";

    /**
     * Limits the concurrency and the rate of a durable or scheduled task in the whole cluster, or keeps the tasks of each key in order.
     * By default there is no limit.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, limit = &#64;Limit(rate = "100/1m", perKey = true))
     * public void sync(&#64;TaskKey String shop) { ... }
     * </pre>
     */
    Limit limit() default @Limit;

    /**
     * Names the durable task that runs once when this task has succeeded and all its children have finished. The children are the
     * durable tasks that this task submits. They form a batch, and start only after this task has succeeded. The named task has no
     * parameter or one parameter of type {@link BatchResult}. Supports placeholders. By default a task forms no batch.
     *
     * <p>Submit the children on the task's thread, or inside {@link TaskContext#wrap(Runnable)}. A task that is submitted on any other thread, or
     * inside a nested direct call, is not a child and starts at once.
     *
     * <p>A further attempt discards the children of earlier attempts, except those that were submitted before the last checkpoint or
     * in a committed transaction. The children of a writing transaction that is rolled back never run.
     *
     * <p>The named task also runs if children have failed or there are none. Unless that task declares a {@link #priority()}, it starts
     * ahead of the backlog. A cycle of names makes the application fail at startup.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, then = "ledger.close")
     * public void settle() {
     *     for (int shard = 0; shard &lt; 64; shard++) shards.settle(shard);
     * }
     * </pre>
     */
    String then() default "";

    /**
     * Names the durable task that runs when a durable task or a scheduled run has failed and no attempt follows. The named task returns void and has one
     * parameter of type {@link FailedTask}. The named task is submitted exactly once for each failure, together with the state of the failed task.
     * Supports placeholders. The default is {@code ha.durable.on-failure}.
     *
     * <p>The handler does not run for a cancelled task or a corrupt record, and cannot have a {@link TaskKey}. It gets the propagated
     * context of the failed task's caller. The default handler ignores its own failures and those of the durable tasks that it submits, so
     * that alerts cannot form a loop. Handlers need a task store.
     *
     * <p>The handler is the one that the node which stores the failure declares, or else the one that the submitting node declared. A new
     * handler therefore also covers waiting tasks.
     *
     * <pre>
     * &#64;HaTask(delivery = Delivery.DURABLE, onFailure = "alerts.failed")
     * public void send(long invoiceId) { ... }
     * </pre>
     */
    String onFailure() default "";

    /**
     * Selects the strategy that chooses among the nodes that may execute a direct call. The default is {@code ha.dispatch.balance}.
     * Does not apply to durable tasks, because nodes claim those when they have a free slot.
     *
     * <pre>
     * &#64;HaTask(balance = Balance.CONSISTENT_HASH)
     * public Profile load(&#64;TaskKey String customerId) { ... }
     * </pre>
     */
    Balance balance() default Balance.DEFAULT;

    /**
     * Determines how a schedule handles scheduled times at which no node could start the task. Applies to {@code @Scheduled} and to
     * {@link HaSchedules}. By default, one run makes up for all missed times.
     *
     * <pre>
     * &#64;Scheduled(cron = "0 0 * * * *")
     * &#64;HaTask(misfire = Misfire.RUN_ALL)
     * public void exportHour() { ... }
     * </pre>
     */
    Misfire misfire() default Misfire.RUN_ONCE;
}
