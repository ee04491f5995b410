package org.hatask.internal.balance;

import java.util.List;
import org.hatask.spi.CandidateRequest;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import reactor.core.publisher.Flux;

/**
 * Supplies a Spring Cloud LoadBalancer strategy with the candidates, which are the nodes that may execute a call. The
 * candidates differ from call to call, so they come from the request and not from service discovery.
 */
public final class CandidateSupplier implements ServiceInstanceListSupplier {

    @Override
    public String getServiceId() {
        return LoadBalancerNodeChooser.SERVICE_ID;
    }

    /** Returns no candidates, because only a request contains them. */
    @Override
    public Flux<List<ServiceInstance>> get() {
        return Flux.just(List.of());
    }

    @Override
    public Flux<List<ServiceInstance>> get(@SuppressWarnings("rawtypes") Request request) {
        return request.getContext() instanceof CandidateRequest context
                ? Flux.just(context.candidates(ServiceInstance.class))
                : get();
    }
}
