package org.hatask.spi;

import java.util.List;
import org.hatask.Balance;
import org.jspecify.annotations.Nullable;

/**
 * Describes a call for which a custom balancing strategy chooses a node. This object is the context of the request that Spring Cloud
 * LoadBalancer passes to the strategy of the service {@code ha-task}. Use the object only until the strategy returns.
 *
 * <p>The nodes are instances of Spring Cloud's {@code ServiceInstance}. Callers pass that class, because this package does not depend on
 * Spring Cloud. The instance id is the node id, and the metadata has {@code weight} and, if the node has one, {@code zone}.
 */
public interface CandidateRequest {

    /** Returns the name of the task. */
    String taskName();

    /** Returns the strategy that the task declares, never {@link Balance#DEFAULT}. */
    Balance balance();

    /** Returns the text of the argument marked with {@link org.hatask.TaskKey}, or null if the task has none. */
    @Nullable
    String key();

    /**
     * Returns the nodes that may execute the task now, ordered by id. The list is immutable and has at least two elements.
     *
     * @param type {@code ServiceInstance.class}
     * @throws ClassCastException for another type
     */
    <T> List<T> candidates(Class<T> type);

    /**
     * Chooses one of the candidates with the built-in strategy of the task. Each call counts as a choice, for example in a round robin.
     *
     * @param type {@code ServiceInstance.class}
     * @throws ClassCastException for another type
     */
    <T> T chooseBuiltIn(Class<T> type);
}
