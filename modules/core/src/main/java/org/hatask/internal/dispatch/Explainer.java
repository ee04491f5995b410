package org.hatask.internal.dispatch;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.hatask.OffRole;
import org.hatask.Role;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.balance.Ranking;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * Shows an operator which nodes could receive a call of a task now, and why the others could not. Builds the {@link
 * Explanation} with the same rules as {@link Execution}, but without choosing a node. Thread-safe.
 */
record Explainer(NodeChooser chooser, Verdict verdict, RetryBudget budget, LongSupplier nanoTime, Clock clock) {

    Explanation explain(ClusterView view, TaskDefinition task, @Nullable String key, DecisionLog log) {
        Map<String, String> excluded = new HashMap<>();
        List<Node> candidates = candidates(view, task, key, excluded);
        Ranking ranking = task.role() == Role.ALL
                ? new Ranking("all nodes", null, List.of())
                : chooser.rank(task, key, candidates);
        Map<String, Ranking.Rank> ranks = new HashMap<>();
        ranking.ranks().forEach(rank -> ranks.put(rank.node().incarnation(), rank));
        return new Explanation(
                task.name(),
                task.role(),
                ranking.strategy(),
                key,
                ranking.scoreMeaning(),
                view.members().stream()
                        .map(node -> member(node, ranks.get(node.incarnation()), excluded.get(node.incarnation())))
                        .toList(),
                new Explanation.BudgetStatus(budget.toString(), Math.floor(budget.available()), budget.denied()),
                decisions(ranking.strategy(), log));
    }

    /** Returns the nodes that could accept a call now. Adds the reason for every other node to {@code excluded}. */
    private List<Node> candidates(
            ClusterView view, TaskDefinition task, @Nullable String key, Map<String, String> excluded) {
        List<Node> eligibleNodes = new ArrayList<>();
        for (Node node : view.members()) {
            String reason = task.offRole() != OffRole.FORWARD && !node.isSameProcessAs(view.self())
                    ? "the task has offRole = " + task.offRole() + ", so only the calling node may execute it"
                    : RoleRouter.exclusionReason(view, node, task, view.partition(task.group(), key));
            if (reason == null) {
                eligibleNodes.add(node);
            } else {
                excluded.put(node.incarnation(), reason);
            }
        }
        if (task.role() == Role.ALL) {
            return eligibleNodes;
        }
        NodeHealthGate healthGate = verdict.breakers();
        List<Node> usableNodes = healthGate.withoutForcedOpen(eligibleNodes);
        List<Node> allowedNodes = RoleRouter.filter(
                usableNodes, node -> verdict.ask(node, task, usableNodes.stream()) == Verdict.Answer.RUN);
        List<Node> healthyNodes = healthGate.availableNodes(allowedNodes);
        List<Node> chosenFrom = healthyNodes.isEmpty() && !allowedNodes.isEmpty()
                ? healthGate.fallbackNodes(allowedNodes)
                : healthyNodes;
        eligibleNodes.stream()
                .filter(node -> !chosenFrom.contains(node))
                .forEach(node -> excluded.put(
                        node.incarnation(),
                        usableNodes.contains(node) && !allowedNodes.contains(node)
                                ? describeMark(node, task)
                                : describeUnhealthy(node)));
        return chosenFrom;
    }

    private String describeMark(Node node, TaskDefinition task) {
        String failure = verdict.failure(node, task);
        return "the node is excluded: " + (failure == null ? verdict.unfitness(node) : failure);
    }

    private String describeUnhealthy(Node node) {
        NodeCondition condition = verdict.breakers().condition(node);
        return "the node is " + condition.status() + (condition.reason() == null ? "" : ": " + condition.reason());
    }

    private static Explanation.ExplainedNode member(Node node, Ranking.@Nullable Rank rank, @Nullable String excluded) {
        String reason = rank == null ? excluded : rank.excluded();
        return new Explanation.ExplainedNode(
                node.id(),
                node.incarnation(),
                node.zone(),
                node.weight(),
                reason == null,
                rank == null ? null : rank.score(),
                reason);
    }

    private List<Explanation.Decision> decisions(String strategy, DecisionLog log) {
        Instant now = clock.instant();
        long nanos = nanoTime.getAsLong();
        return log.newestFirst().stream()
                .map(decision -> new Explanation.Decision(
                        now.minusNanos(nanos - decision.atNanos),
                        decision.taskId,
                        decision.attempt,
                        decision.node.id(),
                        decision.candidates,
                        decision.candidates == 1 ? "the only candidate" : strategy,
                        decision.outcome()))
                .toList();
    }
}
