package org.hatask.internal.durable.schedule;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.HaEvent;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskRecord;

/**
 * Holds the parts of this node that stored schedules use.
 *
 * @param declaredTasks the tasks with {@code @Scheduled}; empty if Spring's scheduling is not enabled
 * @param taskIds supplies the ids of new tasks
 * @param onChanged receives each run that was submitted or changed
 * @param events publishes application events
 */
public record SchedulingNode(
        ClusterState cluster,
        TaskRegistry registry,
        TaskCodec codec,
        CallerContext callerContext,
        List<TaskDefinition> declaredTasks,
        Supplier<String> taskIds,
        Consumer<TaskRecord> onChanged,
        Consumer<HaEvent> events) {

    Node self() {
        return cluster.view().self();
    }
}
