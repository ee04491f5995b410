package org.hatask.internal.dispatch;

import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Node;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/**
 * Chooses the calling node unless that node is busy or not a candidate. Otherwise delegates to a fallback strategy.
 *
 * @param load returns the number of tasks in flight on a node
 * @param busyThreshold the number of tasks in flight at which this node counts as busy
 */
record LocalFirstStrategy(
        Predicate<Node> isSelf,
        ToDoubleFunction<Node> load,
        int busyThreshold,
        ReactorServiceInstanceLoadBalancer fallback)
        implements ReactorServiceInstanceLoadBalancer {

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        for (Node node : BalancedCall.of(request).nodes()) {
            if (isSelf.test(node) && load.applyAsDouble(node) < busyThreshold) {
                return CandidateInstance.response(node);
            }
        }
        return fallback.choose(request);
    }
}
