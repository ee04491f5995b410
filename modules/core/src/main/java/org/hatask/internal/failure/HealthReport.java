package org.hatask.internal.failure;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node said of itself last, over a link that is open.
 *
 * @param nodeId its id
 * @param incarnation its incarnation
 * @param suspect why it takes no work, or null
 * @param overdue the overdue tasks that run on it
 */
public record HealthReport(
        String nodeId, String incarnation, @Nullable String suspect, List<OverdueTask> overdue) {

    public HealthReport {
        overdue = List.copyOf(overdue);
    }
}
