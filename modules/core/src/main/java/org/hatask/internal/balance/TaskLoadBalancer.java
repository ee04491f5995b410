package org.hatask.internal.balance;

import org.hatask.spi.CandidateRequest;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/** Provides the built-in strategies to Spring Cloud LoadBalancer, unless the application defines its own strategy. */
public final class TaskLoadBalancer implements ReactorServiceInstanceLoadBalancer {

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        return Mono.just(
                request.getContext() instanceof CandidateRequest call
                        ? new DefaultResponse(call.chooseBuiltIn(ServiceInstance.class))
                        : new EmptyResponse());
    }
}
