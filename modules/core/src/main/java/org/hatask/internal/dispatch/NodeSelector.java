package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver.CallResult;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * Selects the nodes for each attempt of one {@link Execution}, by the health of the nodes and by their responses to this call. Healthy nodes
 * come first, and among them the nodes that have not been tried, for as long as a retry prefers those. Not thread-safe.
 */
final class NodeSelector {

    /** How long a retry waits for a node that the call has not tried, unless the retry is the call's last chance. */
    private static final Duration WAIT_FOR_UNTRIED_NODE = Duration.ofSeconds(5);

    private final TaskDefinition task;
    private final Target target;
    private final AttemptHistory history;
    private final Verdict verdict;

    /** The nodes, by incarnation, that have refused this call permanently. */
    private final Set<String> incapableNodes = new HashSet<>();

    /** The nodes that did not accept the current attempt in the current round. A round offers the attempt to each node once. */
    private final Set<String> skippedNodes = new HashSet<>();

    /** For each node that refused as busy, the time from which the node may be tried again. */
    private final Map<String, Long> busyUntil = new HashMap<>();

    /** The nodes that have handed this call back. They do not count as avoided, because a later call would only wait there too. */
    private final Set<String> leftNodes = new HashSet<>();

    private long leftUntil;

    /** When the current attempt stops preferring the untried nodes; null if it never does. */
    private @Nullable Long preferenceEnd;

    NodeSelector(TaskDefinition task, Target target, AttemptHistory history, Verdict verdict) {
        this.task = task;
        this.target = target;
        this.history = history;
        this.verdict = verdict;
    }

    /** Prepares a retry whose search starts at this time. */
    void startRetry(long start, boolean isLastChance) {
        preferenceEnd = isLastChance ? null : start + WAIT_FOR_UNTRIED_NODE.toNanos();
    }

    /** Returns the time until the attempt stops preferring the untried nodes, or {@code Long.MAX_VALUE} if no such change is ahead. */
    long nanosUntilPreferenceEnds(long now) {
        return preferenceEnd != null && preferenceEnd - now > 0 ? preferenceEnd - now : Long.MAX_VALUE;
    }

    private static boolean isBefore(@Nullable Long end, long now) {
        return end == null || end - now > 0;
    }

    /** Returns the candidates that have the task, and have not refused the call permanently. */
    List<Node> capable(List<Node> candidates) {
        return without(RoleRouter.compatible(candidates, task), incapableNodes);
    }

    boolean hasIncapableNode() {
        return !incapableNodes.isEmpty();
    }

    /** Returns the nodes to which the current round may still offer the attempt. A call rather waits for a busy node than for a dial. */
    List<Node> remainingInRound(List<Node> capableNodes, long deadline, long now) {
        return RoleRouter.filter(
                suitable(verdict.breakers().preferReachable(capableNodes), now),
                node -> !skippedNodes.contains(node.incarnation()) && remainingBusyNanos(node, deadline, now) == 0);
    }

    /** Removes the excluded nodes. After an exception, also removes the tried nodes if a working one remains, even a slow or busy one. */
    private List<Node> suitable(List<Node> nodes, long now) {
        List<Node> remaining = withoutExcluded(nodes);
        return history.lastResult() == CallResult.FAILED
                        && isBefore(preferenceEnd, now)
                        && hasUntriedWorkingNode(remaining)
                ? history.untried(remaining)
                : remaining;
    }

    /** Returns whether the call has not tried one of the nodes, and the task has not just failed there. */
    private boolean hasUntriedWorkingNode(List<Node> nodes) {
        return alternatives(history.untried(nodes))
                .anyMatch(node -> verdict.isReachable(node) && !verdict.hasFailedLast(node, task));
    }

    /** Returns whether this is a {@code MASTER} task that has just failed on the node. The timeouts of an overload do not count. */
    boolean isFailingMaster(Node node) {
        return task.placement().role() == Role.MASTER && verdict.hasFailedLast(node, task);
    }

    /** Removes the nodes that the verdict excludes. Only a first attempt may be a trial. */
    private List<Node> withoutExcluded(List<Node> nodes) {
        if (nodes.size() == 1 || nodes.stream().noneMatch(node -> verdict.isMarked(node, task))) {
            return nodes;
        }
        Optional<Node> best = verdict.leastMarked(task, alternatives(nodes));
        return RoleRouter.filter(nodes, node -> switch (verdict.ask(node, task, best::stream)) {
            case RUN -> true;
            case TRIAL -> history.count() == 0;
            case YIELD -> false;
        });
    }

    /** Returns whether the node should run the task, given the other nodes that could. */
    Verdict.Answer ask(Node node, List<Node> nodes) {
        return nodes.size() > 1 ? verdict.ask(node, task, () -> alternatives(nodes)) : Verdict.Answer.RUN;
    }

