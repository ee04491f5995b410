package org.hatask.internal.execute;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.Timing;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Placements;
import org.springframework.format.annotation.DurationFormat;
import org.springframework.format.datetime.standard.DurationFormatterUtils;
import reactor.core.publisher.Mono;

/**
 * A task as this node knows it.
 *
 * @param name name in the cluster
 * @param formerNames names that it had in earlier versions of the application
 * @param beanName the bean whose method it is
 * @param method the method, as declared by the bean's class
 * @param role which nodes may execute it
 * @param group whose master executes it, for tasks of a master; empty for the cluster's
 * @param retry when it is tried again
 * @param onNodeLoss whether it starts again when its node is lost or the engine interrupts it
 * @param timeout longest time of one attempt; of a direct call, unless this is the definition {@link #asRun()}
 * @param slowAfter an attempt that takes longer counts as slow
 * @param runLimits the limits of a durable task or a scheduled run
 * @param isRun whether this is the definition {@link #asRun()}
 * @param offRole what a call on a node without the role does
 * @param delivery what becomes of a call when its caller dies
 * @param balance how one of several nodes is chosen
 * @param scheduled whether the method also is {@code @Scheduled}
 * @param timings when it is due by its {@code @Scheduled}; none where that is more often than can be written down, or once only
 * @param initialDelay until it is due for the first time, where no cron expression says so
 * @param misfire what becomes of planned times at which nobody could begin it
 * @param async whether it returns a {@code CompletableFuture} or a {@code Mono}, so that its caller need not wait
 * @param parameterTypes types of the arguments, with generics
 * @param resultType type of the result, with generics; what the future or {@code Mono} holds where it returns one
 * @param signature what must be the same on both nodes for arguments and result to be understood
 */
public record TaskDefinition(
        String name,
        List<String> formerNames,
        String beanName,
        Method method,
        Role role,
        String group,
        RetrySettings retry,
        NodeLoss onNodeLoss,
        Duration timeout,
        Duration slowAfter,
        RunLimits runLimits,
        boolean isRun,
        OffRole offRole,
        Delivery delivery,
        BalanceSettings balance,
        boolean scheduled,
        List<Timing> timings,
        Duration initialDelay,
        Misfire misfire,
        boolean async,
        List<Type> parameterTypes,
        Type resultType,
        String signature) {

    /** Stands for no time limit: 146 years, which can be added to {@link System#nanoTime()} and still be compared. */
    public static final Duration NO_LIMIT = Duration.ofNanos(Long.MAX_VALUE / 2);

    /** A task with at least this timeout is called too rarely to judge a node by the rate of its slow calls. */
    public static final Duration LONG_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The limits that the task declares itself. The defaults of direct calls do not apply to durable tasks and scheduled runs.
     *
     * @param timeout longest time of one attempt, or {@link #NO_LIMIT}
     * @param slowAfter an attempt that takes longer appears in the status; or {@link #NO_LIMIT}
     */
    public record RunLimits(Duration timeout, Duration slowAfter) {

        public static final RunLimits NONE = new RunLimits(NO_LIMIT, NO_LIMIT);
    }

    public TaskDefinition {
        parameterTypes = List.copyOf(parameterTypes);
        timings = List.copyOf(timings);
        formerNames = List.copyOf(formerNames);
    }

    /** Returns the name, followed by the former names. */
    public List<String> names() {
        return formerNames.isEmpty()
                ? List.of(name)
                : Stream.concat(Stream.of(name), formerNames.stream()).toList();
    }

    /** Returns the definition for a durable task or a scheduled run: it has no default timeout, and never makes its node look slow. */
    public TaskDefinition asRun() {
        return new TaskDefinition(
                name,
                formerNames,
                beanName,
                method,
                role,
                group,
                retry,
                onNodeLoss,
                runLimits.timeout(),
                NO_LIMIT,
                runLimits,
                true,
                offRole,
                delivery,
                balance,
                scheduled,
                timings,
                initialDelay,
                misfire,
                async,
                parameterTypes,
                resultType,
                signature);
    }

    /** Returns the timeout for messages, such as {@code 1m30s}. */
    public String timeoutText() {
        return DurationFormatterUtils.print(timeout, DurationFormat.Style.COMPOSITE);
    }

    /** Returns the first of its names that the node has, or the current name if there is none or the node does not list its tasks. */
    public String nameOn(Node node) {
        return formerNames.isEmpty() ? name : mostCommonName(List.of(node));
    }

    /** Returns the first of its names that most of these nodes have. During a rollout, that is the name that the old nodes use. */
    public String mostCommonName(List<Node> nodes) {
        String best = name;
        for (String former : formerNames) {
            if (nodesWith(former, nodes) > nodesWith(best, nodes)) {
                best = former;
            }
        }
        return best;
    }

    private static long nodesWith(String taskName, List<Node> nodes) {
        return nodes.stream()
                .filter(node -> node.tasks() != null && node.tasks().containsKey(taskName))
                .count();
    }

    /** Returns the {@link Placements#placement} of this task. */
    public String placement() {
        return role != Role.MASTER
                ? Placements.NO_MASTER
                : Placements.placement(group, group.isEmpty() ? BalanceSettings.NO_KEY : balance.keyParameter());
    }

    /** Whether a call is recorded before it is executed. */
    public boolean isDurable() {
        return delivery == Delivery.DURABLE;
    }

    /** Whether the cluster keeps its planned times and executes each of them once. */
    public boolean hasStorableSchedule() {
        return !timings.isEmpty();
    }

    /** Whether executions of it are recorded: all of a durable task, and those at planned times. */
    public boolean isStored() {
        return isDurable() || hasStorableSchedule();
    }

    /** Whether it returns a {@code Mono}: to call it does nothing, to subscribe to it executes the task. */
    public boolean isReactive() {
        return method.getReturnType() == Mono.class;
    }

    /** Identity is the name: a registry holds one definition of it. */
    @Override
    public boolean equals(Object other) {
        return other instanceof TaskDefinition that && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** The task in messages. */
    @Override
    public String toString() {
        return name;
    }
}
