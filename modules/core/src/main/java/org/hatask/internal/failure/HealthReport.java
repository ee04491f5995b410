package org.hatask.internal.failure;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The health data from the latest heartbeat of a node with an open link.
 *
 * @param nodeId the id of the node
 * @param incarnation the incarnation of the node
 * @param suspect the reason why the node is suspect, or null
 * @param overdue the overdue tasks that run on the node
 */
public record HealthReport(
        String nodeId, String incarnation, @Nullable String suspect, List<OverdueTask> overdue) {

    public HealthReport {
        overdue = List.copyOf(overdue);
    }
}