    /** Returns the nodes that may still accept the attempt. They include busy nodes, for which the call can wait. */
    private Stream<Node> alternatives(List<Node> nodes) {
        return nodes.stream().filter(node -> !skippedNodes.contains(node.incarnation()) || isBusy(node));
    }

    /** Uses up the node's trial, if the attempt that goes there is one. */
    void startTrialIfDue(Node node, List<Node> capableNodes) {
        if (ask(node, capableNodes) == Verdict.Answer.TRIAL) {
            verdict.startTrial(node, task);
        }
    }

    /** Returns the best of the available nodes by their circuit breakers, and by the earlier attempts. Is never empty. */
    List<Node> preferred(List<Node> availableNodes, long now) {
        if (availableNodes.size() == 1) {
            return availableNodes;
        }
        NodeHealthGate healthGate = verdict.breakers();
        List<Node> untriedNodes = isBefore(preferenceEnd, now) ? history.untried(availableNodes) : availableNodes;
        List<Node> preferredNodes = untriedNodes.isEmpty() ? availableNodes : untriedNodes;
        List<Node> healthyNodes = healthGate.admitNodes(preferredNodes);
        if (healthyNodes.isEmpty() && preferredNodes.size() < availableNodes.size()) {
            healthyNodes = healthGate.admitNodes(availableNodes);
        }
        return healthyNodes.isEmpty() ? preferredNodes : healthyNodes;
    }

    /** Returns the incarnations of the nodes that this call may pass over, although another call could use them. */
    Set<String> avoidedNodes(long now) {
        return unionWithRefusingNodes(isBefore(preferenceEnd, now) ? history.triedNodes() : Set.of());
    }

    private Set<String> unionWithRefusingNodes(Set<String> nodes) {
        if (nodes.isEmpty() && incapableNodes.isEmpty() && busyUntil.isEmpty()) {
            return Set.of();
        }
        return Stream.of(nodes, incapableNodes, busyUntil.keySet())
                .flatMap(Set::stream)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a thread-safe source of the healthy nodes that the current attempt could use at a given time. */
    LongFunction<List<Node>> usableNodes() {
        Set<String> avoidedAtFirst = unionWithRefusingNodes(history.triedNodes());
        Set<String> avoidedLater = unionWithRefusingNodes(Set.of());
        Long end = preferenceEnd;
        return now -> {
            List<Node> nodes = without(target.possibleNodes(), isBefore(end, now) ? avoidedAtFirst : avoidedLater);
            Optional<Node> best = verdict.leastMarked(task, nodes.stream());
            return RoleRouter.filter(
                    verdict.breakers().admitNodes(nodes),
                    node -> verdict.ask(node, task, best::stream) == Verdict.Answer.RUN);
        };
    }

    /** Returns the nodes that have handed this call back, for as long as it should not wait on them again. */
    Set<String> recentlyLeftNodes(long now) {
        return leftUntil - now > 0 ? leftNodes : Set.of();
    }

    /** The pause is as long as the call has waited so far, so the number of times that its arguments are sent grows only slowly. */
    void onHandBack(Node node, long waitedNanos, long now) {
        leftNodes.add(node.incarnation());
        leftUntil = now + waitedNanos;
    }

    /** Returns the time until a busy node may be tried again, or 0. */
    long remainingBusyNanos(Node node, long deadline, long now) {
        Long until = busyUntil.get(node.incarnation());
        if (until == null) {
            return 0;
        }
        // A refusal that misses the deadline would turn into a timeout, after which the method may have run.
        long left = deadline - now;
        boolean isLastMoment = left
                < Math.min(
                        WaitLimit.RESPONSE_TIME.toNanos(),
                        task.direct().timeout().toNanos() / 4);
        return Math.max(0, isLastMoment ? left : until - now);
    }

    void startRound() {
        skippedNodes.clear();
    }

    /** Skips a node that is not merely busy, for the rest of the round. */
    void skip(Node node) {
        skippedNodes.add(node.incarnation());
        busyUntil.remove(node.incarnation());
    }

    void onRefusal(Node node, Outcome.Refused refused, long now) {
        if (refused.refusal().isPermanent()) {
            incapableNodes.add(node.incarnation());
        }
        // An attempt that expires before it starts has waited for a thread or a processor.
        if (refused.refusal() != Refusal.BUSY && refused.refusal() != Refusal.TOO_LATE) {
            skip(node);
            return;
        }
        skippedNodes.add(node.incarnation());
        busyUntil.put(node.incarnation(), now + refused.retryAfter().toNanos());
    }

    /** Returns whether the node was busy when it last refused this call. */
    boolean isBusy(Node node) {
        return busyUntil.containsKey(node.incarnation());
    }

    private static List<Node> without(List<Node> nodes, Set<String> incarnations) {
        return RoleRouter.filter(nodes, node -> !incarnations.contains(node.incarnation()));
    }
}
