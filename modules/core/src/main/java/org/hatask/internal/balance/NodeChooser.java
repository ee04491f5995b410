package org.hatask.internal.balance;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one of the nodes that may execute a task. Called for every attempt, so implementations must be fast and
 * thread-safe.
 */
@FunctionalInterface
public interface NodeChooser {

    /**
     * Chooses a node.
     *
     * @param key the call's key argument as text, or null if the task has no key parameter
     * @param candidates at least one node
     * @return one of the candidates, or empty if the strategy selects none
     */
    Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates);
}
