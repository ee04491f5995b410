package org.hatask.internal.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.health.CallCounter;
import org.hatask.internal.health.HealthListener;
import org.hatask.internal.health.HealthReport;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.protocol.NodeReport;
import org.jspecify.annotations.Nullable;

/**
 * Connects failure detection to the links and the log. Builds and reads the reports in the heartbeats, and
 * logs health changes on the event thread.
 */
record HealthReports(Executor eventExecutor, ClusterEvents events) implements HealthListener {

    /** Returns the report for the next heartbeat of this node. */
    static NodeReport own(TaskExecutor executor, CallCounter calls) {
        List<NodeReport.RunningTask> running = executor.attempts().oldest(NodeReport.MAX_RUNNING).stream()
                .map(task -> new NodeReport.RunningTask(
                        task.task(), task.taskId(), task.age().toMillis()))
                .toList();
        return NodeReport.capture(executor.inFlight(), running)
                .withTasks(executor.overloadedTasks(), executor.fullTasks(), calls.counts(System.nanoTime()));
    }

    /** Returns what each node, including this node, last reported about its own tasks. */
    static List<HealthReport> latest(Node self, TaskExecutor executor, CallCounter calls, List<LinkInfo> links) {
        Map<String, LinkInfo> latest = new HashMap<>();
        for (LinkInfo link : links) {
            latest.merge(link.incarnation(), link, (a, b) -> a.reportedAt() > b.reportedAt() ? a : b);
        }
        List<HealthReport> reports = new ArrayList<>();
        reports.add(new HealthReport(
                self.incarnation(), executor.overloadedTasks(), executor.fullTasks(), calls.counts(System.nanoTime())));
        latest.forEach((incarnation, link) -> {
            NodeReport report = link.report();
            if (report != null) {
                reports.add(new HealthReport(incarnation, report.overloaded(), report.full(), report.calls()));
            }
        });
        return reports;
    }

    @Override
    public void healthChanged(Node node, NodeCondition before, NodeCondition after) {
        publish(() -> events.healthChanged(node, before, after));
    }

    @Override
    public void slownessChanged(Node node, @Nullable String reason) {
        publish(() -> events.slownessChanged(node, reason));
    }

    @Override
    public void panicChanged(boolean panic, int sick, int living) {
        publish(() -> events.panicChanged(panic, sick, living));
    }

    private void publish(Runnable notification) {
        try {
            eventExecutor.execute(notification);
        } catch (RejectedExecutionException e) {
            // The node is shutting down, so the event can be dropped.
        }
    }
}
