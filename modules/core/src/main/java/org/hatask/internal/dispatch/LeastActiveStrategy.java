package org.hatask.internal.dispatch;

import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/**
 * Picks two nodes at random and chooses the one with fewer tasks in flight, or the first on a tie. The load of other
 * nodes is slightly out of date. So if all nodes were compared, every caller would choose the same node and overload
 * it.
 *
 * @param load returns the estimated number of tasks in flight on a node
 * @param random returns a number from 0 (inclusive) to its argument (exclusive)
 */
record LeastActiveStrategy(ToDoubleFunction<Node> load, IntUnaryOperator random)
        implements ReactorServiceInstanceLoadBalancer {

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        List<Node> candidates = BalancedCall.of(request).nodes();
        int size = candidates.size();
        if (size == 1) {
            return CandidateInstance.response(candidates.get(0));
        }
        int first = random.applyAsInt(size);
        int second = (first + 1 + random.applyAsInt(size - 1)) % size;
        Node one = candidates.get(first);
        Node other = candidates.get(second);
        return CandidateInstance.response(load.applyAsDouble(other) < load.applyAsDouble(one) ? other : one);
    }
}
