package org.hatask.internal.dispatch;

import java.util.List;
import org.hatask.Balance;
import org.hatask.internal.cluster.Node;
import org.hatask.spi.CandidateRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/** Provides the built-in strategies to Spring Cloud LoadBalancer, unless the application defines its own strategy. */
public final class TaskLoadBalancer implements ReactorServiceInstanceLoadBalancer {

    private final Strategies strategies;

    public TaskLoadBalancer(Strategies strategies) {
        this.strategies = strategies;
    }

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        return Mono.just(
                request.getContext() instanceof CandidateRequest call
                        ? new DefaultResponse(call.chooseBuiltIn(ServiceInstance.class))
                        : new EmptyResponse());
    }

    /** Chooses a node directly, without the conversion to Spring Cloud's types. */
    Node choose(Balance balance, String task, @Nullable String key, List<Node> candidates) {
        return strategies.choose(balance, task, key, candidates);
    }

    Ranking rank(Balance balance, @Nullable String key, List<Node> candidates) {
        return strategies.rank(balance, key, candidates);
    }
}
