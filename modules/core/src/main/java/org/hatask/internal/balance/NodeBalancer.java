package org.hatask.internal.balance;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.DelegatingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/** Chooses among the instances of a supplier, by a strategy that Spring Cloud LoadBalancer does not have. */
record NodeBalancer(DelegatingServiceInstanceListSupplier supplier, Strategy strategy)
        implements ReactorServiceInstanceLoadBalancer {

    interface Strategy {

        /** Chooses one of at least two nodes, for a call with this key. Must be thread-safe. */
        Node choose(@Nullable String key, List<Node> nodes);
    }

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        BalancedCall call = BalancedCall.of(request);
        return supplier.get(request).next().map(instances -> {
            List<Node> nodes = instances.stream().map(call::resolve).toList();
            int index = nodes.size() == 1 ? 0 : nodes.indexOf(strategy.choose(call.key(), nodes));
            supplier.selectedServiceInstance(instances.get(index));
            return new DefaultResponse(instances.get(index));
        });
    }
}
