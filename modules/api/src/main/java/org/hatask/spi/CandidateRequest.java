package org.hatask.spi;

import java.util.List;
import org.hatask.Balance;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;

/**
 * Describes a call for which Spring Cloud LoadBalancer chooses a node. This object is the context of the request that the balancer and the
 * {@linkplain CandidateSupplier suppliers} of the service {@code ha-task} receive. Immutable.
 *
 * <p>A custom balancer must not block, and must answer at once with an instance that has the id of a candidate. Otherwise the call fails
 * with an {@link org.hatask.HaException}. After an {@code EmptyResponse}, the call waits and invokes the balancer again.
 */
public interface CandidateRequest {

    /** Returns the name of the task. */
    String task();

    /** Returns the strategy that the task declares, never {@link Balance#DEFAULT}. */
    Balance balance();

    /** Returns the text of the argument marked with {@link org.hatask.TaskKey}, or null if the task has none. */
    @Nullable
    String key();

    /**
     * Returns the nodes that may execute the task now, ordered by id. The list is immutable and has at least two elements.
     * The instance id is the node id, and the metadata has {@code weight} and, if the node has one, {@code zone}.
     */
    List<ServiceInstance> candidates();
}
