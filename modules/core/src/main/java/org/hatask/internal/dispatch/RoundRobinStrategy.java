package org.hatask.internal.dispatch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import reactor.core.publisher.Mono;

/**
 * Chooses each node in turn. Every task has its own counter: with a shared counter, two tasks that are called
 * alternately would each use only half of the nodes. A counter starts at a random value, so that not all callers start
 * with the same node.
 */
final class RoundRobinStrategy implements ReactorServiceInstanceLoadBalancer {

    private final IntUnaryOperator random;
    private final Map<String, AtomicInteger> turns = new ConcurrentHashMap<>();

    /** @param random returns a number from 0 (inclusive) to its argument (exclusive) */
    RoundRobinStrategy(IntUnaryOperator random) {
        this.random = random;
    }

    @Override
    public Mono<Response<ServiceInstance>> choose(@SuppressWarnings("rawtypes") Request request) {
        BalancedCall call = BalancedCall.of(request);
        AtomicInteger turn = turns.computeIfAbsent(call.taskName(), name -> new AtomicInteger(random.applyAsInt(1024)));
        int index = Math.floorMod(turn.getAndIncrement(), call.nodes().size());
        return CandidateInstance.response(call.nodes().get(index));
    }
}
