package org.hatask.internal.actuator.report;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.hatask.internal.actuator.report.HaReport.TaskOnNode;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Aggregates the statistics of all nodes by node, by task and in total. Each node counts only its own calls and
 * executions, so a report combines the values that {@link StatisticsPoller} collects.
 *
 * @param nodes the statistics of the nodes that have responded recently, by node id
 */
public record ClusterStatistics(Map<String, NodeStatistics> nodes) {

    public static final ClusterStatistics NONE = new ClusterStatistics(Map.of());

    public HaReport.CallTotals totals() {
        return totals(nodes.values());
    }

    /** Returns the totals of one node, or null if the node has not responded. */
    HaReport.@Nullable CallTotals totalsOf(String node) {
        NodeStatistics statistics = nodes.get(node);
        return statistics == null ? null : totals(List.of(statistics));
    }

    /** Returns the progress of the node's current drain, or null if the node has not reported any that agrees with the view. */
    @Nullable
    DrainProgress drainOf(Node node, ClusterView view) {
        NodeStatistics statistics = nodes.get(node.id());
        DrainProgress drain = statistics == null ? null : statistics.drain();
        return drain != null && drain.agreesWith(view, node) ? drain : null;
    }

    private static HaReport.CallTotals totals(Collection<NodeStatistics> selected) {
        TaskOnNode sum = sum(selected.stream()
                .flatMap(node -> node.tasks().values().stream())
                .toList());
        return new HaReport.CallTotals(
                sum.calls(),
                sum.perSecond(),
                sum.failures(),
                sum.retries(),
                sum.executed(),
                sum.failedExecutions(),
                selected.stream().mapToInt(NodeStatistics::queued).sum());
    }

    /** Returns the task's statistics by node id, for the nodes that have called or executed the task. */
    public Map<String, TaskOnNode> byNode(String task) {
        Map<String, TaskOnNode> found = new TreeMap<>();
        nodes.forEach((id, node) -> {
            TaskOnNode figures = node.tasks().get(task);
            if (figures != null) {
                found.put(id, figures);
            }
        });
        return found;
    }

    /** Returns the blocked calls of all nodes, longest wait first. */
    public List<HaReport.BlockedCallsInfo> blocked() {
        return nodes.values().stream()
                .flatMap(node -> node.blocked().stream())
                .sorted(Comparator.comparingLong(HaReport.BlockedCallsInfo::longestMillis)
                        .reversed())
                .toList();
    }

    public static TaskOnNode sum(Collection<TaskOnNode> parts) {
        return new TaskOnNode(
                parts.stream().mapToLong(TaskOnNode::calls).sum(),
                parts.stream().mapToDouble(TaskOnNode::perSecond).sum(),
                parts.stream().mapToLong(TaskOnNode::failures).sum(),
                parts.stream().mapToLong(TaskOnNode::retries).sum(),
                percentile(parts, 50, TaskOnNode::p50Millis, TaskOnNode::calls),
                percentile(parts, 99, TaskOnNode::p99Millis, TaskOnNode::calls),
                parts.stream().mapToLong(TaskOnNode::executed).sum(),
                parts.stream().mapToLong(TaskOnNode::failedExecutions).sum(),
                percentile(parts, 50, TaskOnNode::usualMillis, TaskOnNode::executed));
    }

    /**
     * Estimates a cluster-wide percentile as the weighted percentile of the nodes' values, because percentiles cannot
     * be added. The weight keeps one slow first call on an idle node from dominating the result.
     */
    private static @Nullable Double percentile(
            Collection<TaskOnNode> parts,
            int percent,
            Function<TaskOnNode, @Nullable Double> millis,
            ToLongFunction<TaskOnNode> weight) {
        List<TaskOnNode> sorted = parts.stream()
                .filter(part -> millis.apply(part) != null)
                .sorted(Comparator.comparingDouble(part -> Objects.requireNonNull(millis.apply(part))))
                .toList();
        double remainingWeight = sorted.stream().mapToLong(weight).sum() * (percent / 100.0);
        for (TaskOnNode part : sorted) {
            remainingWeight -= weight.applyAsLong(part);
            if (remainingWeight <= 0) {
                return millis.apply(part);
            }
        }
        return null;
    }
}
