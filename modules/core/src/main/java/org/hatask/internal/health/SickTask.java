package org.hatask.internal.health;

import java.time.Instant;
import java.util.List;

/**
 * A task that hangs, or has run past its timeout, on several nodes, so the cause is the task and not the nodes.
 *
 * @param task the name of the task
 * @param nodes the ids of the nodes, in order of detection
 * @param since when the task was found to be sick, by this node's clock
 */
public record SickTask(String task, List<String> nodes, Instant since) {

    public SickTask {
        nodes = List.copyOf(nodes);
    }
}
