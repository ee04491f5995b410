package org.hatask.internal.actuator;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.hatask.internal.actuator.HaReport.TaskOnNode;
import org.jspecify.annotations.Nullable;

/**
 * What all nodes have counted, by node, by task and summed.
 *
 * @param nodes by id, those that have answered lately
 */
record ClusterStatistics(Map<String, NodeStatistics> nodes) {

    static final ClusterStatistics NONE = new ClusterStatistics(Map.of());

    HaReport.CallTotals totals() {
        return totals(nodes.values());
    }

    /** Null for a node that has not answered. */
    HaReport.@Nullable CallTotals totalsOf(String node) {
        NodeStatistics known = nodes.get(node);
        return known == null ? null : totals(List.of(known));
    }

    private static HaReport.CallTotals totals(Collection<NodeStatistics> some) {
        TaskOnNode sum = sum(
                some.stream().flatMap(node -> node.tasks().values().stream()).toList());
        return new HaReport.CallTotals(
                sum.calls(),
                sum.perSecond(),
                sum.failures(),
                sum.retries(),
                sum.executed(),
                some.stream().mapToInt(NodeStatistics::queued).sum());
    }

    /** By id, the nodes on which the task was called or executed. */
    Map<String, TaskOnNode> byNode(String task) {
        Map<String, TaskOnNode> found = new TreeMap<>();
        nodes.forEach((id, node) -> {
            TaskOnNode figures = node.tasks().get(task);
            if (figures != null) {
                found.put(id, figures);
            }
        });
        return found;
    }

    /** What has waited longest comes first. */
    List<HaReport.BlockedCallsInfo> blocked() {
        return nodes.values().stream()
                .flatMap(node -> node.blocked().stream())
                .sorted(Comparator.comparingLong(HaReport.BlockedCallsInfo::longestMillis)
                        .reversed())
                .toList();
    }

    static TaskOnNode sum(Collection<TaskOnNode> parts) {
        return new TaskOnNode(
                parts.stream().mapToLong(TaskOnNode::calls).sum(),
                parts.stream().mapToDouble(TaskOnNode::perSecond).sum(),
                parts.stream().mapToLong(TaskOnNode::failures).sum(),
                parts.stream().mapToLong(TaskOnNode::retries).sum(),
                percentile(parts, 50, TaskOnNode::p50Millis, TaskOnNode::calls),
                percentile(parts, 99, TaskOnNode::p99Millis, TaskOnNode::calls),
                parts.stream().mapToLong(TaskOnNode::executed).sum(),
                percentile(parts, 50, TaskOnNode::usualMillis, TaskOnNode::executed));
    }

    /** Percentiles cannot be added. This is that of the nodes' own by weight, so that one cold call on an idle node does not count. */
    private static @Nullable Double percentile(
            Collection<TaskOnNode> parts,
            int percent,
            Function<TaskOnNode, @Nullable Double> millis,
            ToLongFunction<TaskOnNode> weight) {
        List<TaskOnNode> sorted = parts.stream()
                .filter(part -> millis.apply(part) != null)
                .sorted(Comparator.comparingDouble(part -> Objects.requireNonNull(millis.apply(part))))
                .toList();
        double left = sorted.stream().mapToLong(weight).sum() * (percent / 100.0);
        for (TaskOnNode part : sorted) {
            left -= weight.applyAsLong(part);
            if (left <= 0) {
                return millis.apply(part);
            }
        }
        return null;
    }
}
