package org.hatask.internal.actuator.report;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.hatask.internal.actuator.report.HaReport.HealthInfo;
import org.hatask.internal.actuator.report.HaReport.HealthStatus;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.Slowness;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.link.protocol.NodeReport.RunningTask;
import org.jspecify.annotations.Nullable;

/**
 * Builds the list of members in {@link HaReport}. Each entry combines the member's registration in the coordination
 * store, the {@link NodeReport} in its last heartbeat, and its health according to this node. Heartbeats arrive only
 * over a link (a connection between two nodes), so their values are null for a member without a link.
 */
public record MemberReporter(Supplier<TaskRegistry> registry, LinkTransport transport, NodeHealth health) {

    /** The number of longest-running tasks that are listed per node. */
    private static final int MAX_RUNNING_TASKS = 20;

    public List<HaReport.MemberInfo> members(
            ClusterView view,
            List<HaReport.GroupInfo> groups,
            ClusterStatistics statistics,
            List<VisibleMark> findings) {
        List<LinkInfo> links = transport.links();
        Map<String, Map<String, Integer>> partitionCountsByNode = new HashMap<>();
        groups.forEach(group -> group.masters()
                .forEach(master -> partitionCountsByNode
                        .computeIfAbsent(master.id(), any -> new TreeMap<>())
                        .put(group.name(), master.partitions())));
        return view.members().stream()
                .map(node -> member(
                        view,
                        node,
                        partitionCountsByNode.getOrDefault(node.id(), Map.of()),
                        links,
                        statistics,
                        findings))
                .toList();
    }

    private HaReport.MemberInfo member(
            ClusterView view,
            Node node,
            Map<String, Integer> partitionCountsByGroup,
            List<LinkInfo> links,
            ClusterStatistics statistics,
            List<VisibleMark> findings) {
        NodeReport report = node.isSameProcessAs(view.self()) ? transport.report() : lastReport(node, links);
        List<RunningTask> running = report == null ? null : running(report);
        HealthInfo nodeHealth = health(node, findings);
        DrainProgress drain = nodeHealth.status() == HealthStatus.UNREACHABLE ? null : statistics.drainOf(node, view);
        return new HaReport.MemberInfo(
                node.id(),
                node.incarnation(),
                node.version(),
                node.uri(),
                node.startedAt(),
                HaReport.NodeRole.of(node, view.isMaster(node)),
                partitionCountsByGroup,
                node.state().name(),
                view.commands().drained().get(node.id()),
                drain != null && drain.safeToStop(),
                drain == null ? null : drain.remaining(),
                nodeHealth,
                node.masterEligible() && !node.isClient(),
                node.acceptsTasks(),
                node.isClient(),
                node.links(),
                node.linkUri(),
                node.weight(),
                node.zone(),
                node.labels(),
                statistics.totalsOf(node.id()),
                load(report),
                report == null ? null : report.inFlight(),
                running == null || running.isEmpty() ? null : running.get(0),
                running,
                tasksMissingOnThisNode(node));
    }

    /** Returns whether the master's last heartbeat reports that its lease has expired. */
    public boolean masterReportsExpiredLease(ClusterView view) {
        Node master = view.masterNode().orElse(null);
        NodeReport report = master == null ? null : lastReport(master, transport.links());
        // A node reports epoch 0 while it holds no valid master lease.
        return report != null && report.epoch() == 0;
    }

    private static @Nullable NodeReport lastReport(Node node, List<LinkInfo> links) {
        return links.stream()
                .filter(link ->
                        link.nodeId().equals(node.id()) && link.incarnation().equals(node.incarnation()))
                .max(Comparator.comparingLong(LinkInfo::reportedAt))
                .map(LinkInfo::report)
                .orElse(null);
    }

    private static List<RunningTask> running(NodeReport report) {
        return report.running().stream()
                .sorted(Comparator.comparing(RunningTask::runningMillis).reversed())
                .limit(MAX_RUNNING_TASKS)
                .toList();
    }

    private static HaReport.@Nullable LoadInfo load(@Nullable NodeReport report) {
        return report == null
                ? null
                : new HaReport.LoadInfo(
                        report.load() < 0 ? null : report.load(),
                        report.heapUsed(),
                        report.heapMax() < 0 ? null : report.heapMax());
    }

    private HealthInfo health(Node node, List<VisibleMark> findings) {
        NodeCondition condition = health.condition(node);
        if (condition.status() == BreakerStatus.UP) {
            for (VisibleMark mark : findings) {
                if (mark.node().equals(node.id())) {
                    return new HealthInfo(HealthStatus.of(mark.kind()), mark.reason(), mark.since());
                }
            }
            Slowness slowness = health.slowness(node);
            if (slowness != null) {
                return new HealthInfo(HealthStatus.SLOW, slowness.reason(), slowness.since());
            }
            NodeCondition overload = health.overload(node);
            if (overload != null) {
                return new HealthInfo(HealthStatus.OVERLOADED, overload.reason(), overload.since());
            }
        }
        return new HealthInfo(HealthStatus.of(condition.status()), condition.reason(), condition.since());
    }

    private @Nullable List<String> tasksMissingOnThisNode(Node node) {
        TaskRegistry localTasks = registry.get();
        return node.tasks() == null
                ? null
                : node.tasks().keySet().stream()
                        .filter(task -> localTasks.find(task).isEmpty())
                        .toList();
    }
}
