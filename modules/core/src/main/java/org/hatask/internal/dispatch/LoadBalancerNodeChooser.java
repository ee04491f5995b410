package org.hatask.internal.dispatch;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;

/**
 * Delegates the choice of a node to a Spring Cloud LoadBalancer strategy, which is looked up once. The built-in
 * strategies are called directly, and a custom strategy through Spring's interface.
 */
public final class LoadBalancerNodeChooser implements NodeChooser {

    /** The service id under which an application registers a custom strategy. */
    public static final String SERVICE_ID = "ha-task";

    private final Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer;
    private final Strategies builtIn;

    public LoadBalancerNodeChooser(Supplier<ReactiveLoadBalancer<ServiceInstance>> balancer, Strategies builtIn) {
        this.builtIn = builtIn;
        this.balancer = SingletonSupplier.of(balancer);
    }

    @Override
    public Optional<Node> choose(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        if (candidates.size() == 1) {
            return Optional.of(candidates.get(0));
        }
        ReactiveLoadBalancer<ServiceInstance> current = balancer.get();
        return current instanceof TaskLoadBalancer builtInBalancer
                ? Optional.of(
                        builtInBalancer.strategies().choose(task.balance().strategy(), task.name(), key, candidates))
                : chooseWithCustom(
                        current, new BalancedCall(task.name(), task.balance().strategy(), key, candidates, builtIn));
    }

    private static Optional<Node> chooseWithCustom(ReactiveLoadBalancer<ServiceInstance> custom, BalancedCall call) {
        Response<ServiceInstance> response =
                Mono.from(custom.choose(new DefaultRequest<>(call))).toFuture().getNow(null);
        if (response == null) {
            throw new HaException("The load balancer strategy for '" + SERVICE_ID + "' ("
                    + custom.getClass().getName() + ") did not choose a node synchronously, so the call fails."
                    + " Return a Mono that completes immediately.");
        }
        return response.getServer() instanceof CandidateInstance chosen ? Optional.of(chosen.node()) : Optional.empty();
    }

    @Override
    public Ranking rank(TaskDefinition task, @Nullable String key, List<Node> candidates) {
        ReactiveLoadBalancer<ServiceInstance> current = balancer.get();
        return current instanceof TaskLoadBalancer builtInBalancer
                ? builtInBalancer.strategies().rank(task.balance().strategy(), key, candidates)
                : Ranking.unknown(current.getClass().getName(), candidates);
    }
}
