package org.hatask.internal.health;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The health data from the latest heartbeat of a node with an open link.
 *
 * @param nodeId the id of the node
 * @param incarnation the incarnation of the node
 * @param suspect the reason why the node is suspect, which means that a task is stuck there, or null
 * @param overdue the tasks that still run on the node after their timeout
 * @param overloaded the tasks whose calls wait for a thread on the node, although their runs are not slow
 */
public record HealthReport(
        String nodeId,
        String incarnation,
        @Nullable String suspect,
        List<OverdueTask> overdue,
        List<String> overloaded) {

    public HealthReport {
        overdue = List.copyOf(overdue);
        overloaded = List.copyOf(overloaded);
    }
}
