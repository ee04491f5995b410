package org.hatask.internal.actuator.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.TaskStatistics;
import org.hatask.internal.execute.RunningAttempts.Interruptions;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.masteronly.ComponentStatus;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of one node since its start. Nodes exchange this record as JSON; see {@link StatisticsPoller}.
 *
 * @param queued the attempts that are waiting for a thread
 * @param tasks the statistics by name of the tasks that the node has called or executed
 * @param blocked the node's calls that are waiting for a free slot, or for a node that may execute them, such as a new master
 * @param components the states of the node's {@code @MasterOnly} beans
 * @param interruptions the running tasks that the end of a mastership has interrupted, by name
 * @param drain null unless the node has read that it is drained. An older version never sends it
 */
public record NodeStatistics(
        int queued,
        Map<String, HaReport.TaskOnNode> tasks,
        List<HaReport.BlockedCallsInfo> blocked,
        List<ComponentOnNode> components,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Interruptions> interruptions,
        @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable DrainProgress drain) {

    /** A {@link ComponentStatus} on the wire. The state is text, because a newer node may have further states. */
    public record ComponentOnNode(
            String name,
            String group,
            String state,
            long sinceMillis,
            @Nullable String problem) {

        public ComponentOnNode {
            Objects.requireNonNull(name);
            Objects.requireNonNull(group);
            Objects.requireNonNull(state);
        }

        public static ComponentOnNode of(ComponentStatus status) {
            return new ComponentOnNode(
                    status.name(),
                    status.group(),
                    status.state().name(),
                    status.since().toEpochMilli(),
                    status.problem());
        }

        /** Returns the components in the member record of a node, which has no states. */
        public static List<ComponentOnNode> declaredBy(Node node) {
            return node.components().groups().entrySet().stream()
                    .map(bean -> new ComponentOnNode(bean.getKey(), bean.getValue(), "UNKNOWN", 0, null))
                    .toList();
        }

        public Instant since() {
            return Instant.ofEpochMilli(sinceMillis);
        }
    }

    public NodeStatistics {
        tasks = Map.copyOf(tasks);
        blocked = List.copyOf(blocked);
        components = components == null ? List.of() : List.copyOf(components);
        interruptions = interruptions == null ? Map.of() : Map.copyOf(interruptions);
        if (!tasks.values().stream().allMatch(task -> task.perSecond() >= 0 && task.perSecond() <= task.calls())) {
            throw new IllegalArgumentException("The call rate of a task must be between 0 and its number of calls");
        }
    }

    public static NodeStatistics of(
            String node,
            TaskRegistry registry,
            Dispatcher dispatcher,
            TaskExecutor executor,
            List<ComponentOnNode> components,
            @Nullable DrainProgress drain) {
        Map<String, HaReport.TaskOnNode> tasks = new HashMap<>();
        List<HaReport.BlockedCallsInfo> blocked = new ArrayList<>();
        for (TaskDefinition task : registry.all()) {
            TaskStatistics.Snapshot calls = dispatcher.statistics(task);
            long executed = executor.attempts().successCount(task.name());
            long failedExecutions = executor.attempts().failureCount(task.name());
            if (calls.calls() > 0 || executed > 0 || failedExecutions > 0) {
                tasks.put(
                        task.name(),
                        new HaReport.TaskOnNode(
                                calls.calls(),
                                calls.perSecond(),
                                calls.failures(),
                                calls.retries(),
                                millis(calls.p50()),
                                millis(calls.p99()),
                                executed,
                                failedExecutions,
                                millis(executor.attempts().usualDuration(task.name()))));
            }
            TaskStatistics.BlockedCalls waiting = calls.blocked();
            if (waiting != null) {
                blocked.add(new HaReport.BlockedCallsInfo(
                        task.name(), node, waiting.calls(), waiting.longest().toMillis(), waiting.reason()));
            }
        }
        return new NodeStatistics(
                executor.queued(),
                tasks,
                blocked,
                components,
                executor.attempts().interruptions(),
                drain);
    }

    /** Converts to milliseconds with three decimal places. */
    private static @Nullable Double millis(@Nullable Duration duration) {
        return duration == null ? null : TimeUnit.MICROSECONDS.convert(duration) / 1_000.0;
    }
}
